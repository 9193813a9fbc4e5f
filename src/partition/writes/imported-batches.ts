/**
 * Turns batches of another log into batches of ours at the same offsets (docs/internals/import.md).
 *
 * Records are never decoded. Gaps are filled with empty batches, so replication, recovery and readers see an ordinary log.
 */
import {
  buildBatch,
  intactHeader,
  nextBatch,
  readControlBatch,
  stampProducerId,
} from '../../../storage/batch/index.ts';
import type { BatchHeader } from '../../../storage/batch/index.ts';
import type { ImportOwner } from '../../cluster/metadata/index.ts';
import { isForwardedBatch } from '../../message/index.ts';
import type { ProposedBatch } from '../../replication/replica/index.ts';
import { BATCH_BYTES_LIMIT } from './admission.ts';
import { importedProducerId } from '../producers/producer.ts';

export interface ImportRun {
  readonly owner: ImportOwner;
  /** The source has nothing between this offset and the first batch. It must not be above the log end. */
  readonly from: number;
  /** Batches in offset order. They are kept and changed in place. An incomplete last one is ignored. */
  readonly records: Buffer;
  /** The source has nothing between the last batch and this offset, which must not be inside a batch. */
  readonly end?: number;
  /** The source's log start. Ours follows it once the run is committed, at most to the log end. */
  readonly logStart?: number;
}

/** The last offset delta of a batch is an int32. */
const FILLER_OFFSETS_MAX = 2 ** 31 - 1;
/** A segment spans at most 2^31 offsets, so this gap takes 2,048 files until the log start passes them. */
const GAP_MAX = 2 ** 42;

/** The batches that extend a log which ends at `logEnd` by `run`, or why the run cannot be imported. */
export function importedBatches(run: ImportRun, logEnd: number): readonly ProposedBatch[] | string {
  const { records } = run;
  const batches: ProposedBatch[] = [];
  let end = logEnd;
  let previousEnd = 0;
  let at = 0;
  for (let next = nextBatch(records, at); next.kind !== 'partial'; next = nextBatch(records, at)) {
    const place = `the batch after offset ${at === 0 ? run.from : previousEnd}`;
    if (next.kind === 'corrupt') return `${place} is damaged: ${next.detail}`;
    if (next.magic < 2) return `${place} has message format ${next.magic}; only format 2 can be imported`;
    const bytes = records.subarray(at, at + next.size);
    at += next.size;
    const header = intactHeader(bytes);
    if (typeof header === 'string') return `${place} is damaged: ${header}`;
    const base = header.baseOffset;
    if (base < previousEnd) return `${place} is out of order: it starts at ${base}`;
    previousEnd = base + header.lastOffsetDelta + 1;
    if (previousEnd <= end) continue;
    const isFiller = header.recordCount === 0 && base < end;
    const invalid = isFiller ? null : invalidBatch(header, end);
    if (invalid !== null) return `the batch at offset ${base} ${invalid}`;
    if (isFiller || isElectionBatch(bytes, header)) fill(batches, end, previousEnd);
    else {
      fill(batches, end, base);
      rewriteProducer(bytes, header, run.owner);
      batches.push({ bytes, offsets: header.lastOffsetDelta + 1 });
    }
    end = previousEnd;
  }
  const { end: wanted = end } = run;
  if (wanted <= end) return batches;
  if (at < records.length) return `the batch after offset ${end} is incomplete`;
  if (wanted - end > GAP_MAX) return `the gap from offset ${end} to ${wanted} is larger than ${GAP_MAX}`;
  fill(batches, end, wanted);
  return batches;
}

function invalidBatch(header: BatchHeader, end: number): string | null {
  if (header.baseOffset < end) return `overlaps the log end ${end}: the source's log differs from the copy`;
  if (header.baseOffset - end > GAP_MAX) return `follows a gap larger than ${GAP_MAX}`;
  if (header.size > BATCH_BYTES_LIMIT) return `has ${header.size} bytes; at most ${BATCH_BYTES_LIMIT} are allowed`;
  if (header.compression === 'unknown') return 'has an unknown compression type';
  const timestamps = [header.maxTimestamp, header.timestampType === 'create' ? header.baseTimestamp : 0];
  return timestamps.every(Number.isSafeInteger) ? null : 'has a timestamp beyond 2^53';
}

/** A control batch of the source's Raft group, which our followers would take for their own. */
function isElectionBatch(bytes: Buffer, header: BatchHeader): boolean {
  if (!header.control) return false;
  const type = readControlBatch(bytes)?.[0]?.type;
  return type === 'leader-change' || type === 'voters';
}

function rewriteProducer(bytes: Buffer, header: BatchHeader, owner: ImportOwner): void {
  // A restored source may send the batch again, and the mark identifies the repeat. A mirror has no such source.
  if (header.producerId < 0 || (owner.kind === 'restore' && isForwardedBatch(header))) return;
  const id = importedProducerId(header.producerId);
  if (id !== header.producerId) stampProducerId(bytes, id);
}

function fill(batches: ProposedBatch[], from: number, to: number): void {
  for (let base = from; base < to; base += FILLER_OFFSETS_MAX) {
    const offsets = Math.min(to - base, FILLER_OFFSETS_MAX);
    const batch = buildBatch({ records: [], lastOffsetDelta: offsets - 1 });
    batches.push({ bytes: Buffer.from(batch.buffer, batch.byteOffset, batch.length), offsets });
  }
}
