/** Applies `max-queues` of virtual hosts to the queues of one command, whichever protocol creates them. */
import { deadLetterSources, queuesOfVhost, vhostOfQueue } from '../metadata/index.ts';
import type { MetadataImage, Topic } from '../metadata/index.ts';
import { limitOf } from '../metadata/routing/index.ts';

export class QueueLimits {
  readonly #image: MetadataImage;
  readonly #queues = new Map<string, Set<string>>();
  #deadLetterSources: ReadonlyMap<string, Topic> | null = null;

  constructor(image: MetadataImage) {
    this.#image = image;
  }

  /** Counts the queue, or says why it has no room. A queue that replaces the entry of its name is not one more. */
  admit(vhost: string, topic: string): string | null {
    const limit = limitOf(this.#image.routing, 'vhost-limit', vhost, 'max-queues');
    if (limit === null) return null;
    const queues = this.#queues.get(vhost) ?? new Set(queuesOfVhost(this.#image, vhost));
    this.#queues.set(vhost, queues);
    if (queues.size - Number(queues.has(topic)) >= limit)
      return `queue limit in vhost '${vhost}' (${limit}) is reached`;
    queues.add(topic);
    return null;
  }

  /** An existing queue always gets its dead-letter queue. That must bury its own failures, or a chain of them would have no end. */
  admitTopic(topic: Pick<Topic, 'name' | 'configs' | 'internal'>): string | null {
    const vhost = vhostOfQueue(topic);
    const full = vhost === null ? null : this.admit(vhost, topic.name);
    if (full === null || topic.configs.get('queue.dead.letter') !== 'bury') return full;
    this.#deadLetterSources ??= deadLetterSources(this.#image);
    return this.#deadLetterSources.has(topic.name) ? null : full;
  }
}
