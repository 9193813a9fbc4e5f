/** The limit for each key in the state machine: the work beside a backlog, changes of the policy, and message groups. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { emptyImage } from '../../src/cluster/metadata/index.ts';
import { Table } from '../../src/queue/engine/index-store/index.ts';
import { subscriptionPolicy } from '../../src/queue/engine/index.ts';
import { hashOf, plainRun, SubscriptionMachine, unorderedKey } from '../../src/queue/engine/machine/index.ts';
import { PartitionState } from '../../src/queue/engine/partition/partition-state.ts';

const policyOf = (limit, more = {}) =>
  subscriptionPolicy(
    emptyImage(),
    { name: 'q', configs: new Map(Object.entries({ 'queue.concurrency.per.key': `${limit}`, ...more })) },
    '',
  );

class Rig {
  end = 0;
  term = 0;
  disk = new Map();
  options = {
    readPage: (id) => this.disk.get(id) ?? null,
    shapeOf: () => ({ keyed: true, unordered: true, ttlMs: null }),
    logStart: () => 0,
  };

  constructor(limit, more = {}) {
    this.policy = policyOf(limit, more);
    this.partition = new PartitionState(this.options);
    this.partition.subscribe(0, '', 0);
    this.lead();
  }

  lead() {
    this.state = this.partition.subscriptions.get(0).state;
    const now = () => 0;
    this.machine = new SubscriptionMachine(this.state, this.policy, { now, wallNow: now, term: (this.term += 1) });
  }

  restart() {
    const { bytes, writes } = this.partition.checkpoint();
    for (const [id, page] of writes) this.disk.set(id, page);
    this.partition = PartitionState.load(this.options, bytes);
    this.lead();
  }

  send(count, name, more = {}) {
    const hash = name === undefined ? 0 : hashOf(name);
    const key = hash !== 0 && this.policy.order === 'none' ? unorderedKey(hash) : hash;
    for (const end = this.end + count; this.end < end; this.end += 1)
      this.state.publish({ ...plainRun(this.end, this.end, 10), key, ...more });
  }

  /** The offsets that each consumer with credit gets. */
  turn() {
    this.machine.tick();
    const got = {};
    for (const [{ options }, grants] of this.machine.dispatch())
      (got[options.holder] ??= []).push(...grants.map(({ first }) => first));
    return got;
  }

  attach(holder) {
    return this.machine.attach({ holder, credit: 100 });
  }

  ack(offset) {
    this.machine.settle([{ offset, token: this.state.at(offset).mark }], { kind: 'ack' });
  }
}

afterEach(() => vi.restoreAllMocks());

describe("a small tenant's job costs the same beside any backlog", () => {
  const EVENTS = {
    'in steady state': () => [],
    'after a failover': (rig) => (rig.lead(), []),
    'after a restart': (rig) => (rig.restart(), []),
    'after the limit is lowered': (rig) => (rig.machine.configure(policyOf(1)), []),
    'after the limit is raised': (rig) => (rig.machine.configure(policyOf(3)), [2]),
  };

  function seeksOf(event, backlog) {
    const rig = new Rig(2);
    rig.send(backlog, 'large');
    rig.machine.take(rig.machine.attach({ holder: 'busy' }), 10);
    const seek = vi.spyOn(Table.prototype, 'seek');
    const more = event(rig);
    rig.send(1, 'small');
    rig.attach('free');
    expect(rig.turn()).toEqual({ free: [backlog, ...more] });
    const { length } = seek.mock.calls;
    seek.mockRestore();
    expect(rig.partition.misshapen()).toEqual([]);
    return length;
  }

  it.each(Object.entries(EVENTS))('%s', (_name, event) => {
    expect(seeksOf(event, 5000)).toBeLessThanOrEqual(seeksOf(event, 10) + 10);
  });
});

it.each(['none', 'group'])('wakes a waiting consumer when a place is free (order %s)', (order) => {
  const rig = new Rig(2, { 'queue.order': order });
  rig.send(4, 'a');
  rig.send(3);
  rig.attach('c');
  expect([rig.turn(), rig.turn()]).toEqual([{ c: [0, 1, 4, 5, 6] }, {}]);
  rig.ack(1);
  expect(rig.turn()).toEqual({ c: [2] });
  rig.machine.configure(policyOf(-1, { 'queue.order': order }));
  expect(rig.turn()).toEqual({ c: [3] });
});

it("spreads a key's places over the consumers", () => {
  const rig = new Rig(2);
  rig.send(50, 'a');
  for (const holder of ['c', 'd']) rig.attach(holder);
  expect(rig.turn()).toEqual({ c: [0], d: [1] });
});

it('refuses a message by offset while its key is at the limit', () => {
  const rig = new Rig(1);
  rig.send(3, 'a');
  const consumer = rig.machine.attach({ holder: 'c' });
  expect([2, 1].map((offset) => rig.machine.takeOffset(consumer, offset).length)).toEqual([1, 0]);
});

it('drops the oldest ready message on overflow, though its key is at the limit', () => {
  const rig = new Rig(0, { 'queue.max.length': '2', 'queue.overflow': 'drop-head', 'queue.dead.letter': 'drop' });
  rig.send(3, 'a');
  rig.send(1, 'b');
  rig.turn();
  expect(rig.machine.list(null, 0, 9).map(({ offset }) => offset)).toEqual([2, 3]);
});

it('counts the messages that were acquired before the limit was set', () => {
  const rig = new Rig(-1);
  rig.send(3);
  const consumer = rig.machine.attach({ holder: 'c' });
  rig.machine.takeOffset(consumer, 2);
  rig.state.outdated = { from: 0, end: 3, lacksKeys: true };
  rig.machine.configure(policyOf(1));
  for (const offset of [0, 1, 2]) {
    rig.state.reshape(rig.state.at(offset), offset, { key: unorderedKey(7), expiresAt: 0, valueSize: 0 });
    rig.state.outdated.from += 1;
    expect(rig.machine.take(consumer, 5)).toEqual([]);
  }
  rig.state.outdated = null;
  rig.machine.configure(policyOf(1));
  rig.ack(2);
  expect(rig.machine.take(consumer, 5)).toMatchObject([{ first: 0, last: 0 }]);
  expect(rig.state.inconsistency()).toBeNull();
});

describe('turns', () => {
  /** Ten handlers finish their jobs in the order of starting. Returns the offsets in that order. */
  function work(rig: Rig, count: number, onStart = (_started: number[]) => undefined) {
    const consumer = rig.attach('a');
    const started: number[] = [];
    for (let finished = 0; started.length < count; finished += 1) {
      rig.machine.setCredit(consumer, 10 + finished - started.length);
      started.push(...(rig.turn().a ?? []));
      onStart(started);
      rig.ack(started[finished]);
    }
    return started;
  }

  it.each(['none', 'key', 'group'])(
    'starts a small tenant within one turn of 100 large ones, in the order %s',
    (order) => {
      const rig = new Rig(2, { 'queue.order': order });
      for (let tenant = 0; tenant < 100; tenant += 1) rig.send(20, `large-${tenant}`);
      const started = work(rig, 200, ({ length }) => void (length === 50 && rig.send(1, 'small')));
      expect(started.slice(50, 151)).toContain(2000);
      expect(new Set(started.slice(0, 101).map((offset) => Math.floor(offset / 20))).size).toBeGreaterThanOrEqual(100);
    },
  );

  it.each(['none', 'key', 'group'])('goes on with a round after each urgent job, in the order %s', (order) => {
    const rig = new Rig(2, { 'queue.order': order });
    for (let tenant = 0; tenant < 40; tenant += 1) rig.send(30, `large-${tenant}`);
    for (let tenant = 0; tenant < 6; tenant += 1) rig.send(1, `small-${tenant}`);
    const urgentFrom = rig.end;
    const started = work(rig, 120, ({ length }) => {
      if (length % 5 === 0) rig.send(2, 'urgent', { priority: 1 + (length % 3) });
    });
    const round = started.filter((offset) => offset < urgentFrom).slice(0, 46);
    expect(started.filter((offset) => offset >= urgentFrom).length).toBeGreaterThan(5);
    expect(round.filter((offset) => offset >= 1200)).toHaveLength(6);
  });

  it('keeps the order of sending among keys without a backlog', () => {
    const rig = new Rig(2);
    for (let user = 0; user < 50; user += 1) rig.send(1, `user-${user}`);
    expect(work(rig, 50)).toEqual([...Array(50).keys()]);
  });
});
