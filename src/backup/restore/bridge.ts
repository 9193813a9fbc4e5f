/**
 * Reads a log across its damaged chunks. Each becomes a gap that begins with abort markers for the transactions that were open:
 * their own markers may be lost, and a producer's next marker must not decide them. Nothing before a gap changes, so a salvage can
 * continue a restore that stopped there.
 */
import { Buffer } from 'node:buffer';
import { offset, term } from '../../../raft/index.ts';
import { buildBatch, buildControlBatch, markerBody, stampBatch } from '../../../storage/batch/index.ts';
import type { BatchHeader } from '../../../storage/batch/index.ts';
import { endsSpan, extendSpan } from '../../partition/index.ts';
import type { TransactionSpan } from '../../partition/index.ts';
import { batchesIn } from '../batch-runs.ts';
import type { PlacedBatch } from '../batch-runs.ts';
import type { ChunkedLog, LogChunk } from '../manifest.ts';

/** Both ends are included. */
export interface OffsetRange {
  readonly first: number;
  readonly last: number;
}

const FILLER_OFFSETS_MAX = 2 ** 31 - 1;

export function placed(batch: Uint8Array, at: number): Buffer {
  const bytes = Buffer.from(batch);
  stampBatch(bytes, offset(at), term(1));
  return bytes;
}

function abortMarker(
  { producerId: id, producerEpoch: epoch, maxTimestamp: timestamp }: BatchHeader,
  at: number,
): Buffer {
  return placed(buildControlBatch({ type: 'abort', body: markerBody(0), timestamp, producer: { id, epoch } }), at);
}

/** Give it each chunk of a log in order. */
export class Bridge {
  readonly withheld: TransactionSpan[] = [];
  /** Producers for whose markers a gap had too few offsets. Their next marker becomes an abort. */
  readonly doomed = new Set<number>();
  readonly #open = new Map<number, { readonly span: TransactionSpan; readonly header: BatchHeader }>();
  readonly #log: ChunkedLog;

  constructor(log: ChunkedLog) {
    this.#log = log;
  }

  get open(): readonly TransactionSpan[] {
    return [...this.#open.values()].map(({ span }) => span);
  }

  /** The batches to restore in the chunk's place. `contents` is null if it is damaged. */
  next(chunk: LogChunk, contents: Buffer | null): readonly Buffer[] {
    const { start } = this.#log;
    if (contents === null) return this.#gap(Math.max(chunk.start, start), chunk.end);
    return [...batchesIn(contents, `chunk ${chunk.digest}`)]
      .filter(({ end }) => end > start)
      .map((batch) => this.#pass(batch));
  }

  #pass({ header, bytes }: PlacedBatch): Buffer {
    const { producerId, baseOffset, recordCount } = header;
    if (!header.transactional) return bytes;
    const known = this.#open.get(producerId)?.span;
    const isMarker = endsSpan(bytes, header);
    if (isMarker && known !== undefined && this.doomed.has(producerId)) return this.#abort(known, header, baseOffset);
    if (isMarker) this.#open.delete(producerId);
    else if (recordCount > 0) this.#open.set(producerId, { span: extendSpan(known, header), header });
    return bytes;
  }

  #gap(start: number, end: number): readonly Buffer[] {
    const batches: Buffer[] = [];
    for (const { span, header } of this.#open.values()) {
      if (start + batches.length < end) batches.push(this.#abort(span, header, start + batches.length));
      else this.doomed.add(span.producerId);
    }
    // The leader fills the offsets before it.
    const baseOffset = Math.max(start + batches.length, end - FILLER_OFFSETS_MAX);
    if (baseOffset < end)
      batches.push(placed(buildBatch({ records: [], lastOffsetDelta: end - baseOffset - 1 }), baseOffset));
    return batches;
  }

  #abort(span: TransactionSpan, header: BatchHeader, at: number): Buffer {
    this.withheld.push(span);
    this.#open.delete(span.producerId);
    this.doomed.delete(span.producerId);
    return abortMarker(header, at);
  }
}
