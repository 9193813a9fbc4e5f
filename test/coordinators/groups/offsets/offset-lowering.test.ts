/** Commits from before a partition's log became shorter. */
import { expect, it } from 'vitest';
import { OFFSETS_TOPIC } from '../../../../src/coordinators/groups/index.ts';
import { image, NodeBench, topic, topicId } from '../node-bench.ts';

const LOADING = -114;

class Bench extends NodeBench {
  /** Where each term begins in orders-0. */
  starts = {};
  askTermStarts = async (_leader, queries) => queries.map(({ term }) => this.starts[term] ?? null);

  lose(lossTerms, leader = 1) {
    const orders = topic('orders', topicId(1), [leader]);
    const partitions = [{ ...orders.partitions[0], lossTerms }];
    this.image = image([topic(OFFSETS_TOPIC, topicId(0), [1]), { ...orders, partitions }]);
    this.coordinator.onLossTerm();
  }

  async send(api, version, request, partition) {
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, ...partition }] }];
    const response = this.ask(api, version, { groupId: 'g', memberId: '', topics, ...request });
    await this.clock.advance(0);
    expect((await response).topics[0].partitions[0].errorCode).toBe(0);
  }

  async fetch(group) {
    const offset = super.fetch(group);
    await this.clock.advance(0);
    await this.clock.advance(0);
    return offset;
  }

  stored() {
    return this.coordinator.partitions()[0].image.offset('g', 'orders', 0);
  }
}

async function withCommit(offset) {
  const bench = new Bench();
  await bench.lead();
  await bench.commit('g', offset);
  return bench;
}

it('tells no outdated commit while the leader is silent, but does not wait for a partition without one', async () => {
  const bench = await withCommit(50);
  bench.lose([3], null);
  expect(await bench.fetch('g')).toBe(50);
  bench.lose([3]);
  expect(await bench.fetch('g')).toBe(LOADING);
  bench.starts = { 3: 5 };
  await bench.clock.advance(1000);
  expect(bench.stored()).toMatchObject({ offset: 5, lossTerm: 3, metadata: 'm' });
});

it('goes back to the first loss after the commit', async () => {
  const bench = await withCommit(50);
  bench.starts = { 3: 5, 6: 40, 9: 70 };
  bench.lose([3]);
  await bench.commit('later', 60);
  bench.lose([3, 6, 9]);
  await bench.lead();
  expect([await bench.fetch('g'), await bench.fetch('later')]).toEqual([5, 40]);
});

it.each([
  ['before the loss', true, 80, 5],
  ['before the loss', false, 80, 5],
  ['after the loss', true, 80, 80],
  ['after the loss', false, 80, 5],
])('a transaction that wrote its offset %s, and commits: %s', async (when, committed, offset, expected) => {
  const bench = await withCommit(50);
  const producer = { producerId: 7, producerEpoch: 1 };
  const write = () =>
    bench.send(
      'txnOffsetCommit',
      3,
      { transactionalId: 't', generationId: -1, ...producer },
      { committedOffset: offset, committedMetadata: '' },
    );
  bench.starts = { 3: 5 };
  if (when === 'before the loss') await write();
  bench.lose([3]);
  if (when === 'after the loss') await write();
  await bench.clock.advance(2000);
  expect(await bench.fetch('g')).toBe(5);
  bench.log.appendMarker({ ...producer, committed });
  bench.coordinator.transactionEnded(0, { ...producer, committed });
  expect(await bench.fetch('g')).toBe(expected);
  await bench.clock.advance(1000);
  await bench.lead();
  expect(bench.stored()).toMatchObject({ offset: expected, lossTerm: 3 });
});

it('keeps a later commit that has its own expiry', async () => {
  const bench = await withCommit(50);
  bench.starts = { 3: 5 };
  bench.lose([3]);
  const request = { generationIdOrMemberEpoch: -1, retentionTimeMs: 60_000 };
  await bench.send('offsetCommit', 2, request, { committedOffset: 70, committedMetadata: '' });
  await bench.lead();
  expect(await bench.fetch('g')).toBe(70);
  expect(bench.stored().expiresAt).toBe(bench.stored().committedAt + 60_000);
});

it('does not apply a commit with its own expiry to a topic that was recreated while no coordinator ran', async () => {
  const bench = await withCommit(1);
  const request = { generationIdOrMemberEpoch: -1, retentionTimeMs: 60_000 };
  await bench.send('offsetCommit', 2, request, { committedOffset: 70, committedMetadata: '' });
  bench.image = image([topic(OFFSETS_TOPIC, topicId(0), [1]), topic('orders', topicId(9), [1])]);
  await bench.lead();
  expect(await bench.fetch('g')).toBe(-1);
});

it('lowers the commit of a RocketMQ group as a reset, which its running consumers follow', async () => {
  const bench = await withCommit(1);
  await bench.send(
    'offsetCommit',
    9,
    { generationIdOrMemberEpoch: -1 },
    { committedOffset: 50, committedMetadata: 'rocketmq' },
  );
  bench.starts = { 3: 5 };
  bench.lose([3]);
  await bench.clock.advance(1000);
  expect(bench.stored()).toMatchObject({ offset: 5, metadata: 'rocketmq-reset' });
});
