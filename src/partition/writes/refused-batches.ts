/**
 * Each producer's last batch that was refused before the append. The batches in flight behind it get the same refusal if that is
 * retriable, and are otherwise out of order.
 *
 * Told that they are out of order, librdkafka would bump its epoch and resend all unacknowledged batches of all partitions, which
 * duplicates those that are in a log already. And from a producer that the partition does not know, or has forgotten, they would be
 * appended ahead of the refused batch.
 */
import type { PartitionRefusal } from '../outcome.ts';
import type { SequencedBatch } from '../producers/producer.ts';
import { sequenceAfter } from '../producers/producer-state.ts';

const PRODUCERS_MAX = 1000;
/** An idempotent producer has at most five batches in flight. One that goes on beyond that has given up the refused batch. */
const BEHIND_MAX = 4;
const RETRIABLE: ReadonlySet<PartitionRefusal['kind']> = new Set([
  'storage',
  'not-enough-replicas',
  'not-leader',
  'overloaded',
]);

interface Refused {
  readonly refusal: PartitionRefusal;
  readonly producerEpoch: number;
  lastSequence: number;
  behind: number;
}

export class RefusedBatches {
  readonly #producers = new Map<number, Refused>();

  /** Returns `refusal`. */
  note(batch: SequencedBatch | null, refusal: PartitionRefusal): PartitionRefusal {
    if (batch === null || batch.firstSequence < 0) return refusal;
    const { producerId, producerEpoch, lastSequence } = batch;
    this.#producers.delete(producerId);
    this.#producers.set(producerId, { refusal, producerEpoch, lastSequence, behind: 0 });
    for (const oldest of this.#producers.keys()) {
      if (this.#producers.size <= PRODUCERS_MAX) break;
      this.#producers.delete(oldest);
    }
    return refusal;
  }

  /** Null unless `batch` directly follows a refused one. That holds only once, so its retry reveals a real gap. */
  refuseBehind(batch: SequencedBatch): PartitionRefusal | null {
    const refused = this.#producers.get(batch.producerId);
    if (refused === undefined || refused.producerEpoch !== batch.producerEpoch) return null;
    if (refused.behind === BEHIND_MAX || batch.firstSequence !== sequenceAfter(refused.lastSequence, 1)) return null;
    refused.lastSequence = batch.lastSequence;
    refused.behind += 1;
    if (RETRIABLE.has(refused.refusal.kind)) return refused.refusal;
    return { kind: 'out-of-order-sequence', reason: `sequence ${batch.firstSequence} follows a refused batch` };
  }

  /** A batch of this producer was appended. */
  clear(producerId: number): void {
    if (this.#producers.size > 0) this.#producers.delete(producerId);
  }
}
