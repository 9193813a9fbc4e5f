/** How the checkers find the good copies of a log's batches in a damaged file. */
import { expect, it } from 'vitest';
import { copiesInFile } from '../../../chaos/checkers/stored-copies.ts';
import { keyed } from '../../storage/keyed-batches.ts';

it("finds a copy that shares its first byte with another log's intact batch", () => {
  const [foreign, own] = [keyed(12, 'stray=1').bytes, keyed(6, 'a=1').bytes];
  const bytes = Buffer.concat([foreign.subarray(0, -1), own]);
  const disk = { find: () => ({ kind: 'file', cache: { view: () => bytes }, isUnreadable: () => false }) };
  const ledger = { identify: (_header, batch) => (batch.equals(own) ? {} : null) };
  expect(copiesInFile(disk, ledger, 'file')).toEqual([{ path: 'file', from: foreign.length - 1, to: bytes.length }]);
});
