/** Node 1 lags, and its leader has removed a tombstone that it has not received. */
import { expect, it } from 'vitest';
import { Bench, persistOf } from './cluster/bench.ts';
import { voters } from './cluster/configs.ts';

const APPEND = {
  kind: 'append',
  term: 1,
  progressId: 1,
  prevOffset: 2,
  prevTerm: 1,
  termStart: 0,
  highWatermark: 9,
  logStart: 0,
  round: 0,
  terms: [],
  batches: [{ base: 2, end: 3, term: 1, bytes: 10, control: null }],
  removals: { cleanEnd: 6, goneEnd: 6 },
};

it.each([
  ['a voter keeps its log', [1, 2, 3], null, null, 3],
  ['a voter that has reached its election floor keeps its log', [1, 2, 3], 2, null, 3],
  ['a voter below its election floor starts again', [1, 2, 3], 8, 0, 0],
  ['a learner starts again', [2, 3], null, 0, 0],
])('in a quorum, %s', (_name, nodes, floor, truncateTo, end) => {
  const bench = new Bench({ log: [1, 1], highWatermark: 2, voters: voters(...nodes) });
  if (floor !== null) bench.step({ kind: 'election-floor', position: { term: 1, end: floor } });
  expect(persistOf(bench.receive(2, APPEND))).toMatchObject({ truncateTo });
  expect(bench.core.log.end).toBe(end);
});
