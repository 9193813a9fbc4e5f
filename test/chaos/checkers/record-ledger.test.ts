/** Which emptied batches the ledger takes for a copy. */
import { expect, it } from 'vitest';
import { PartitionLedger } from '../../../chaos/checkers/record-ledger.ts';
import { buildBatch, compressedBatch, readBatchHeader } from '../../../storage/batch/index.ts';

const HORIZON = { hasDeleteHorizon: true, baseTimestamp: 9000 };

it.each([
  [{}, true],
  [{ maxTimestamp: 10 }, true],
  [{ ...HORIZON, maxTimestamp: 10 }, true],
  [{ baseTimestamp: 5, maxTimestamp: 5 }, false],
  [{ ...HORIZON, maxTimestamp: 30 }, false],
])('an emptied batch that differs by %j is a copy: %s', (difference, isCopy) => {
  const ledger = new PartitionLedger({ topic: 'k', topicId: 'id', index: 0 });
  ledger.isCompacted = true;
  const original = buildBatch({
    records: [20, 10].map((timestamp) => ({ key: Buffer.from('a'), value: null, timestamp })),
  });
  const header = readBatchHeader(original);
  ledger.onAppend(1, { term: header.term, base: 0, end: 2 }, original);
  const emptied = compressedBatch({ ...header, ...difference, recordCount: 0 }, new Uint8Array(0));
  expect(ledger.identify(readBatchHeader(emptied), emptied) !== null).toBe(isCopy);
});
