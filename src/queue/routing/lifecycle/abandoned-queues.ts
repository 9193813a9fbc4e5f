/**
 * Removes the entries of temporary queues whose node stays fenced. A restart removes them at once, but a node may never return.
 * The wait lets a node that was only paused keep its queues.
 */
import { millis } from '../../../../raft/index.ts';
import { homeInstance, isReachable } from '../../../cluster/controller/index.ts';
import type { MetadataImage } from '../../../cluster/metadata/index.ts';
import type { DeclaredQueue } from '../../../cluster/metadata/routing/index.ts';
import type { Timer } from '../../../platform/ports/index.ts';
import type { RoutingContext } from '../context.ts';
import type { TableWriter } from '../table/table-writer.ts';

const WAIT = millis(30_000);

export class AbandonedQueues {
  readonly #context: RoutingContext;
  readonly #writer: TableWriter;
  #brokers: MetadataImage['brokers'] | null = null;
  #timer: Timer | null = null;

  constructor(context: RoutingContext, writer: TableWriter) {
    this.#context = context;
    this.#writer = writer;
  }

  onImage({ brokers }: MetadataImage): void {
    if (brokers === this.#brokers) return;
    this.#brokers = brokers;
    this.#watch();
  }

  close(): void {
    this.#timer?.cancel();
  }

  /** The serving node with the lowest id does the work. */
  #watch(): void {
    const { self, ports, image } = this.#context;
    const serving = [...image().brokers.values()].filter(({ fenced }) => !fenced).map(({ node }) => node);
    this.#timer?.cancel();
    if (Math.min(...serving) === self && this.#abandoned().length > 0)
      this.#timer = ports.clock.setTimer(WAIT, () => void this.#remove());
  }

  #abandoned(): readonly DeclaredQueue[] {
    const image = this.#context.image();
    return [...image.routing.queues.values()].filter(({ home }) => home !== null && !isReachable(image, home));
  }

  async #remove(): Promise<void> {
    const deletions = this.#abandoned().flatMap(({ topic, home }) =>
      home === null
        ? []
        : [this.#writer.apply({ kind: 'delete-queue', topic }, { instance: homeInstance(home), ifUnreachable: true })],
    );
    await Promise.all(deletions);
    if (!this.#context.queues.leaders.closed) this.#watch();
  }
}
