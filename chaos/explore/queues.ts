/** The messages in flight on one connection, as a number: 0 is nothing. */
import { spread } from './hash.ts';
import type { Symbols } from './symbols.ts';

export class Queues<Message> {
  readonly #messages: Symbols<Message>;
  readonly #inOrder: boolean;
  readonly #queues: (readonly number[])[] = [[]];
  readonly #numbers = new Map<string, number>();
  /** Of each two hashes under each permutation. */
  readonly #hashes: number[];

  /** `inOrder`: a stream; else what is under way is what is in it. */
  constructor(messages: Symbols<Message>, inOrder: boolean) {
    this.#messages = messages;
    this.#inOrder = inOrder;
    this.#hashes = Array.from({ length: 2 * messages.names.length }, () => 0);
  }

  /** Numbers of messages, oldest first. */
  messages(number: number): readonly number[] {
    return this.#queues[number] ?? [];
  }

  numberOf(messages: readonly number[]): number {
    if (messages.length === 0) return 0;
    const kept = this.#inOrder ? messages : messages.toSorted((left, right) => left - right);
    const text = kept.join();
    const known = this.#numbers.get(text);
    if (known !== undefined) return known;
    const number = this.#queues.length;
    this.#queues.push(kept);
    this.#numbers.set(text, number);
    for (let names = 0; names < this.#messages.names.length; names += 1)
      this.#hashes.push(this.#hashOf(kept, names, 0), this.#hashOf(kept, names, 1));
    return number;
  }

  hash(number: number, names: number, half: 0 | 1): number {
    return this.#hashes[(number * this.#messages.names.length + names) * 2 + half] ?? 0;
  }

  #hashOf(messages: readonly number[], names: number, half: 0 | 1): number {
    let hash = 1;
    for (const message of messages) {
      const own = spread(this.#messages.hash(message, names, half));
      hash = this.#inOrder ? spread(Math.imul(hash, 31) + own) : (hash + own) | 0;
    }
    return hash >>> 0;
  }
}
