/** Splits the result of a log read. */
import { present } from '../raft/index.ts';
import type { BatchRun } from './replica-log.ts';

/** The batches of a log read, as views. */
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
