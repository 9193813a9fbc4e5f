/** Steps of the `platform` task that use the command line. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import type { UpLine } from '../../../src/cli/commands/up.ts';
import { nodeRandom } from '../../../src/platform/runtime/node-random.ts';
import { freePorts } from '../../../src/platform/runtime/port-reservation.ts';
import { requestStop } from '../../../src/platform/runtime/process-control.ts';
import { until, within } from '../deadline.ts';
import {
  CLI,
  closedCleanly,
  flotilla,
  IS_WINDOWS,
  json,
  PATIENCE_MS,
  program,
  refusal,
  untilNoTemporaryFiles,
} from './project.ts';

const JOB = `
  import { connect } from 'flotilla/client';
  const client = await connect(process.argv[2]);
  const queue = await client.queue('sums', { keepResults: '1h' });
  queue.work(async (job) => job.json().a + job.json().b);
  console.log(await queue.result(await queue.send({ a: 20, b: 22 }), { timeout: '2m' }));
  const threaded = await client.queue('threaded', { keepResults: '1h' });
  threaded.work(new URL('./double.mjs', import.meta.url));
  assert.equal(await threaded.result(await threaded.send({ a: 4 }), { timeout: '2m' }), 8);
  await client.close();`;

async function withCluster(flags: string, use: (cluster: UpLine) => Promise<void> | void): Promise<UpLine> {
  const cluster = json<UpLine>(`up --detach ${flags}`);
  try {
    await use(cluster);
    return cluster;
  } finally {
    flotilla('down');
  }
}

function untilHealthy(): Promise<boolean> {
  return until(
    'the cluster is healthy',
    PATIENCE_MS,
    () => json<{ verdict: string }>('cluster status').verdict === 'healthy',
  );
}

/** Node's `fetch` cannot connect under Wine 8. */
function httpStatus(url: string): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    get(url, { agent: false }, (response) => resolve(response.resume().statusCode)).on('error', reject);
  });
}

function lines(count: number, line: (index: number) => string): string {
  return Array.from({ length: count }, (_, index) => `${line(index)}\n`).join('');
}

async function failover(): Promise<void> {
  const text = lines(20_000, (index) => `order ${index} für ${'x'.repeat(index % 200)}`);
  const readBack = (): void =>
    assert(flotilla('consume orders --from beginning') === text, 'the topic differs from the file');
  writeFileSync('orders.txt', text);
  const { nodes } = await withCluster('--base-port 0', async (cluster) => {
    flotilla('topic create orders --partitions 1');
    const file = openSync('orders.txt', 'r');
    flotilla('produce orders', { stdio: [file, 'pipe', 'pipe'] });
    closeSync(file);
    const [partition] = json<{ partitions: { leader: number }[] }>('topic describe orders').partitions;
    const leader = cluster.nodes.find(({ id }) => id === partition?.leader);
    assert(leader !== undefined);
    process.kill(leader.pid, 'SIGKILL');
    readBack();
    assert.deepEqual(closedCleanly(leader.dataDir), [false]);
    flotilla(`node start ${leader.id}`);
    writeFileSync('double.mjs', 'export default (job) => 2 * job.json().a;');
    assert.equal(program('job', JOB, cluster.bootstrap), '42');
    await untilHealthy();
    assert.equal(await httpStatus(leader.admin), 200);
    assert.match(refusal('up --detach', 78), /already running/);
  });
  assert.deepEqual(closedCleanly(...nodes.map(({ dataDir }) => dataDir)), [true, true, true]);
  await withCluster('--data flotilla-data', () => {
    readBack();
    flotilla('backup create --to backups');
    flotilla('backup verify --from backups');
  });
  await withCluster('--temp --base-port 0', () => {
    flotilla('backup restore --from backups');
    readBack();
  });
  await untilNoTemporaryFiles();
}

/** Replaces and deletes files that are in use, and uses names that Windows reserves or does not tell apart. */
async function files(): Promise<void> {
  const settings = '-X log.retention.check.interval.ms=200 -X log.segment.bytes=1MiB -X checkpoint.bytes=1MiB';
  const names = ['Case', 'case', 'nul.x', 'con', 'dot.', 'l'.repeat(249)];
  await withCluster(`--data files --nodes 1 --base-port 0 ${settings}`, async ({ nodes }) => {
    for (const name of names) {
      flotilla(`topic create ${name} --partitions 1`);
      flotilla(`produce ${name}`, { input: `${name}\r\n` });
    }
    const input = lines(6000, (index) => `${index % 10}:${String(index).padEnd(1000)}`);
    for (const config of ['cleanup.policy=compact', 'retention.bytes=1']) {
      flotilla(`topic create shrinks --partitions 1 --config ${config}`);
      flotilla('produce shrinks --key-separator :', { input });
      await until(
        `${config} frees space`,
        PATIENCE_MS,
        () => flotilla('consume shrinks --from beginning').length < input.length / 2,
      );
      flotilla('topic delete shrinks');
      await until(
        'the log is removed',
        PATIENCE_MS,
        () => !readdirSync(`${nodes[0]?.dataDir}/logs`).join().includes('shrinks'),
      );
    }
  });
  await withCluster('--data files', () => {
    for (const name of names) assert.equal(flotilla(`consume ${name} --from beginning`), `${name}\n`);
  });
  assert.doesNotMatch(readFileSync('files/logs/node-1.log', 'utf8'), /"level":"error"|EPERM|EBUSY|ENOTEMPTY/);
}

async function singleNode(): Promise<void> {
  const [kafka, peer, admin] = await freePorts(3, '127.0.0.1', nodeRandom());
  const ports = [`kafka.port: ${kafka}`, `peer.port: ${peer}`, `admin.port: ${admin}`];
  writeFileSync(
    'node.yaml',
    ['node.id: 1', 'data.dir: new/single', `voters: 1@127.0.0.1:${peer}`, ...ports].join('\r\n'),
  );
  const child = spawn(process.execPath, [CLI, 'node', '--config', 'node.yaml'], { stdio: 'ignore' });
  try {
    assert(child.pid !== undefined);
    await until(
      'the node is ready',
      PATIENCE_MS,
      async () => (await httpStatus(`http://127.0.0.1:${admin}/readyz`)) === 200,
    );
    assert.match(refusal('node --config node.yaml', 78), /another process/);
    // After a reboot, a cluster file may name the id of an unrelated process.
    mkdirSync('stale');
    const supervisor = { pid: child.pid, began: '1' };
    writeFileSync('stale/cluster.json', JSON.stringify({ version: 1, nodes: [], settings: [], supervisor }));
    flotilla('down --data stale');
    flotilla(`topic list --bootstrap 127.0.0.1:${kafka}`);
    requestStop(child.pid, 'SIGTERM');
    assert.deepEqual(await within('the node exits', PATIENCE_MS, once(child, 'exit')), [0, null]);
    assert.deepEqual(closedCleanly('new/single'), [true]);
  } finally {
    child.kill('SIGKILL');
  }
}

async function secure(): Promise<void> {
  await withCluster('--temp --secure --protocols all --nodes 1 --base-port 0', async () => void (await untilHealthy()));
  await untilNoTemporaryFiles();
  flotilla('cert node localhost --dir certificates');
  flotilla('cert client alice --dir certificates');
  const ignoresCase = existsSync('certificates/clients/Alice.pem');
  if (ignoresCase) assert.match(refusal('cert client Alice --dir certificates', 78), /only in case/);
}

async function workers(): Promise<void> {
  const put = `
    import { connect } from 'node:net';
    import { once } from 'node:events';
    const socket = connect(Number(process.argv[2].split(':')[1]), '127.0.0.1');
    socket.write('put 0 0 60 1\\r\\nx\\r\\n');
    console.log(String(await once(socket, 'data')));
    socket.destroy();`;
  const { nodes } = await withCluster(
    '--data workers --workers 2 --protocols beanstalk --nodes 1 --base-port 0',
    (cluster) => {
      for (let turn = 0; turn < 2; turn += 1)
        assert.match(program('put', put, cluster.nodes[0]?.beanstalk ?? ''), /^INSERTED/);
    },
  );
  assert.deepEqual(closedCleanly(...nodes.flatMap(({ dataDir }) => [dataDir, `${dataDir}/workers/1`])), [true, true]);
}

function chaos(): void {
  assert.match(flotilla('chaos run --seed 1'), /nothing found/);
  for (const command of IS_WINDOWS ? ['live', 'exec', 'damage'] : [])
    assert.match(refusal(`chaos ${command}`, 64), /not available on Windows/);
}

export const CLUSTER_STEPS = { failover, files, node: singleNode, secure, workers, chaos };
