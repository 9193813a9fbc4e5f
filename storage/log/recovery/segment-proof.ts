/**
 * Reading a segment from end to end, to know how much of it is good: what a damaged log needs before anything is done to it.
 *
 * ```
 *  |batch|batch|batch|???….      good: a summary up to the first byte that is no batch     damage: that byte, and why
 * ```
 */
import { offset } from '../../../raft/index.ts';
import { isUnreadable } from '../../disk.ts';
import type { LogFailure } from '../../replica-log.ts';
import { BATCH_HEADER_BYTES } from '../../segment/batch-header.ts';
import { BufferPool } from '../../segment/buffer-pool.ts';
import type { IndexPorts } from '../../segment/segment-index.ts';
import { emptySummary, Segment } from '../../segment/segment.ts';
import type { SegmentSummary } from '../../segment/segment.ts';
import { walkBatches } from '../../segment/segment-walk.ts';
import type { BatchVisitor, WalkEnd } from '../../segment/segment-walk.ts';

export interface SegmentProof {
  /** The whole batches before the damage; all of them when there is none. Its end is that of the last of them. */
  readonly good: SegmentSummary;
  readonly damage: LogFailure | null;
}

/** Compares the file with what is known of it; `hasGaps`: offsets may be missing between batches. Rejects with the disk's error. */
export async function proveSegment(
  ports: IndexPorts,
  directory: string,
  known: SegmentSummary,
  hasGaps: boolean,
): Promise<SegmentProof> {
  const twin = new Segment(directory, emptySummary(known.base));
  const damaged = (position: number | null, reason: string): SegmentProof => ({
    good: twin.summary(),
    damage: { kind: 'damaged', path: twin.path, position, reason },
  });
  if (!(await ports.disk.exists(twin.path))) return damaged(null, 'the file is missing');
  let contradiction: string | null = null;
  const walked = await walkToSector(ports, twin, known.bytes, ({ header }) => {
    const follows = hasGaps ? header.base >= twin.end : header.base === twin.end;
    if (!follows || header.end > known.end) {
      contradiction = `a batch from ${header.base} to ${header.end} where ${twin.end} to ${known.end} is expected`;
      return false;
    }
    twin.note(header, known.bytes);
    return true;
  });
  if (contradiction !== null) return damaged(twin.bytes, contradiction);
  if (walked.kind === 'bad') {
    const reason = walked.torn ? `the file is truncated; expected ${known.bytes} bytes` : walked.reason;
    return damaged(walked.position, reason);
  }
  return { good: { ...twin.summary(), end: offset(known.end) }, damage: null };
}

/**
 * Walks over the batches that `visit` notes in `twin`; a sector that cannot be read is damage of its batch. A large read fails as a
 * whole: what lies before the sector is read again in small ones.
 */
async function walkToSector(ports: IndexPorts, twin: Segment, to: number, visit: BatchVisitor): Promise<WalkEnd> {
  for (let { buffers } = ports; ;) {
    const from = twin.bytes;
    try {
      return await walkBatches({ ...ports, buffers }, twin.path, from, to, visit);
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      if (buffers !== ports.buffers && twin.bytes === from)
        return { kind: 'bad', position: from, reason: error.message, torn: false };
      buffers = new BufferPool(BATCH_HEADER_BYTES, 1);
    }
  }
}
