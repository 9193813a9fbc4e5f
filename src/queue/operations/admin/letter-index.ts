/**
 * Finds dead letters in one partition of a dead-letter queue by a key, such as the id that their job had.
 *
 * It is a cache in the leader's memory. It reads each letter once, starting with the first lookup, and keeps 16 bytes for it.
 */
import { labelOf, readDeadLetter } from '../../../message/index.ts';
import type { Origin } from '../../../message/index.ts';
import { IdHash } from '../../engine/dedupe/index.ts';
import type { HashedId } from '../../engine/dedupe/index.ts';
import { hashOf, QUEUE_GROUP } from '../../engine/index.ts';
import type { PeekedMessage, Subscription } from '../../engine/index.ts';

const PAGE = { letters: 1000, bytes: 4 << 20 };
const PAGES_PER_STEP = 5;
/** An entry is a 32-bit hash, followed by the distance from the base of its chunk in 20 bits. */
const SPAN = 2 ** 20;
const CHUNK_ENTRIES = 8192;

interface Chunk {
  readonly base: number;
  readonly last: number;
  /** Ascending. */
  readonly entries: Float64Array;
}

/** The entries of all indexes of a node. */
export interface EntryBudget {
  left: number;
}

export const originKey = (group: string, { topic, partition, offset }: Origin): string =>
  JSON.stringify([topic, group, partition, offset]);
/** It is made of the hash, because the owner of a queue's job ids knows nothing else of them. */
export const hashedIdKey = (group: string, { hashA, hashB, hashC }: HashedId): string =>
  JSON.stringify([group, hashA, hashB, hashC]);

function jobIdKey(group: string, topicId: string, jobId: string): string {
  const [id, bytes] = [{ hashA: 0, hashB: 0, hashC: 0 }, Buffer.from(jobId)];
  new IdHash(topicId, 'job').fill(id, bytes, 0, bytes.length, false);
  return hashedIdKey(group, id);
}

/** Empty unless the message is a dead letter. Its job id counts only if its batch tells which topic it came from. */
export async function keysOf(letters: Subscription, { offset, record }: PeekedMessage): Promise<readonly string[]> {
  const letter = readDeadLetter(record.headers);
  if (letter === null) return [];
  const [{ origin }, group, { jobId }] = [letter, letter.group ?? QUEUE_GROUP, labelOf(record.headers)];
  const source = jobId === null ? null : await letters.forwardedFrom(offset);
  return [originKey(group, origin), ...(jobId === null || source === null ? [] : [jobIdKey(group, source, jobId)])];
}

interface KeyedLetter {
  readonly offset: number;
  readonly keys: readonly string[];
}

const firstEntryOf = (key: string): number => (hashOf(key) % 2 ** 32) * SPAN;

function lowerBound(entries: Float64Array, value: number): number {
  let [low, high] = [0, entries.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((entries[middle] ?? 0) < value) low = middle + 1;
    else high = middle;
  }
  return low;
}

export class LetterIndex {
  readonly #subscription: Subscription;
  readonly #budget: EntryBudget;
  #chunks: Chunk[] = [];
  #next = 0;
  /** The entries of the letters below this offset were dropped for lack of room. */
  #droppedEnd = 0;
  #step: Promise<'current' | 'behind' | null> | null = null;

  constructor(subscription: Subscription, budget: EntryBudget) {
    this.#subscription = subscription;
    this.#budget = budget;
  }

  get isPartial(): boolean {
    return this.#droppedEnd > 0 && this.#firstFrom(0) < this.#droppedEnd;
  }

  clear(): void {
    this.#keep(() => false);
  }

  /** Reads some of the letters that have arrived since the last call. Null if the log cannot be read. */
  advance(): Promise<'current' | 'behind' | null> {
    return (this.#step ??= this.#read().finally(() => (this.#step = null)));
  }

  /** The unfinished messages that may have this key, newest first. */
  *candidates(key: string): Generator<number> {
    const from = firstEntryOf(key);
    for (const { base, entries } of this.#chunks.toReversed())
      for (let at = lowerBound(entries, from + SPAN) - 1; at >= 0 && (entries[at] ?? 0) >= from; at -= 1) {
        const offset = base + (entries[at] ?? 0) - from;
        if (this.#subscription.info(offset) !== null) yield offset;
      }
  }

  async #read(): Promise<'current' | 'behind' | null> {
    const subscription = this.#subscription;
    for (let pages = 0; pages < PAGES_PER_STEP; pages += 1) {
      const offsets = subscription.list(null, this.#next, PAGE.letters).map(({ offset }) => offset);
      const messages = offsets.length === 0 ? [] : await subscription.peek(offsets, PAGE.bytes);
      const keyed: KeyedLetter[] = [];
      for (const each of messages ?? []) keyed.push({ offset: each.offset, keys: await keysOf(subscription, each) });
      if (messages === null || subscription.closed) return null;
      this.#add(keyed);
      const last = messages.at(-1)?.offset ?? offsets.at(-1);
      if (last !== undefined) this.#next = last + 1;
      if (offsets.length < PAGE.letters && last === offsets.at(-1)) return 'current';
    }
    return 'behind';
  }

  #add(letters: readonly KeyedLetter[]): void {
    for (let rest = letters; rest[0] !== undefined;) {
      const [tail, { offset: first }] = [this.#chunks.at(-1), rest[0]];
      const continues = tail !== undefined && tail.entries.length < CHUNK_ENTRIES && first - tail.base < SPAN;
      if (continues) this.#chunks.pop();
      else this.#makeRoom();
      const base = continues ? tail.base : first;
      const fitting = rest.filter(({ offset }) => offset - base < SPAN);
      const added = fitting.flatMap((each) => each.keys.map((key) => firstEntryOf(key) + each.offset - base));
      const entries = Float64Array.from([...(continues ? tail.entries : []), ...added]).sort();
      this.#chunks.push({ base, last: fitting.at(-1)?.offset ?? first, entries });
      this.#budget.left -= added.length;
      rest = rest.slice(fitting.length);
    }
  }

  #makeRoom(): void {
    this.#keep(({ base, last }) => this.#firstFrom(base) <= last);
    this.#keep(({ last }) => {
      if (this.#budget.left <= 0) this.#droppedEnd = last + 1;
      return this.#budget.left > 0;
    });
  }

  #keep(isKept: (chunk: Chunk) => boolean): void {
    this.#chunks = this.#chunks.filter((chunk) => {
      if (isKept(chunk)) return true;
      this.#budget.left += chunk.entries.length;
      return false;
    });
  }

  #firstFrom(offset: number): number {
    return this.#subscription.list(null, offset, 1)[0]?.offset ?? Infinity;
  }
}
