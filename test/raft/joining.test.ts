/** A leader that takes a record every 10 ms, with node 2 beside it in the ISR and node 3 some way off. */
import { describe, expect, it } from 'vitest';
import { lowWatermark } from '../../raft/index.ts';
import { Bench } from './cluster/bench.ts';
import { lifeOf } from './cluster/configs.ts';

/** `reach` says how far node 3 has got, from the time and the log ends of all steps so far. */
function write(duration, reach, { trims = false } = {}) {
  const bench = new Bench({ policy: 'isr', voters: null, config: { lagMax: 2000, rejoinBackoff: 10_000 } });
  const replicas = [1, 2, 3].map((node) => ({ node, incarnation: lifeOf(node) }));
  const assignment = { term: 1, version: 1, leader: replicas[0], replicas, isr: [1, 2], minInsyncReplicas: 2 };
  bench.step({ kind: 'assign', assignment: { ...assignment, uncleanTerm: null } });
  bench.persist();
  const [stalls, starts, lowWatermarks] = [[], [], []];
  let isStalled = false;
  for (let end = 1; end * 10 <= duration; end += 1) {
    bench.tick(10);
    bench.propose(1);
    bench.persist();
    bench.acknowledge(2);
    if (trims) bench.step({ kind: 'advance-log-start', to: Math.max(0, bench.core.highWatermark - 50) });
    starts[end] = bench.core.log.start;
    const match = Math.max(0, Math.min(end, Math.floor(reach(end, isStalled))));
    const effects = bench.acknowledge(3, match, starts[match] ?? 0);
    if (effects.some(({ kind }) => kind === 'propose-isr'))
      return { joinedAt: bench.now, missing: bench.core.highWatermark - match, stalls, lowWatermarks };
    if (bench.core.highWatermark < end) stalls.push(isStalled ? stalls.pop() + 10 : 10);
    if (isStalled) lowWatermarks.push([lowWatermark(bench.core), starts[match] ?? 0]);
    isStalled = bench.core.highWatermark < end;
  }
  return { joinedAt: null, stalls };
}

describe('a follower outside the ISR of a busy leader', () => {
  it.each([20, 150, 800])(
    'joins from %i ms away with every committed record, after one round trip of waiting',
    (ms) => {
      const { joinedAt, missing, stalls } = write(20_000, (end) => end - ms / 10);
      expect(joinedAt).toBeLessThanOrEqual(13 * ms);
      expect(missing).toBe(0);
      expect(stalls).toHaveLength(1);
      expect(stalls[0]).toBeLessThanOrEqual(ms);
    },
  );

  it('joins although its round trip goes up and down by a tenth', () => {
    expect(write(10_000, (end) => end - (Math.floor(end / 170) % 2 === 0 ? 40 : 44)).joinedAt).not.toBe(null);
  });

  it('joins although the log start moves with every commit', () => {
    expect(
      write(10_000, (end) => end - Math.min(15, Math.max(0, end - 100) + 1) - 20, { trims: true }).joinedAt,
    ).not.toBe(null);
  });

  it('keeps a deletion from completing while commits wait for it', () => {
    const { lowWatermarks } = write(10_000, (end) => end - 15, { trims: true });
    expect(lowWatermarks.length).toBeGreaterThan(0);
    for (const [low, own] of lowWatermarks) expect(low).toBeLessThanOrEqual(own);
  });

  it('stalls no commit while it is still gaining', () => {
    const { joinedAt, stalls } = write(10_000, (end) => Math.min(2 * end - 300, end - 2));
    expect(joinedAt).not.toBe(null);
    expect(Math.max(...stalls)).toBeLessThanOrEqual(40);
  });

  it.each([0.6, 0.9, 1.02])('stalls no commit with a backlog that it copies at %d times the rate of writes', (rate) => {
    expect(write(20_000, (end) => rate * end - 80)).toEqual({ joinedAt: null, stalls: [] });
  });

  it('stalls no commit from too far away to stay in the ISR', () => {
    expect(write(30_000, (end) => end - 120)).toEqual({ joinedAt: null, stalls: [] });
  });

  it('is backed off if it stops whenever commits wait for it', () => {
    let match = 0;
    const { joinedAt, stalls } = write(120_000, (end, isStalled) => (isStalled ? match : (match = end - 15)));
    expect(joinedAt).toBe(null);
    expect(stalls.length).toBeLessThanOrEqual(7);
    expect(Math.max(...stalls)).toBeLessThanOrEqual(2000);
  });
});
