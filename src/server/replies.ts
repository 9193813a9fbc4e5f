/** Keeps replies in the order of their requests, for protocols whose clients match them by position. */

export interface ReplySlot {
  /** Null while the request runs. */
  readonly reply: unknown;
}

export class OrderedReplies<Slot extends ReplySlot> {
  readonly #slots: Slot[] = [];

  /** Requests whose replies are not taken yet. */
  get length(): number {
    return this.#slots.length;
  }

  /** Call it when a request starts. */
  add(slot: Slot): Slot {
    this.#slots.push(slot);
    return slot;
  }

  /** Removes the finished requests before the first running one. */
  takeReady(): (Slot & { readonly reply: NonNullable<Slot['reply']> })[] {
    const running = this.#slots.findIndex(({ reply }) => reply === null);
    return this.#slots.splice(0, running < 0 ? this.#slots.length : running) as ReturnType<typeof this.takeReady>;
  }
}
