/** When the voters campaign after a hint that their leader is dead. */
import { expect, it } from 'vitest';
import { millis, nodeId } from '../../raft/index.ts';
import { Bench } from './cluster/bench.ts';
import { voter, voters } from './cluster/configs.ts';

it('gives each surviving voter its own turn when campaigns are spaced', () => {
  const pauses = [1, 4, 5].map((id) => {
    const bench = new Bench({
      voters: voters(1, 2, 3, 4, 5),
      config: { self: voter(id), campaignSpacing: millis(50) },
    });
    const position = { prevOffset: 0, prevTerm: 0, termStart: 0, highWatermark: 0, logStart: 0 };
    bench.receive(2, { kind: 'append', term: 2, progressId: 1, ...position, round: 0, terms: [], batches: [] });
    bench.step({ kind: 'suspect', peer: nodeId(2) });
    return bench.core.role.electionAt - bench.core.now;
  });
  expect(pauses).toEqual([10, 110, 160]);
});

it('does not let a late turn put off the election timeout', () => {
  const bench = new Bench({
    voters: voters(1, 2, 3, 4, 5),
    config: { self: voter(5), campaignSpacing: millis(60_000) },
  });
  const position = { prevOffset: 0, prevTerm: 0, termStart: 0, highWatermark: 0, logStart: 0 };
  bench.receive(2, { kind: 'append', term: 2, progressId: 1, ...position, round: 0, terms: [], batches: [] });
  const { electionAt } = bench.core.role;
  bench.step({ kind: 'suspect', peer: nodeId(2) });
  expect(bench.core.role).toMatchObject({ leader: null, electionAt });
});

it('does not campaign against the candidate that it has just voted for', () => {
  const bench = new Bench({ voters: voters(1, 2, 3), config: { self: voter(1) } });
  const position = { prevOffset: 0, prevTerm: 0, termStart: 0, highWatermark: 0, logStart: 0 };
  bench.receive(3, { kind: 'append', term: 2, progressId: 1, ...position, round: 0, terms: [], batches: [] });
  bench.step({ kind: 'suspect', peer: nodeId(3) });
  bench.tick(100);
  expect(bench.core.role.kind).toBe('prospective');
  bench.receive(2, { kind: 'vote', term: 2, candidate: voter(2), log: { end: 9, term: 2 }, transfer: false });
  bench.receive(2, { kind: 'pre-vote-reply', term: 3, granted: true });
  expect(bench.core).toMatchObject({ term: 2, votedFor: voter(2), role: { kind: 'follower' } });
});
