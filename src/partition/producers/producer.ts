/** A producer as one partition knows it, and what the log says of it: batches, and the ends of transactions. */
import type { Offset } from '../../../raft/index.ts';
import { IMPORTED_PRODUCER_MIN } from '../../../storage/batch/index.ts';
import type { ForwardMark } from './forward-marks.ts';

/**
 * The id that a producer of another cluster has in imported batches. An id that was imported before stays as it is.
 * Both ends of the range are left out: the queue engine uses the lowest id, and forwarding the highest.
 *
 * Mirroring a promoted mirror can give its own producer the id of one that it had imported. That is harmless, because all imported
 * transactions end before the first local one begins.
 */
export function importedProducerId(sourceId: number): number {
  const id = sourceId > IMPORTED_PRODUCER_MIN ? sourceId : IMPORTED_PRODUCER_MIN + 1 + sourceId;
  return Math.min(id, Number.MAX_SAFE_INTEGER - 1);
}

export function isImportedProducer(producerId: number): boolean {
  return producerId >= IMPORTED_PRODUCER_MIN;
}

/** What a v2 batch header says of its producer. */
export interface ProducerBatch {
  readonly producerId: number;
  readonly producerEpoch: number;
  /** -1: without sequence (records of a coordinator inside a transaction). */
  readonly firstSequence: number;
  readonly lastSequence: number;
  readonly base: number;
  readonly end: number;
  readonly timestamp: number;
  readonly transactional: boolean;
}

/** A producer's batch before it has offsets. */
export type SequencedBatch = Omit<ProducerBatch, 'base' | 'end'>;

/** The end of a transaction, as the log has it. */
export interface MarkerEntry {
  readonly kind: 'marker';
  readonly producerId: number;
  readonly producerEpoch: number;
  /** Null: compaction emptied the marker, because nothing of the transaction was left. */
  readonly committed: boolean | null;
  readonly coordinatorTerm: number | null;
  readonly markerOffset: number;
  readonly timestamp: number;
}

/** A producer's last batches, repeated in the log. */
export interface ProducerWindow {
  readonly kind: 'window';
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly batches: readonly ProducerBatch[];
}

export type ProducerEntry =
  | { readonly kind: 'data'; readonly batch: ProducerBatch }
  | { readonly kind: 'forward'; readonly mark: ForwardMark }
  /** Any producer may have lost batches here. */
  | { readonly kind: 'gap'; readonly marker: MarkerEntry | null }
  | ProducerWindow
  | MarkerEntry;

/** What is known of one producer. */
export interface Producer {
  readonly producerEpoch: number;
  /** Newest last; at most five. */
  readonly batches: readonly ProducerBatch[];
  /** Of its newest batch or marker, milliseconds since 1970. */
  readonly lastTimestamp: number;
  /** Of the coordinator that wrote its last marker; null: none has. */
  readonly coordinatorTerm: number | null;
  /** First offset of its open transaction; null: none is open. */
  readonly openFrom: Offset | null;
  /** Only markers of this epoch were seen, or a gap follows. Its last batches may be gone, so its next one can skip sequences. */
  readonly isSequenceUnknown?: boolean;
}
