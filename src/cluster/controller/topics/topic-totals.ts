/** What creating a topic needs to know about all other topics. Updated from the topics that changed, so a creation does not scan them. */
import { ReplicaCharges } from '../../memory/index.ts';
import { collisionKey, queueMode, queueNumber, TopicChanges } from '../../metadata/index.ts';
import type { MetadataImage, Topic } from '../../metadata/index.ts';
import { ReplicaRoom } from '../placement/replica-room.ts';
import { addLoad } from '../placement/topic-placement.ts';
import type { Load } from '../placement/topic-placement.ts';

export class TopicTotals {
  readonly #changes = new TopicChanges();
  readonly #load: Load = new Map();
  readonly #charges = new ReplicaCharges();
  /** Topic names by collision key, without queues. */
  readonly names = new Map<string, string>();
  /** How many queues have each number. */
  readonly #queueNumbers = new Map<number, number>();

  /** Images may come in any order. */
  at(image: MetadataImage): this {
    for (const { before, after } of this.#changes.upTo(image)) {
      if (before !== undefined) this.#count(before, -1);
      if (after !== undefined) this.#count(after, 1);
    }
    return this;
  }

  /** A copy that the caller may change. */
  load(): Load {
    return new Map([...this.#load].map(([node, counts]) => [node, { ...counts }]));
  }

  /** For one command. */
  room(image: MetadataImage): ReplicaRoom {
    return new ReplicaRoom(image, this.at(image).#charges.copy());
  }

  hasQueueNumber(number: number): boolean {
    return (this.#queueNumbers.get(number) ?? 0) > 0;
  }

  #count(topic: Topic, sign: 1 | -1): void {
    const assignments = topic.partitions.map(({ replicas }) => replicas);
    addLoad(this.#load, assignments, sign);
    this.#charges.count(topic, sign);
    if (queueMode(topic) === 'queue') {
      const number = queueNumber(topic.id);
      this.#queueNumbers.set(number, (this.#queueNumbers.get(number) ?? 0) + sign);
      if (this.#queueNumbers.get(number) === 0) this.#queueNumbers.delete(number);
    } else if (sign > 0) this.names.set(collisionKey(topic.name), topic.name);
    else this.names.delete(collisionKey(topic.name));
  }
}
