/** Splits the result of a log read into its batches, without copying their bytes. */
import { present } from '../raft/index.ts';
import type { BatchRun } from './replica-log.ts';

/** Views that are valid until the run is released. */
export function batchesOf({ buffers, positions }: BatchRun): Uint8Array[] {
  let buffer = 0;
  let at = 0;
  return positions.map(({ bytes }) => {
    while (at === buffers[buffer]?.length) {
      buffer += 1;
      at = 0;
    }
    at += bytes;
    return present(buffers[buffer], 'the bytes of a batch').subarray(at - bytes, at);
  });
}
