/** A client that keeps running while an unclean election takes the end of a log. */
import { expect, it } from 'vitest';
import { deduplicate } from '../../../src/client/api/deduplicate.ts';
import { startConsumerRig, upTo } from './consumer-rig.ts';

/** `lose` leaves the partition without a leader, and `elect` makes the follower lead, which has only the record "kept". */
async function startWithStaleFollower() {
  const rig = await startConsumerRig({ nodes: 3 });
  const { cluster, client, run } = rig;
  const config = { 'retention.ms': '-1', 'min.insync.replicas': '1', 'unclean.leader.election.enable': 'true' };
  await run(client.createTopic('t', { partitions: 1, replicationFactor: 2, config }));
  const produce = (value) => client.produce('t', value, { timestamp: 1000 });
  await run(produce('kept'));
  const [{ leader, replicas }] = (await run(client.describeTopic('t'))).partitions;
  const follower = replicas.find((node) => node !== leader);
  await cluster.stop(follower);
  await run(produce('lost'));
  return { ...rig, produce, lose: () => cluster.kill(leader), elect: () => cluster.start(follower) };
}

it.each(['after the election', 'during the outage'])('stores what is sent %s, once and in order', async (time) => {
  const { cluster, client, run, produce, lose, elect } = await startWithStaleFollower();
  const values = upTo(4).map((index) => `${index}`.padEnd(200_000));
  const sendAll = () => Promise.all(values.map(produce));
  lose();
  const early = time === 'during the outage' ? sendAll() : null;
  await cluster.pass(100);
  await elect();
  if (early === null) await cluster.pass(30_000);
  const sent = await run(early ?? sendAll(), 120_000);
  expect(sent.map(({ offset }) => offset)).toEqual([1, 2, 3, 4]);
  expect((await run(produce('next'))).offset).toBe(5);
  const seen = [];
  await run(client.consume('t', (message) => seen.push(message.text().trim()), { from: 'earliest' }));
  await cluster.until(() => seen.length >= 6);
  expect(seen).toEqual(['kept', '0', '1', '2', '3', 'next']);
});

it('a store of identities skips a repeat, and no new message with the offset and the timestamp of a lost one', async () => {
  const { cluster, client, run, produce, lose, elect } = await startWithStaleFollower();
  const ran = [];
  const once = deduplicate((message) => ran.push(message.text()), { store: new Set(), by: ({ identity }) => identity });
  const readBoth = async () => {
    const ids = [];
    const consumer = await run(
      client.consume('t', (message) => once(message).then(() => ids.push(message.id)), { from: 'earliest' }),
    );
    await cluster.until(() => ids.length === 2);
    await run(consumer.stop());
    return ids;
  };
  const before = await readBoth();
  lose();
  await elect();
  await run(produce('new'), 120_000);
  expect([await readBoth(), ran]).toEqual([before, ['kept', 'lost', 'new']]);
});
