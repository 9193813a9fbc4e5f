/** A leader that takes a record every 10 ms, and two followers that may be slower. */
import { describe, expect, it } from 'vitest';
import { Bench } from './cluster/bench.ts';
import { lifeOf } from './cluster/configs.ts';

/** `reach` says how far nodes 2 and 3 have got at a log end. Returns the first ISR that the leader proposes, and when. */
function write(reach, { isr = [1, 2, 3], minInsyncReplicas = 1, isFull = true, queuedAppends = 0, drops = 0 } = {}) {
  const bench = new Bench({ policy: 'isr', voters: null, config: { lagMax: 2000 } });
  const replicas = [1, 2, 3].map((node) => ({ node, incarnation: lifeOf(node) }));
  const assignment = { term: 1, version: 1, leader: replicas[0], replicas, isr, minInsyncReplicas };
  bench.step({ kind: 'assign', assignment: { ...assignment, uncleanTerm: null } });
  bench.persist();
  for (let end = 1; end <= 2000; end += 1) {
    const effects = [...bench.tick(10), ...bench.propose(1), ...bench.persist()];
    for (const [at, match] of reach(end, bench.core.highWatermark).entries()) {
      effects.push(...bench.acknowledge(at + 2, Math.max(0, Math.floor(match)), 0, end));
      if (at + 2 === drops) {
        const { progressId } = bench.core.role.progress.get(drops);
        const outcome = { kind: 'diverged', hint: { end: 0, term: 1 } };
        const reply = { kind: 'append-reply', term: 1, progressId, round: 0, outcome, logEnd: 0, logStart: 0 };
        effects.push(...bench.receive(drops, reply));
      }
      if (isFull && end % 20 === 0) effects.push(...bench.step({ kind: 'link-full', peer: at + 2, queuedAppends }));
    }
    const proposal = effects.find(({ kind }) => kind === 'propose-isr');
    if (proposal !== undefined) return { isr: proposal.isr.map(({ node }) => node), at: bench.now };
  }
  return null;
}

it('a new quorum leader stays while its first append waits for a full link', () => {
  const bench = new Bench();
  bench.win(2);
  bench.persist();
  for (let tick = 0; tick < 20; tick += 1) {
    bench.step({ kind: 'link-full', peer: 2, queuedAppends: 1 });
    bench.tick(200);
  }
  expect(bench.core.role.kind).toBe('leader');
  bench.tick(1300);
  expect(bench.core.role.kind).not.toBe('leader');
});

describe('a follower that falls behind', () => {
  const alike = (end: number) => [end / 4, end / 4 - 5];

  it('stays if its link is full and the other is no faster', () => {
    expect(write(alike)).toBe(null);
    expect(write(alike, { isFull: false })?.at).toBeLessThan(5000);
  });

  it('leaves if it trails the fastest follower by the lag time', () => {
    const left = write((end) => [end / 2, end / 4]);
    expect(left?.isr).toEqual([1, 2]);
    expect(left?.at).toBeGreaterThanOrEqual(4000);
    expect(left?.at).toBeLessThan(8000);
  });

  it.each([true, false])('stays while the minimum needs it (full link: %s)', (isFull) => {
    expect(write((end) => [end, end / 4], { minInsyncReplicas: 3, isFull })).toBe(null);
    expect(write((end) => [end / 4, end / 2], { minInsyncReplicas: 2, isFull })?.isr).toEqual([1, 3]);
  });

  it('leaves once it makes no progress, however much it is needed', () => {
    expect(write((end) => [end, Math.min(end / 4, 100)], { minInsyncReplicas: 3 })).toEqual({ isr: [1, 2], at: 6000 });
  });

  it('stays without progress while nothing has left the leader', () => {
    expect(write(() => [0, 0], { queuedAppends: Infinity })).toBe(null);
  });

  it('leaves if it drops what reaches it, although the next attempt always waits for the link', () => {
    expect(write((end) => [end, 0], { minInsyncReplicas: 3, queuedAppends: 1, drops: 3 })?.isr).toEqual([1, 2]);
  });

  it('rejoins with every committed record if the minimum needs it', () => {
    const options = { isr: [1, 2], minInsyncReplicas: 3, isFull: false };
    const joined = write((end) => (end < 300 ? [end] : [end, (end - 300) / 4]), options);
    expect(joined?.isr).toEqual([1, 2, 3]);
    expect(joined?.at).toBeLessThan(3100);
  });

  it('rejoins behind a full link if it is close to the other', () => {
    const joined = write((end) => (end < 600 ? [end / 4] : [end / 4, end / 4 - 10]), { isr: [1, 2] });
    expect(joined?.isr).toEqual([1, 2, 3]);
    expect(joined?.at).toBeLessThan(8000);
  });
});
