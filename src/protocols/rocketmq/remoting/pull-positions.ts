/**
 * Notices that a topic was deleted and created again under a consumer. Clients know a topic only by name, so they would go on at
 * their old offsets and skip the new topic's first messages.
 */
const QUEUES_MAX = 16_384;

export interface PulledQueue {
  readonly group: string;
  readonly topic: { readonly id: string; readonly name: string };
  readonly partition: number;
}

const keyOf = ({ group, topic, partition }: PulledQueue): string => `${group} ${topic.name} ${partition}`;

/** Of one connection. */
export class PullPositions {
  /** The topic that each message queue's offset belongs to. */
  readonly #topicIds = new Map<string, string>();

  /** Whether the client's offset belongs to an earlier topic of this name. */
  isStale(queue: PulledQueue): boolean {
    return (this.#topicIds.get(keyOf(queue)) ?? queue.topic.id) !== queue.topic.id;
  }

  /** The client has been given an offset of this topic. */
  update(queue: PulledQueue): void {
    const key = keyOf(queue);
    if (this.#topicIds.size >= QUEUES_MAX && !this.#topicIds.has(key))
      this.#topicIds.delete(this.#topicIds.keys().next().value ?? key);
    this.#topicIds.set(key, queue.topic.id);
  }
}
