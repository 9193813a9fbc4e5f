/**
 * Limits the messages per batch after a partition has refused a batch of which a part would fit.
 *
 * A batch of full size follows the limited ones. If the queue is full by then, it refuses that batch at once, so a backlog never
 * trickles in. If consumers keep making room, the limit lasts twice as long each time, so the backlog is not encoded over and over.
 */
export class BatchLimit {
  #count = Infinity;
  #batchesLeft = 0;
  #streak = 0;

  /** The limit for the next batch. */
  next(): number {
    if (this.#batchesLeft === 0) return Infinity;
    this.#batchesLeft -= 1;
    return this.#count;
  }

  lower(count: number): void {
    this.#count = count;
    this.#batchesLeft = 2 ** this.#streak;
    this.#streak = Math.min(this.#streak + 1, 10);
  }

  reset(): void {
    this.#batchesLeft = 0;
    this.#streak = 0;
  }
}
