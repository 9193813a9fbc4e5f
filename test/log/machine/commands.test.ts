/** `submit` and `query`: exactly once and in order whatever happens to the proposals, and every way that a call can fail. */
import { getEventListeners } from 'node:events';
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { checkMachineOptions } from '../../../src/log/machine/index.ts';
import { failure, FakeCluster } from './fake-group.ts';

const list = { initial: () => ({ items: [] }), apply: (state, item) => ({ length: state.items.push(item) }) };
const items = (node) => node.query((state) => state.items);
const lengths = async (calls) => (await Promise.all(calls)).map(({ length }) => length);

/** Two nodes, of which the second has a session and has applied 'first'. */
async function pair(options) {
  const cluster = new FakeCluster();
  const [one, two] = [await cluster.open(1, list), await cluster.open(2, list, options)];
  await two.submit('first');
  return { cluster, one, two };
}

/** Submits each in a batch of its own, and returns the calls with the proposals, which are not committed. */
async function hold(cluster, node, commands, options) {
  cluster.holding = true;
  const calls = [];
  for (const command of commands) {
    calls.push(node.submit(command, options));
    await cluster.settle();
  }
  return { calls, proposals: cluster.release() };
}

describe('exactly once', () => {
  it('puts the commands of one turn into one entry, as they were when submitted', async () => {
    const { cluster, one, two } = await pair();
    const before = cluster.batches.length;
    const command = { n: 0 };
    const calls = [1, 2, 3].map((n) => two.submit(Object.assign(command, { n })));
    expect(await lengths(calls)).toEqual([2, 3, 4]);
    expect(cluster.batches.length).toBe(before + 1);
    expect(await items(one)).toEqual(['first', { n: 1 }, { n: 2 }, { n: 3 }]);
  });

  it('keeps the order when a proposal is lost, and drops it when it arrives late', async () => {
    const { cluster, one, two } = await pair();
    const { calls, proposals } = await hold(cluster, two, ['a', 'b', 'c']);
    proposals[0].lose();
    cluster.commit(proposals[1]);
    await cluster.advance(100);
    for (const proposal of proposals) cluster.commit(proposal);
    expect(await lengths(calls)).toEqual([2, 3, 4]);
    expect(await items(one)).toEqual(['first', 'a', 'b', 'c']);
  });

  it('fails a command as disk-full only if no earlier proposal of it can commit', async () => {
    const cluster = new FakeCluster();
    const node = await cluster.open(1, list);
    await node.submit('first');
    cluster.holding = true;
    const doubtful = node.submit('doubtful');
    await cluster.settle();
    cluster.held.pop().lose();
    const refused = failure(node.submit('refused'));
    await cluster.advance(25);
    for (const proposal of cluster.release()) proposal.refuse();
    expect(await refused).toMatchObject({ code: 'disk-full', mayHaveCommitted: false });
    await cluster.advance(25);
    await Promise.all([doubtful, node.submit('last')]);
    expect(await items(node)).toEqual(['first', 'doubtful', 'last']);
  });

  it('keeps the order when proposals commit in reverse', async () => {
    const { cluster, one, two } = await pair();
    const { calls, proposals } = await hold(cluster, two, ['a', 'b']);
    for (const proposal of proposals.reverse()) cluster.commit(proposal);
    await cluster.advance(100);
    expect(await lengths(calls)).toEqual([2, 3]);
    expect(await items(one)).toEqual(['first', 'a', 'b']);
  });

  it('takes results from a snapshot that covers the commands, and sends the rest again', async () => {
    const { cluster, one, two } = await pair();
    two.group.lagging = true;
    const { calls, proposals } = await hold(cluster, two, ['a', 'b', 'c']);
    cluster.commit(proposals[0]);
    cluster.commit(proposals[2]);
    await one.snapshot();
    two.group.install(one.group);
    cluster.commit(proposals[0]);
    await cluster.advance(100);
    expect(await lengths(calls)).toEqual([2, 3, 4]);
    expect(await items(two)).toEqual(['first', 'a', 'b', 'c']);
  });

  it('forgets results that the node has', async () => {
    const { one, two } = await pair();
    const before = await one.snapshot();
    for (let count = 0; count < 100; count += 1) await two.submit(0);
    expect((await one.snapshot()).bytes - before.bytes).toBeLessThan(250);
  });

  it('expires an idle session by log time, and moves its next commands to a new one', async () => {
    const { cluster, one, two } = await pair({ sessionTimeoutMs: 1000 });
    const old = cluster.batches.slice();
    cluster.wall += 1000;
    await one.submit('a');
    expect(one.machineStatus().sessions).toBe(1);
    expect(await lengths([two.submit('b'), two.submit('c')])).toEqual([3, 4]);
    for (const { entries } of old) cluster.commit({ entries, resolve: () => undefined });
    expect(await items(one)).toEqual(['first', 'a', 'b', 'c']);
  });

  it('says that the outcome is unknown if the session expired behind a snapshot', async () => {
    const { cluster, one, two } = await pair({ sessionTimeoutMs: 1000 });
    two.group.lagging = true;
    const call = failure(two.submit('a'));
    await cluster.settle();
    cluster.wall += 1000;
    await one.snapshot();
    two.group.install(one.group);
    expect(await call).toMatchObject({ code: 'outcome-unknown', mayHaveCommitted: true });
    await two.submit('b');
    expect(await items(one)).toEqual(['first', 'a', 'b']);
  });
});

describe('apply', () => {
  it('gets the same time and random numbers on every replica, and time never goes back', async () => {
    const cluster = new FakeCluster();
    const machine = {
      ...list,
      apply: (state, _, { timestamp, index, random }) => state.items.push([timestamp, index, random()]),
    };
    const [one, two] = [await cluster.open(1, machine), await cluster.open(2, machine)];
    await Promise.all([one.submit(), one.submit()]);
    cluster.wall -= 500;
    await two.submit();
    expect(await items(two)).toEqual(await items(one));
    // Stored logs are replayed with these numbers.
    expect(await items(one)).toMatchInlineSnapshot(`
      [
        [
          1000000,
          1,
          0.7656444137887088,
        ],
        [
          1000000,
          2,
          0.5881080570532067,
        ],
        [
          1000000,
          3,
          0.7305441091843949,
        ],
      ]
    `);
  });

  it('rejects a command in the same way on every replica, also through a snapshot', async () => {
    const cluster = new FakeCluster();
    const thrown = Object.assign(new RangeError('no funds'), { code: 'EXPIRED' });
    const machine = {
      ...list,
      apply: (state, { item }) => (item === 'bad' ? Promise.reject(thrown) : state.items.push(item)),
    };
    const [one, two] = [await cluster.open(1, machine), await cluster.open(2, machine)];
    const error = await failure(two.submit({ item: 'bad' }));
    expect(error).toMatchObject({
      code: 'rejected',
      message: 'the command was rejected: no funds',
      mayHaveCommitted: false,
    });
    expect(error.cause).toBe(thrown);
    expect((await failure(two.submit(null))).cause).toBeInstanceOf(TypeError);
    two.group.lagging = true;
    const call = failure(two.submit({ item: 'bad' }));
    await cluster.settle();
    await one.snapshot();
    two.group.install(one.group);
    expect(await call).toMatchObject({
      message: error.message,
      cause: { name: 'RangeError', code: 'EXPIRED', message: 'no funds' },
    });
    expect(await one.submit({ item: 'good' })).toBe(1);
  });

  it.each([
    ['a system call', () => readFileSync(new URL('missing', import.meta.url))],
    ['a wrapped I/O error', () => Promise.reject(new Error('put failed', { cause: { code: 'LEVEL_IO_ERROR' } }))],
    ['what isFatal recognises', () => Promise.reject(new Error('device offline'))],
  ])('stops only the replica on which it fails by %s', async (_, fail) => {
    const cluster = new FakeCluster();
    const one = await cluster.open(1, list);
    const two = await cluster.open(2, { ...list, apply: fail, isFatal: ({ message }) => message === 'device offline' });
    expect(await failure(two.submit('a'))).toMatchObject({ code: 'failed', mayHaveCommitted: true });
    expect(await failure(two.query(() => 1, { stale: true }))).toMatchObject({
      code: 'failed',
      mayHaveCommitted: false,
    });
    expect(await items(one)).toEqual(['a']);
  });

  it('lets the event loop run between slow commands, and ends there when close has waited long enough', async () => {
    const cluster = new FakeCluster();
    let applied = 0;
    const node = await cluster.open(1, { ...list, apply: () => (cluster.block(20), (applied += 1)) });
    const calls = Promise.allSettled(Array.from({ length: 100 }, () => node.submit()));
    while (applied === 0) await cluster.settle();
    await Promise.all([node.group.close(), cluster.advance(5000).then(() => cluster.advance(1)), calls]);
    expect(applied).toBeLessThan(20);
  });

  it('returns results as they were, not parts of the live state', async () => {
    const node = await new FakeCluster().open(1, {
      ...list,
      apply: (state, item) => (state.items.push(item), state.items),
    });
    expect(await Promise.all([node.submit(1), node.submit(2)])).toEqual([[1], [1, 2]]);
    (await items(node)).push(3);
    expect(await items(node)).toEqual([1, 2]);
  });

  it('reports a result that cannot be returned, although the command was applied', async () => {
    const machine = {
      ...list,
      apply: (state, size) => (state.items.push(size), size === 0 ? { f: () => 1 } : Buffer.alloc(size)),
    };
    const node = await new FakeCluster().open(1, machine, { settings: { maxEntryBytes: 100 } });
    const message = expect.stringContaining('was applied, but its result.f is a function');
    expect(await failure(node.submit(0))).toMatchObject({ code: 'bad-result', mayHaveCommitted: true, message });
    expect((await failure(node.submit(200))).message).toContain('larger than maxEntryBytes');
    expect(await items(node)).toEqual([0, 200]);
  });

  it('limits a string result like any other', async () => {
    const machine = { ...list, apply: (_state, length) => 'é'.repeat(length) };
    const node = await new FakeCluster().open(1, machine, { settings: { maxEntryBytes: 100 } });
    expect(await node.submit(45)).toHaveLength(45);
    expect(await failure(node.submit(55))).toMatchObject({ code: 'bad-result' });
  });
});

describe('query', () => {
  it('waits for earlier commands unless it is stale', async () => {
    const { cluster, one, two } = await pair();
    two.group.lagging = true;
    await one.submit('a');
    const linearizable = items(two);
    expect(await two.query((state) => state.items, { stale: true })).toEqual(['first']);
    await cluster.settle();
    two.group.catchUp();
    expect(await linearizable).toEqual(['first', 'a']);
  });

  it('never overlaps an asynchronous apply', async () => {
    const cluster = new FakeCluster();
    const node = await cluster.open(1, {
      initial: () => ({ from: 0, to: 0 }),
      async apply(state) {
        state.from -= 1;
        await cluster.settle();
        state.to += 1;
      },
    });
    const slowSum = async (state) => state.from + (await cluster.settle().then(() => state.to));
    const sums: Promise<number>[] = [];
    for (let round = 0; round < 10; round += 1) {
      void node.submit();
      sums.push(node.query(slowSum, { stale: true }));
      await cluster.settle();
      sums.push(node.query(({ from, to }) => from + to, { stale: true }));
    }
    expect(new Set(await Promise.all(sums))).toEqual(new Set([0]));
    expect(await node.query(({ to }) => to)).toBe(10);
  });

  it('passes on what the function throws, and keeps running', async () => {
    const { two } = await pair();
    await expect(two.query((state) => state.missing.length)).rejects.toThrow(TypeError);
    await expect(two.query(() => Promise.reject(new Error('mine')))).rejects.toThrow('mine');
    expect(await two.submit('a')).toEqual({ length: 2 });
  });
});

describe('pending calls', () => {
  it('says whether an aborted command may have committed, and later commands go on', async () => {
    const { cluster, one, two } = await pair();
    const abort = new AbortController();
    const { calls, proposals } = await hold(cluster, two, ['sent'], { signal: abort.signal });
    const unsent = two.submit('unsent', { signal: abort.signal });
    abort.abort();
    expect(await failure(calls[0])).toMatchObject({ code: 'aborted', mayHaveCommitted: true });
    expect(await failure(unsent)).toMatchObject({ code: 'aborted', mayHaveCommitted: false });
    const later = two.submit('later');
    proposals[0].lose();
    await cluster.advance(100);
    await later;
    expect(await items(one)).toEqual(['first', 'later']);
  });

  it('listens once to a shared signal, and not after the calls', async () => {
    const { two } = await pair();
    const { signal } = new AbortController();
    const calls = Array.from({ length: 20 }, () => two.submit(0, { signal }));
    expect(getEventListeners(signal, 'abort')).toHaveLength(1);
    await Promise.all(calls);
    expect(getEventListeners(signal, 'abort')).toHaveLength(0);
  });

  it('times each call out at its own deadline, without doubt while there is no leader', async () => {
    const { cluster, two } = await pair();
    cluster.leader = null;
    const early = failure(two.submit('early'));
    await cluster.advance(20_000);
    const late = two.submit('late');
    await cluster.advance(10_000);
    expect(await early).toMatchObject({
      code: 'timeout',
      mayHaveCommitted: false,
      message: 'timed out after 30000 ms: no leader',
    });
    cluster.leader = 1;
    two.group.emit({ kind: 'role' });
    expect(await late).toEqual({ length: 2 });
  });

  it('bounds calls and bytes, and frees them', async () => {
    const { two } = await pair({ settings: { maxPendingCalls: 3, maxPendingBytes: 1000 } });
    for (let round = 0; round < 2; round += 1) {
      const calls = ['x'.repeat(600), 'x'.repeat(600), 1, 2, 3].map((command) => two.submit(command));
      const codes = (await Promise.allSettled(calls)).map(({ reason }) => reason?.code);
      expect(codes).toEqual([undefined, 'overloaded', undefined, undefined, 'overloaded']);
    }
  });

  it('rejects pending and later calls on close', async () => {
    const { cluster, two } = await pair();
    const { calls } = await hold(cluster, two, ['a']);
    const errors = Promise.all([calls[0], two.submit('b'), items(two)].map(failure));
    await two.group.close();
    expect((await errors).map(({ code, mayHaveCommitted }) => `${code} ${mayHaveCommitted}`)).toEqual([
      'closed true',
      'closed false',
      'closed false',
    ]);
    expect((await failure(two.submit('c'))).code).toBe('closed');
  });
});

describe('bad input', () => {
  const aborted = new AbortController();
  aborted.abort();
  it.each([
    [(node) => node.submit({ at: new URL('file:///') }), 'command.at is an instance of class URL'],
    [(node) => node.submit('x'.repeat(1 << 20)), 'larger than maxEntryBytes (1048576)'],
    [(node) => node.submit(1, { timeout: 5 }), 'submit has no option "timeout"'],
    [(node) => node.submit(1, aborted.signal), 'submit has no option'],
    [(node) => node.submit(1, { signal: {} }), 'must be an AbortSignal'],
    [(node) => node.submit(1, { signal: aborted.signal }), 'aborted'],
    [(node) => node.query('items'), 'unknown query "items"'],
    [(node) => node.query(() => 1, { stale: 'yes' }), 'stale must be'],
  ])('refuses the call: %#', async (call, message) => {
    const { two } = await pair();
    await expect(call(two)).rejects.toThrow(message);
    expect(await items(two)).toEqual(['first']);
  });

  it.each([
    [{ machine: null }, 'machine must be an object'],
    [{ machine: { initial: {}, apply: list.apply } }, 'machine.initial must be a function'],
    [{ machine: { ...list, save: () => [] } }, 'machine.save needs machine.restore'],
    [{ machine: { ...list, snapshot: () => [] } }, 'machine.snapshot is not a hook'],
    [{ machine: { ...list, version: '2' } }, 'machine.version must be an integer'],
    [{ machine: list, snapshotEveryBytes: 0 }, 'snapshotEveryBytes must be an integer from 1'],
    [{ sessionTimeoutMs: 5000 }, 'sessionTimeoutMs needs the machine option'],
  ])('refuses the options: %#', (options, message) => {
    expect(() => checkMachineOptions(options)).toThrow(message);
  });

  it.each([
    [() => 0, 'the state must be an object'],
    [
      () => ({ seen: new WeakSet() }),
      'state.seen is an instance of WeakSet, which is not plain data: use plain data, or define machine.save',
    ],
  ])('refuses the initial state: %#', async (initial, message) => {
    await expect(new FakeCluster().open(1, { ...list, initial })).rejects.toThrow(message);
  });
});
