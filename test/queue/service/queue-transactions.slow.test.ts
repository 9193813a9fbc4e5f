/** Queue transactions in a simulated cluster, stopped between their steps while something else happens. */
import { afterEach, expect, it, vi } from 'vitest';
import { MarkerSender, TransactionPool, TRANSACTIONS_TOPIC } from '../../../src/coordinators/transactions/index.ts';
import { optionHeaders } from '../../../src/message/index.ts';
import { sleep } from '../../../src/platform/ports/index.ts';
import { Rig } from '../../rigs/forwarding-rig.ts';
import { Backup } from '../../rigs/restore-rig.ts';
import { ACK, bodies, REJECT, routingStory } from '../../rigs/routing-rig.ts';

afterEach(() => vi.restoreAllMocks());

const send = (routingKey, body = routingKey, more = {}) => ({
  exchange: '',
  routingKey,
  value: Buffer.from(body),
  ...more,
});
const failure = (code, outcome = 'aborted') => ({ kind: 'error', code, outcome });

/** Stops the next transaction when it is prepared. `decide(false)` aborts it, as a timeout would. */
function holdDecision() {
  const held = { decide: null, transactionalId: '' };
  const spy = vi.spyOn(TransactionPool.prototype, 'begin').mockImplementation(async function (...given) {
    spy.mockRestore();
    const { value } = await this.begin(...given);
    held.transactionalId = value.transactionalId;
    const end = () => new Promise((resolve) => (held.decide = (commits = true) => resolve(value.end(commits))));
    return { kind: 'ok', value: { ...value, end } };
  });
  return held;
}

function story({ mayBeSplit = false, ...options }, plot) {
  return routingStory(options, async (tools) => {
    const { cluster, rig, ok } = tools;
    const leaderOf = (topic) => cluster.image().topicsByName.get(topic).partitions[0].leader;
    const partitionOf = (topic) => cluster.replica(leaderOf(topic), topic, 0);
    /** Publishes to the queue, and returns the settlement of its next message. */
    const input = async (client, queue = 'in', settlement = ACK, lock = {}) => {
      await ok(client.publish('', queue));
      const consumer = await ok(client.session.get(queue, lock));
      return { consumer, receipt: consumer.delivery, settlement };
    };
    const commit = (client, sends, ...settlements) => client.session.commit({ sends, settlements, mayBeSplit });
    const prepare = async (...given) => {
      const held = holdDecision();
      const result = commit(...given);
      await cluster.until(() => held.decide !== null, 10_000, 'the transaction is prepared');
      return { ...held, result };
    };
    const counts = async (topic, from = rig) =>
      Object.fromEntries(Object.entries((await from.stats(topic)).counts).filter(([, count]) => count > 0));
    for (const name of ['in', 'out'])
      await rig.queue(name, name === 'in' ? { 'segment.bytes': '1048576' } : { 'max.message.bytes': '16384' });
    await plot({ ...tools, leaderOf, partitionOf, input, commit, prepare, counts });
  });
}

it('a commit in one partition is one append, and needs no coordinator', () =>
  story({ nodes: 1 }, async ({ cluster, connect, ok, input, commit, partitionOf, counts }) => {
    const client = connect();
    const [first, second, third] = [await input(client), await input(client), await input(client)];
    const appends = ['in', 'out'].map((topic) => vi.spyOn(partitionOf(topic).replica, 'propose'));
    await ok(commit(client, [], first, second));
    await ok(commit(client, [send('out', 'a'), send('out', 'b')]));
    expect(appends.map(({ mock }) => mock.calls.length)).toEqual([1, 1]);
    expect(await cluster.wait(commit(client, [], third, first))).toMatchObject(failure('stale'));
    expect(await counts('in')).toEqual({ acquired: 1 });
    await cluster.wait(Promise.all(['c', 'd'].map((body) => commit(connect(), [send('out', body)]))));
    expect(appends[1].mock.calls.flatMap(([batches]) => batches)).toHaveLength(2);
    expect(bodies(await client.take('out'))).toEqual(['a', 'b', 'c', 'd']);
    expect(cluster.image().topicsByName.has(TRANSACTIONS_TOPIC)).toBe(false);
  }));

it('a send and an ack in one partition are one append, which fails whole', () =>
  story({ nodes: 1 }, async ({ cluster, connect, ok, input, commit, partitionOf, counts }) => {
    const client = connect();
    await client.queue('one', { 'x-max-length': 1, 'x-overflow': 'reject-publish' });
    const [held, expired] = [await input(client, 'one'), await input(client, 'in', ACK, { lockMs: 50 })];
    await cluster.run(100);
    expect(await cluster.wait(commit(client, [send('in')], expired))).toMatchObject(failure('stale'));
    expect(await cluster.wait(commit(client, [send('one'), send('one')], held))).toMatchObject(failure('full'));
    expect([await counts('in'), await counts('one')]).toEqual([{ ready: 1 }, { acquired: 1 }]);
    const appends = vi.spyOn(partitionOf('one').replica, 'propose');
    await ok(commit(client, [send('one', 'next')], held));
    expect(appends.mock.calls[0][0]).toHaveLength(2);
    expect(await counts('one')).toEqual({ ready: 1 });
    expect(cluster.image().topicsByName.has(TRANSACTIONS_TOPIC)).toBe(false);
  }));

/** Only the next `kept` batches reach the log. */
function tear({ replica }, kept) {
  const propose = replica.propose.bind(replica);
  vi.spyOn(replica, 'propose').mockImplementation((batches) => {
    const written = batches.slice(0, kept);
    kept -= written.length;
    if (written.length > 0) propose(written);
    return { kind: 'unwritable', reason: 'torn' };
  });
}

it.each([
  [1, 'in'],
  [2, 'next'],
])('a log that ends after batch %i of such an append holds all of it or nothing', async (kept, left) => {
  await story({}, async ({ cluster, connect, ok, input, commit, partitionOf, leaderOf, counts }) => {
    for (const isRepeated of [false, true]) {
      const leader = leaderOf('in');
      const other = connect((leader % 3) + 1);
      const client = isRepeated ? other : connect(leader);
      const held = await input(client);
      tear(partitionOf('in'), kept);
      const result = commit(client, [send('in', 'next')], held);
      await cluster.run(200);
      cluster.kill(leader);
      await (isRepeated ? ok(result) : cluster.run(9000));
      expect(await counts('in')).toEqual({ ready: 1 });
      expect(bodies(await other.take('in'))).toEqual([isRepeated ? 'next' : left]);
      cluster.startDead();
      await cluster.untilReady();
      await cluster.run(1000);
    }
  });
  await story({ nodes: 1 }, async ({ cluster, connect, rig, input, commit, partitionOf, counts }) => {
    const client = connect();
    const held = await input(client);
    tear(partitionOf('in'), kept);
    void commit(client, [send('in', 'next')], held);
    await cluster.run(200);
    const backup = await Backup.of(rig.stage);
    const target = new Rig(await backup.replacement());
    await backup.restore(target.stage);
    await target.stage.cluster.run(10_000);
    expect([await counts('in', target), (await target.values('in')).at(-1)]).toEqual([{ ready: 1 }, left]);
  });
});

it('commits to every kind of target with one pooled id, and fails whole', () =>
  story({ nodes: 1 }, async ({ cluster, connect, ok, rig, input, commit, prepare, counts }) => {
    const client = connect();
    await rig.topic('events');
    await client.queue('temporary', {}, { exclusive: true });
    await client.queue('full', { 'x-max-length': 1, 'x-overflow': 'reject-publish' });
    await client.queue('small', { 'x-max-length': 1, 'x-overflow': 'reject-publish' }, { exclusive: true });
    await client.queue('ring', { 'x-max-length': 1 });
    await client.queue('source', { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'out' });
    await client.exchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'fanout' } });
    await client.bind('later', 'out');
    for (const target of ['out', 'events', 'temporary', 'ring']) await client.bind('amq.fanout', target);
    await ok(client.publish('', 'ring', 'old'));
    const sends = [
      send('', 'all', { exchange: 'amq.fanout' }),
      send('', 'late', { exchange: 'later', delayMs: 500 }),
      send('nowhere'),
      send('out', 'once', { headers: optionHeaders({ dedupeId: 'id' }) }),
    ];
    const held = [await input(client), await input(client, 'source', REJECT), await input(client, 'temporary')];
    const expired = await input(client, 'in', ACK, { lockMs: 50 });
    await cluster.run(100);
    for (const [code, more, ...settlements] of [
      ['full', [send('full'), send('full')]],
      ['full', [send('small'), send('small')]],
      ['stale', [], expired],
      ['too-large', [send('out', 'x'.repeat(20_000))]],
      ['not-found', [send('missing', '', { mustRoute: true })]],
      ['not-found', [send('', '', { exchange: 'missing' })]],
    ])
      expect(await cluster.wait(commit(client, [...sends, ...more], ...held, ...settlements))).toMatchObject(
        failure(code),
      );
    await cluster.run(1000);
    expect([await counts('out'), await rig.values('events'), await client.count('temporary')]).toEqual([{}, [], 0]);
    expect(bodies(await client.take('ring'))).toEqual(['old']);

    const { decide, result, transactionalId } = await prepare(client, [...sends, sends[3], send('full')], ...held);
    expect(await cluster.wait(client.publish('', 'full'))).toMatchObject({ code: 'full' });
    const { transactions } = rig.node().coordinators;
    expect(await transactions.carryOut(transactionalId, () => expect.unreachable())).toMatchObject({ error: 42 });
    decide();
    expect(await ok(result)).toEqual(['routed', 'routed', 'unroutable', 'routed', 'routed', 'routed']);
    expect([await counts('in'), await rig.values('events')]).toEqual([{ ready: 1 }, ['all']]);
    expect(bodies(await client.take('temporary'))).toEqual(['all']);
    await cluster.run(1000);
    expect(bodies(await client.take('out'))).toEqual(['all', 'once', 'source', 'late']);

    const many = Array.from({ length: 12 }, (_, index) => String(index).padEnd(9000));
    await ok(
      commit(
        client,
        many.map((body) => send('out', body)),
      ),
    );
    expect(bodies(await client.take('out'))).toEqual(many);
    expect(transactions.partitions().flatMap(({ image }) => image.transactions())).toHaveLength(1);
  }));

it.each(['x-max-length', 'x-max-length-bytes'])('commits exceed %s only by the room of waiting consumers', (limit) =>
  story({ nodes: 1 }, async ({ cluster, connect, ok, commit, prepare, counts }) => {
    const client = connect();
    const sends = (count) => Array.from({ length: count }, () => send('short', 'x'));
    await client.queue('short', { [limit]: 2, 'x-overflow': 'reject-publish' });
    await cluster.run(100);
    expect(await cluster.wait(commit(client, sends(3)))).toMatchObject(failure('full'));
    let acks = true;
    const onDeliveries = (deliveries) => {
      if (acks) for (const each of deliveries) void consumer.settle(each, ACK);
    };
    const { consumer } = await client.consume('short', { prefetch: 10, onDeliveries });
    await cluster.run(100);
    expect(await cluster.wait(commit(client, sends(13)))).toMatchObject(failure('full'));
    const { decide, result } = await prepare(client, [...sends(11), send('out')]);
    expect(await cluster.wait(commit(client, sends(2)))).toMatchObject(failure('full'));
    await ok(client.publish('', 'short', 'x'));
    decide();
    await ok(result);
    for (const count of [12, 12, 1]) await ok(commit(client, sends(count)));
    await cluster.run(1000);
    acks = false;
    await ok(commit(client, sends(11)));
    await cluster.run(100);
    expect(await cluster.wait(commit(client, sends(2)))).toMatchObject(failure('full'));
    await ok(commit(client, sends(1)));
    expect(await counts('short')).toEqual({ acquired: 10, ready: 2 });
  }),
);

it.each(['x-max-length', 'x-max-length-bytes'])('AMQP and STOMP exceed %s only while a consumer keeps up', (limit) =>
  story({ nodes: 1, mayBeSplit: true }, async ({ cluster, connect, ok, commit, prepare, counts }) => {
    const client = connect();
    const sends = (count) => Array.from({ length: count }, () => send('short', 'x'));
    await client.queue('short', { [limit]: 2, 'x-overflow': 'reject-publish' });
    await cluster.run(100);
    expect(await cluster.wait(commit(client, sends(3)))).toMatchObject(failure('full'));
    const logged = [];
    cluster.machine(1).log.listener = (message) => logged.push(message);
    let acks = true;
    const onDeliveries = (deliveries) => {
      if (acks) for (const each of deliveries) void consumer.settle(each, ACK);
    };
    const { consumer } = await client.consume('short', { prefetch: 10, onDeliveries });
    await cluster.run(100);
    const { decide, result } = await prepare(client, [...sends(40), send('out')]);
    await ok(client.publish('', 'short', 'x'));
    decide();
    await ok(result);
    for (const count of [100, 100, 1]) await ok(commit(client, sends(count)));
    await cluster.run(1000);
    expect(logged.filter((message) => message.includes('exceeds the length limit'))).toHaveLength(1);
    acks = false;
    await ok(commit(client, sends(11)));
    await cluster.run(100);
    expect(await cluster.wait(commit(client, sends(2)))).toMatchObject(failure('full'));
    await ok(commit(client, sends(1)));
    expect(await counts('short')).toEqual({ acquired: 10, ready: 2 });
  }),
);

it.each([
  ['x-max-length', 1, 3],
  ['x-max-length-bytes', 1, 3],
  ['x-max-length', 10, 1],
])('concurrent AMQP commits exceed %s no further than successive ones (%i sends each)', (limit, size, accepted) =>
  story({ mayBeSplit: true }, async ({ cluster, connect, commit, counts }) => {
    const sends = [...Array.from({ length: size }, () => send('short', 'x')), send('out')];
    await connect().queue('short', { [limit]: 2, 'x-overflow': 'reject-publish' });
    await connect().consume('short', { prefetch: 1 });
    await cluster.run(100);
    const results = await cluster.wait(Promise.all(Array.from({ length: 8 }, () => commit(connect(), sends))));
    expect(await counts('short')).toEqual({ acquired: 1, ready: accepted * size - 1 });
    expect(results.filter(({ code }) => code === 'full')).toHaveLength(8 - accepted);
  }),
);

it('concurrent AMQP commits of several batches pass in turn while a consumer keeps up', () =>
  story({ mayBeSplit: true }, async ({ cluster, rig, connect, ok, commit }) => {
    const sends = [...Array.from({ length: 20 }, () => send('short', 'x'.repeat(3000))), send('out')];
    await rig.queue('short', { 'queue.max.length': '2', 'max.message.bytes': '16384' });
    const onDeliveries = (deliveries) => deliveries.forEach((each) => void consumer.settle(each, ACK));
    const { consumer } = await connect().consume('short', { prefetch: 5, onDeliveries });
    await cluster.run(100);
    for (const result of [1, 2, 3, 1, 2, 3].map((node) => commit(connect(node), sends))) await ok(result);
  }));

it('concurrent AMQP commits that each overfill two queues do not deadlock', () =>
  story({ mayBeSplit: true }, async ({ cluster, rig, connect, ok, commit }) => {
    const received = [];
    for (const queue of ['p', 'q']) {
      await rig.queue(queue, { 'queue.max.length': '2' });
      const onDeliveries = (deliveries) => {
        received.push(...deliveries);
        for (const each of deliveries) void consumer.settle(each, ACK);
      };
      const { consumer } = await connect().consume(queue, { prefetch: 5, onDeliveries });
    }
    await cluster.run(100);
    const sends = (first) => Array.from({ length: 40 }, (_, index) => send((first + index) % 2 === 0 ? 'p' : 'q'));
    for (const result of [1, 2, 3, 1, 2, 3].map((node, at) => commit(connect(node), sends(at)))) await ok(result);
    await cluster.run(500);
    expect(received).toHaveLength(240);
  }));

it.each([
  ['that each fit two queues', { size: 6, mayBeSplit: false }],
  ['that overfill two topics', { size: 20, modes: ['subscriptions', 'subscriptions'] }],
  ['that each fit two topics', { size: 6, mayBeSplit: false, modes: ['subscriptions', 'subscriptions'] }],
  ['to a fast and a slow queue', { size: 20, workMs: [0, 200] }],
  ['to a slow and a fast queue', { size: 20, workMs: [200, 0] }],
  ['to a fast queue and a slow topic', { size: 20, workMs: [0, 200], modes: ['queue', 'subscriptions'] }],
])(
  'concurrent commits %s pass in turn',
  (_, { size, mayBeSplit = true, modes = ['queue', 'queue'], workMs = [0, 0] }) =>
    story({ mayBeSplit }, async ({ cluster, rig, connect, ok, commit }) => {
      const [topics, received] = [['p', 'q'], []];
      for (const [index, topic] of topics.entries()) {
        const source = modes[index] === 'queue' ? { topic } : { topic, group: 'g' };
        await rig.topic(topic, { configs: { 'queue.mode': modes[index], 'queue.max.length': '2' } });
        if (source.group) await ok(rig.operations.run('subscribe', source, { start: 'earliest' }));
        const onDeliveries = (deliveries) => {
          received.push(...deliveries);
          const settle = () => deliveries.forEach((each) => void consumer.settle(each, ACK));
          void sleep(rig.node().options.ports.clock, workMs[index]).then(settle);
        };
        const consumer = rig.queues.consume({ sources: [source], prefetch: 5, onDeliveries, onEnd: () => {} }).value;
      }
      await cluster.run(100);
      const sends = (first) => Array.from({ length: 2 * size }, (_, index) => send(topics[(first + index) % 2]));
      for (const result of [1, 2, 3, 1, 2].map((node, at) => commit(connect(node), sends(at)))) await ok(result);
      await cluster.run(2000);
      expect(received).toHaveLength(10 * size);
    }),
);

it('a commit does not wait for an open transaction when a stalled consumer keeps the queue full', () =>
  story({ nodes: 1 }, async ({ cluster, rig, connect, commit, prepare }) => {
    const client = connect();
    await rig.queue('short', { 'queue.max.length': '2' });
    await client.consume('short', { prefetch: 2 });
    await cluster.run(100);
    await prepare(client, [send('short'), send('out')]);
    for (let count = 0; count < 4; count += 1) await cluster.wait(client.publish('', 'short'));
    const began = cluster.world.now();
    expect(await cluster.wait(commit(client, [send('short'), send('in')]))).toMatchObject(failure('full'));
    expect(cluster.world.now() - began).toBeLessThan(2000);
  }));

it.each([
  ['beyond the prefetch', false, {}, {}],
  ['to a paused queue', true, { 'queue.paused': 'true' }, {}],
  ['of delayed messages', true, {}, { headers: optionHeaders({ delay: 60_000 }) }],
])('a commit %s must fit although a consumer waits', (_what, mayBeSplit, configs, fields) =>
  story({ nodes: 1, mayBeSplit }, async ({ cluster, rig, connect, ok, commit, counts }) => {
    const client = connect();
    const sends = (count) => Array.from({ length: count }, () => send('short', 'x', fields));
    await rig.queue('short', { 'queue.max.length': '2', ...configs });
    await client.consume('short', { prefetch: mayBeSplit ? 10 : 1 });
    await cluster.run(100);
    expect(await cluster.wait(commit(client, [...sends(9), send('out')]))).toMatchObject(failure('full'));
    expect([await counts('short'), await counts('out')]).toEqual([{}, {}]);
    await ok(commit(client, sends(2)));
  }),
);

it('a prepared ack outlasts its lock, its consumer, a purge, reclaim and a failover', () =>
  story({}, async ({ cluster, connect, ok, rig, input, prepare, counts, leaderOf, partitionOf }) => {
    const leader = leaderOf('in');
    const [client, other] = [connect((leader % 3) + 1), connect((leader % 3) + 1)];
    const held = await input(client, 'in', ACK, { lockMs: 3000 });
    for (let count = 0; count < 12; count += 1) await ok(other.publish('', 'in', 'x'.repeat(600_000)));
    const { decide, result } = await prepare(client, [send('out')], held);
    const queue = rig.node(leader).queueEngine.leader(partitionOf('in')).subscription('');
    expect(await cluster.wait(queue.bulk.discard(queue.partition.logEnd, ['ready', 'acquired'], 'purged'))).toBe(12);
    expect(await cluster.wait(queue.delete([held.receipt.offset]))).toEqual(['stale']);
    expect(await cluster.wait(queue.settle([held.receipt], { kind: 'release' }))).toEqual(['stale']);
    await cluster.wait(client.session.close());
    await cluster.run(4000);
    expect(partitionOf('in').firstOffset).toBeGreaterThan(held.receipt.offset);
    // A new TTL makes every replica rewrite the row of the copied message.
    const changes = [{ operation: 'set', key: 'queue.ttl.ms', value: '1' }];
    const resources = [{ resource: { kind: 'topic', name: 'in' }, replaceAll: false, changes }];
    await cluster.wait(rig.node().commands().submit({ kind: 'alter-configs', resources, validateOnly: false }, 5000));
    await cluster.run(100);
    cluster.kill(leader);
    await cluster.run(12_000);
    expect([await counts('in'), await counts('out')]).toEqual([{ acquired: 1 }, { uncommitted: 1 }]);
    decide();
    await ok(result);
    expect([await counts('in'), await counts('out')]).toEqual([{}, { ready: 1 }]);
  }));

it('resolves the transactions of a dead node within seconds, and a stopping node finishes its own', () =>
  story({}, async ({ cluster, connect, ok, rig, input, commit, prepare, counts }) => {
    const doomed = connect(3);
    await prepare(doomed, [send('out', 'aborted')], await input(doomed));
    cluster.kill(3);
    await cluster.run(3000);
    expect(await counts('out')).toEqual({});
    await cluster.run(6000);
    expect(await counts('in')).toEqual({ ready: 1 });
    cluster.startDead();
    await cluster.untilReady();
    await cluster.run(1000);

    const leaving = connect(2);
    const { decide, result } = await prepare(leaving, [send('out', 'begun')], await input(leaving));
    const stopped = rig.node(2).stop();
    const late = commit(leaving, [send('out', 'late')]);
    await cluster.run(1000);
    decide();
    await ok(result);
    await cluster.wait(stopped);
    expect(await cluster.wait(late)).toMatchObject(failure('unavailable'));
    expect(bodies(await connect(1).take('out'))).toEqual(['begun']);
  }));

it('commits while a node is down, repeats what the coordinator aborted, and reports an unknown outcome', () =>
  story({}, async ({ cluster, connect, ok, input, commit, prepare, counts }) => {
    cluster.kill(3);
    await cluster.run(3000);
    const client = connect(1);
    await connect(2).queue('remote', { 'x-max-length': 1, 'x-overflow': 'reject-publish' }, { exclusive: true });
    expect(
      await cluster.wait(
        commit(
          client,
          ['out', 'remote', 'remote'].map((name) => send(name)),
        ),
      ),
    ).toMatchObject(failure('full'));
    const repeated = await prepare(client, [send('out'), send('remote')], await input(client));
    repeated.decide(false);
    await ok(repeated.result);
    expect([await counts('in'), await counts('out')]).toEqual([{}, { ready: 1 }]);

    const { decide, result } = await prepare(client, [send('out')], await input(client));
    cluster.kill(2);
    decide();
    expect(await cluster.wait(result, 40_000)).toMatchObject(failure('unavailable', 'unknown'));
    cluster.startDead();
    await cluster.untilReady();
    await cluster.run(3000);
    expect([
      [{}, { ready: 2 }],
      [{ ready: 1 }, { ready: 1 }],
    ]).toContainEqual([await counts('in'), await counts('out')]);
  }));

it.each(['controller', 'follower'])(
  'the first commit creates the coordinator’s topic although a %s has just hung',
  (role) =>
    story(
      { settings: ['transaction.state.log.num.partitions=50'] },
      async ({ cluster, connect, ok, input, commit, counts }) => {
        const hung = role === 'controller' ? cluster.controller() : (cluster.controller() % 3) + 1;
        const client = connect((hung % 3) + 1);
        const held = await input(client, 'in', ACK, { lockMs: 10_000 });
        cluster.machine(hung).pause();
        await ok(commit(client, [send('out')], held));
        cluster.kill(hung);
        expect([await counts('in'), await counts('out')]).toEqual([{}, { ready: 1 }]);
      },
    ),
);

it('a new leader replaces a marker that its log has lost', () =>
  story({ nodes: 1 }, async ({ cluster, connect, ok, input, commit, counts }) => {
    const client = connect();
    vi.spyOn(MarkerSender.prototype, 'send').mockImplementation((job) => job.done());
    await ok(commit(client, [send('out')], await input(client)));
    await cluster.run(100);
    cluster.kill(1);
    cluster.startDead();
    await cluster.untilReady();
    expect([await counts('in'), await counts('out')]).toEqual([{ acquired: 1 }, { uncommitted: 1 }]);
    await cluster.run(6000);
    expect([await counts('in'), await counts('out')]).toEqual([{}, { ready: 1 }]);
  }));

it('a backup holds a decided transaction wholly, and an undecided one not at all', () =>
  story({ nodes: 1 }, async ({ cluster, connect, rig, input, prepare, counts }) => {
    const client = connect();
    await prepare(client, [send('out', 'undecided')], await input(client));
    const { decide } = await prepare(client, [send('out', 'decided')], await input(client));
    const markers = vi.spyOn(MarkerSender.prototype, 'send').mockReturnValue(undefined);
    decide();
    await cluster.until(() => markers.mock.calls.length > 0, 1000, 'the decision');
    const backup = await Backup.of(rig.stage);
    const target = new Rig(await backup.replacement());
    await backup.restore(target.stage);
    await target.stage.cluster.run(10_000);
    expect([await counts('in', target), await counts('out', target)]).toEqual([{ ready: 1 }, { ready: 1 }]);
    expect(await target.values('out')).toEqual(['decided']);
  }));

it('a cluster that is too small for a coordinator commits only what may be split', () =>
  story(
    { nodes: 1, settings: ['transaction.state.log.replication.factor=3'] },
    async ({ cluster, connect, ok, input, counts }) => {
      const client = connect();
      const transaction = { sends: [send('out')], settlements: [await input(client)] };
      await ok(client.session.commit({ ...transaction, mayBeSplit: true }));
      const atomic = client.session.commit({ sends: [send('in'), send('out')], settlements: [] });
      await cluster.run(30_000);
      expect(await cluster.wait(atomic)).toMatchObject(failure('unavailable'));
      expect([await counts('in'), await counts('out')]).toEqual([{}, { ready: 1 }]);
    },
  ));
