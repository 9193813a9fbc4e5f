/**
 * Starting and ending real processes: in order, beside others on the same port or directory, on a directory of somebody
 * else, and with bad configuration. Exit codes are sysexits: 78 configuration and environment, 65 data.
 */
import { mkdtemp, open, readFile, readdir, rm, truncate, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import type { Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { startRealCluster } from '../../chaos/live/real-cluster.ts';
import type { RealCluster } from '../../chaos/live/real-cluster.ts';
import { runCommand, startCommand } from './command.ts';
import { until, within } from './deadline.ts';
import { freeBasePort } from './free-ports.ts';
import { createTopic, inSync, readAll, withProducer } from './stock-client.ts';
import { withCluster } from './with-cluster.ts';

function listen(port: number): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', reject);
    server.listen(port, '127.0.0.1', () => resolve(server));
  });
}

async function temporaryDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'flotilla-e2e-'));
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

/** A cluster whose data outlives it. */
async function startIn(dataDir: string, nodes = 3): Promise<RealCluster> {
  const cluster = await startRealCluster({ faults: false, dataDir, nodes });
  onTestFinished(() => cluster.stop());
  return cluster;
}

/** Resolves to the exit code of `up`. */
function terminate(cluster: RealCluster, signal = 'SIGTERM'): Promise<number | null> {
  process.kill(cluster.pid('up'), signal);
  return within('up ends', 20_000, cluster.exited);
}

function upOneNode(data: string, basePort: number, ...more: readonly string[]) {
  return runCommand(['up', '--nodes', '1', '--base-port', String(basePort), '--data', data, '-o', 'json', ...more]);
}

async function nodeConfig(id: number, data: string): Promise<string> {
  const [file, port] = [join(await temporaryDirectory(), 'node.yaml'), await freeBasePort(1)];
  const ports = `kafka.port: ${port}\npeer.port: ${port + 100}\nadmin.port: ${port + 552}`;
  await writeFile(file, `node.id: ${id}\ndata.dir: ${data}\n${ports}\n`);
  return file;
}

async function produceSome(cluster: RealCluster, topic: string, count: number): Promise<void> {
  await withProducer(cluster.bootstrap, false, (producer) =>
    producer.send({
      topic,
      acks: -1,
      messages: Array.from({ length: count }, (_, index) => ({ partition: 0, value: String(index) })),
    }),
  );
}

it('a node that gets SIGTERM while it starts exits with 0', async () => {
  const preload =
    "process.on('newListener', (name) => name === 'SIGTERM' && queueMicrotask(() => process.kill(process.pid)));";
  const nodeFlags = [`--import=data:text/javascript,${encodeURIComponent(preload)}`];
  const config = await nodeConfig(1, await temporaryDirectory());
  const { code, stderr } = await runCommand(['node', '--config', config], { nodeFlags });
  expect(stderr).toContain('stopped by SIGTERM while starting');
  expect(code).toBe(0);
});

describe('a cluster that is stopped in order', () => {
  it('ends with code 0 on SIGTERM, and what it held is there after the next start', async () => {
    const first = await startIn(await temporaryDirectory());
    await createTopic(first.bootstrap, 'kept', 1);
    await produceSome(first, 'kept', 100);
    expect(await terminate(first)).toBe(0);
    const second = await startIn(first.dataDir);
    expect(second.bootstrap).toEqual(first.bootstrap);
    await inSync(second.bootstrap, 'kept', 3);
    expect((await readAll(second.bootstrap, 'kept')).map(({ value }) => Number(value))).toEqual(
      Array.from({ length: 100 }, (_, index) => index),
    );
    expect(await terminate(second)).toBe(0);
  });

  it('logs a shutdown on every node when its terminal closes', async () => {
    const cluster = await startIn(await temporaryDirectory());
    const ids = cluster.nodes.map(({ id }) => id);
    // A terminal signals the whole process group.
    for (const id of ids) process.kill(cluster.pid(id), 'SIGHUP');
    expect(await terminate(cluster, 'SIGHUP')).toBe(0);
    for (const id of ids)
      expect(await readFile(join(cluster.dataDir, 'logs', `node-${id}.log`), 'utf8')).toContain('controlled shutdown');
  });

  it('tells nobody that it is ready when it is stopped before', async () => {
    const cluster = await startIn(await temporaryDirectory());
    const [first] = cluster.nodes;
    await cluster.stop();
    const up = startCommand([
      'up',
      '--data',
      cluster.dataDir,
      '-o',
      'json',
      '--config',
      'election.compare.wait.ms=200',
    ]);
    const ended = new Promise((resolve) => up.on('exit', resolve));
    let told = '';
    up.stdout?.setEncoding('utf8').on('data', (text: string) => (told += text));
    const third = await until('node 3 runs', 10_000, async () => {
      const file = await readFile(join(cluster.dataDir, 'cluster.json'), 'utf8');
      const { nodes } = JSON.parse(file) as {
        readonly nodes: readonly { readonly process: { pid: number } | null }[];
      };
      return nodes[2]?.process?.pid;
    });
    process.kill(third, 'SIGSTOP');
    try {
      await until('another node is ready', 10_000, async () => (await fetch(`${first?.admin}/readyz`)).ok);
    } finally {
      // `up` resumes the paused node to stop it.
      up.kill('SIGINT');
    }
    expect([await within('its end', 20_000, ended), told]).toEqual([0, '']);
  });

  it('one node: is ready, serves, and ends with code 0 even if it is paused', async () => {
    await withCluster({ nodes: 1 }, async (cluster) => {
      expect(cluster.nodes).toHaveLength(1);
      expect(cluster.info.readyMs).toBeGreaterThan(0);
      await createTopic(cluster.bootstrap, 'single', 2, 1);
      await produceSome(cluster, 'single', 10);
      expect(await readAll(cluster.bootstrap, 'single')).toHaveLength(10);
      process.kill(cluster.pid(1), 'SIGSTOP');
      expect(await terminate(cluster)).toBe(0);
    });
  });
});

describe('output that nobody takes', () => {
  it('a node whose log has lost its reader serves on, and shuts down in order', async () => {
    const data = await mkdtemp(join(tmpdir(), 'flotilla-e2e-'));
    const port = await freeBasePort(1);
    const ports = [`kafka.port=${port}`, `peer.port=${port + 100}`, `admin.port=${port + 552}`];
    const settings = ['node.id=1', `data.dir=${data}`, ...ports].flatMap((setting) => ['-X', setting]);
    const node = startCommand(['node', ...settings]);
    try {
      const ended = new Promise((resolve) => node.on('exit', resolve));
      node.stderr?.destroy();
      const status = ['cluster', 'status', '--bootstrap', `127.0.0.1:${port}`];
      await until('the node serves', 10_000, async () => (await runCommand(status)).code === 0);
      node.kill('SIGTERM');
      expect(await within('its end', 10_000, ended)).toBe(0);
    } finally {
      node.kill('SIGKILL');
      await rm(data, { recursive: true });
    }
  });

  it.runIf(process.platform === 'linux')('a result that finds no room on its disk is a failure: 78', async () => {
    const full = await open('/dev/full', 'w');
    try {
      const { code, stderr } = await runCommand(['config', 'describe'], { output: full.fd });
      expect([code, stderr]).toMatchObject([78, expect.stringContaining('cannot write to standard output: ENOSPC')]);
    } finally {
      await full.close();
    }
  });
});

describe('what keeps a cluster from starting', () => {
  it('a voter that is missing: the others name it while they wait', async () => {
    const data = await mkdtemp(join(tmpdir(), 'flotilla-e2e-'));
    const port = await freeBasePort(2);
    const voters = `voters=1@127.0.0.1:${port + 100},2@127.0.0.1:${port + 101}`;
    const ports = [`kafka.port=${port}`, `peer.port=${port + 100}`, `admin.port=${port + 552}`];
    const settings = ['node.id=1', `data.dir=${data}`, voters, ...ports].flatMap((setting) => ['-X', setting]);
    const node = startCommand(['node', ...settings]);
    try {
      let told = '';
      node.stderr?.setEncoding('utf8').on('data', (text: string) => (told += text));
      await until('it is named', 15_000, async () => told.includes(`"missing":"2@127.0.0.1:${port + 101}"`));
    } finally {
      node.kill('SIGKILL');
      await rm(data, { recursive: true });
    }
  });

  it('port in use: code 78, naming the port', async () => {
    const port = await freeBasePort(1);
    const server = await listen(port);
    onTestFinished(() => void server.close());
    const { code, stdout, stderr } = await upOneNode(await temporaryDirectory(), port);
    expect(stdout + stderr).toContain(String(port));
    expect(stdout + stderr).not.toMatch(/\n\s+at /);
    expect(code).toBe(78);
  });

  it('data directory in use: code 78, naming it', async () => {
    await withCluster({ nodes: 1 }, async (cluster) => {
      const { code, stdout, stderr } = await upOneNode(cluster.dataDir, await freeBasePort(1));
      expect(stdout + stderr).toContain(cluster.dataDir);
      expect(stdout + stderr).not.toMatch(/\n\s+at /);
      expect(code).toBe(78);
      await createTopic(cluster.bootstrap, 'unharmed', 1, 1);
    });
  });

  it('data directory of another node: refused, and left as it was', async () => {
    await withCluster({ nodes: 1 }, async (cluster) => {
      await cluster.stopNode(1);
      const directory = cluster.node(1).dataDir;
      const before = await readdir(directory);
      const { code, stdout, stderr } = await runCommand(['node', '--config', await nodeConfig(7, directory)]);
      expect(stdout + stderr).toContain(directory);
      expect(stdout + stderr).toMatch(/node 1\b/);
      expect(code).toBe(78);
      expect(await readdir(directory)).toEqual(before);
    });
  });

  it('a directory of something else: refused, and left as it was', async () => {
    const data = await temporaryDirectory();
    await writeFile(join(data, 'letter.txt'), 'dear reader');
    const { code, stdout, stderr } = await runCommand(['node', '--config', await nodeConfig(1, data)]);
    expect(stdout + stderr).toContain(data);
    expect(code).toBe(78);
    expect(await readFile(join(data, 'letter.txt'), 'utf8')).toBe('dear reader');
  });

  it.each([
    { setting: 'flush=sometimes', names: ['flush', 'sometimes', 'always'] },
    { setting: 'flsh=os', names: ['flsh', 'flush'] },
    { setting: 'num.partitions=0', names: ['num.partitions', '0', '10000'] },
  ])('bad configuration $setting: code 78, naming key, value and what is allowed', async ({ setting, names }) => {
    const { code, stdout, stderr } = await upOneNode(await temporaryDirectory(), 0, '--config', setting);
    for (const name of names) expect(stdout + stderr).toContain(name);
    expect(stdout + stderr).not.toMatch(/\n\s+at /);
    expect(code).toBe(78);
  });

  it('a configuration file in UTF-16: code 78, naming the file and the encoding to use', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'flotilla-test-'));
    try {
      const file = join(directory, 'node.yaml');
      await writeFile(file, '\uFEFFnode:\n  id: 1\n', 'utf16le');
      const { code, stderr } = await runCommand(['node', '--config', file]);
      expect(stderr).toContain(`${file} is not UTF-8`);
      expect(code).toBe(78);
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  });
});

describe('damage on a disk', () => {
  it('a follower whose segment was cut is rebuilt from its peers, and nothing is missing', async () => {
    const cluster = await startIn(await temporaryDirectory());
    await createTopic(cluster.bootstrap, 'cut', 1);
    await produceSome(cluster, 'cut', 200);
    expect(await terminate(cluster)).toBe(0);
    const [victim] = await segmentsOf(cluster.node(2).dataDir, 'cut-0');
    if (victim === undefined) throw new Error('node 2 has no segment of the topic');
    await truncate(victim, 100);
    await startIn(cluster.dataDir);
    await inSync(cluster.bootstrap, 'cut', 3);
    expect(await readAll(cluster.bootstrap, 'cut')).toHaveLength(200);
  });
});

describe('a partition with one replica whose segment is damaged', () => {
  async function damaged(work: (cluster: RealCluster, path: string, was: Buffer, at: number) => Promise<void>) {
    await withCluster({ nodes: 1 }, async (cluster) => {
      await createTopic(cluster.bootstrap, 'alone', 1, 1);
      for (let round = 0; round < 3; round += 1) await produceSome(cluster, 'alone', 100);
      await cluster.stopNode(1);
      const [path = ''] = await segmentsOf(cluster.node(1).dataDir, 'alone-0');
      const was = await readFile(path);
      // In the last of three batches.
      const at = was.length - 10;
      await writeFile(
        path,
        Buffer.concat([was.subarray(0, at), Buffer.from([(was[at] ?? 0) ^ 1]), was.subarray(at + 1)]),
      );
      await cluster.start(1);
      await work(cluster, path, was, at);
    });
  }
  const cli = (cluster: RealCluster, args: readonly string[]) =>
    runCommand([...args, '--bootstrap', cluster.bootstrap.join()]);

  it('is reported with file and byte, and is there again after a restart with the file as it was', async () => {
    await damaged(async (cluster, path, was) => {
      const { stdout } = await cli(cluster, ['partition', 'recover', 'alone', '0', '-o', 'json']);
      expect(JSON.parse(stdout).damage).toMatch(new RegExp(`${path} at byte [0-9]+: `));
      expect((await cli(cluster, ['cluster', 'status'])).code).toBe(10);
      await cluster.stopNode(1);
      await writeFile(path, was);
      await cluster.start(1);
      expect(await readAll(cluster.bootstrap, 'alone')).toHaveLength(300);
      expect((await cli(cluster, ['cluster', 'status'])).code).toBe(0);
    });
  });

  it('goes on with what is left when an operator accepts the loss', async () => {
    await damaged(async (cluster, path) => {
      const recover = ['partition', 'recover', 'alone', '0', '-o', 'json'];
      const asked = await cli(cluster, recover);
      expect([asked.code, asked.stderr]).toMatchObject([64, expect.stringContaining('--accept-loss')]);
      const { code, stdout, stderr } = await cli(cluster, [...recover, '--accept-loss']);
      expect(code, stderr).toBe(0);
      expect(JSON.parse(stdout)).toMatchObject({
        topic: 'alone',
        partition: 0,
        node: 1,
        leader: 1,
        logEnd: 300,
        lost: { from: 200, to: 300 },
        gaps: [{ firstOffset: 200, endOffset: 300 }],
        damage: expect.stringContaining(path),
        aside: [expect.stringContaining('@quarantine')],
      });
      await produceSome(cluster, 'alone', 10);
      expect(await readAll(cluster.bootstrap, 'alone')).toHaveLength(210);
      const status = await cli(cluster, ['cluster', 'status', '-o', 'json']);
      expect(JSON.parse(status.stdout)).toMatchObject({ uncleanElections: 0, leaderless: { count: 0 } });
      const again = await cli(cluster, [...recover, '--accept-loss']);
      expect([again.code, again.stderr]).toMatchObject([65, expect.stringContaining('no recovery is needed')]);
    });
  });
});

/** Segment files of a partition's directory. */
async function segmentsOf(dataDir: string, partition: string): Promise<readonly string[]> {
  const names = await readdir(dataDir, { recursive: true });
  return names
    .filter((name) => name.includes(`${partition}`) && name.endsWith('.log'))
    .map((name) => join(dataDir, name));
}

it.each([[[]], [['--chaos']]])(
  'a local cluster started with %j grows, and stops and starts its nodes',
  async (flags) => {
    const directory = await temporaryDirectory();
    const options = { directory, environment: { FLOTILLA_HOME: join(directory, 'home') }, milliseconds: 60_000 };
    const run = async (line: string, variables = {}) => {
      const environment = { ...options.environment, ...variables };
      const { code, stdout, stderr } = await runCommand([...line.split(' '), '-o', 'json'], {
        ...options,
        environment,
      });
      expect(code, `${line}: ${stderr}`).toBe(0);
      return JSON.parse(stdout);
    };
    const list = async (field: string) => (await run('node list')).map((node) => node[field]);
    const up = ['up --nodes 1 --detach --restart-nodes', ...flags].join(' ');
    await run(`${up} --base-port 0`);
    onTestFinished(() => run('down'));

    await run('node stop 1');
    await run('node start 1', { FLOTILLA_NUM_PARTITIONS: '7' });
    expect(await run('topic create seven')).toMatchObject({ partitions: 7 });
    await run('topic delete seven');

    const added = await Promise.all([run('node add'), run('node add')]);
    expect(new Set(added.map(({ id }) => id))).toEqual(new Set([2, 3]));
    expect(await list('role')).toEqual(['controller', 'observer', 'observer']);
    for (const id of [2, 3]) await run(`cluster voters add ${id}`);

    if (flags.length === 0) {
      expect((await runCommand(['fault', 'heal'], options)).stderr).toContain('flotilla up --chaos');
    } else {
      // Only if the links to the added nodes have proxies do these nodes miss their controller.
      expect((await run('fault partition controller')).done).toBe('partition node 1 from nodes 2, 3');
      await until('another controller', 30_000, async () => (await list('role')).indexOf('controller') > 0);
      await run('fault heal');
    }
    const [{ id }] = await run('node stop controller');
    const log = () => readFile(join(directory, 'flotilla-data/logs/up.log'), 'utf8');
    const elected = new RegExp(`node (?!${id})\\d was elected controller in term \\d`);
    await until('up reports the election', 30_000, async () => elected.test(await log()));
    expect(await list('state')).toEqual([1, 2, 3].map((each) => (each === id ? 'stopped' : 'running')));
    expect(await run('node start 1 2 3')).toMatchObject([{ id }]);

    await run('topic create orders --partitions 2 --replication-factor 3');
    if (flags.length > 0) expect(await run('fault leader orders-1')).toMatchObject({ partition: 1 });
    await run('node add');
    await run('node stop 4');
    await run('node decommission 4');
    expect(await list('id')).toEqual([1, 2, 3]);
    if (flags.length > 0) await run('fault heal --start');
    const { id: fifth, kafka } = await run('node add');
    expect(fifth).toBe(5);

    await run('down');
    const squatter = createServer().listen(Number(kafka.split(':')[1]), '127.0.0.1');
    onTestFinished(() => void squatter.close());
    expect((await run(up)).nodes.map((node) => node.id)).toEqual([1, 2, 3, 5]);
    expect(await readdir(join(directory, 'flotilla-data'))).toContain('node-4');
  },
);
