/** Append, get, read and trim on three simulated nodes. */
import { describe, expect, it, vi } from 'vitest';
import { ReplicatedGroup } from '../../src/log/group.ts';
import type { Entry } from '../../src/log/log-api.ts';
import { at, bytes, contents, rejection, SimNodes, text } from './harness.ts';

const numbered = (count: number, width = 1): string[] =>
  Array.from({ length: count }, (_, index) => String(index).padEnd(width, '.'));

describe('an embedded log', () => {
  it('appends on any node, and every node reads it at once', async () => {
    const nodes = new SimNodes('any node');
    const logs = await nodes.openAll();
    expect(await nodes.run(logs[0].bounds())).toEqual({ start: 0, last: null });
    for (const [index, log] of logs.entries()) {
      const offset = await nodes.run(log.append(bytes(`from ${index}`)));
      const entries = await nodes.run(Promise.all(logs.map((each) => each.get(offset))));
      expect(entries.map((entry) => entry && [entry.offset, text(entry.data)])).toEqual(
        logs.map(() => [offset, `from ${index}`]),
      );
      expect(await nodes.run(log.get(offset + 1))).toBeNull();
    }
    expect(await nodes.run(logs[1].get(0)), 'the election took this offset').toBeNull();
  });

  it('keeps the order of pipelined appends and batches, and copies their bytes', async () => {
    const nodes = new SimNodes('order');
    const logs = await nodes.openAll();
    const follower = at(logs, (nodes.leader() % 3) + 1);
    const buffer = Buffer.alloc(40);
    const texts = numbered(300, 40);
    const singles = texts.map((each) => follower.append(buffer.fill(each)));
    const batch = follower.appendBatch([bytes('x'), bytes(''), bytes('z')]);
    const offsets = [...(await nodes.run(Promise.all(singles))), ...(await nodes.run(batch))];
    expect(offsets).toEqual(offsets.map((_, index) => Number(offsets[0]) + index));
    expect(await nodes.run(contents(logs[0]))).toEqual([...texts, 'x', '', 'z']);
    const middle = await nodes.run(logs[2].read({ from: offsets[7] }).next());
    expect(text((middle.value as Entry).data)).toBe(texts[7]);
  });

  it('follows the end until it is closed or aborted', async () => {
    const nodes = new SimNodes('follow');
    const [one, two] = await nodes.openAll();
    const seen: string[] = [];
    const reading = (async () => {
      for await (const { data } of two.read()) seen.push(text(data));
    })();
    const abort = new AbortController();
    const aborted = rejection(one.read({ from: 1000, signal: abort.signal }).next());
    await nodes.run(one.append(bytes('a')));
    await nodes.world.runFor(40_000);
    await nodes.run(one.append(bytes('b')));
    await nodes.world.runFor(100);
    abort.abort();
    expect((await nodes.run(aborted)).code).toBe('aborted');
    await nodes.run(Promise.all([two.close(), reading]));
    expect(seen).toEqual(['a', 'b']);
  });

  it('lets one of several conditional appends win, also across an election and a restart', async () => {
    const nodes = new SimNodes('conditional');
    let logs = await nodes.openAll();
    const results = await nodes.run(Promise.allSettled(logs.map((log) => log.append(bytes('first'), { after: null }))));
    const [winner = -1, ...others] = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
    expect(others).toEqual([]);
    for (const result of results)
      if (result.status === 'rejected')
        expect(result.reason).toMatchObject({ code: 'conflict', lastOffset: winner, mayHaveCommitted: false });
    await nodes.run(logs[0].trim(winner + 1));
    await nodes.world.runFor(500);
    for (const id of nodes.ids) nodes.machine(id).powerLoss();
    logs = await nodes.openAll();
    const second = await nodes.run(logs[1].append(bytes('second'), { after: winner }));
    expect(await nodes.failure(logs[2].appendBatch([bytes('late')], { after: winner }))).toMatchObject({
      lastOffset: second,
    });
    expect(await nodes.run(contents(logs[0]))).toEqual(['second']);
  });

  it('trims inside a batch, frees the segments, and lets a follower that was away skip ahead', async () => {
    const nodes = new SimNodes('trim');
    const [one, two] = await nodes.openAll();
    const first = await nodes.run(one.append(bytes('old')));
    nodes.machine(3).kill();
    for (let round = 0; round < 10; round += 1) await nodes.run(one.appendBatch(numbered(10, 300).map(bytes)));
    const [, kept = -1] = await nodes.run(two.appendBatch(['gone', 'kept', 'last'].map(bytes)));
    const segments = (): number =>
      nodes
        .machine(1)
        .disk.paths()
        .filter((path) => path.endsWith('0.log') || /[1-9]\.log$/.test(path)).length;
    await nodes.world.runFor(200);
    expect(segments()).toBeGreaterThan(5);
    await nodes.run(two.trim(kept));
    await nodes.world.runFor(40_000);
    expect(segments()).toBeLessThan(3);
    const three = await nodes.open(3);
    const behind = rejection(three.read({ from: first + 1 }).next());
    for (const log of [one, two, three]) {
      expect(await nodes.run(contents(log))).toEqual(['kept', 'last']);
      expect(await nodes.run(log.bounds())).toEqual({ start: kept, last: kept + 1 });
      expect((await nodes.failure(log.get(kept - 1))).code).toBe('trimmed');
    }
    expect((await nodes.run(behind)).message).toBe(`offset ${first + 1} is trimmed: the log starts at ${kept}`);
    expect((await nodes.failure(one.trim(kept + 3))).code).toBe('invalid-argument');
    await nodes.run(three.close());
    expect(await nodes.run(contents(await nodes.open(3)))).toEqual(['kept', 'last']);
  });

  it('runs several logs on one port and one journal, which open and close independently', async () => {
    const nodes = new SimNodes('named');
    const orders = await nodes.openAll({ name: 'orders' });
    await nodes.run(orders[0].append(bytes('order')));
    const users = await nodes.openAll({ name: 'users' });
    await nodes.run(users[1].append(bytes('user')));
    expect(nodes.machine(1).disk.stores()).toHaveLength(1);
    for (const id of nodes.ids) {
      await nodes.run(at(orders, id).close());
      await nodes.run(at(users, id).append(bytes('more')));
      await nodes.run(at(orders, (id % 3) + 1).append(bytes(`without ${id}`)));
      orders[id - 1] = await nodes.open(id, { name: 'orders' });
    }
    expect(await nodes.run(contents(orders[2]))).toEqual(['order', 'without 1', 'without 2', 'without 3']);
    expect(await nodes.run(contents(users[0]))).toEqual(['user', 'more', 'more', 'more']);
    await nodes.run(Promise.all([...orders, ...users].map((log) => log.close())));
    await nodes.world.runFor(1000);
    expect(nodes.world.network.openEnds).toBe(0);
  });

  it('never lets the timestamp decrease when a leader with a slower clock takes over', async () => {
    const nodes = new SimNodes('clocks');
    const logs = await nodes.openAll();
    await nodes.run(logs[0].bounds());
    const leader = nodes.leader();
    for (const id of nodes.ids) nodes.machine(id).clock.setWallSkew(3_600_000);
    await nodes.world.runFor(3000);
    const log = at(logs, (leader % 3) + 1);
    const before = await nodes.run(log.get(await nodes.run(log.append(bytes('a')))));
    for (const id of nodes.ids) nodes.machine(id).clock.setWallSkew(0);
    await nodes.world.runFor(3000);
    nodes.machine(leader).kill();
    const after = await nodes.run(log.get(await nodes.run(log.append(bytes('b')))));
    expect(after?.term).toBeGreaterThan(before?.term ?? Infinity);
    expect(after?.timestamp).toBe(before?.timestamp);
  });
});

describe('readers that begin in one batch', () => {
  it('share one read of it, and get entries of their own', async () => {
    const nodes = new SimNodes('first pages');
    const [log] = await nodes.openAll();
    const texts = numbered(200, 8);
    const offsets = await nodes.run(log.appendBatch(texts.map(bytes)));
    using reads = vi.spyOn(ReplicatedGroup.prototype, 'read');
    const first = async (from: number): Promise<string> => {
      for await (const { data } of log.read({ from })) {
        const found = text(data);
        data.fill(0);
        return found;
      }
      return 'nothing';
    };
    expect(await nodes.run(Promise.all([...offsets, ...offsets].map(first)))).toEqual([...texts, ...texts]);
    expect(reads).toHaveBeenCalledTimes(1);
    expect(await nodes.run(contents(log))).toEqual(texts);
  });
});
