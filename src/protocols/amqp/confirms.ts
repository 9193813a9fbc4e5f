/**
 * The publisher confirms of one channel. Consecutive acks of a turn become one frame, and a slow queue delays no other's.
 * A multiple ack never covers a tag that was already sent, because some clients would then turn an earlier nack into an ack.
 */

export type SendConfirm = (isAck: boolean, tag: number, multiple: boolean) => void;

export class Confirms {
  #lastTag = 0;
  /** All tags up to this one have been sent. */
  #sentUpTo = 0;
  /** The tags after `#sentUpTo` up to this one are acked, but not sent. */
  #ackedUpTo = 0;
  /** Other unsent results. */
  readonly #unsent = new Map<number, boolean>();
  readonly #sentEarly = new Set<number>();

  get hasUnsent(): boolean {
    return this.#ackedUpTo > this.#sentUpTo || this.#unsent.size > 0;
  }

  /** Publishes whose confirm has not been sent. */
  get pending(): number {
    return this.#lastTag - this.#sentUpTo - this.#sentEarly.size;
  }

  nextTag(): number {
    return ++this.#lastTag;
  }

  resolve(tag: number, isAck: boolean): void {
    if (isAck && tag === this.#ackedUpTo + 1) this.#ackedUpTo = tag;
    else this.#unsent.set(tag, isAck);
  }

  flush(send: SendConfirm): void {
    while (this.#unsent.get(this.#ackedUpTo + 1) === true) this.#unsent.delete(++this.#ackedUpTo);
    const count = this.#ackedUpTo - this.#sentUpTo;
    if (count > 0) send(true, this.#ackedUpTo, count > 1);
    for (const [tag, isAck] of this.#unsent) {
      send(isAck, tag, false);
      this.#sentEarly.add(tag);
    }
    this.#unsent.clear();
    while (this.#sentEarly.delete(this.#ackedUpTo + 1)) this.#ackedUpTo += 1;
    this.#sentUpTo = this.#ackedUpTo;
  }
}
