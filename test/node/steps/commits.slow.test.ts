/** The steps that one commit costs in a steady state. The counts repeat exactly, and `STEPS=1` prints them. */
import { expect, test } from 'vitest';
import { openClient } from '../../../src/client/index.ts';
import { startRig } from './rig.ts';
import type { Channel, Rig } from './rig.ts';

const SCALE = Number(process.env['STEPS'] ?? 1);

function report<Counts>(shape: string, counts: Counts): Counts {
  if (process.env['STEPS'] !== undefined) console.log(shape, JSON.stringify(counts));
  return counts;
}

async function amqpCommitter(rig: Rig, node: number, queues: readonly string[]): Promise<() => Promise<void>> {
  const channel = await rig.connect(node, 'tx.select');
  return () => {
    for (const queue of queues) channel.publish(queue);
    return channel.call('tx.commit');
  };
}

test('round trips of a warm commit to two queues', async () => {
  const rig = await startRig();
  const { cluster } = rig;
  const queues = await rig.declare(2);
  expect(cluster.leader(queues[0], 0)).not.toBe(cluster.leader(queues[1], 0));
  const client = openClient(cluster.client('application'), () => undefined);
  const handles = await cluster.wait(Promise.all(queues.map((queue) => client.queue(queue))));
  const commits = [handles, handles.toReversed()].map(
    (targets) => (): Promise<unknown> => client.atomically((tx) => targets.map((target) => tx.send(target, 'x'))),
  );
  for (const node of cluster.numbers()) commits.push(await amqpCommitter(rig, node, queues));
  const roundTrips = rig.slowLinks();
  const counts: number[] = [];
  for (const commit of commits) {
    for (let warmUp = 0; warmUp < 5; warmUp += 1) await roundTrips(commit);
    counts.push(Math.max(await roundTrips(commit), await roundTrips(commit)));
  }
  report('atomically from two nodes, and AMQP from each', counts);
  expect(Math.max(...counts)).toBeLessThanOrEqual(5);
});

test.each([
  { committers: 1, appends: 5.1 },
  { committers: 8, appends: 2.2 },
])('steps of a warm commit to two queues, with $committers at a time', async ({ committers, appends }) => {
  const rig = await startRig(committers > 1 ? 1 : 0);
  const queues = await rig.declare(2);
  const commits: (() => Promise<void>)[] = [];
  for (let at = 0; at < committers; at += 1) commits.push(await amqpCommitter(rig, 1 + (at % 3), queues));
  const repeat = async (commit, times: number): Promise<void> => {
    for (let done = 0; done < times; done += 1) await commit();
  };
  await rig.cluster.wait(Promise.all(commits.map((commit) => repeat(commit, 5))));
  rig.counter.reset();
  await rig.cluster.wait(Promise.all(commits.map((commit) => repeat(commit, 15 * SCALE))));
  const steps = report(`${committers} committers`, rig.counter.per(15 * SCALE * committers).cluster);
  expect(steps.appends).toBeLessThanOrEqual(appends);
});

test('steps of eight workers that each take a message, send one and commit', async () => {
  const rig = await startRig(1);
  const { cluster, counter } = rig;
  const [input, output] = await rig.declare(2);
  const filler = await rig.connect(1, 'tx.select');
  for (let count = 0; count < 400 * SCALE; count += 1) filler.publish(input);
  await cluster.wait(filler.call('tx.commit'));
  await rig.consume(await rig.connect(2), output, 100);
  let committed = 0;
  const workers: Channel[] = [];
  for (let at = 0; at < 8; at += 1) workers.push(await rig.connect(1 + (at % 3), 'tx.select'));
  for (const worker of workers) {
    let previous = Promise.resolve();
    const move = async (tag: number): Promise<void> => {
      worker.publish(output);
      worker.ack(tag);
      await worker.call('tx.commit');
      committed += 1;
    };
    worker.onDelivery = (tag) => void (previous = previous.then(() => move(tag)));
    await rig.consume(worker, input, 10);
  }
  await cluster.until(() => committed >= 120, 10_000, 'the warm-up');
  counter.reset();
  committed = 0;
  await cluster.until(() => committed >= 160 * SCALE, 10_000, 'the commits');
  const steps = report('8 workers', counter.per(committed).cluster);
  expect(steps.appends).toBeLessThanOrEqual(2.5);
});
