/**
 * The streams of one session whose items are too large for the room on a full link. They take turns, one item each.
 *
 * An item leaves in fragments, and the other streams' small items pass between those. A receiver assembles one item at a time.
 */
import type { Fragment, Item } from './envelope.ts';
import { encodeValue } from './value-codec.ts';

interface Waiting {
  readonly items: Item[];
  readonly afterSent: (() => void)[];
}

export class StreamTurns {
  /** By stream, in the order of their turns. */
  readonly #waiting = new Map<number, Waiting>();
  #current: { readonly stream: number; rest: Uint8Array } | null = null;
  #due: (() => void)[] = [];

  get isEmpty(): boolean {
    return this.#current === null && this.#waiting.size === 0;
  }

  /** Its next item must come here too, or it would overtake one. */
  has(stream: number): boolean {
    return this.#current?.stream === stream || this.#waiting.has(stream);
  }

  /** It has an item that has not started. The one in progress keeps the link busy while the stream prepares more. */
  isWaiting(stream: number): boolean {
    return this.#waiting.has(stream);
  }

  add(item: Item): void {
    const waiting = this.#waiting.get(item.stream);
    if (waiting === undefined) this.#waiting.set(item.stream, { items: [item], afterSent: [] });
    else waiting.items.push(item);
  }

  /** Calls back at once, or from {@link callBack} once the stream is not waiting. */
  afterSent(stream: number, callback: () => void): void {
    const waiting = this.#waiting.get(stream);
    if (waiting === undefined) callback();
    else waiting.afterSent.push(callback);
  }

  /** Null if it is empty. */
  next(bytesMax: number): Fragment | null {
    const current = (this.#current ??= this.#start());
    if (current === null) return null;
    const bytes = current.rest.subarray(0, bytesMax);
    current.rest = current.rest.subarray(bytes.length);
    if (current.rest.length === 0) this.#current = null;
    return { kind: 'fragment', bytes, isLast: this.#current === null };
  }

  callBack(): void {
    if (this.#due.length > 0) for (const callback of this.#due.splice(0)) callback();
  }

  /** Drops all items. Their callbacks become due. */
  clear(): void {
    this.#due = [...this.#due, ...[...this.#waiting.values()].flatMap(({ afterSent }) => afterSent)];
    this.#waiting.clear();
    this.#current = null;
  }

  #start(): { readonly stream: number; rest: Uint8Array } | null {
    for (const [stream, waiting] of this.#waiting) {
      const item = waiting.items.shift();
      this.#waiting.delete(stream);
      if (waiting.items.length > 0) this.#waiting.set(stream, waiting);
      else for (const callback of waiting.afterSent) this.#due.push(callback);
      return { stream, rest: encodeValue(item) };
    }
    return null;
  }
}
