/** A forwarded batch is recognized by its source's sequence, and pins the log until it is settled. */
import { expect, test } from 'vitest';
import { present } from '../../raft/index.ts';
import { buildForwardedBatch, HEADERS, readForwardId, textHeader } from '../../src/message/index.ts';
import { producerEntryOf } from '../../src/partition/producers/producer-entry.ts';
import { ProducerState } from '../../src/partition/producers/producer-state.ts';
import { buildBatch, checkProduce, readBatchHeader, stampBatch } from '../../storage/batch/index.ts';

const ID = { topicId: 'source', partition: 2, group: 'a:b', metadataOffset: 9, term: 3, sequence: 7 };
const RECORD = { key: Buffer.from('k'), value: null, timestamp: 1 };

function forwardedState() {
  const state = new ProducerState();
  const batch = buildForwardedBatch(ID, [RECORD, RECORD]);
  stampBatch(batch, 40, 1);
  state.apply(present(producerEntryOf(batch), 'an entry'), 0);
  return state;
}

test('a mark survives expiry and a saved state, and covers only earlier sequences of its source', () => {
  const state = forwardedState();
  state.expire(Infinity);
  const restored = new ProducerState();
  restored.restore(state.encode(), 0);
  const covered = (change: object) => restored.forwards.covering({ ...ID, ...change }) !== null;
  expect(restored.forwards.covering(ID)).toEqual({ id: ID, base: 40, end: 42 });
  expect([{ sequence: 6 }, { term: 2, sequence: 99 }].map(covered)).toEqual([true, true]);
  expect([{ sequence: 8 }, { term: 4, sequence: 1 }, { group: '' }].map(covered)).toEqual([false, false, false]);
});

test('a settled mark is kept until the term ends', () => {
  const { forwards } = forwardedState();
  forwards.forgetSettled();
  forwards.settleBelow(40);
  expect(forwards.unsettled.size).toBe(1);
  forwards.settleBelow(42);
  expect([forwards.unsettled.size, forwards.covering(ID)?.base]).toEqual([0, 40]);
  forwards.forgetSettled();
  expect(forwards.covering(ID)).toBeNull();
});

test('a client cannot forge a forwarded batch', () => {
  const rules = {
    maxBytes: 1000,
    timestamps: [0, 9],
    timestampType: 'create',
    keyRequired: false,
    zstdAllowed: true,
  } as const;
  expect(checkProduce(buildForwardedBatch(ID, [RECORD]), rules).kind).toBe('refused');
  const copied = buildBatch({ records: [{ ...RECORD, headers: [textHeader(HEADERS.forwardId, 'source:2:9:3:7:')] }] });
  expect(readForwardId(copied, readBatchHeader(copied))).toBeNull();
});
