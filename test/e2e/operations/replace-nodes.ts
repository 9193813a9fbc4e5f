/**
 * `npm run task -- replace-nodes [--kill]`: replaces all three nodes in turn, then grows to five voters and shrinks to one, under
 * idempotent acks=all kafkajs producers and a consumer group. Fails if a record is lost or duplicated, or a commit is
 * lost. Gaps are only reported, because they depend on the machine.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startCommand } from '../command.ts';
import { until } from '../deadline.ts';
import { withConsumer, withProducer } from '../stock-client.ts';
import { PATIENCE_MS, withFleet } from './fleet.ts';

const { values: flags } = parseArgs({ options: { kill: { type: 'boolean' } } });
const TOPICS = ['isr', 'quorum'];
const lanes = TOPICS.flatMap((topic) =>
  [0, 1, 2].map((partition) => ({ topic, partition, acknowledged: 0, gapMs: 0 })),
);
const load = { stopping: false };

function produce(brokers, lane) {
  const { topic, partition } = lane;
  return withProducer(brokers, true, async (producer) => {
    let last = null;
    while (!load.stopping) {
      await producer.send({
        topic,
        acks: -1,
        messages: [{ partition, value: `${topic}-${partition}-${lane.acknowledged}` }],
      });
      const now = performance.now();
      lane.gapMs = Math.max(lane.gapMs, now - (last ?? now));
      last = now;
      lane.acknowledged += 1;
      await sleep(5);
    }
  });
}

/** Reads both topics in a group while `body` runs, then up to the last acknowledged record of each partition. */
function consume(brokers, group, body) {
  return withConsumer(brokers, group, async (consumer) => {
    const seen = new Map();
    const committed = new Map();
    let belowCommit = 0;
    consumer.on(consumer.events.COMMIT_OFFSETS, ({ payload }) => {
      for (const { topic, partitions } of payload.topics)
        for (const { partition, offset } of partitions) committed.set(`${topic}-${partition}`, Number(offset));
    });
    await consumer.subscribe({ topics: TOPICS, fromBeginning: true });
    await consumer.run({
      eachMessage: async ({ topic, partition, message }) => {
        if (Number(message.offset) < committed.get(`${topic}-${partition}`)) belowCommit += 1;
        seen.set(`${message.value}`, (seen.get(`${message.value}`) ?? 0) + 1);
      },
    });
    await body();
    await until(`group ${group} reaches the end`, PATIENCE_MS, () =>
      lanes.every(({ topic, partition, acknowledged }) => seen.has(`${topic}-${partition}-${acknowledged - 1}`)),
    );
    assert.equal(belowCommit, 0, `group ${group} got records again after their commit was acknowledged`);
    return {
      lost: sum(lanes.map((lane) => lane.acknowledged)) - seen.size,
      duplicates: sum([...seen.values()]) - seen.size,
    };
  });
}

function sum(numbers) {
  return numbers.reduce((total, each) => total + each, 0);
}

function progress() {
  const before = lanes.map((lane) => lane.acknowledged);
  return until('writes to every partition', PATIENCE_MS, () =>
    lanes.every((lane, at) => lane.acknowledged > before[at] + 100),
  );
}

async function replace(fleet, id) {
  await fleet.healthy();
  const command = startCommand(['node', 'replace', `${id}`, '--wait', '120', '-b', fleet.nodes.bootstrap.join()]);
  const closed = once(command, 'close');
  command.stderr.pipe(process.stderr);
  assert.match(String(await once(command.stderr, 'data')), /can be replaced/);
  await fleet.nodes.node(id).stop(flags.kill ? 'SIGKILL' : 'SIGTERM');
  fleet.wipe(id);
  // One of the replacements has another address.
  await fleet.start(id, { slot: id === 2 ? 7 : id });
  assert.deepEqual(await closed, [0, null]);
  await progress();
}

async function growAndShrink(fleet) {
  await fleet.addVoter(4);
  assert.deepEqual((await fleet.addVoter(5)).voters, [1, 2, 3, 4, 5]);
  for (const id of [5, 4, 1]) await fleet.cli(`cluster voters remove ${id}`);
  assert.deepEqual((await fleet.cli('cluster voters remove 2')).voters, [3]);
  for (const id of [4, 5]) {
    await fleet.nodes.node(id).stop();
    await until(`node ${id} is unregistered`, PATIENCE_MS, () => fleet.cli(`node unregister ${id}`));
  }
  await fleet.healthy();
}

await withFleet(async (fleet) => {
  for (const topic of TOPICS) await fleet.cli(`topic create ${topic} -p 3 -r 3 -c replication=${topic}`);
  await fleet.healthy();
  const group = await consume(fleet.nodes.bootstrap, 'live', async () => {
    const producers = Promise.all(lanes.map((lane) => produce(fleet.nodes.bootstrap, lane)));
    await progress();
    for (const id of [1, 2, 3]) await replace(fleet, id);
    await growAndShrink(fleet);
    load.stopping = true;
    await producers;
  });
  const stored = await consume(fleet.nodes.bootstrap, 'afterwards', fleet.healthy.bind(fleet));
  const longestGapMs = Object.fromEntries(
    TOPICS.map((topic) => [
      topic,
      Math.round(Math.max(...lanes.filter((lane) => lane.topic === topic).map((lane) => lane.gapMs))),
    ]),
  );
  // A group is at-least-once: kafkajs reads a batch again when its commit fails.
  console.log(
    JSON.stringify({
      acknowledged: sum(lanes.map((lane) => lane.acknowledged)),
      ...stored,
      longestGapMs,
      group: { missed: group.lost, redelivered: group.duplicates },
    }),
  );
  assert.deepEqual({ ...stored, missed: group.lost }, { lost: 0, duplicates: 0, missed: 0 });
});
