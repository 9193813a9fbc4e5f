/**
 * Bounds the request bytes that all client connections hold together. A connection is not read while its pool is full.
 *
 * - Bytes count when they arrive, so announcing a large request reserves nothing.
 * - While memory is ample, the rest of a large request is allocated ahead and read in place. That has a limit of its own.
 * - Large and ordinary requests have separate pools, and a connection that holds almost nothing is always read.
 * - A pool full of partial requests would never drain, so one connection at a time may overdraw it to finish its request.
 *   Clients take turns at that, so one with many connections does not keep the others waiting.
 * - A watched connection is read a little beyond the limit, to see its close or to keep what its client has left behind.
 * - While others wait, connections that hold memory without making progress are closed.
 */
import { millis } from '../../raft/index.ts';
import type { Clock } from '../../storage/index.ts';

/** Clients send requests of up to 1 MiB by default. */
const LARGE_BYTES = 2 << 20;
export const READ_BYTES = 64 << 10;
/** Just less than one read, so that a connection with much to send gets no second one. */
const FREE_BYTES = 56 << 10;
/** What a connection can buffer before a pause takes effect: the free bytes and one more read. */
export const UNPAUSED_BYTES = 2 * READ_BYTES;
/** Of its pool's limit, up to which a watched connection is read. What the paused ones hold in any case comes on top. */
const WATCHED_SHARE = 1.5;
/** Progress is receiving this many bytes, or starting or finishing a request. */
const PROGRESS_BYTES = 256 << 10;
const STALLED_CHECKS = 3;
const CHECK_INTERVAL = millis(1000);

export interface RequestOwner {
  /** The connection may be read again. */
  resume(): void;
  /** Closes the connection, which must release what it holds. */
  evict(bytes: number): void;
  /** True while its requests wait for the node, so that the client is not the one who is slow. */
  waitsForNode?: () => boolean;
  /** True while it waits for a quota. That excuses it unless other clients wait for its memory. */
  isThrottled?: () => boolean;
  /** Equal for the connections of one user, address and protocol. */
  client?: () => string;
}

class Pool {
  readonly max: number;
  readonly #memory: RequestMemory;
  /** In order of arrival. */
  readonly waiting = new Set<RequestAccount>();
  overdrawnBy: RequestAccount | null = null;
  partialBytes = 0;
  completeBytes = 0;
  /** Not part of `bytes`, so it never makes a connection wait. */
  aheadBytes = 0;
  #wakeDue = false;
  /** The waiting clients that have had the overdraft, least recent first. */
  #served: string[] = [];
  /** Set from an eviction until nobody waits: those who have waited longest are then the likeliest to stall too. */
  #isNewestFirst = false;

  constructor(max: number, memory: RequestMemory) {
    this.max = max;
    this.#memory = memory;
  }

  get bytes(): number {
    return this.partialBytes + this.completeBytes;
  }

  admits(account: RequestAccount): boolean {
    if (this.bytes < this.max || account.bytes < FREE_BYTES || this.overdrawnBy === account) return true;
    return account.isWatched && this.bytes < WATCHED_SHARE * this.max + this.waiting.size * UNPAUSED_BYTES;
  }

  /** Call when memory was released or a connection started to wait. */
  changed(): void {
    if (this.waiting.size === 0) return;
    if (!this.#wakeDue) this.#memory.clock.defer(() => this.#wake());
    this.#wakeDue = true;
    this.#memory.checkLater();
  }

  #wake(): void {
    this.#wakeDue = false;
    const waiting = this.#isNewestFirst ? [...this.waiting].reverse() : [...this.waiting];
    for (const account of waiting) if (this.admits(account)) this.#resume(account);
    if (this.overdrawnBy === null && this.completeBytes <= this.max / 4) this.#grantOverdraft(waiting);
  }

  #resume(account: RequestAccount): void {
    this.waiting.delete(account);
    account.noteProgress();
    account.owner.resume();
  }

  #grantOverdraft(waiting: readonly RequestAccount[]): void {
    const firsts = new Map<string, RequestAccount>();
    for (const account of waiting)
      if (!firsts.has(account.client) && account.needsOverdraft && this.waiting.has(account))
        firsts.set(account.client, account);
    const served = new Set(this.#served.filter((client) => firsts.has(client)));
    const next = [...firsts.keys()].find((client) => !served.has(client)) ?? [...served][0];
    const account = next === undefined ? undefined : firsts.get(next);
    if (account === undefined) return;
    served.delete(account.client);
    this.#served = [...served, account.client];
    this.overdrawnBy = account;
    this.#resume(account);
  }

  evictStalled(): void {
    this.#isNewestFirst &&= this.waiting.size > 0;
    if (this.waiting.size === 0) return;
    const before = this.#memory.checks - STALLED_CHECKS;
    const clients = new Set([...this.waiting].map(({ client }) => client));
    const isExcused = ({ waitsForNode, isThrottled, client }: RequestOwner): boolean =>
      waitsForNode?.() === true || (isThrottled?.() === true && clients.size === 1 && clients.has(client?.() ?? ''));
    for (const account of this.#memory.accounts) if (isExcused(account.owner)) account.noteProgress();
    const stalled = [...this.#memory.accounts].filter(
      (account) => account.progressAt < before && account.idleBytes(this) > 0,
    );
    // These keep everyone else from overdrawing the pool.
    const blockers = stalled.filter((account) => account === this.overdrawnBy || account.bytes > account.partialBytes);
    // A paused client may be healthy. But after one has wasted its turn, trying the others one by one would take too long.
    const others = stalled.filter((account) => blockers.length > 0 || !this.waiting.has(account));
    const candidates = [...new Set([...blockers, ...others.sort((left, right) => left.progressAt - right.progressAt)])];
    const isSmall = (account: RequestAccount): number => Number(account.bytes < FREE_BYTES);
    for (const account of candidates.sort((left, right) => isSmall(left) - isSmall(right))) {
      if (this.bytes <= this.max * 0.75 && account !== this.overdrawnBy) continue;
      this.#isNewestFirst = true;
      account.owner.evict(account.bytes);
    }
    this.changed();
  }
}

/** What one connection holds. */
export class RequestAccount {
  readonly owner: RequestOwner;
  readonly #memory: RequestMemory;
  /** The pool of the request being received. */
  #pool: Pool;
  partialBytes = 0;
  /** The part of the complete requests that is in the large pool. */
  #largeBytes = 0;
  /** Partial and complete requests. */
  bytes = 0;
  /** Allocated for the request being received, before the bytes arrived. */
  #ahead: { readonly pool: Pool; readonly bytes: number } | null = null;
  /** Requests that hold memory while the node works on them: the client is not the one who is slow. */
  running = 0;
  /** The value of `RequestMemory.checks` at its last progress. Reading the clock for each message would cost too much. */
  progressAt = 0;
  /** Its owner's, when it last had to wait. */
  client = '';
  /** Its client has closed, or may have: a close shows only behind the bytes that it has sent. */
  isWatched = false;

  constructor(memory: RequestMemory, owner: RequestOwner) {
    this.#memory = memory;
    this.owner = owner;
    this.#pool = memory.poolFor(0);
  }

  /** The bytes that closing this connection would return to `pool`. */
  idleBytes(pool: Pool): number {
    if (this.running > 0) return 0;
    const ordinaryBytes = this.bytes - this.partialBytes - this.#largeBytes;
    return (
      (pool === this.#pool ? this.partialBytes : 0) + (pool === this.#memory.large ? this.#largeBytes : ordinaryBytes)
    );
  }

  /** A throttled connection is not read, so it would only keep the others waiting. */
  get needsOverdraft(): boolean {
    return this.partialBytes > 0 && this.owner.isThrottled?.() !== true;
  }

  /** False: the pool is full, and what is buffered already must wait too, because it grows when it is decoded. */
  get mayDecode(): boolean {
    const pool = this.#largeBytes > 0 ? this.#memory.large : this.#pool;
    if (this.bytes - this.partialBytes < FREE_BYTES || pool.bytes < pool.max) return true;
    return this.#pool.overdrawnBy === this || (this.isWatched && pool.admits(this));
  }

  /** `bytes` of a request of `size` are buffered. False: stop reading until `resume` is called. */
  receiving(size: number, bytes: number): boolean {
    const advanced = Math.floor(bytes / PROGRESS_BYTES) > Math.floor(this.partialBytes / PROGRESS_BYTES);
    if (this.bytes === 0 || advanced) this.noteProgress();
    // A request of unknown size stays in its pool. Each one that left would make room for another.
    const pool = this.partialBytes > UNPAUSED_BYTES ? this.#pool : this.#memory.poolFor(size);
    if (pool !== this.#pool) this.#dropPartial();
    this.#pool = pool;
    this.#setPartial(bytes);
    // It waits for something else, such as its quota, and holds little more than its read-ahead. Others can use its turn.
    if (pool.overdrawnBy === this && bytes < FREE_BYTES && !this.needsOverdraft) this.#endOverdraft();
    if (pool.admits(this)) {
      pool.waiting.delete(this);
      return true;
    }
    this.client = this.owner.client?.() ?? '';
    pool.waiting.add(this);
    pool.changed();
    return false;
  }

  /** Whether the missing `bytes` of the request being received may be allocated now. They count until it is complete. */
  allocateAhead(bytes: number): boolean {
    const pool = this.#pool;
    if (bytes < READ_BYTES || pool.bytes + pool.aheadBytes + bytes > pool.max / 2) return false;
    this.#dropAhead();
    this.#ahead = { pool, bytes };
    pool.aheadBytes += bytes;
    return true;
  }

  /** A request is complete, and `left` bytes stay buffered. If that is much, the connection keeps its pool and overdraft. */
  received(left = 0): void {
    this.#dropAhead();
    if (left > UNPAUSED_BYTES) this.#setPartial(left);
    else if (this.partialBytes > 0 || this.#pool.overdrawnBy === this) this.#dropPartial();
  }

  /** Counts a complete request until {@link release} of the same size, even if the connection closes. */
  hold(size: number): void {
    this.#addComplete(size, size);
  }

  release(size: number): void {
    this.#addComplete(size, -size);
    this.#memory.poolFor(size).changed();
    this.#pool.changed();
  }

  releaseAll(): void {
    const large = this.#largeBytes;
    this.#addComplete(0, large + this.partialBytes - this.bytes);
    if (large > 0) this.release(large);
    this.#memory.poolFor(0).changed();
  }

  noteProgress(): void {
    this.progressAt = this.#memory.checks;
  }

  close(): void {
    this.#dropAhead();
    this.#dropPartial();
    this.#memory.accounts.delete(this);
  }

  #addComplete(size: number, change: number): void {
    const pool = this.#memory.poolFor(size);
    if (change < 0 || this.bytes === 0) this.noteProgress();
    pool.completeBytes += change;
    this.bytes += change;
    if (size > LARGE_BYTES) this.#largeBytes += change;
  }

  #setPartial(bytes: number): void {
    this.#pool.partialBytes += bytes - this.partialBytes;
    this.bytes += bytes - this.partialBytes;
    this.partialBytes = bytes;
  }

  #dropAhead(): void {
    if (this.#ahead === null) return;
    this.#ahead.pool.aheadBytes -= this.#ahead.bytes;
    this.#ahead = null;
  }

  #dropPartial(): void {
    this.#setPartial(0);
    this.#pool.waiting.delete(this);
    this.#endOverdraft();
  }

  #endOverdraft(): void {
    if (this.#pool.overdrawnBy === this) this.#pool.overdrawnBy = null;
    this.#pool.changed();
  }
}

/** One per node. */
export class RequestMemory {
  readonly clock: Clock;
  readonly accounts = new Set<RequestAccount>();
  readonly #ordinary: Pool;
  readonly large: Pool;
  /** Counts the seconds in which connections waited. */
  checks = 0;
  #checkDue = false;

  constructor(maxBytes: number, clock: Clock) {
    this.clock = clock;
    this.#ordinary = new Pool(maxBytes / 2, this);
    this.large = new Pool(maxBytes / 2, this);
  }

  get bytesMax(): number {
    return this.#ordinary.max + this.large.max;
  }

  get bytes(): number {
    return this.#ordinary.bytes + this.large.bytes;
  }

  /** Of the pool for ordinary requests. */
  get isFull(): boolean {
    return this.#ordinary.bytes >= this.#ordinary.max;
  }

  /** Connections that are not being read for lack of memory. */
  get waiting(): number {
    return this.#ordinary.waiting.size + this.large.waiting.size;
  }

  open(owner: RequestOwner): RequestAccount {
    const account = new RequestAccount(this, owner);
    this.accounts.add(account);
    return account;
  }

  checkLater(): void {
    if (this.#checkDue) return;
    this.#checkDue = true;
    this.clock.setTimer(CHECK_INTERVAL, () => {
      this.#checkDue = false;
      this.checks += 1;
      this.#ordinary.evictStalled();
      this.large.evictStalled();
    });
  }

  poolFor(size: number): Pool {
    return size > LARGE_BYTES ? this.large : this.#ordinary;
  }
}
