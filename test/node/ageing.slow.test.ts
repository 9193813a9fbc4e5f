/** Long periods add up across restarts, and their end frees what a client has left without costing a live one its data. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { TestCluster } from '../../chaos/testing.ts';
import { RemotingClient } from '../../chaos/wire/index.ts';
import { GroupAdmin, TransactionalProducer } from '../../src/client/index.ts';
import { decodeImage, encodeImage } from '../../src/cluster/metadata/index.ts';
import { API_TABLE } from '../../src/kafka-wire/index.ts';
import { ANONYMOUS } from '../../src/security/index.ts';
import { ClientLogin } from '../../src/server/index.ts';
import { buildBatch } from '../../storage/batch/index.ts';
import { recordUpgradeTime } from '../rigs/upgrade-time.ts';

async function start(settings: readonly string[] = []) {
  const simulation = new SimCluster({ nodes: 1, seed: 1, settings: ['offsets.topic.num.partitions=1', ...settings] });
  await simulation.startAll();
  const cluster = new TestCluster(simulation);
  const node = () => simulation.node(1).node;
  const partition = () => simulation.replica(1, 't', 0);
  const restart = async (outage = '0s') => {
    await cluster.stop(1);
    await cluster.advanceTime(outage);
    await cluster.start(1);
    await cluster.pass(500);
  };
  /** Each step ends with a restart. */
  const live = async (steps: number, step: string, work = async () => {}) => {
    for (let count = 0; count < steps; count += 1) {
      await work();
      await cluster.advanceTime(step);
      await restart();
    }
  };
  const produce = async (key, value, id = -1, baseSequence = 0, timestamp = node().options.ports.clock.wallNow()) => {
    const records = [{ key: Buffer.from(key), value: value && Buffer.from(value), timestamp }];
    const batch = Buffer.from(buildBatch({ records, ...(id >= 0 && { producer: { id, epoch: 0, baseSequence } }) }));
    await cluster.until(() => partition()?.leading != null);
    const origin = { internal: false, version: 9 };
    return cluster.until(new Promise((resolve) => partition().produce(batch, 'all', origin, resolve)));
  };
  /** The base offsets of a client's read. */
  const batches = async (bytesMax = 1 << 20) => {
    const read = partition().read(0, bytesMax, true, { term: null, lastFetchedTerm: null });
    const { run } = await cluster.until(Promise.resolve(read));
    run.release();
    return run.positions.map(({ base }) => base);
  };
  return { cluster, simulation, node, partition, restart, live, produce, batches };
}

it.each([undefined, -1])('restarts do not keep a segment open (timestamp %s)', async (timestamp) => {
  const { cluster, partition, live, produce } = await start();
  await cluster.createTopic('t');
  await live(2, '3d', () => produce('k', 'v', -1, 0, timestamp));
  expect(partition().firstOffset).toBe(0);
  await live(4, '3d', () => produce('k', 'v', -1, 0, timestamp));
  expect(partition().firstOffset).toBeGreaterThanOrEqual(3);
});

it('a segment that a crash left only in the journal keeps its age', async () => {
  const { cluster, produce, batches } = await start();
  await cluster.createTopic('t', 1, { 'cleanup.policy': 'compact' });
  for (const value of ['old', 'new']) await produce('k', value);
  await cluster.advanceTime('6d');
  cluster.powerLoss(1);
  await cluster.start(1);
  await cluster.advanceTime('23h');
  expect(await batches()).toEqual([0, 1]);
  await cluster.advanceTime('2h');
  expect(await batches()).toEqual([1]);
});

it("a producer's silence adds up across restarts, but it can repeat a batch after an outage", async () => {
  const { cluster, partition, restart, live, produce } = await start();
  await cluster.createTopic('t');
  await produce('k', 'v', 1, 0, 0);
  await live(2, '11h');
  expect(partition().producers.state.size).toBe(1);
  await live(1, '3h');
  expect(partition().producers.state.size).toBe(0);

  await produce('k', 'v', 2);
  await cluster.advanceTime('1m');
  await restart('3d');
  await cluster.advanceTime('10m');
  await produce('k', 'v', 3);
  expect(await produce('k', 'v', 2)).toMatchObject({ base: 1 });
});

it('an idle compacted log loses its tombstones, and the empty batches that no producer needs', async () => {
  const { cluster, live, produce, batches } = await start();
  await cluster.createTopic('t', 1, { 'cleanup.policy': 'compact', 'segment.ms': '3600000' });
  for (let id = 0; id < 10; id += 1) await produce('k', 'v', id);
  await produce('stays', 'v', 10, 0);
  await produce('k', 'v', 10, 1);
  await produce('deleted', null);
  await produce('k', 'last');
  await live(2, '11h');
  expect(await batches()).toHaveLength(14);
  expect(await batches(130)).toEqual([0, 1, 10]);
  await live(1, '3h');
  expect(await batches()).toEqual([10, 11, 12, 13]);
  await live(1, '11h');
  expect(await batches()).toEqual([10, 11, 13]);
});

it('nothing stays of an aborted transaction on a compacted topic', async () => {
  const { cluster, node, partition, produce, batches } = await start();
  await cluster.createTopic('t', 1, { 'cleanup.policy': 'compact' });
  const producer = new TransactionalProducer(cluster.client(), { transactionalId: 'once' });
  await cluster.until(producer.init());
  producer.begin();
  await cluster.until(producer.send({ topic: 't', partition: 0, key: Buffer.from('k'), value: Buffer.from('v') }));
  await cluster.until(producer.abort());
  await cluster.pass(1000);
  await produce('other', 'v');
  const ids = () =>
    node()
      .coordinators.transactions.partitions()
      .flatMap(({ image }) => image.transactions());
  const left = async () => [await batches(), partition().producers.state.aborted.entries.length, ids().length];
  expect(await left()).toEqual([[0, 1, 2], 1, 1]);
  for (let week = 0; week < 4; week += 1) await cluster.advanceTime('8d');
  expect(await left()).toEqual([[2], 0, 0]);
});

it('no batch of a forgotten producer overtakes a refused one', async () => {
  const { cluster, produce } = await start();
  await cluster.createTopic('t', 1, { 'max.message.bytes': '500' });
  await produce('k', 'v', 1, 0);
  await cluster.advanceTime('2d');
  expect(await produce('k', 'v'.repeat(500), 1, 1)).toMatchObject({ kind: 'too-large' });
  expect(await produce('k', 'v', 1, 2)).toMatchObject({ kind: 'out-of-order-sequence' });
  for (const sequence of [1, 2]) expect(await produce('k', 'v', 1, sequence)).toMatchObject({ base: sequence });
});

it('an empty consumer group expires across restarts, and a RocketMQ group never does', async () => {
  const { cluster, simulation, node, live } = await start(['protocols=rocketmq']);
  await cluster.createTopic('t');
  const rocket = await cluster.until(RemotingClient.connect(simulation.clientPorts().network, 'node1', 9876));
  await cluster.until(rocket.call(15, { consumerGroup: 'rocket', topic: 't', queueId: 0, commitOffset: 0 }));
  await cluster.pass(2000);
  const client = cluster.client();
  const ask = (api, body) => cluster.until(client.any(API_TABLE[api].schema, body));
  const member = { groupId: 'kafka', memberId: 'm', rebalanceTimeoutMs: 1000, subscribedTopicNames: ['t'] };
  for (const memberEpoch of [0, -1])
    expect(await ask('consumerGroupHeartbeat', { ...member, memberEpoch, topicPartitions: [] })).toMatchObject({
      errorCode: 0,
    });
  const partitions = [{ partitionIndex: 0, committedOffset: 7, committedMetadata: '' }];
  const topics = [{ name: 't', topicId: simulation.image().topicsByName.get('t').id, partitions }];
  const groups = ['kafka', 'rocket'];
  for (const groupId of groups) await ask('offsetCommit', { groupId, memberId: '', topics });
  const offsets = () => groups.map((id) => node().coordinators.groups.partitions()[0].image.offset(id, 't', 0)?.offset);
  await live(2, '3d');
  expect(offsets()).toEqual([7, 7]);
  await live(1, '2d');
  expect(offsets()).toEqual([undefined, 7]);
});

it.each([
  ['rocketmq', ['own', 'declared', 'early']],
  ['stomp', ['own', 'declared']],
])('with %s, the unmarked offsets of %j outlast an upgrade', async (protocol, kept) => {
  const { cluster, simulation, node, live } = await start([`protocols=${protocol}`]);
  await cluster.createTopic('own', 1, { 'queue.mode': 'subscriptions' });
  await cluster.createTopic('t');
  const changes = [{ key: 'rocketmq.group', value: 'true' }];
  await cluster.until(cluster.admin.alterConfigs({ kind: 'group', name: 'declared' }, changes));
  const topics = { own: 'own', declared: 't', early: 't', late: 't' };
  const groups = new GroupAdmin(simulation.client('groups'));
  const commit = (id) => cluster.until(groups.commit(id, [{ topic: topics[id], partition: 0, offset: 0 }]));
  const stored = (id) => node().coordinators.groups.partitions()[0].image.offset(id, topics[id], 0);
  const unmarked = () => Object.keys(topics).filter((id) => stored(id)?.metadata === '');
  for (const id of ['own', 'declared', 'early']) await commit(id);
  await recordUpgradeTime(simulation);
  await live(1, '2h');
  await commit('late');
  expect(unmarked()).toContain('late');
  await live(1, '8d');
  expect(unmarked()).toEqual(kept);
  expect(decodeImage(encodeImage(node().image())).image.upgradedAt).toBeGreaterThan(0);
});

it('a start compacts nothing', async () => {
  const { cluster, partition, live, produce } = await start([]);
  await cluster.createTopic('t', 1, { 'cleanup.policy': 'compact' });
  await produce('k', 'v');
  await live(2, '8d');
  const { cleaned, leftovers, segments } = partition().replica.log.record;
  expect([cleaned, leftovers !== undefined, segments[0].firstTimestamp !== null]).toEqual([1, true, true]);
  expect(partition().compactionNeed()).toBeNull();
});

it("advanceTime moves a rate limit's period", async () => {
  const { cluster, node } = await start();
  const queues = node().queues.internal;
  await cluster.until(queues.declare('q', { configs: { 'queue.rate.limit': '1', 'queue.rate.period.ms': '3600000' } }));
  for (let count = 0; count < 2; count += 1) await cluster.until(queues.publish('q', { value: null }));
  const received = [];
  for (const step of ['0s', '59m', '2m']) {
    await cluster.advanceTime(step);
    received.push((await cluster.until(queues.receive({ topic: 'q' }, { max: 2, waitMs: 500 }))).value.length);
    // The ledger counts a delivery in the turn after its commit.
    await cluster.pass(1);
  }
  expect(received).toEqual([1, 0, 1]);
});

it('advanceTime ends the login of a token', async () => {
  const { cluster, node } = await start();
  const { security } = node();
  const ended = [];
  const login = { principal: 'User:a', expiresAt: security.clock.wallNow() + 3_600_000, isRevoked: () => false };
  const client = new ClientLogin(security, { remote: '10.0.0.1:5' }, (reason) => ended.push(reason));
  await client.attempt('test', () => ({ kind: 'authenticated', login }));
  await cluster.advanceTime('59m');
  expect(ended).toEqual([]);
  await cluster.advanceTime('2m');
  expect(ended).toEqual(['the token of User:a has expired']);
});

it('x-expires adds up across restarts, starts again with each use, and leaves out an outage', async () => {
  const { cluster, node, restart, live } = await start();
  const declare = () => {
    const owner = node().routing.as({ principal: ANONYMOUS, host: '127.0.0.1' }, 'test').connect('/').value;
    return cluster.until(owner.session().declareQueue({ name: 'q', arguments: { 'x-expires': 86_400_000 } }));
  };
  const exists = () => cluster.pass(6000).then(() => node().image().topicsByName.has('q'));
  await declare();
  await live(1, '20h');
  await declare();
  await restart('3d');
  await live(2, '11h');
  expect(await exists()).toBe(true);
  await cluster.advanceTime('3h');
  expect(await exists()).toBe(false);
});
