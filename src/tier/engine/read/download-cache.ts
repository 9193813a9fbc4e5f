/**
 * Downloads objects into a bounded amount of memory, which each download reserves before it starts.
 *
 * ```
 *  claim ─▶ queued ─▶ loading ─▶ ready ─▶ last claim released ─▶ spare, until the memory is needed
 *             ▲          └─ failed ─┐
 *             └─────────────────────┘
 * ```
 * The reader that holds least goes next, with its oldest claim, and prefetches go last. A partition that has finished a chunk
 * therefore queues behind the reader's other partitions. Nobody waits on a promise: readers are woken, and ask again.
 */
import { millis } from '../../../../raft/index.ts';
import type { Clock, Timer } from '../../../platform/ports/index.ts';
import { ACTIVE_MS, isPassedOver, yieldsTo } from './claims.ts';
import type { Claim, Download, Entry, Reader } from './claims.ts';

export const CLAIMS_MAX = 20_000;
const LOADING_MAX = 16;
const TICK = millis(100);
/** What is unused for so long is forgotten. A Kafka consumer polls at least this often by default. */
const EXPIRY = millis(300_000);
const RETRY_MS_FIRST = 100;
const RETRY_MS_MAX = 5000;

export class DownloadCache<Value extends object, Wanted extends Download<Value>> {
  readonly #clock: Clock;
  readonly #bytesMax: number;
  readonly #entries = new Map<string, Entry<Value, Wanted>>();
  /** Ready entries with and without claims, oldest first. */
  readonly #held = new Set<Entry<Value, Wanted>>();
  readonly #spare = new Set<Entry<Value, Wanted>>();
  readonly #readers = new Map<string, Reader<Value, Wanted>>();
  /** The readers whose queue is not empty, in the order of their turns. */
  readonly #waiting = new Set<Reader<Value, Wanted>>();
  /** The least recently used is first. */
  readonly #claims = new Set<Claim<Value, Wanted>>();
  #bytes = 0;
  #loading = 0;
  #isStartDeferred = false;
  #ticker: Timer | null = null;
  #sweeper: Timer | null = null;
  #isClosed = false;

  /** An entry above `bytesMax` is loaded alone. */
  constructor(clock: Clock, bytesMax: number) {
    this.#clock = clock;
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  claimsOf(reader: string, group: string): readonly Claim<Value, Wanted>[] {
    return this.#readers.get(reader)?.groups.get(group) ?? [];
  }

  /** Makes a claim, or renews it. Null if there are too many. */
  claim(name: string, download: Wanted, idleMs: number, isPrefetch = false): Claim<Value, Wanted> | null {
    const known = this.claimsOf(name, download.group).find(({ entry }) => entry.download.key === download.key);
    const claim = known ?? this.#add(name, download);
    if (claim === null) return null;
    claim.idleMs = idleMs;
    // A prefetch has not waited for its turn.
    if (claim.isPrefetch && !isPrefetch && claim.reader.queue.delete(claim)) claim.reader.queue.add(claim);
    claim.isPrefetch &&= isPrefetch;
    this.touch(claim);
    if (claim.entry.state === 'ready') return claim;
    claim.isAwaited = !claim.isPrefetch;
    this.#tickSoon();
    this.#startSoon();
    return claim;
  }

  touch(claim: Claim<Value, Wanted>): void {
    claim.touchedAt = claim.reader.askedAt = this.#clock.now();
    if (this.#claims.delete(claim)) this.#claims.add(claim);
  }

  release(claim: Claim<Value, Wanted>): void {
    if (!this.#claims.delete(claim)) return;
    const { reader, entry } = claim;
    const { group, bytes } = entry.download;
    const others = this.claimsOf(reader.name, group).filter((each) => each !== claim);
    if (others.length > 0) reader.groups.set(group, others);
    else reader.groups.delete(group);
    if (reader.groups.size === 0) this.#readers.delete(reader.name);
    if (entry.state === 'queued') this.#dequeue(claim);
    else reader.heldBytes -= bytes;
    entry.claims.delete(claim);
    if (entry.claims.size === 0) this.#onUnclaimed(entry);
    this.#startSoon();
  }

  /** Releases a claim for which its reader may be waiting. */
  revoke(claim: Claim<Value, Wanted>): void {
    this.release(claim);
    if (!claim.isPrefetch) this.#clock.defer(() => claim.entry.download.wake());
  }

  close(): void {
    this.#isClosed = true;
    this.#ticker?.cancel();
    this.#sweeper?.cancel();
  }

  #add(name: string, download: Wanted): Claim<Value, Wanted> | null {
    const now = this.#clock.now();
    const [oldest] = this.#claims;
    if (oldest !== undefined && this.#claims.size >= CLAIMS_MAX) {
      if (now - oldest.touchedAt <= ACTIVE_MS) return null;
      this.revoke(oldest);
    }
    const reader = this.#readers.get(name) ?? newReader<Value, Wanted>(name, now);
    const entry = this.#entries.get(download.key) ?? newEntry<Value, Wanted>(download);
    const claim = { reader, entry, touchedAt: now, idleMs: 0, isPrefetch: true, isAwaited: false, position: Infinity };
    this.#readers.set(name, reader);
    this.#entries.set(download.key, entry);
    this.#claims.add(claim);
    reader.groups.set(download.group, [...this.claimsOf(name, download.group), claim]);
    entry.claims.add(claim);
    if (this.#spare.delete(entry)) this.#held.add(entry);
    if (entry.state === 'queued') this.#enqueue(claim);
    else reader.heldBytes += entry.download.bytes;
    this.#sweeper ??= this.#clock.setTimer(EXPIRY, () => this.#sweep());
    return claim;
  }

  #enqueue(claim: Claim<Value, Wanted>): void {
    claim.reader.queue.add(claim);
    this.#waiting.add(claim.reader);
  }

  #dequeue(claim: Claim<Value, Wanted>): void {
    claim.reader.queue.delete(claim);
    if (claim.reader.queue.size === 0) this.#waiting.delete(claim.reader);
  }

  #onUnclaimed(entry: Entry<Value, Wanted>): void {
    if (entry.state === 'queued') return this.#drop(entry);
    if (!this.#held.delete(entry)) return;
    entry.changedAt = this.#clock.now();
    this.#spare.add(entry);
  }

  #drop(entry: Entry<Value, Wanted>): void {
    if (this.#spare.delete(entry)) this.#bytes -= entry.download.bytes;
    this.#entries.delete(entry.download.key);
  }

  /** At the end of the turn, so that a fetch has named all its partitions before any of them is chosen. */
  #startSoon(): void {
    if (this.#isStartDeferred || this.#waiting.size === 0) return;
    this.#isStartDeferred = true;
    this.#clock.defer(() => {
      this.#isStartDeferred = false;
      this.#start();
    });
  }

  #start(): void {
    if (this.#isClosed) return;
    const now = this.#clock.now();
    while (this.#loading < LOADING_MAX) {
      const next = this.#next(now, false) ?? this.#next(now, true);
      if (next === null || !this.#makeRoom(next, now)) break;
      if (this.#waiting.delete(next.reader)) this.#waiting.add(next.reader);
      void this.#load(next.entry);
    }
    if ([...this.#waiting].some(({ askedAt }) => now - askedAt <= ACTIVE_MS)) this.#tickSoon();
  }

  #tickSoon(): void {
    if (!this.#isClosed) this.#ticker ??= this.#clock.setTimer(TICK, () => this.#tick());
  }

  #next(now: number, isPrefetch: boolean): Claim<Value, Wanted> | null {
    let next: Claim<Value, Wanted> | null = null;
    for (const reader of this.#waiting) {
      if (now - reader.askedAt > ACTIVE_MS || reader.heldBytes >= (next?.reader.heldBytes ?? Infinity)) continue;
      for (const claim of reader.queue) {
        if (claim.isPrefetch !== isPrefetch || claim.entry.retryAt > now || isPassedOver(claim)) continue;
        next = claim;
        break;
      }
    }
    return next;
  }

  #makeRoom(waiter: Claim<Value, Wanted>, now: number): boolean {
    while (this.#bytes > 0 && this.#bytes + waiter.entry.download.bytes > this.#bytesMax) {
      const [spare] = this.#spare;
      const victim = spare ?? this.#victimOf(waiter, now);
      if (victim === null) return false;
      for (const claim of [...victim.claims]) this.revoke(claim);
      this.#drop(victim);
    }
    return true;
  }

  /** The last prefetch if there is one, and otherwise the oldest entry. */
  #victimOf(waiter: Claim<Value, Wanted>, now: number): Entry<Value, Wanted> | null {
    const yielding = [...this.#held].filter(({ claims }) => [...claims].every((held) => yieldsTo(held, waiter, now)));
    return yielding.findLast(({ claims }) => [...claims].every(({ isPrefetch }) => isPrefetch)) ?? yielding[0] ?? null;
  }

  async #load(entry: Entry<Value, Wanted>): Promise<void> {
    const { download, claims } = entry;
    entry.state = 'loading';
    this.#loading += 1;
    this.#bytes += download.bytes;
    for (const claim of claims) {
      this.#dequeue(claim);
      claim.reader.heldBytes += download.bytes;
    }
    const loaded = await download.load();
    this.#loading -= 1;
    if (this.#isClosed) return;
    if (typeof loaded === 'string') this.#onFailed(entry, loaded);
    else this.#onLoaded(entry, loaded);
    if ([...claims].some(({ isPrefetch }) => !isPrefetch)) download.wake();
    this.#startSoon();
  }

  #onLoaded(entry: Entry<Value, Wanted>, value: Value): void {
    Object.assign(entry, { state: 'ready', value, failure: null, changedAt: this.#clock.now() });
    for (const claim of entry.claims) claim.touchedAt = entry.changedAt;
    (entry.claims.size > 0 ? this.#held : this.#spare).add(entry);
    this.#sweeper ??= this.#clock.setTimer(EXPIRY, () => this.#sweep());
  }

  #onFailed(entry: Entry<Value, Wanted>, failure: string): void {
    const { bytes } = entry.download;
    const retryAt = this.#clock.now() + Math.min(RETRY_MS_MAX, RETRY_MS_FIRST * 2 ** entry.failures);
    Object.assign(entry, { state: 'queued', failure, failures: entry.failures + 1, retryAt });
    this.#bytes -= bytes;
    for (const claim of entry.claims) {
      claim.reader.heldBytes -= bytes;
      this.#enqueue(claim);
    }
    if (entry.claims.size === 0) this.#drop(entry);
  }

  /** Wakes the readers in the queue. Those that still wait show it by asking again. */
  #tick(): void {
    this.#ticker = null;
    for (const reader of [...this.#waiting]) {
      reader.askedAtTicks = [reader.askedAt, reader.askedAtTicks[0]];
      for (const claim of [...reader.queue].filter(({ isAwaited }) => isAwaited)) {
        claim.isAwaited = false;
        claim.entry.download.wake();
      }
    }
    this.#start();
  }

  #sweep(): void {
    const expired = this.#clock.now() - EXPIRY;
    for (const entry of [...this.#spare]) if (entry.changedAt <= expired) this.#drop(entry);
    for (const claim of [...this.#claims]) if (claim.touchedAt <= expired) this.revoke(claim);
    this.#sweeper = this.#entries.size === 0 ? null : this.#clock.setTimer(EXPIRY, () => this.#sweep());
  }
}

function newReader<Value, Wanted extends Download<Value>>(name: string, now: number): Reader<Value, Wanted> {
  return { name, groups: new Map(), queue: new Set(), heldBytes: 0, askedAt: now, askedAtTicks: [now, now] };
}

function newEntry<Value, Wanted extends Download<Value>>(download: Wanted): Entry<Value, Wanted> {
  return {
    download,
    claims: new Set(),
    state: 'queued',
    value: null,
    failure: null,
    failures: 0,
    retryAt: Number.NEGATIVE_INFINITY,
    changedAt: 0,
  };
}
