/** Commits that share a transaction, and transactions that are begun ahead on a coordinator that the node leads. */
import { afterEach, expect, it, vi } from 'vitest';
import { AdminClient } from '../../../src/client/index.ts';
import { CommitSessions, SESSIONS_MAX } from '../../../src/coordinators/transactions/commit-sessions.ts';
import { TransactionPool, TRANSACTIONS_TOPIC } from '../../../src/coordinators/transactions/index.ts';
import { WireCodec } from '../../../src/kafka-wire/index.ts';
import { queueError } from '../../../src/queue/service/index.ts';
import { ACK, routingStory } from '../../rigs/routing-rig.ts';

afterEach(() => vi.restoreAllMocks());

const identityOf = (session, attempt = 0) => ({
  session,
  sequence: 0,
  attempt,
  isRepeat: attempt > 0,
  producerId: null,
  coordinator: 0,
});
const outcomeOf = (result) => (result.kind === 'ok' ? 'ok' : `${result.outcome} ${result.code}`);

/** Node 1 commits, and is always busy. */
function story(options, plot) {
  return routingStory(options, async (tools) => {
    const { cluster, rig, ok } = tools;
    for (const name of ['a', 'b']) await rig.queue(name);
    const load = vi.spyOn(rig.node(1).queues.leaders.context.clock, 'utilization').mockReturnValue(1);
    const commit = (value, { topics = ['a', 'b'], receipts = [], identity, node = 1 } = {}) =>
      rig.node(node).queues.internal.commit({
        identity,
        sends: topics.map((topic) => ({ topic, value: Buffer.from(value) })),
        settlements: receipts.map((receipt) => ({ receipt, settlement: ACK })),
      });
    const outcomes = async (commits) => (await cluster.wait(Promise.all(commits))).map(outcomeOf);
    const ready = async (topic) => (await rig.stats(topic)).counts.ready;
    const open = () =>
      cluster
        .nodes()
        .flatMap(({ node }) => node.coordinators.transactions.partitions())
        .flatMap(({ image }) => image.transactions())
        .filter(({ transaction }) => !/^Complete|^Empty/.test(transaction.status));
    const logOf = (topic) => cluster.replica(cluster.leader(topic, 0), topic, 0);
    const receive = async (count, lockMs = 30_000) => {
      for (let sent = 0; sent < count; sent += 1) await ok(rig.send('a', 'input'));
      return ok(rig.queues.receive({ topic: 'a' }, { max: count, waitMs: 100, lockMs }));
    };
    /** Leaves one transaction begun ahead. */
    const warmUp = async (more = {}) => {
      await ok(commit('cold', more));
      await cluster.run(500);
      for (const value of ['first', 'second']) await ok(commit(value, more));
      await cluster.run(100);
    };
    await plot({ ...tools, load, commit, outcomes, ready, open, logOf, receive, warmUp });
  });
}

it('concurrent commits share a transaction on a busy node, and each learns its own offsets', () =>
  story({ nodes: 1 }, async ({ cluster, rig, load, commit, outcomes }) => {
    const begin = vi.spyOn(TransactionPool.prototype, 'begin');
    const values = ['v', 'w', 'x', 'y', 'z'];
    const results = await cluster.wait(
      Promise.all(values.map((value, at) => commit(value, { topics: at % 2 === 0 ? ['a', 'b'] : ['b', 'b', 'a'] }))),
    );
    expect(begin).toHaveBeenCalledTimes(2);
    const stored = new Map((await rig.read('b')).map(({ offset, value }) => [offset, String(Buffer.from(value))]));
    expect(results.map(({ value }) => stored.get(value[1].offset))).toEqual(values);

    await rig.topic('plain');
    await outcomes(values.map((value) => commit(value, { topics: ['a', 'plain'] })));
    expect(begin).toHaveBeenCalledTimes(7);
    load.mockReturnValue(0);
    await outcomes(values.map((value) => commit(value)));
    expect(begin).toHaveBeenCalledTimes(12);
  }));

it('a group stays within the size of a batch', () =>
  story({ nodes: 1 }, async ({ rig, commit, outcomes, ready }) => {
    await rig.queue('small', { 'max.message.bytes': '16384' });
    const begin = vi.spyOn(TransactionPool.prototype, 'begin');
    const commits = Array.from({ length: 13 }, () => commit('x'.repeat(2500), { topics: ['a', 'small'] }));
    expect(new Set(await outcomes(commits))).toEqual(new Set(['ok']));
    expect([await ready('small'), begin.mock.calls.length]).toEqual([13, 5]);
  }));

it('a lost lock fails only its own commit', () =>
  story({}, async ({ cluster, rig, commit, outcomes, receive }) => {
    const held = await receive(3);
    const [expired] = await receive(1, 50);
    await cluster.run(100);
    const commits = [held[0], held[1], expired, held[2]].map((receipt, at) =>
      commit(`${at}`, { topics: ['b'], receipts: [receipt] }),
    );
    expect(await outcomes(commits)).toEqual(['ok', 'ok', 'aborted stale', 'ok']);
    expect((await rig.values('b')).sort()).toEqual(['0', '1', '3']);
    expect((await rig.stats('a')).counts).toMatchObject({ ready: 1, acquired: 0 });
  }));

it('a full queue takes the commits that fit', () =>
  story({}, async ({ rig, commit, outcomes, ready }) => {
    await rig.queue('short', { 'queue.max.length': '3' });
    const commits = [1, 1, 3, 1].map((count) => commit('x', { topics: ['a', ...Array(count).fill('short')] }));
    expect(await outcomes(commits)).toEqual(['ok', 'ok', 'aborted full', 'ok']);
    expect([await ready('a'), await ready('short')]).toEqual([3, 3]);
  }));

it('a commit that waits for room neither delays nor fails the others of its group', () =>
  story({}, async ({ cluster, rig, ok, connect, commit, outcomes, warmUp }) => {
    await warmUp();
    await rig.queue('short', { 'queue.max.length': '3' });
    for (let sent = 0; sent < 3; sent += 1) await ok(rig.send('short', 'input'));
    const receive = (max) => ok(rig.queues.receive({ topic: 'short' }, { max, waitMs: 100, lockMs: 400 }));
    const [first, second] = await receive(2);
    await connect().consume('short', { prefetch: 1 });
    const move = (receipt) => commit('x', { topics: ['b'], receipts: [receipt] });
    const since = cluster.world.now();
    const moves = [move(first), move(second)];
    const refused = commit('x', { topics: ['b', ...Array(9).fill('short')] });
    expect(await outcomes(moves)).toEqual(['ok', 'ok']);
    expect(cluster.world.now() - since).toBeLessThan(200);
    expect(await outcomes([refused])).toEqual(['aborted full']);
  }));

it('a lock that its refused group has prolonged still expires', () =>
  story({ nodes: 1 }, async ({ cluster, rig, commit, outcomes, receive, ready }) => {
    await rig.queue('short', { 'queue.max.length': '1' });
    const commits = (await receive(3, 1000)).map((receipt) => commit('x', { topics: ['short'], receipts: [receipt] }));
    expect((await outcomes(commits)).sort()).toEqual(['aborted full', 'aborted full', 'ok']);
    await cluster.run(5100);
    expect(await ready('a')).toBe(2);
  }));

it('only one of two commits with the same receipt succeeds', () =>
  story({ nodes: 1 }, async ({ commit, outcomes, receive, ready }) => {
    const [first, twice] = await receive(2);
    const commits = [first, twice, twice].map((receipt) => commit('x', { topics: ['b'], receipts: [receipt] }));
    expect((await outcomes(commits)).sort()).toEqual(['aborted stale', 'ok', 'ok']);
    expect(await ready('b')).toBe(2);
  }));

it.each([30_000, 1500])(
  'a message that an undecided transaction holds fails no commit with a lock of %i ms',
  (lockMs) =>
    story({ nodes: 1 }, async ({ cluster, commit, outcomes, receive }) => {
      const [pinned, ...others] = await receive(3, lockMs);
      const move = (receipt) => commit('x', { topics: ['b'], receipts: [receipt] });
      const spy = vi.spyOn(TransactionPool.prototype, 'begin').mockImplementation(async function (...given) {
        spy.mockRestore();
        const { value } = await this.begin(...given);
        return { kind: 'ok', value: { ...value, end: () => new Promise(() => undefined) } };
      });
      void move(pinned);
      await cluster.run(1000);
      void move(pinned);
      const since = cluster.world.now();
      expect(await outcomes(others.map(move))).toEqual(['ok', 'ok']);
      expect(cluster.world.now() - since).toBeLessThan(2500);
    }),
);

it('no commit is tried again when the outcome of its group is unknown', () =>
  story({ nodes: 1 }, async ({ commit, outcomes, ready }) => {
    const { begin } = TransactionPool.prototype;
    vi.spyOn(TransactionPool.prototype, 'begin').mockImplementation(async function (...given) {
      const { value } = await begin.apply(this, given);
      const end = (commits) => value.end(commits).then(() => queueError('unavailable', 'no response'));
      return { kind: 'ok', value: { ...value, end } };
    });
    expect(new Set(await outcomes(['x', 'y', 'z'].map((value) => commit(value))))).toEqual(
      new Set(['unknown unavailable']),
    );
    expect(await ready('a')).toBe(3);
  }));

it('stores every identity of a group, and a superseded one fails alone', () =>
  story({ nodes: 1 }, async ({ cluster, ok, commit, outcomes, ready, warmUp }) => {
    await warmUp({ topics: ['a', 'b'] });
    const all = (sessions, attempt) =>
      outcomes(sessions.map((session) => commit(session, { identity: identityOf(session, attempt) })));
    expect(await all(['p', 'q', 'r', 'r'], 0)).toEqual(['ok', 'ok', 'ok', 'unknown unavailable']);
    await ok(commit('late', { identity: identityOf('late', 1) }));
    await cluster.run(1000);
    expect(await all(['s', 't', 'late', 'u'], 0)).toEqual(['ok', 'ok', 'unknown unavailable', 'ok']);
    await cluster.run(1000);
    expect(await all(['v', 'w', 'x'], 0)).toEqual(['ok', 'ok', 'ok']);
    cluster.kill(1);
    cluster.startDead();
    await cluster.untilReady();
    expect(new Set(await all([...'pqrstuvwx'], 1))).toEqual(new Set(['ok']));
    expect(await ready('a')).toBe(13);
  }));

it('a group of new sessions evicts as many old ones, and none of its own', () => {
  const sessions = new CommitSessions(new WireCodec());
  const commit = (names, now) => {
    const identities = names.map((name) => identityOf(name));
    for (const record of sessions.updateAll(identities, 'id', now)) sessions.apply(record);
  };
  for (let number = 0; number < SESSIONS_MAX - 1; number += 1) commit([`s${number}`], number);
  commit(['s0', 'x', 'y', 'z'], SESSIONS_MAX);
  expect(sessions.size).toBe(SESSIONS_MAX);
  expect(['s0', 's1', 's2', 's3'].map((name) => sessions.committedBy(identityOf(name)))).toEqual([
    'id',
    null,
    null,
    'id',
  ]);
});

it('an unused transaction holds back no reader, and ends within seconds without markers', () =>
  story({}, async ({ cluster, ok, commit, open, logOf, warmUp }) => {
    await ok(commit('once', { topics: ['a', 'b'] }));
    await cluster.run(100);
    expect(open()).toEqual([]);
    for (let round = 0; round < 3; round += 1) {
      await warmUp();
      expect(open()).toHaveLength(1);
      const { logEnd } = logOf('a');
      expect(logOf('a').lastStableOffset()).toBe(logEnd);
      await cluster.run(5100);
      expect([open(), logOf('a').logEnd]).toEqual([[], logEnd]);
    }
    const ids = cluster.nodes().flatMap(({ node }) => node.coordinators.transactions.partitions());
    expect(ids.reduce((sum, { image }) => sum + image.size, 0)).toBeLessThanOrEqual(3);
  }));

it('a topic can be deleted, recreated and grown under a transaction that is begun ahead', () =>
  story({}, async ({ cluster, rig, ok, commit, open, ready, warmUp }) => {
    const admin = new AdminClient(cluster.client('operator'));
    await warmUp();
    await cluster.wait(admin.deleteTopic('b'), 1000);
    await rig.queue('b');
    await warmUp();
    await cluster.wait(admin.createPartitions('b', 3), 1000);
    await cluster.run(500);
    for (let count = 0; count < 6; count += 1) await ok(commit('x'));
    expect([await ready('a'), (await rig.values('b')).length]).toEqual([12, 9]);
    await cluster.wait(admin.deleteTopic('b'), 1000);
    await cluster.run(5100);
    expect(open()).toEqual([]);
  }));

it('uses a transaction that was begun ahead after its coordinator has moved', () =>
  story({}, async ({ cluster, ok, commit, open, ready, warmUp }) => {
    await warmUp();
    await cluster.run(5100);
    const leader = cluster.leader(TRANSACTIONS_TOPIC, 0);
    const node = (leader % 3) + 1;
    const commitAs = (session) => ok(commit(session, { identity: identityOf(session), node }));
    for (const session of ['p', 'q']) await commitAs(session);
    await cluster.run(100);
    const [{ transactionalId }] = open();
    await cluster.wait(cluster.stop(leader));
    const begin = vi.spyOn(TransactionPool.prototype, 'begin');
    await commitAs('r');
    expect((await begin.mock.results[0].value).value.transactionalId).toBe(transactionalId);
    await cluster.run(5100);
    expect([open(), await ready('a'), await ready('b')]).toEqual([[], 6, 6]);
  }));

it('a node that leads no coordinator partition uses another node’s', () =>
  story({ settings: ['transaction.state.log.num.partitions=1'] }, async ({ cluster, open, ready, warmUp }) => {
    for (const node of cluster.numbers()) await warmUp({ node });
    await cluster.run(5100);
    expect([open(), await ready('a')]).toEqual([[], 9]);
  }));

it.each([
  ['stops', (cluster) => cluster.wait(cluster.stop(1), 3000)],
  ['loses power', (cluster) => cluster.powerLoss(1)],
])('the coordinator ends what a node has begun ahead when that node %s', (_what, fail) =>
  story({}, async ({ cluster, open, ready, warmUp }) => {
    await warmUp();
    await fail(cluster);
    await cluster.run(4000);
    expect([open(), await ready('a'), await ready('b')]).toEqual([[], 3, 3]);
    cluster.startDead();
    await cluster.untilReady();
    await warmUp();
    expect([await ready('a'), await ready('b')]).toEqual([6, 6]);
  }),
);

it.each([
  ['a clock that jumps ahead', (cluster) => cluster.machine(1).clock.setWallSkew(3_600_000)],
  ['a clock that jumps back', (cluster) => cluster.machine(1).clock.setWallSkew(-3_600_000)],
  ['a pause beyond its timeout', (cluster) => cluster.machine(1).clock.advance(60_000)],
])('a transaction that is begun ahead survives %s, or is replaced', (_what, disturb) =>
  story({ nodes: 1 }, async ({ cluster, ok, commit, open, ready, warmUp }) => {
    await warmUp();
    disturb(cluster);
    for (let count = 0; count < 12; count += 1) {
      await ok(commit('x'));
      await cluster.run(1000);
    }
    await cluster.run(5100);
    expect([open(), await ready('a'), await ready('b')]).toEqual([[], 15, 15]);
  }),
);

it('a burst of commits shares transactions on an idle node too', () =>
  story({ nodes: 1 }, async ({ load, commit, outcomes, ready }) => {
    load.mockReturnValue(0);
    const begin = vi.spyOn(TransactionPool.prototype, 'begin');
    expect(new Set(await outcomes(Array.from({ length: 100 }, () => commit('x'))))).toEqual(new Set(['ok']));
    expect([await ready('a'), await ready('b')]).toEqual([100, 100]);
    expect(begin.mock.calls.length).toBeLessThan(20);
  }));
