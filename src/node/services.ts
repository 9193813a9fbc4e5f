/** The life cycle of a node's services. `service-order.ts` lists them. */
import { hasReachedFloor, TopicChanges } from '../cluster/metadata/index.ts';
import type { MetadataImage, TopicChange } from '../cluster/metadata/index.ts';

export interface Service {
  /** It also runs while the image is below the floor, or empty. Other services never see such an image. */
  readonly runsBelowFloor?: true;
  /** Called once the metadata group runs and has reached the floor. Images can arrive earlier, while its log is replayed. */
  start?(): void;
  /** Called with each metadata image, and the topics that changed since the previous one. */
  onImage?(image: MetadataImage, changes: readonly TopicChange[]): void;
  /** Cancels the service's timers. It is called even if `start` was not, and no image follows it. */
  stop?(): void | Promise<void>;
}

/** Starts and notifies services in the order of the list, and stops them in reverse. */
export class Services {
  #list: readonly Service[];
  readonly #topicChanges = new TopicChanges();
  #isStarted = false;
  #hasReachedFloor = false;

  constructor(list: readonly Service[]) {
    this.#list = list;
  }

  start(): void {
    this.#isStarted = true;
    for (const service of this.#list) if (this.#hasReachedFloor || service.runsBelowFloor) service.start?.();
  }

  onImage(image: MetadataImage): void {
    if (!hasReachedFloor(image)) {
      for (const service of this.#list) if (service.runsBelowFloor) service.onImage?.(image, []);
      return;
    }
    const mustStart = this.#isStarted && !this.#hasReachedFloor;
    this.#hasReachedFloor = true;
    const changes = this.#topicChanges.upTo(image);
    for (const service of this.#list) service.onImage?.(image, changes);
    if (mustStart) for (const service of this.#list) if (!service.runsBelowFloor) service.start?.();
  }

  async stop(): Promise<void> {
    this.#isStarted = false;
    for (const service of this.#list.toReversed()) {
      // A later image would start its timers again.
      if (service.stop !== undefined) this.#list = this.#list.filter((other) => other !== service);
      const stopping = service.stop?.();
      // Nothing else runs between two services that stop at once.
      if (stopping !== undefined) await stopping;
    }
  }
}
