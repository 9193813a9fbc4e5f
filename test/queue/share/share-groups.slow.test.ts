/** Share groups on simulated clusters: delivery, locks, failovers, resets, and topics with their own subscriptions. */
import { describe, expect, it } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';
import { GroupAdmin, groupLag, QuotaAdmin, TransactionalProducer } from '../../../src/client/index.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';
import { offset as toOffset, seededRandom } from '../../../raft/index.ts';
import { ACCEPT, REJECT, RELEASE, RENEW, ShareMember } from '../../rigs/share-member.ts';
import { seedRange } from '../../seed.ts';

const SETTINGS = { 'offsets.topic.num.partitions': 1 };

function configure(cluster, configs, name = 'g') {
  const changes = Object.entries(configs).map(([key, value]) => ({ key, value }));
  return cluster.until(cluster.admin.alterConfigs({ kind: 'group', name }, changes));
}

async function start({ topic = {}, group = { 'share.auto.offset.reset': 'earliest' }, ...options } = {}) {
  const cluster = await startCluster({ clock: 'virtual', seed: 'share', settings: SETTINGS, ...options });
  if (topic !== null) await cluster.createTopic('t', 1, topic);
  await configure(cluster, group);
  return cluster;
}

const join = (cluster, id, options) => new ShareMember(cluster, id, options).join();
const range = (from, to) => Array.from({ length: to - from }, (_, at) => from + at);
const shown = (deliveries) => deliveries.map(({ value, count }) => `${value}#${count}`);

/** One batch. An item is a value, or a value and its headers. */
async function write(cluster, items) {
  const producer = cluster.producer({ acks: 'all' });
  const sent = items.map((item) => {
    const [value, fields = {}] = [item].flat();
    const headers = Object.entries(fields).map(([key, text]) => ({ key, value: Buffer.from(`${text}`) }));
    return producer.send({ topic: 't', partition: 0, key: null, value: Buffer.from(`${value}`), headers });
  });
  await cluster.until(Promise.all(sent));
  await cluster.until(producer.close());
}

describe('a share group on a plain topic', () => {
  it("waits for its turn in the node's delivery memory", async () => {
    const cluster = await start({ nodes: 1, settings: { ...SETTINGS, 'queued.responses.max.bytes': 1 << 20 } });
    await write(cluster, ['a']);
    const member = await join(cluster, 'one');
    const { queueEngine, clients, options } = cluster.simulation.node(1).node;
    const others = queueEngine.memory.reserve(0, clients.responses.max);
    let waiting = 0;
    options.ports.clock.setTimer(1000, () => {
      ({ waiting } = queueEngine.memory);
      others.release();
    });
    expect([shown(await member.take(1)), waiting, clients.responses.reserved]).toEqual([['a#1'], 1, 0]);
  });

  it('gives each record to one member, and skips it after a rejection or the delivery limit', async () => {
    const cluster = await start({ group: { 'share.delivery.count.limit': '2' } });
    await write(cluster, ['before']);
    const [one, two] = [await join(cluster, 'one'), await join(cluster, 'two')];
    expect(await one.fetch()).toEqual([]);
    await write(cluster, ['a', 'b', 'c', 'd']);
    const [a, b] = await one.take(2);
    const rest = await two.fetch({ maxRecords: 1 });
    expect(shown([a, b, ...rest])).toEqual(['a#1', 'b#1', 'c#1', 'd#1']);
    expect(await two.acknowledge([b, ...rest])).toBe('INVALID_RECORD_STATE');
    expect([
      await two.acknowledge(rest),
      await one.acknowledge([a], RELEASE),
      await one.acknowledge([b], REJECT),
    ]).toEqual(['ok', 'ok', 'ok']);
    expect(await one.positions()).toEqual([[1, 1]]);
    const again = await two.fetch();
    expect(shown(again)).toEqual(['a#2']);
    await two.acknowledge(again, RELEASE);
    expect([await one.fetch(), await one.positions()]).toEqual([[], [[5, 0]]]);
    const { shares } = cluster.simulation.node(cluster.leader('t', 0)).node;
    expect(shares.skipped).toEqual({ rejected: 1, attempts: 1, retention: 0 });
  });

  it('redelivers when a lock expires or a connection closes, but not while the lock is renewed', async () => {
    const cluster = await start();
    await write(cluster, ['renewed', 'expired', 'dropped']);
    const [one, two, other] = [await join(cluster, 'one'), await join(cluster, 'two'), await join(cluster, 'other')];
    const [renewed, expired] = await one.take(2);
    await two.take(1);
    two.client.close();
    const dropped = await other.fetch();
    expect(shown(dropped)).toEqual(['dropped#2']);
    await other.acknowledge(dropped);
    await cluster.pass(20_000);
    expect(await one.acknowledge([renewed], RENEW)).toBe('ok');
    await cluster.pass(9000);
    expect(await other.fetch()).toEqual([]);
    expect(shown(await other.fetch({ maxWaitMs: 1500 }))).toEqual(['expired#2']);
    expect([await one.acknowledge([expired]), await one.acknowledge([renewed])]).toEqual([
      'INVALID_RECORD_STATE',
      'ok',
    ]);
    await other.heartbeat();
    await cluster.pass(20_000);
    const { members } = await cluster.until(new GroupAdmin(other.client).describe('g'));
    expect(members.map(({ member }) => member)).toEqual(['other']);
  });

  it('limits the unfinished records, and goes on past one that is stuck', async () => {
    const cluster = await start({
      group: { 'share.auto.offset.reset': 'earliest', 'share.partition.max.record.locks': '100' },
    });
    await write(cluster, range(0, 250));
    const member = await join(cluster, 'one');
    const first = await member.fetch();
    expect([first.length, await member.fetch()]).toEqual([100, []]);
    await member.acknowledge(first.slice(1));
    expect((await member.fetch()).map(({ offset }) => offset)).toEqual(range(100, 199));
  });

  it('skips transaction markers, aborted records and deleted records', async () => {
    const cluster = await start({
      group: { 'share.auto.offset.reset': 'earliest', 'share.isolation.level': 'read_committed' },
    });
    await write(cluster, ['deleted', 'kept']);
    const member = await join(cluster, 'one');
    await member.acknowledge(await member.take(2), RELEASE);
    const leader = cluster.simulation.replica(cluster.leader('t', 0), 't', 0);
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset: toOffset(1) }] }];
    await cluster.until(
      member.client.on(cluster.leader('t', 0), API_TABLE.deleteRecords.schema, { topics, timeoutMs: 5000 }),
    );
    expect(leader.firstOffset).toBe(1);
    const producer = new TransactionalProducer(cluster.client(), { transactionalId: 'x' });
    await cluster.until(producer.init());
    for (const value of ['aborted', 'committed', 'open']) {
      producer.begin();
      await cluster.until(producer.send({ topic: 't', partition: 0, key: null, value: Buffer.from(value) }));
      if (value !== 'open') await cluster.until(value === 'aborted' ? producer.abort() : producer.commit());
    }
    const taken = await member.take(2);
    expect([shown(taken), await member.fetch()]).toEqual([['kept#2', 'committed#1'], []]);
    await member.acknowledge(taken);
    expect(await member.positions()).toEqual([[6, 1]]);
  });

  it('is reset and deleted only while empty, also if the leader still has the old state', async () => {
    const cluster = await start();
    await write(cluster, ['a', 'b', 'c']);
    const [first, admin] = [await join(cluster, 'first'), new GroupAdmin(cluster.client())];
    await first.acknowledge(await first.take(3));
    expect(await first.reset(1)).toBe('NON_EMPTY_GROUP');
    await expect(cluster.until(admin.delete('g'))).rejects.toThrow('NON_EMPTY_GROUP');
    await expect(cluster.until(admin.commit('g', [{ topic: 't', partition: 0, offset: 1 }]))).rejects.toThrow(
      'GROUP_ID_NOT_FOUND',
    );
    // It leaves the group, but its session stays open.
    await first.heartbeat({ memberEpoch: -1 });
    expect([await first.reset(-1), await first.reset(1)]).toEqual(['INVALID_REQUEST', 'ok']);
    const second = await join(cluster, 'second');
    expect(shown(await second.take(2))).toEqual(['b#1', 'c#1']);
    expect(await cluster.until(groupLag(second.client, await cluster.until(admin.describe('g'))))).toMatchObject([
      { offset: 1, end: 3, lag: 2 },
    ]);
    await second.leave();
    expect(await cluster.until(admin.list())).toMatchObject([{ group: 'g', state: 'Empty', protocolType: 'share' }]);
    await cluster.until(admin.delete('g'));
    expect(await cluster.until(admin.list())).toEqual([]);
    expect(shown(await (await join(cluster, 'third')).take(1))).toEqual(['a#1']);
  });

  it('follows its topics, and keeps its members when the coordinator dies', async () => {
    const cluster = await start();
    const member = await join(cluster, 'one', { topic: 'later' });
    await cluster.createTopic('later', 2);
    cluster.kill(cluster.leader('__consumer_offsets', 0));
    expect((await member.heartbeat()).assignment.topicPartitions).toMatchObject([{ partitions: [0, 1] }]);
    expect(await member.heartbeat()).toMatchObject({ errorCode: 0, memberEpoch: 2, assignment: null });
  });

  it('is slowed down by a consumer quota', async () => {
    const cluster = await start();
    for (const batch of range(0, 10)) await write(cluster, [`${batch}`.repeat(10_000)]);
    const member = await join(cluster, 'one');
    await cluster.until(new QuotaAdmin(member.client).alter({ 'client-id': null }, { consumer_byte_rate: 20_000 }));
    await cluster.pass(100);
    const startedAt = cluster.now();
    await member.take(10);
    expect(cluster.now() - startedAt).toBeGreaterThan(3000);
  });
});

describe('a share group on a topic with its own subscriptions', () => {
  it('gets the messages of a queue by priority and due time, and retries on its schedule', async () => {
    const topic = {
      'queue.mode': 'queue',
      'queue.retry.schedule': '3s',
      'queue.delivery.limit': '2',
      'queue.dead.letter': 'bury',
    };
    const cluster = await start({ topic, group: {} });
    await write(cluster, [['late', { 'flotilla-delay': '10s' }], 'normal', ['expired', { 'flotilla-ttl': 1 }]]);
    await write(cluster, [['second', { 'flotilla-priority': 2 }], 'last', ['first', { 'flotilla-priority': 1 }]]);
    const [member, other] = [await join(cluster, 'one'), await join(cluster, 'one', { groupId: 'other' })];
    const urgent = await member.take(3);
    expect(shown(urgent)).toEqual(['normal#1', 'second#1', 'first#1']);
    expect(await member.acknowledge(urgent.slice(1))).toBe('ok');
    const rest = await other.take(1);
    expect([shown(rest), await other.acknowledge(rest)]).toEqual([['last#1'], 'ok']);
    await member.acknowledge(urgent.slice(0, 1), RELEASE);
    const releasedAt = cluster.now();
    const retried = await member.take(1);
    expect([shown(retried), cluster.now() - releasedAt > 2900]).toEqual([['normal#2'], true]);
    await member.acknowledge(retried, RELEASE);
    expect(shown(await member.take(1))).toEqual(['late#1']);
    await member.leave();
    expect([await member.positions(), await member.reset(0)]).toEqual([[[0, 3]], 'INVALID_REQUEST']);
  });

  it('responds in time while a queue cannot commit, and counts no attempt for what it did not send', async () => {
    const cluster = await start({ topic: { 'queue.mode': 'queue', 'min.insync.replicas': '3' } });
    await write(cluster, ['a', 'b', 'c', 'd', 'e']);
    const [stays, leaves] = [await join(cluster, 'stays'), await join(cluster, 'leaves')];
    const [a, b] = [await stays.take(1), await leaves.take(1)];
    expect(await leaves.acknowledge(b)).toBe('ok');
    const follower = (cluster.leader('t', 0) % 3) + 1;
    cluster.kill(follower);
    const timed = async (request) => {
      const startedAt = cluster.now();
      const result = await request();
      expect(cluster.now() - startedAt).toBeLessThan(5000);
      return result;
    };
    for (const member of [stays, leaves, stays]) expect(await timed(() => member.fetch({ maxRecords: 2 }))).toEqual([]);
    expect(await timed(() => stays.acknowledge(a))).toBe('REQUEST_TIMED_OUT');
    await leaves.send('shareAcknowledge', { shareSessionEpoch: -1 });
    await cluster.start(follower);
    expect(shown([...(await stays.take(1)), ...(await stays.take(2))])).toEqual(['c#1', 'd#1', 'e#1']);
  });

  it('sends a rejected message to the dead-letter topic', async () => {
    const cluster = await start({ topic: { 'queue.mode': 'queue' } });
    await write(cluster, ['bad']);
    const member = await join(cluster, 'one');
    expect(await member.acknowledge(await member.take(1), REJECT)).toBe('ok');
    await cluster.until(() => cluster.simulation.image()?.topicsByName.has('t.dlq'));
    expect(shown(await (await join(cluster, 'two', { topic: 't.dlq' })).take(1))).toEqual(['bad#1']);
  });

  it('has its own subscription on an opt-in topic, which is reset and deleted with the group', async () => {
    const cluster = await start({ topic: { 'queue.mode': 'subscriptions' } });
    await write(cluster, ['a', 'b']);
    const [member, late] = [await join(cluster, 'one'), await join(cluster, 'one', { groupId: 'late' })];
    expect([await member.acknowledge(await member.take(2)), await late.fetch()]).toEqual(['ok', []]);
    await write(cluster, ['c']);
    expect([shown(await member.take(1)), shown(await late.take(1))]).toEqual([['c#1'], ['c#1']]);
    await member.leave();
    expect(await member.reset(1)).toBe('ok');
    expect(shown(await (await member.join()).take(2))).toEqual(['b#1', 'c#1']);
    await member.leave();
    await cluster.until(new GroupAdmin(member.client).delete('g'));
    const leader = cluster.leader('t', 0);
    expect(
      cluster.simulation
        .node(leader)
        .node.queueEngine.subscriptions()
        .map(({ group }) => group),
    ).toEqual(['late']);
  });
});

describe('after failures', () => {
  const TOPICS = { plain: {}, queue: { 'queue.mode': 'queue', 'queue.retry.schedule': '100ms' } };
  const seeds = seedRange(Number(process.env['SHARE_SEEDS'] ?? 1));

  it.each(seeds.flatMap((seed) => Object.keys(TOPICS).map((kind) => [kind, seed])))(
    'every record of a %s topic is delivered, and none again once acknowledged (seed %i)',
    async (kind, seed) => {
      const group = { 'share.auto.offset.reset': 'earliest', 'share.delivery.count.limit': '10' };
      const cluster = await start({ seed: `kills ${seed}`, topic: TOPICS[kind], group });
      const random = seededRandom(`kills ${seed}`);
      const members = [await join(cluster, 'one'), await join(cluster, 'two')];
      const [accepted, confirmed] = [new Set(), new Set()];
      const receive = async (member) => {
        const deliveries = await member.fetch({ maxRecords: 7, shareAcquireMode: 1 });
        expect(deliveries.filter(({ value }) => confirmed.has(value))).toEqual([]);
        return deliveries;
      };
      const finish = async (member, deliveries, type) => {
        if (deliveries.length === 0) return;
        const result = await member.acknowledge(deliveries, type);
        for (const { value } of type === ACCEPT ? deliveries : []) (result === 'ok' ? confirmed : accepted).add(value);
      };
      for (const round of range(0, 6)) {
        await write(cluster, range(round * 20, round * 20 + 20));
        const held = await receive(members[0]);
        await finish(members[1], await receive(members[1]), ACCEPT);
        const victim = cluster.leader(round % 2 === 0 ? 't' : '__consumer_offsets', 0);
        // The acknowledgement is on its way when the node dies.
        members[0].client.ports.clock.setTimer(random.bytes(1)[0] / 40, () => cluster.powerLoss(victim));
        await finish(members[0], held, round % 3 === 2 ? RELEASE : ACCEPT);
        await cluster.pass(10);
        for (const member of [...members, ...members]) await finish(member, await receive(member), ACCEPT);
        await cluster.start(victim);
        await cluster.until(() => cluster.isr('t', 0).length + cluster.isr('__consumer_offsets', 0).length === 6);
      }
      for (let tries = 0; tries < 300 && (await members[0].positions())[0][1] !== 0; tries += 1)
        for (const member of members) await finish(member, await receive(member), ACCEPT);
      expect((await members[0].positions())[0][1]).toBe(0);
      expect(range(0, 120).filter((value) => !confirmed.has(`${value}`) && !accepted.has(`${value}`))).toEqual([]);
      expect(confirmed.size).toBeGreaterThan(90);
    },
  );

  it('a deposed leader confirms no acknowledgement', async () => {
    const cluster = await start({ topic: null });
    const [stale, fresh] = [await join(cluster, 'stale'), await join(cluster, 'fresh')];
    const coordinator = cluster.leader('__consumer_offsets', 0);
    const replicas = [...[1, 2, 3].filter((node) => node !== coordinator), coordinator];
    await cluster.until(
      cluster.admin.createTopic({
        name: 't',
        partitions: null,
        replicationFactor: null,
        assignments: [replicas],
        configs: {},
      }),
    );
    await write(cluster, ['a']);
    const held = await stale.take(1);
    cluster.pause(replicas[0]);
    await cluster.until(() => ![replicas[0], null].includes(cluster.leader('t', 0)));
    expect(shown(await fresh.take(1))).toEqual(['a#1']);
    // The old leader hears the client before it hears of its successor. A new connection's handshake must still succeed.
    for (const node of replicas.slice(1)) cluster.delay(node, replicas[0], 300);
    cluster.resume(replicas[0]);
    expect(await stale.acknowledge(held)).toBe('NOT_LEADER_OR_FOLLOWER');
    expect(await fresh.positions()).toEqual([[0, 1]]);
  });

  it('an unclean election does not make new records count as finished', async () => {
    const settings = { ...SETTINGS, 'offsets.topic.replication.factor': 5 };
    const cluster = await start({ nodes: 5, settings, topic: null });
    const topic = { name: 't', partitions: null, replicationFactor: null, assignments: [[1, 2, 3]] };
    await cluster.until(cluster.admin.createTopic({ ...topic, configs: { 'min.insync.replicas': '1' } }));
    await write(cluster, range(0, 5));
    await cluster.pass(500);
    cluster.kill(3);
    await write(cluster, range(5, 20));
    const member = await join(cluster, 'one');
    const taken = await member.take(20);
    expect(await member.acknowledge(taken.filter(({ offset }) => offset !== 2))).toBe('ok');
    cluster.kill(1);
    cluster.kill(2);
    await cluster.start(3);
    await cluster.pass(4000);
    await cluster.until(cluster.admin.electLeader('t', 0, 'unclean'));
    await write(cluster, range(100, 130));
    expect((await member.take(31)).map(({ value }) => Number(value))).toEqual([2, ...range(100, 130)]);
  });
});

it('lets another member become the single active consumer when the first stops fetching without disconnecting', async () => {
  const topic = { 'queue.mode': 'queue', 'queue.single.active.consumer': 'true' };
  const cluster = await start({ topic });
  const [silent, other] = [await join(cluster, 'silent'), await join(cluster, 'other')];
  expect([await silent.fetch(), await other.fetch()]).toEqual([[], []]);
  await write(cluster, ['a', 'b']);
  expect(await other.fetch()).toEqual([]);
  expect(shown(await other.take(2))).toEqual(['a#1', 'b#1']);
  await other.leave();
  expect(shown(await silent.take(2))).toEqual(['a#2', 'b#2']);
});
