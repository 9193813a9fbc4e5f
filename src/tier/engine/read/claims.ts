/** Who wants which download, and the rules by which one reader's download displaces another's. */

export interface Download<Value> {
  readonly key: string;
  /** The partition. */
  readonly group: string;
  /** The memory that its value takes. */
  readonly bytes: number;
  /** Resolves to the value, or to why it failed. */
  load(): Promise<Value | string>;
  /** Asks those who wait for it to try again. */
  wake(): void;
}

export interface Entry<Value, Wanted extends Download<Value>> {
  readonly download: Wanted;
  readonly claims: Set<Claim<Value, Wanted>>;
  /** Memory is reserved in all states but `queued`. */
  state: 'queued' | 'loading' | 'ready';
  value: Value | null;
  /** Of the last attempt. */
  failure: string | null;
  failures: number;
  retryAt: number;
  /** When it became ready, or lost its last claim. */
  changedAt: number;
}

/** Keeps an entry in the cache until the reader has passed it. */
export interface Claim<Value, Wanted extends Download<Value>> {
  readonly reader: Reader<Value, Wanted>;
  readonly entry: Entry<Value, Wanted>;
  touchedAt: number;
  /** It may be taken away after so long without use. */
  idleMs: number;
  isPrefetch: boolean;
  /** The reader has asked for it since it was last woken. */
  isAwaited: boolean;
  /** The offset of the last read; for the cache's user. */
  position: number;
}

/** A connection, a group or a backup: the unit of fairness. */
export interface Reader<Value, Wanted extends Download<Value>> {
  readonly name: string;
  readonly groups: Map<string, Claim<Value, Wanted>[]>;
  /** Its claims on queued entries, oldest first. */
  readonly queue: Set<Claim<Value, Wanted>>;
  /** Of the entries with reserved memory that it claims. */
  heldBytes: number;
  askedAt: number;
  /** `askedAt` as of the last tick, and of the one before. */
  askedAtTicks: readonly [number, number];
}

/** A reader that has not asked for so long starts no download. It keeps its place in the queue. */
export const ACTIVE_MS = 1000;
/** With more readers than entries, each keeps its entry for so long. */
const TURN_MS = 2000;

/**
 * The reader has gone on with other partitions, as when it has paused this one. Only an ask that is a whole tick old counts,
 * because the request that made it may not have reached this partition yet.
 */
export function isPassedOver<Value, Wanted extends Download<Value>>(claim: Claim<Value, Wanted>): boolean {
  return claim.reader.askedAtTicks[1] - claim.touchedAt > claim.idleMs;
}

/**
 * Whether `waiter` may take the memory of a ready entry from `held`.
 *
 * A reader never displaces what it is still reading, however slowly. With more partitions than entries it would otherwise
 * download each chunk once for every fetch.
 */
export function yieldsTo<Value, Wanted extends Download<Value>>(
  held: Claim<Value, Wanted>,
  waiter: Claim<Value, Wanted>,
  now: number,
): boolean {
  if (held.reader === waiter.reader) return isPassedOver(held);
  if (now - held.touchedAt > held.idleMs) return true;
  if (waiter.isPrefetch) return false;
  const left = held.reader.heldBytes - held.entry.download.bytes;
  if (left >= waiter.reader.heldBytes + waiter.entry.download.bytes) return true;
  return waiter.reader.heldBytes === 0 && (held.isPrefetch || now - held.entry.changedAt >= TURN_MS);
}
