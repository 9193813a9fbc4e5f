/** Which aborted transactions a read of a compacted log lists. */
import { expect, it } from 'vitest';
import { abortedIn } from '../../src/partition/transactions/aborted-index.ts';
import { BATCH_HEADER_SIZE } from '../../storage/batch/index.ts';

const ABORTED = { producerId: 7, firstOffset: 0, markerOffset: 2, lastStableOffset: 3 };
const batch = (base, bytes = BATCH_HEADER_SIZE + 20) => ({ term: 1, base, end: base + 1, bytes });

it.each([
  ['is read', [batch(0), batch(2), batch(3)], [ABORTED]],
  ['follows the read', [batch(0), batch(1)], [ABORTED]],
  ['was removed', [batch(1), batch(3)], []],
  ['was emptied', [batch(2, BATCH_HEADER_SIZE), batch(3)], []],
])('a transaction whose marker %s', (_case, batches, listed) => {
  expect(abortedIn([ABORTED], 0, batches)).toEqual(listed);
});
