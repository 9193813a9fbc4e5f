/** What somebody who asks how far a partition is committed takes from an answer. */
import { expect, it } from 'vitest';
import { marksOf } from '../../../chaos/workload/watermark-watcher.ts';

it('a leader that does not know yet what is stable tells nothing of it', () => {
  const told = { logStartOffset: 0, highWatermark: 66 };
  expect(marksOf({ ...told, lastStableOffset: -1 }).map(({ offset }) => offset)).toEqual([0, 66]);
  expect(marksOf({ ...told, lastStableOffset: 60 }).map(({ offset }) => offset)).toEqual([0, 60, 66]);
});
