/** Situations that only other drivers of `flotilla/raft` reach. */
import { describe, expect, it } from 'vitest';
import { createCore, statusOf } from '../../raft/index.ts';
import { Bench, heldOf, sentOf } from './cluster/bench.ts';
import { configOf, voters } from './cluster/configs.ts';
import { vote } from './cluster/messages.ts';

function chunk(end, lastTerm) {
  const meta = { last: { end, term: lastTerm }, voters: voters(1, 2, 3), bytes: 4, crc: 0 };
  return { kind: 'snapshot', term: 2, progressId: 8, meta, position: 0, bytes: 4 };
}

describe('a snapshot', () => {
  it('that matches the log commits up to its end, and keeps the entries after it', () => {
    const bench = new Bench({ log: [1, 1, 1, 2], term: 2 });
    const effects = bench.receive(2, chunk(2, 1));
    expect(effects.map(({ kind }) => kind)).not.toContain('store-snapshot');
    expect(heldOf(effects)).toMatchObject([{ kind: 'snapshot-reply', position: 4 }]);
    expect(statusOf(bench.core)).toMatchObject({ logStart: 0, logEnd: 4, highWatermark: 2 });
  });

  it('that conflicts with the log replaces it', () => {
    const effects = new Bench({ log: [1, 1, 1], term: 2 }).receive(2, chunk(2, 2));
    expect(effects.map(({ kind }) => kind)).toContain('store-snapshot');
  });
});

describe('a new voter that has received nothing', () => {
  const grants = (setup, end) =>
    ['pre-vote', 'vote'].map((kind) => {
      const effects = new Bench({ voters: null, ...setup }).receive(2, { ...vote(2, 2, end, end === 0 ? 0 : 1), kind });
      return [...sentOf(effects), ...heldOf(effects)].some(({ granted }) => granted);
    });

  it('votes', () => {
    expect(grants({}, 3)).toEqual([true, true]);
    expect(grants({ config: { compareWait: 1000 } }, 3)).toEqual([true, true]);
  });

  it('does not vote in the first election, or after a restart that may have rolled its disk back', () => {
    expect(grants({}, 0)).toEqual([false, false]);
    expect(grants({ restarted: true, config: { compareWait: 1000 } }, 3)).toEqual([false, false]);
  });
});

it('a restart with entries but without their terms is refused', () => {
  const log = { logStart: 0, logStartTerm: 0, logEnd: 3, highWatermark: 0, terms: [], voters: [] };
  const recovered = { ...log, hardState: { term: 1, votedFor: null }, initialVoters: voters(1, 2, 3) };
  expect(() => createCore(configOf('quorum', 1, 1), recovered, 0)).toThrow('offsets 0 to 3, but no terms');
});
