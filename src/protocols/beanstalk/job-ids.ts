/**
 * Job ids. `peek`, `delete` and others name no tube, so an id holds the number of its queue as well as the message's offset.
 * Every node derives the same id without coordination, and ids stay below 2^53 for the first 2^39 offsets of a tube.
 */
import { QUEUE_NUMBERS, queueMode, queueNumber, TopicChanges } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../cluster/metadata/index.ts';
import type { MessageId, Source } from '../../queue/service/index.ts';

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

  /** Null if the queue does not exist or cannot be a tube. */
  numberOf(topic: string): number | null {
    this.#index();
    const number = this.#numbers.get(topic);
    return number !== undefined && this.#topics.get(number)?.length === 1 ? number : null;
  }

  placeOf(id: number): JobPlace | null {
    this.#index();
    const [topic, other] = (Number.isSafeInteger(id) && id > 0 ? this.#topics.get((id - 1) % QUEUE_NUMBERS) : []) ?? [];
    if (topic === undefined || other !== undefined) return null;
    return { source: { topic }, partition: 0, offset: Math.floor((id - 1) / QUEUE_NUMBERS) };
  }

  #index(): void {
    for (const { before, after } of this.#changes.upTo(this.#image())) {
      if (before !== undefined) this.#update(before, false);
      if (after !== undefined) this.#update(after, true);
    }
  }

  #update(topic: Topic, exists: boolean): void {
    if (queueMode(topic) !== 'queue' || topic.partitions.length !== 1) return;
    const number = queueNumber(topic.id);
    const others = this.#topics.get(number)?.filter((name) => name !== topic.name) ?? [];
    this.#topics.set(number, exists ? [...others, topic.name] : others);
    if (exists) this.#numbers.set(topic.name, number);
    else this.#numbers.delete(topic.name);
  }
}

export function jobId(queue: number, offset: number): number {
  return offset * QUEUE_NUMBERS + queue + 1;
}
