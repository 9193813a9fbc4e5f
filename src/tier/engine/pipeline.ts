/** Overlaps the transfers of chunks, within a limit that all partitions of a node share. */
import { Interrupted } from './leadership.ts';
import type { Turns } from './store/index.ts';

export class Pipeline {
  readonly #slots: Turns;
  readonly #signal: AbortSignal;
  readonly #tasks: Promise<void>[] = [];
  #failure: { readonly error: unknown } | null = null;

  constructor(slots: Turns, signal: AbortSignal) {
    this.#slots = slots;
    this.#signal = signal;
  }

  /**
   * Waits for a slot and runs `prepare`, and then resolves while the transfer that `prepare` returned goes on in that slot.
   * Resolves to false if it returned none, or if anything has failed.
   */
  async add(prepare: () => Promise<(() => Promise<void>) | null>): Promise<boolean> {
    if (!(await this.#slots.enter(this.#signal))) {
      this.#fail(new Interrupted('it was cancelled'));
      return false;
    }
    const transfer = this.#failure === null ? await prepare().catch(this.#fail) : null;
    if (transfer === null) {
      this.#slots.leave();
      return false;
    }
    this.#tasks.push(
      transfer()
        .catch(this.#fail)
        .then(() => this.#slots.leave()),
    );
    return true;
  }

  /** Waits for all transfers, and rejects with the first failure. */
  async finish(): Promise<void> {
    await Promise.all(this.#tasks);
    if (this.#failure !== null) throw this.#failure.error;
  }

  readonly #fail = (error: unknown): null => {
    this.#failure ??= { error };
    return null;
  };
}
