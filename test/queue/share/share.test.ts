/** The pure parts of share groups on a leader: response order, acknowledgement checks and truncating stored progress. */
import { expect, it } from 'vitest';
import { invalidAcknowledgements, settlementsOf } from '../../../src/queue/share/acknowledgements.ts';
import { fitProgress } from '../../../src/queue/share/progress.ts';
import { acquisitionOf } from '../../../src/queue/share/subscription-consumer.ts';
import { buildBatch, readRecords, refuseCompressed } from '../../../storage/batch/index.ts';

const recordsOf = (batch) => readRecords(batch, refuseCompressed).records;

function deliveries(baseOffset, deltas, attempts = 1) {
  const records = deltas.map((offsetDelta) => ({ key: null, value: Buffer.from('v'), timestamp: 7, offsetDelta }));
  const batch = buildBatch({ baseOffset, records });
  return recordsOf(batch).map((record) => ({ offset: record.offset, attempts, record, batch }));
}

it('puts deliveries in offset order, also from copies of one batch that interleave', () => {
  const whole = deliveries(10, [0, 1]);
  const { batches, ranges } = acquisitionOf([...whole, ...deliveries(0, [3], 2), ...deliveries(0, [1, 2, 5])]);
  expect(batches.map((batch) => recordsOf(batch).map(({ offset }) => offset))).toEqual([[1, 2], [3], [5], [10, 11]]);
  expect(batches[3]).toBe(whole[0].batch);
  expect(ranges.map(Object.values)).toEqual([
    [1, 2, 1],
    [3, 3, 2],
    [5, 5, 1],
    [10, 11, 1],
  ]);
});

const batch = (firstOffset, lastOffset, ...acknowledgeTypes) => ({ firstOffset, lastOffset, acknowledgeTypes });

it.each([
  [[batch(-1, 0, 1)], 'INVALID_REQUEST'],
  [[batch(0, 2 ** 62, 1)], 'INVALID_REQUEST'],
  [[batch(0, 1, 1), batch(1, 2, 1)], 'INVALID_REQUEST'],
  [[batch(0, 0)], 'INVALID_REQUEST'],
  [[batch(0, 0, 5)], 'INVALID_REQUEST'],
  [[batch(0, 1, 1, 4)], 'INVALID_RECORD_STATE'],
  [[batch(0, 1, 0, 3), batch(2, 9, 2)], undefined],
])('checks the acknowledgements %j', (batches, error) => {
  expect(invalidAcknowledgements(batches, { announced: true, enabled: false })?.error).toBe(error);
});

it('stops at the first offset of a huge range that is not held', () => {
  const held = [{ offset: 2 ** 40, token: 1 }];
  expect(settlementsOf([batch(0, 2 ** 50, 1)], held, 2 ** 40)).toMatchObject({ error: 'INVALID_RECORD_STATE' });
});

it.each([
  ['the same log', { 1: 10, 3: 25 }, 20],
  ['a log that lost the end of the last term', { 1: 10, 3: 14, 4: 30 }, 14],
  ['a log with more of an earlier term', { 1: 15, 2: 30 }, 10],
  ['a log without a common term', { 2: 30 }, 0],
])('fits stored progress to %s', (_title, ends, end) => {
  const terms = Object.entries(ends).map(([term, at]) => ({ term: Number(term), end: at }));
  const log = {
    firstOffset: 0,
    highWatermark: 30,
    endOfTerm: (most) => terms.findLast(({ term }) => term <= most) ?? null,
  };
  const stored = {
    end: 20,
    unfinished: [{ first: 8, count: 12, attempts: 1 }],
    terms: [
      { term: 3, end: 20 },
      { term: 1, end: 10 },
    ],
  };
  expect(fitProgress(stored, log)).toEqual({
    end,
    unfinished: end > 8 ? [{ first: 8, count: end - 8, attempts: 1 }] : [],
  });
});
