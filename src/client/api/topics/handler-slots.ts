/** Limits how many handlers of one consumer run at once. Slots are given in the order of the requests. */
export class HandlerSlots {
  #free: number;
  readonly #waiters: (() => void)[] = [];

  constructor(count: number) {
    this.#free = count;
  }

  /** Null if the caller has its slot at once. */
  take(): Promise<void> | null {
    if (this.#free === 0) return new Promise((resolve) => this.#waiters.push(resolve));
    this.#free -= 1;
    return null;
  }

  release(): void {
    const next = this.#waiters.shift();
    if (next === undefined) this.#free += 1;
    else next();
  }
}
