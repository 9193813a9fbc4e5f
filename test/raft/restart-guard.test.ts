/** Node 1 is a voter whose disk may have been rolled back. */
import { describe, expect, it } from 'vitest';
import { type Effect, millis, nodeId, offlinePosition, offset, seededRandom, term } from '../../raft/index.ts';
import { Bench, type BenchSetup, persistOf } from './cluster/bench.ts';
import { voter, voters } from './cluster/configs.ts';

const restarted = (setup: BenchSetup = {}) =>
  new Bench({ log: [1, 1], restarted: true, config: { compareWait: millis(5000) }, ...setup });

const sent = (effects: readonly Effect[]) => effects.filter((effect) => effect.kind === 'send');
const candidacy = (from: number, end: number) => ({
  term: term(2),
  candidate: voter(from),
  log: { term: term(1), end: offset(end) },
});

/** The nodes that are granted a pre-vote in response. */
function preVote(bench: Bench, from: number, end: number, more = {}) {
  return sent(bench.receive(from, { kind: 'pre-vote', ...candidacy(from, end), ...more }))
    .filter(({ message }) => message.kind === 'pre-vote-reply' && message.granted)
    .map(({ to }) => to);
}

function heartbeat(bench: Bench, prev: number, committed: number) {
  return bench.receive(2, {
    kind: 'append',
    term: term(2),
    progressId: 1,
    prevOffset: offset(prev),
    prevTerm: term(1),
    termStart: offset(prev),
    highWatermark: offset(committed),
    logStart: offset(0),
    round: 0,
    terms: [],
    batches: [],
  });
}

describe('a restarted voter', () => {
  it.each([
    [2, 9, 3],
    [9, 2, 2],
  ])('hears of logs that end at %i and %i, then supports node %i', (second, third, winner) => {
    const bench = restarted();
    expect(preVote(bench, 2, second)).toEqual([]);
    expect(preVote(bench, 3, third)).toEqual([winner]);
  });

  it('compares three of five', () => {
    const bench = restarted({ voters: voters(1, 2, 3, 4, 5) });
    expect([2, 3, 4].map((from) => preVote(bench, from, from))).toEqual([[], [], [4]]);
  });

  it('refuses the vote itself, too', () => {
    const bench = restarted();
    bench.receive(2, { kind: 'vote', ...candidacy(2, 2), transfer: false });
    expect(bench.core.votedFor).toBeNull();
  });

  it('does not vote in a term in which it may have voted before', () => {
    const bench = restarted();
    preVote(bench, 3, 2, { term: term(3) });
    expect(preVote(bench, 2, 2)).toEqual([3]);
  });

  it('does not wait for a replaced disk', () => {
    const bench = restarted();
    bench.connect(3, 2, 'replacement');
    expect(preVote(bench, 2, 2)).toEqual([2]);
  });

  it('starts to wait when a majority is present, and again after it was absent', () => {
    const bench = restarted();
    const granted = [60_000, 4999, 1, 60_000].map((pause) => {
      bench.now += pause;
      return preVote(bench, 2, 2);
    });
    expect(granted).toEqual([[], [], [2], []]);
  });

  it('trusts a witness unless it knows a more complete log', () => {
    const bench = restarted();
    expect(preVote(bench, 2, 2, { witness: true })).toEqual([2]);
    preVote(bench, 3, 9);
    expect(preVote(bench, 2, 2, { witness: true })).toEqual([]);
  });

  it.each([
    ['caught up', 2, 0, true],
    ['behind', 9, 0, undefined],
    ['out of contact', 2, 1000, undefined],
  ])('is a witness only if caught up when the leader exits: %s', (_state, committed, silence, witness) => {
    const bench = restarted();
    heartbeat(bench, 2, committed);
    bench.now += silence;
    bench.step({ kind: 'suspect', peer: nodeId(2) });
    const flags = sent(bench.tick(1300)).map(({ message }) => message.kind === 'pre-vote' && message.witness);
    expect(flags).toEqual([witness, witness]);
  });

  it.each([
    [2, false],
    [1001, true],
  ])('that is reset beyond its end in term %i quarantines its log: %s', (inTerm, quarantine) => {
    const bench = restarted({ config: { uncomparedTermMargin: 1000 } });
    const reset = { term: inTerm, progressId: 1, start: { end: 9, term: inTerm }, termStart: 1, highWatermark: 9 };
    expect(persistOf(bench.receive(2, { kind: 'reset', ...reset }))).toMatchObject({ quarantine });
  });

  it.each([true, false])('quarantines what its first leader truncates (restarted: %s)', (quarantine) => {
    expect(persistOf(heartbeat(restarted({ restarted: quarantine }), 1, 1))).toMatchObject({
      truncateTo: 1,
      quarantine,
    });
  });
});

it.each([
  [[1, 2, 3], true],
  [[1, 2, 3, 4, 5], false],
])('a half-rebuilt voter of %j reports to a candidate that lacks what it had: %s', (nodes, reports) => {
  const bench = restarted({ voters: voters(...nodes) });
  bench.core.electionFloor = candidacy(1, 9).log;
  const replies = sent(bench.receive(2, { kind: 'pre-vote', ...candidacy(2, 5) }));
  expect(replies.some(({ message }) => message.kind === 'pre-vote')).toBe(reports);
  expect(offlinePosition(bench.core, undefined, false).end).toBe(reports ? 2 : 9);
});

it('a voter that is rolled back to before an uncompared election does not use its term again', () => {
  const termAfterWait = (life) => {
    const config = { compareWait: 1000, uncomparedTermMargin: 1000, random: seededRandom(life) };
    const bench = restarted({ config });
    for (let round = 0; round < 2; round += 1) {
      bench.tick(1300);
      preVote(bench, 2, 2);
    }
    bench.receive(2, { kind: 'pre-vote-reply', term: 2, granted: true });
    return bench.core.term;
  };
  const terms = ['first', 'second'].map(termAfterWait);
  expect(Math.min(...terms)).toBeGreaterThan(1000);
  expect(terms[0]).not.toBe(terms[1]);
});
