/** Child jobs beside BullMQ's flows: three shapes of tree. Then, for Flotilla alone, the time to resume a parent and to cancel children. */
import { setTimeout as sleep } from 'node:timers/promises';
import { present } from '../../../raft/index.ts';
import { connect } from '../../../src/client/connect.ts';
import type { Client, Queue, QueueMessage } from '../../../src/client/connect.ts';
import { startBenchCluster } from '../bench-cluster.ts';
import { percentile } from '../figure.ts';
import type { Figures } from '../figure.ts';
import type { TreeShape } from './job-system.ts';

export const TREE_SHAPES: readonly (TreeShape & { readonly name: string })[] = [
  { name: '10,000 children', parents: 1, children: 10_000, stages: 1 },
  { name: '1,000 parents of 10', parents: 1000, children: 10, stages: 1 },
  { name: 'chain of 100', parents: 1, children: 1, stages: 100 },
];
const [RESUMES, CANCELLED] = [500, 10_000];

const open = (client: Client, name: string): Promise<Queue> => client.queue(name);
const next = async (queue: Queue): Promise<QueueMessage> => present((await queue.receive({ wait: '10s' }))[0], 'a job');

/** Each child returns 1, and each stage adds up the results. */
export async function runTrees(client: Client, name: string, shape: TreeShape, concurrency: number): Promise<number> {
  const [parents, a, b] = await Promise.all([
    open(client, `${name}-p`),
    open(client, `${name}-a`),
    open(client, `${name}-b`),
  ]);
  const children = Array.from({ length: shape.children }, (_, value) => ({ queue: value % 2 === 0 ? a : b, value }));
  let [left, total] = [shape.parents, 0];
  let finish = (): void => undefined;
  const finished = new Promise<void>((resolve) => (finish = resolve));
  const handle = async (job: QueueMessage): Promise<void> => {
    let sum = Number(job.state ?? 0);
    for await (const { result } of job.children()) sum += Number(result);
    const stage = Number(job.stage) + 1;
    if (stage <= shape.stages) return job.waitFor(String(stage), children, { state: sum });
    total += sum;
    if ((left -= 1) === 0) finish();
  };
  const workers = [parents.work(handle, { concurrency }), ...[a, b].map((each) => each.work(() => 1, { concurrency }))];
  await sleep(500);
  const started = performance.now();
  await parents.sendBulk(Array.from({ length: shape.parents }, (_, value) => ({ value })));
  await finished;
  const ms = performance.now() - started;
  await Promise.all(workers.map((worker) => worker.stop()));
  if (total !== shape.parents * shape.children * shape.stages) throw new Error(`the results add up to ${total}`);
  return ms;
}

async function measure(client: Client, figures: Figures): Promise<void> {
  const [parents, queue] = await Promise.all([open(client, 'parents'), open(client, 'children')]);
  const times: number[] = [];
  const sent = await parents.send('parent');
  let job = await next(parents);
  for (let round = 0; round < RESUMES; round += 1) {
    await job.waitFor('next', [{ queue, value: round }]);
    const child = await next(queue);
    const resumed = next(parents);
    await sleep(5);
    const started = performance.now();
    [job] = await Promise.all([resumed, child.ack()]);
    times.push(performance.now() - started);
  }
  figures.add('last ack to parent p99', percentile(times.slice(RESUMES / 5), 0.99), 'ms');
  await job.waitFor('last', new Array(CANCELLED).fill({ queue, value: 0 }));
  const started = performance.now();
  await parents.cancel(sent);
  while ((await queue.counts()).ready > 0) await sleep(5);
  figures.add('cancel 10,000 children', performance.now() - started, 'ms');
}

export async function measureWaits(figures: Figures): Promise<void> {
  const bench = await startBenchCluster('always');
  const client = await connect(bench.cluster.bootstrap);
  try {
    await measure(client, figures);
  } finally {
    await client.close();
    await bench.close();
  }
}
