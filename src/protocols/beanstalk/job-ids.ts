/**
 * Job ids. `peek`, `delete` and others name no tube, so an id holds the number of its queue as well as the message's offset.
 * Every node derives the same id without coordination. Ids stay below 2^53: half of a queue's ids belong to its first partition, and
 * the other partitions share the rest.
 *
 * An id is `(base + offset) × 16384 + queue number + 1`. After the first partition, `2^38 + offset × 64 + partition − 1` replaces `offset`.
 */
import { idBase, QUEUE_NUMBERS, queueMode, queueNumber, TopicChanges } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../cluster/metadata/index.ts';
import type { MessageId, Source } from '../../queue/service/index.ts';

const FIRST_PARTITION_OFFSETS = 2 ** 38;
const OTHER_PARTITIONS = 64;
export const PARTITIONS_MAX = OTHER_PARTITIONS + 1;

export interface JobPlace extends MessageId {
  readonly source: Source;
}

export class JobIds {
  readonly #image: () => MetadataImage;
  readonly #changes = new TopicChanges();
  /** Several queues share a number only when nearly all numbers are taken. None of them can be a tube then. */
  readonly #topics = new Map<number, readonly string[]>();
  readonly #numbers = new Map<string, number>();

  constructor(image: () => MetadataImage) {
    this.#image = image;
  }

  /** What `jobId` takes: the queue's number, with its `idBase` above it. Null if the queue does not exist or cannot be a tube. */
  numberOf(topic: string): number | null {
    this.#index();
    const number = this.#numbers.get(topic);
    return number !== undefined && this.#topics.get(number % QUEUE_NUMBERS)?.length === 1 ? number : null;
  }

  placeOf(id: number): JobPlace | null {
    this.#index();
    const [topic, other] = (Number.isSafeInteger(id) && id > 0 ? this.#topics.get((id - 1) % QUEUE_NUMBERS) : []) ?? [];
    if (topic === undefined || other !== undefined) return null;
    const slot = (id - 1 - (this.#numbers.get(topic) ?? 0)) / QUEUE_NUMBERS;
    if (slot < 0) return null;
    if (slot < FIRST_PARTITION_OFFSETS) return { source: { topic }, partition: 0, offset: slot };
    const shared = slot - FIRST_PARTITION_OFFSETS;
    const partition = 1 + (shared % OTHER_PARTITIONS);
    if (this.#image().topicsByName.get(topic)?.partitions[partition] === undefined) return null;
    return { source: { topic }, partition, offset: Math.floor(shared / OTHER_PARTITIONS) };
  }

  #index(): void {
    for (const { before, after } of this.#changes.upTo(this.#image())) {
      if (before !== undefined) this.#update(before, false);
      if (after !== undefined) this.#update(after, true);
    }
  }

  #update(topic: Topic, exists: boolean): void {
    if (queueMode(topic) !== 'queue' || topic.partitions.length > PARTITIONS_MAX) return;
    const number = queueNumber(topic.id);
    const others = this.#topics.get(number)?.filter((name) => name !== topic.name) ?? [];
    if (!exists && others.length === 0) this.#topics.delete(number);
    else this.#topics.set(number, exists ? [...others, topic.name] : others);
    if (exists) this.#numbers.set(topic.name, idBase(topic.id) * QUEUE_NUMBERS + number);
    else this.#numbers.delete(topic.name);
  }
}

export function jobId(queue: number, { partition, offset }: MessageId): number {
  const slot = partition === 0 ? offset : FIRST_PARTITION_OFFSETS + offset * OTHER_PARTITIONS + partition - 1;
  return slot * QUEUE_NUMBERS + queue + 1;
}
