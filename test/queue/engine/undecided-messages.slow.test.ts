/** Messages that wait for their duplicate check, with purges, length limits and share groups. */
import { expect, it } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';
import { optionHeaders } from '../../../src/message/index.ts';
import { QueueRig } from '../queue-rig.ts';
import { RELEASE, ShareMember } from '../../rigs/share-member.ts';
import { tell } from '../../rigs/story.ts';

const withId = (value, dedupeId, more = {}) => ({
  key: null,
  value: Buffer.from(value),
  headers: optionHeaders({ dedupeId, ...more }),
});

it('purges a message that was confirmed before its check, and keeps its duplicate out of the history', () =>
  tell({ nodes: 2 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('q', { assignments: [[1], [2]], configs: { 'queue.mode': 'queue', 'queue.history': '1h' } });
    await cluster.run(500);
    const leader = cluster.node(2).node.queueEngine.leader(cluster.replica(2, 'q', 1));
    const rig = Object.create(new QueueRig(stage), { leader: { value: leader } });
    const owner = cluster.machine(1);
    owner.pause();
    await rig.publish(['first', 'again'].map((text) => ({ text, dedupeId: 'a' })));
    await cluster.run(50);
    expect(rig.queue.stats().counts.uncommitted).toBe(2);
    const purged = rig.bulk('purge');
    await cluster.run(50);
    owner.resume();
    expect(await cluster.wait(purged)).toBe(1);
    expect(rig.queue.stats()).toMatchObject({ counts: { ready: 0 }, finished: { purged: 1, duplicate: 1 } });
  }));

it('does not count an open transaction against the length limit, also once ids are used', () =>
  tell({ nodes: 1 }, async (stage) => {
    const rig = await QueueRig.create(stage, { 'queue.max.length': '3' });
    await rig.publish([{ text: 'a', dedupeId: 'a' }]);
    const transaction = { producer: { id: 7, epoch: 0, baseSequence: 0 }, transactional: true };
    await rig.publish(['t1', 't2'], transaction);
    expect(rig.queue.stats().counts).toMatchObject({ ready: 1, uncommitted: 2 });
    expect((await rig.publish(['b'])).kind).toBe('acknowledged');
  }));

it('gives a share group no duplicate and no replaced message, and an id that suppresses no copy', async () => {
  const cluster = await startCluster({ clock: 'virtual', nodes: 1, settings: { 'offsets.topic.num.partitions': 1 } });
  await cluster.createTopic('t', 1, { 'queue.mode': 'queue' });
  const producer = cluster.producer({ acks: 'all' });
  const write = (records) =>
    cluster.until(Promise.all(records.map((record) => producer.send({ topic: 't', partition: 0, ...record }))));
  const member = await new ShareMember(cluster, 'one').join();
  const debounce = { debounce: 1000 };
  await write([withId('a', 'a'), withId('a again', 'a'), withId('b', 'b'), withId('d1', 'd', debounce)]);
  await write([withId('d2', 'd', debounce)]);
  const first = await member.take(3);
  expect(first.map(({ value }) => value)).toEqual(['a', 'b', 'd2']);
  expect(await member.acknowledge(first.slice(1))).toBe('ok');
  expect(await member.acknowledge(first.slice(0, 1), RELEASE)).toBe('ok');
  const [again] = await member.take(1);
  expect([again.value, again.count, again.headers.map(({ key }) => key)]).toEqual(['a', 2, ['original-dedupe-id']]);
  await write([{ key: null, value: Buffer.from('copy'), headers: again.headers }, withId('b again', 'b')]);
  const rest = await member.fetch();
  expect([rest.map(({ value }) => value), await member.acknowledge([again, ...rest])]).toEqual([['copy'], 'ok']);
  expect(await member.fetch()).toEqual([]);
});
