/**
 * A connection's last refused batch for each partition name.
 *
 * A partition remembers what it has refused, so that the batches in flight behind it cannot overtake it. But a batch may be refused
 * before its partition exists, or by a deleted partition of the same name. The new partition would take any first sequence, so it
 * is told of that refusal with the next batch.
 */
import { errorCode } from '../../../kafka-wire/index.ts';
import type { SequencedBatch } from '../../../partition/index.ts';

const PARTITIONS_MAX = 1000;
const RETRIABLE: ReadonlySet<number> = new Set([
  errorCode('UNKNOWN_TOPIC_OR_PARTITION'),
  errorCode('NOT_LEADER_OR_FOLLOWER'),
  errorCode('KAFKA_STORAGE_ERROR'),
  errorCode('NOT_ENOUGH_REPLICAS'),
]);

export interface SentBatch {
  readonly name: string;
  readonly index: number;
  /** Of the partition that it was given to, if there was one. */
  readonly topicId: string | null;
  readonly producer: SequencedBatch;
}

export class ProduceRefusals {
  readonly #last = new Map<string, SentBatch>();

  note(batch: SentBatch, code: number): void {
    if (!RETRIABLE.has(code)) return;
    const key = keyOf(batch);
    this.#last.delete(key);
    this.#last.set(key, batch);
    for (const oldest of this.#last.keys()) {
      if (this.#last.size <= PARTITIONS_MAX) break;
      this.#last.delete(oldest);
    }
  }

  /** The refused batch before this one, unless its partition knows of it. It is returned only once. */
  takeBefore(batch: SentBatch): SequencedBatch | undefined {
    if (this.#last.size === 0) return undefined;
    const refused = this.#last.get(keyOf(batch));
    this.#last.delete(keyOf(batch));
    return refused?.topicId === batch.topicId ? undefined : refused?.producer;
  }
}

function keyOf({ name, index, producer }: SentBatch): string {
  return `${producer.producerId} ${index} ${name}`;
}
