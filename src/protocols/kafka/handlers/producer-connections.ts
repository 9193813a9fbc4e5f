/** The latest connection on which each idempotent producer has sent a costly batch to a partition. */
import type { Partition, SequencedBatch } from '../../../partition/index.ts';
import type { SendBacklog } from '../server/index.ts';

/** Forgetting them only keeps their stale batches. */
const ENTRIES_MAX = 10_000;

const NEVER = (): boolean => false;

export class ProducerConnections {
  /** Keys name the partition, because a client may claim any producer id where it may write. */
  readonly #latest = new Map<string, number>();

  /** Returns whether the batch's producer has since sent to the partition on a later connection. */
  watch({ id }: Partition, batch: SequencedBatch | null, backlog: SendBacklog | undefined): () => boolean {
    if (batch === null || backlog === undefined) return NEVER;
    const key = `${id.topicId} ${id.index} ${batch.producerId}`;
    const { connectionId } = backlog.sends;
    if (this.#latest.size >= ENTRIES_MAX) this.#latest.clear();
    this.#latest.set(key, Math.max(connectionId, this.#latest.get(key) ?? 0));
    return () => (this.#latest.get(key) ?? 0) > connectionId;
  }
}
