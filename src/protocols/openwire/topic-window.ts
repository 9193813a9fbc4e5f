/**
 * The prefetch window of a subscriber that is not durable. Nothing can return to its queue, and the client redelivers by itself,
 * so its messages are only counted. With DUPS_OK_ACKNOWLEDGE, 16,384 of them precede the first ack.
 */

/** The window opens in so many steps, which bounds its memory. A client acks after 65 % of its prefetch at the latest. */
const STEPS = 64;

export class TopicWindow {
  /** Messages that the application may not have reached. */
  size = 0;
  /** Consecutive dispatches, by the sequence of the last one. */
  readonly #steps: { sequence: number; count: number }[] = [];
  readonly #stepsMax: number;
  #first = Infinity;
  #last = -Infinity;

  /** @param topics each can use the whole prefetch before the next ack */
  constructor(topics: number) {
    this.#stepsMax = topics * STEPS;
  }

  add(sequence: number, prefetch: number): void {
    this.#first = Math.min(this.#first, sequence);
    this.#last = sequence;
    this.size += 1;
    const step = this.#steps.at(-1);
    if (step === undefined || (step.count >= prefetch / STEPS && this.#steps.length <= this.#stepsMax))
      return void this.#steps.push({ sequence, count: 1 });
    step.sequence = sequence;
    step.count += 1;
  }

  /** The client has reached this dispatch. False if that was on an earlier connection. */
  advance(sequence: number): boolean {
    if (sequence < this.#first || sequence > this.#last) return false;
    while ((this.#steps[0]?.sequence ?? Infinity) <= sequence) this.size -= this.#steps.shift()?.count ?? 0;
    return true;
  }
}
