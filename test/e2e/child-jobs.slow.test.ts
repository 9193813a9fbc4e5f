/** Child jobs with real processes: examples/child-jobs.mjs through the loss of a node and of both workers, and worker threads. */
import { execFile, spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startRealCluster } from '../../chaos/live/real-cluster.ts';
import type { RealCluster } from '../../chaos/live/real-cluster.ts';
import { connect } from '../../src/client/connect.ts';
import type { Client } from '../../src/client/connect.ts';
import { until } from './deadline.ts';

const EXAMPLE = join(import.meta.dirname, '../../examples/child-jobs.mjs');
const workers: ChildProcess[] = [];
let sender: ChildProcess | undefined;
let cluster: RealCluster;
let client: Client;
beforeAll(async () => {
  cluster = await startRealCluster({ nodes: 3 });
  client = await connect(cluster.bootstrap);
});
afterAll(async () => {
  for (const child of [sender, ...workers]) child?.kill('SIGKILL');
  await client.close();
  await cluster.stop();
});

it('waits and reads its children in a worker thread', async () => {
  const queue = await client.queue('threads', { maxAttempts: 1, keepResults: '1h' });
  const worker = queue.work(new URL('./handlers/parent.mjs', import.meta.url), { onError: () => undefined });
  expect(await queue.result(await queue.send(0))).toEqual(['next', 'state', '{"a":1}!', 'b!']);
  await expect(queue.result(await queue.send(0, { tag: 'bad' }))).rejects.toThrow('cannot have a jobId');
  await worker.stop();
});

it('sends each of 1,000 children once and gives each result once, although a node and both workers are killed', async () => {
  const env = { ...process.env, BROKERS: cluster.bootstrap.join(',') };
  const [lines, numbers] = [new Set<string>(), new Set<string>()];
  const startWorkers = () => {
    for (const _ of [1, 2]) {
      const worker = spawn(process.execPath, [EXAMPLE, 'work'], { env, stdio: ['ignore', 'pipe', 'ignore'] });
      createInterface(worker.stdout).on('line', (line) => lines.add(line) && numbers.add(line.split(' ')[1]));
      workers.push(worker);
    }
  };
  startWorkers();
  const summing = promisify(execFile)(process.execPath, [EXAMPLE, 'sum', '1000'], { env });
  sender = summing.child;
  await until('a fifth of the children have run', 60_000, () => numbers.size >= 200);
  for (const worker of workers.splice(0)) worker.kill('SIGKILL');
  expect(numbers.size).toBeLessThan(1000);
  await cluster.kill(await cluster.leader('sums'));
  startWorkers();
  expect(JSON.parse((await summing).stdout)).toEqual({ children: 1000, sum: (1000 * 1001 * 2001) / 6 });
  // A child that runs again has the same id.
  expect([numbers.size, lines.size]).toEqual([1000, 1000]);
  expect(await (await client.queue('squares')).counts({ finished: true })).toMatchObject({ completed: 1000, ready: 0 });
}, 120_000);
