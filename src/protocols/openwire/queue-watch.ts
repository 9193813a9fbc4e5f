/** Follows the queues of the default virtual host, for advisories and wildcard consumers. It runs while anybody listens. */
import { PersistentMap } from '../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { DEFAULT_VHOST } from '../../cluster/metadata/routing/index.ts';
import { TEMP_QUEUE_PREFIX, TEMP_TOPIC_PREFIX } from '../../queue/activemq/index.ts';
import { queueNameOfTopic } from '../../queue/service/index.ts';
import type { NodeServices } from '../index.ts';

export interface QueueListener {
  /** The queue of a JMS client's temporary destination was created or deleted. */
  onTemporary?(name: string, exists: boolean): void;
  /** A topic was created, which may be a queue. */
  onCreated?(name: string): void;
}

const IDLE_CHECK_MS = 1000;

export class QueueWatch {
  /** Current while anybody listens. */
  readonly temporaries = new Set<string>();
  readonly #node: NodeServices;
  readonly #listeners = new Set<QueueListener>();
  #image: MetadataImage | null = null;
  #isRunning = false;

  constructor(node: NodeServices) {
    this.#node = node;
  }

  /** Returns the function that ends it. */
  listen(listener: QueueListener): () => void {
    this.#update();
    this.#listeners.add(listener);
    if (!this.#isRunning) void this.#run();
    return () => void this.#listeners.delete(listener);
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#listeners.size > 0) {
      await this.#node.untilApplied((image) => image !== this.#image, IDLE_CHECK_MS);
      this.#update();
    }
    this.#isRunning = false;
  }

  #update(): void {
    const [old, image] = [this.#image, this.#node.image()];
    const { queues } = image.routing;
    if (old === image) return;
    this.#image = image;
    for (const { before, after } of PersistentMap.changes(old?.routing.queues ?? PersistentMap.from(), queues)) {
      const queue = after ?? before;
      if (queue?.vhost === DEFAULT_VHOST && queue.home !== null) this.#onTemporary(queue.name, after !== undefined);
    }
    for (const { before, after } of PersistentMap.changes((old ?? image).topicsByName, image.topicsByName)) {
      if (after === undefined || before?.id === after.id) continue;
      const name = queues.get(after.name)?.name ?? queueNameOfTopic(after.name);
      if (name !== null) for (const listener of this.#listeners) listener.onCreated?.(name);
    }
  }

  #onTemporary(name: string, exists: boolean): void {
    if (!name.startsWith(TEMP_QUEUE_PREFIX) && !name.startsWith(TEMP_TOPIC_PREFIX)) return;
    if (exists) this.temporaries.add(name);
    else this.temporaries.delete(name);
    for (const listener of this.#listeners) listener.onTemporary?.(name, exists);
  }
}
