/** `up`: the plan of a cluster, the command lines of its nodes, the line for scripts, what a refusal leaves behind. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { missingMajority } from '../../src/cli/commands/local-nodes.ts';
import { upDetached } from '../../src/cli/commands/local.ts';
import { up, upLine, upTable } from '../../src/cli/commands/up.ts';
import { CliError, fileRefusal } from '../../src/cli/exit-code.ts';
import { FLOOR_LEVEL } from '../../src/platform/feature-level/index.ts';
import { startedProcess } from '../../src/platform/runtime/index.ts';
import { prepareDataDirectory, readStoppedCluster, writeLocalCluster } from '../../src/cli/local-cluster.ts';
import { withAddedNode } from '../../src/cli/up/added-node.ts';
import { nodeArguments, nodeEnvironment, planCluster, usedPorts } from '../../src/cli/up/cluster-plan.ts';
import type { PlanOptions } from '../../src/cli/up/cluster-plan.ts';

function plan(options: Partial<PlanOptions> = {}, before: Parameters<typeof planCluster>[1] = null) {
  return planCluster(
    {
      nodes: undefined,
      basePort: undefined,
      dataDir: '/data',
      temporary: false,
      settings: [],
      freePorts: [],
      ...options,
    },
    before,
  );
}

describe('workers', () => {
  it('take turns with the ports of the nodes, and leave nodes without workers as they were', () => {
    const cluster = plan({ settings: ['workers=2'] });
    expect(nodeArguments(cluster, cluster.nodes[0])).toContain('worker.port.step=3');
    expect(nodeArguments(plan(), plan().nodes[0]).join()).not.toContain('worker');
  });

  it('are refused if their ports would collide, or if their number is left to each node', () => {
    const before = plan({ nodes: 1, basePort: 0, freePorts: [12_001, 12_002, 12_003] });
    expect(() => plan({ settings: ['workers=2'] }, before)).toThrow('port 12002 would be used twice');
    expect(() => plan({ settings: ['workers=auto'] })).toThrow('a whole number from 1 to 16');
  });
});

describe('feature.level.initial below the floor', () => {
  it('is forgotten if the directory remembers it, because no option removes a setting', () => {
    const remembering = (level: number) => ({ ...plan(), settings: [`feature.level.initial=${level}`, 'flush=os'] });
    expect(plan({}, remembering(FLOOR_LEVEL - 1)).settings).toEqual(['flush=os']);
    expect(plan({}, remembering(FLOOR_LEVEL)).settings).toEqual(remembering(FLOOR_LEVEL).settings);
  });

  it('is refused if it is given', () => {
    const settings = [`feature.level.initial=${FLOOR_LEVEL - 1}`];
    expect(() => plan({ settings }, plan())).toThrow('feature.level.initial');
  });
});

describe('a node that is started again', () => {
  const running = (count: number, alive: readonly number[]): ReturnType<typeof plan> => {
    const cluster = plan({ nodes: count });
    const self = startedProcess(process.pid);
    return {
      ...cluster,
      nodes: cluster.nodes.map((node) => (alive.includes(node.id) ? { ...node, process: self } : node)),
    };
  };

  it('waits for the next one when no majority runs', () => {
    expect(missingMajority(running(3, [1]), 1)).toContain('`flotilla node start 2`');
    expect(missingMajority(running(4, [1, 2]), 1)).toContain('`flotilla node start 3`');
    expect(missingMajority(running(1, []), 1)).toBeNull();
    expect(missingMajority(running(3, [1, 3]), 1)).toBeNull();
    expect(missingMajority(running(5, [1, 2, 5]), 1)).toBeNull();
  });
});

describe('the plan of up', () => {
  it('three nodes from 9092 on, peers 100 and admins 552 above', () => {
    const ports = plan().nodes.map(({ id, kafkaPort, peerPort, adminPort, dataDir }) => [
      id,
      kafkaPort,
      peerPort,
      adminPort,
      dataDir,
    ]);
    expect(ports).toEqual([
      [1, 9092, 9192, 9644, '/data/node-1'],
      [2, 9093, 9193, 9645, '/data/node-2'],
      [3, 9094, 9194, 9646, '/data/node-3'],
    ]);
  });

  it('a directory keeps its nodes and ports unless other ports are asked for', () => {
    const before = plan({ nodes: 5, basePort: 20_000, settings: ['flush=os', 'rack=a'] });
    expect(plan({}, before)).toEqual(before);
    expect(plan({ basePort: 30_000, settings: ['rack=b'] }, before)).toMatchObject({
      settings: ['flush=os', 'rack=b'],
      nodes: { length: 5, 0: { kafkaPort: 30_000 } },
    });
  });

  it('{id} in a setting is the id of each node', () => {
    const cluster = plan({ nodes: 2, settings: ['rack=zone-{id}'] });
    expect(cluster.nodes.map((node) => nodeArguments(cluster, node)[1])).toEqual(['rack=zone-1', 'rack=zone-2']);
  });

  it('another number of nodes than the directory’s is refused with 78', () => {
    expect(() => plan({ nodes: 3 }, plan({ nodes: 5 }))).toThrow(expect.objectContaining({ exitCode: 78 }));
  });

  it('settings that up gives itself are refused with 64', () => {
    expect(() => plan({ settings: ['kafka.port=1'] })).toThrow(CliError);
  });

  it('settings that no node would take are refused before the directory remembers them', () => {
    expect(() => plan({ settings: ['nosuch=1'] })).toThrow(expect.objectContaining({ exitCode: 78 }));
    expect(() => plan({ settings: ['flush=sometimes'] })).toThrow('flush is "sometimes"');
    expect(() => plan({ settings: ['peer.heartbeat.ms=9000'] })).toThrow('peer.heartbeat.ms (9000) must be');
  });

  it('base port 0 takes free ports', () => {
    expect(plan({ nodes: 1, basePort: 0, freePorts: [7, 8, 9] }).nodes[0]).toMatchObject({
      kafkaPort: 7,
      peerPort: 8,
      adminPort: 9,
    });
  });

  it('each node is told itself, its ports and all voters', () => {
    const cluster = plan({ nodes: 2, settings: ['flush=os'] });
    const [, second] = cluster.nodes;
    if (second === undefined) throw new Error('no node');
    expect(nodeArguments(cluster, second).filter((each) => each !== '-X')).toEqual([
      'flush=os',
      'node.id=2',
      'data.dir=/data/node-2',
      'voters=1@127.0.0.1:9192,2@127.0.0.1:9193',
      'kafka.port=9093',
      'peer.port=9193',
      'admin.port=9645',
    ]);
  });

  it('an IPv6 address stands in brackets before a port', () => {
    const cluster = plan({ nodes: 1, settings: ['host=::1'] });
    const [node] = cluster.nodes;
    if (node === undefined) throw new Error('no node');
    expect(nodeArguments(cluster, node)).toContain('voters=1@[::1]:9192');
    expect(upLine(cluster, 'abc', 1, () => 1).nodes).toMatchObject([
      { kafka: '[::1]:9092', admin: 'http://[::1]:9644' },
    ]);
  });

  it('variables that are no settings are kept from the nodes', () => {
    expect(nodeEnvironment({ PATH: '/bin', FLOTILLA_FLUSH: 'os', FLOTILLA_HOME: '/h', FLOTILLA_ROOT: '/r' })).toEqual({
      PATH: '/bin',
      FLOTILLA_FLUSH: 'os',
    });
  });
});

describe('an added node', () => {
  const grown = (options = {}) => withAddedNode({ ...plan(options), clusterId: 'abc' }, '/data');

  it('joins through the others, is no founding voter, and is remembered', async () => {
    const cluster = await grown();
    expect(nodeArguments(cluster, cluster.nodes[3])).toEqual(
      expect.arrayContaining([
        'node.id=4',
        'voters=1@127.0.0.1:9192,2@127.0.0.1:9193,3@127.0.0.1:9194',
        'join=127.0.0.1:9192,127.0.0.1:9193,127.0.0.1:9194',
      ]),
    );
    for (const nodes of [undefined, 3, 4]) expect(plan({ nodes }, cluster)).toEqual(cluster);
    expect(() => plan({ nodes: 2 }, cluster)).toThrow('contains a cluster of 4 nodes');
    expect(() => plan({ nodes: 5 }, cluster)).toThrow(
      expect.objectContaining({ exitCode: 78, next: expect.stringContaining('flotilla node add') }),
    );
  });

  it('keeps its id, directory and ports when an earlier one was removed', async () => {
    const five = await withAddedNode(await grown(), '/data');
    const cluster = { ...five, nodes: five.nodes.filter(({ id }) => id !== 4) };
    expect(plan({}, cluster)).toEqual(cluster);
    expect((await withAddedNode(cluster, '/data')).nodes.at(-1)).toMatchObject({ id: 6, dataDir: '/data/node-6' });
  });

  it.each(['protocols=stomp,openwire', 'workers=2'])(
    'with %s takes no port of a stopped node, and moves none',
    async (setting) => {
      const [before, after] = [
        usedPorts(plan({ settings: [setting] })),
        usedPorts(await grown({ settings: [setting] })),
      ];
      expect(after.slice(0, before.length)).toEqual(before);
      expect(new Set(after).size).toBe((before.length / 3) * 4);
    },
  );

  it('is refused beyond the limit, and before the cluster has formed', async () => {
    await expect(grown({ nodes: 32 })).rejects.toThrow('at most 32 nodes');
    expect(() => plan({ nodes: 4 }, plan())).toThrow('contains a cluster of 3 nodes');
  });
});

describe('the line of up -o json', () => {
  it('is what scripts were promised', () => {
    const cluster = plan({ nodes: 2 });
    expect(upLine(cluster, 'abc', 612.4, (id) => 100 + id)).toEqual({
      clusterId: 'abc',
      bootstrap: '127.0.0.1:9092,127.0.0.1:9093',
      readyMs: 612,
      nodes: [
        { id: 1, pid: 101, kafka: '127.0.0.1:9092', admin: 'http://127.0.0.1:9644', dataDir: '/data/node-1' },
        { id: 2, pid: 102, kafka: '127.0.0.1:9093', admin: 'http://127.0.0.1:9645', dataDir: '/data/node-2' },
      ],
    });
  });
});

it('the table of up has a role column only if the controller is known', () => {
  const line = upLine(plan(), 'abc', 1, () => 1);
  expect(upTable(line, 2, '/data', false)).toMatch(/NODE +ROLE +KAFKA[^]*2 +controller +127/);
  expect(upTable(line, null, '/data', true)).toMatch(/NODE +KAFKA/);
});

it('the data directory hides its own files from git, but not those of the user', () => {
  const directory = mkdtempSync(join(tmpdir(), 'up-test-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const path of ['security/ca.key', 'node-12/journal', 'logs/up.log', 'cluster.json', 'node-red/flow.js']) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), '');
  }
  prepareDataDirectory(directory);
  const patterns = readFileSync(join(directory, '.gitignore'), 'utf8').trim().split('\n');
  const ignoring = patterns.map((pattern) => new RegExp(`^${pattern.slice(1).replace(/\/$/, '').replace('*', '.*')}$`));
  expect(readdirSync(directory).filter((name) => !ignoring.some((each) => each.test(name)))).toEqual(['node-red']);
  writeFileSync(join(directory, '.gitignore'), 'mine');
  prepareDataDirectory(directory);
  expect(readFileSync(join(directory, '.gitignore'), 'utf8')).toBe('mine');
});

describe('up that is refused', () => {
  let directory = '';
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'up-test-'));
    vi.stubEnv('TMPDIR', directory);
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    rmSync(directory, { recursive: true });
  });

  it('leaves no temporary directory', async () => {
    const refused = up({ temp: true, config: ['nosuch=1'], format: 'table' });
    await expect(refused).rejects.toMatchObject({ exitCode: 78 });
    expect(readdirSync(directory)).toEqual([]);
  });

  it('leaves the data directory of a single node alone', async () => {
    mkdirSync(join(directory, 'journal'));
    await expect(up({ data: directory, format: 'table' })).rejects.toMatchObject({ exitCode: 78 });
    expect(readdirSync(directory)).toEqual(['journal']);
  });

  it('by the file system is no bug of ours', async () => {
    const file = join(directory, 'file');
    writeFileSync(file, '');
    const refused = await up({ data: file, format: 'table' }).catch((error: unknown) => error);
    expect(fileRefusal(refused as Error)).toMatchObject({ exitCode: 78, message: expect.stringContaining(file) });
    expect(fileRefusal(new Error('a bug'))).toBeNull();
  });

  it('names the stopped nodes of a cluster that runs', () => {
    const [cluster, self] = [plan(), startedProcess(process.pid)];
    const nodes = cluster.nodes.map((node) => ({ ...node, process: node.id === 2 ? self : null }));
    writeLocalCluster(directory, { ...cluster, nodes, supervisor: self });
    const next = expect.stringContaining('nodes 1 and 3 are stopped: run `flotilla node start --data');
    expect(() => readStoppedCluster(directory)).toThrow(expect.objectContaining({ exitCode: 78, next }));
  });

  it('leaves the log of the cluster that runs there alone', async () => {
    writeLocalCluster(directory, { ...plan({ nodes: 1 }), supervisor: startedProcess(process.pid) });
    mkdirSync(join(directory, 'logs'));
    const log = join(directory, 'logs', 'up.log');
    writeFileSync(log, 'of the one that runs');
    const refused = upDetached({ data: directory, format: 'table', args: [] });
    await expect(refused).rejects.toMatchObject({ exitCode: 78, message: expect.stringContaining('already running') });
    expect(readFileSync(log, 'utf8')).toBe('of the one that runs');
  });
});
