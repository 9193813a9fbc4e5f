/**
 * The node's cleaner: expires producers, closes segments that are old, and compacts its logs, leaders' and followers', one at a time.
 *
 * ```
 *  every log.cleaner.backoff.ms:  close old segments ─▶ the log with the greatest dirty ratio that is worth it ─▶ compact ─▶ again
 *                                                        read at most log.cleaner.io.max.bytes.per.second, and less while
 *                                                        clients wait: after each piece others get twice as long as it took
 * ```
 * A log whose pass freed nothing is not looked at again before the next round, so that a round ends.
 * One that lacked disk space waits twice as long each time, or until there is more space.
 */
import { millis } from '../../../raft/index.ts';
import { CompactionNeedsSpace, CompactionStopped } from '../../../storage/index.ts';
import type { Clock, CompactionLimits, Timer } from '../../../storage/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import type { Partition } from '../partition.ts';

export interface CleanerSettings {
  readonly backoffMs: number;
  /** Of all logs together. */
  readonly bytesPerSecond: number;
  /** Memory for the keys of one pass. */
  readonly keyBytesMax: number;
}

export interface CompactionLoopOptions {
  readonly clock: Clock;
  readonly sink: LogSink;
  /** Read anew before each round and each piece. */
  readonly settings: () => CleanerSettings;
  readonly partitions: () => readonly Partition[];
  /** Rises with what clients and peers ask: while it does, the cleaner gives way. */
  readonly load: () => number;
}

/** For each millisecond of a piece beside which something was served: a third of the time is the cleaner's, on a busy machine too. */
const REST_PER_PIECE = 2;
/** A longer rest lets the cleaner starve where clients never pause. */
const REST_MAX_MS = 20;
const STOP_MAX = millis(1000);
/** Time that the budget may run ahead of what was read. */
const AHEAD_MS = 100;
const SPACE_WAIT_MAX_MS = 600_000;
/** A refused pass knows only a lower bound of what it needs, so a little more free space is not worth another try. */
const SPACE_MARGIN = 1.25;

interface SpaceWait {
  readonly delayMs: number;
  readonly until: number;
  readonly neededBytes: number;
}

/** One per node. */
export class CompactionLoop {
  readonly #options: CompactionLoopOptions;
  readonly #spaceWaits = new WeakMap<Partition, SpaceWait>();
  #timer: Timer | null = null;
  /** Milliseconds between the last round and the next; null: one goes on. */
  #waits: number | null = null;
  #stopped = false;
  #running: Promise<void> = Promise.resolve();
  /** Instant until which what was read is paid for. */
  #paidUntil = 0;
  #pieceBegan = 0;
  /** Bytes that the pass has read. */
  #read = 0;
  #loadSeen = 0;
  /** Ends the rest that is going on. */
  #wake: (() => void) | null = null;

  constructor(options: CompactionLoopOptions) {
    this.#options = options;
  }

  start(): void {
    const { clock, settings } = this.#options;
    this.#waits = settings().backoffMs;
    this.#timer = clock.setTimer(millis(this.#waits), () => this.checkNow(), 'long');
  }

  /** Starts a round, unless one is running. */
  checkNow(): void {
    if (this.#stopped || this.#waits === null) return;
    this.#timer?.cancel();
    this.#waits = null;
    this.#running = this.#round();
  }

  /** Settings may have changed: another backoff counts from now on, not only after the one that goes on. */
  reconfigure(): void {
    if (this.#stopped || this.#waits === null || this.#waits === this.#options.settings().backoffMs) return;
    this.#timer?.cancel();
    this.start();
  }

  /** Resolves when nothing reads or writes any more: soon, unless the disk does not answer. */
  stop(): Promise<void> {
    const { clock } = this.#options;
    this.#stopped = true;
    this.#timer?.cancel();
    this.#wake?.();
    const late = sleep(clock, STOP_MAX);
    return Promise.race([this.#running, late]);
  }

  async #round(): Promise<void> {
    const { clock, partitions } = this.#options;
    const wallNow = clock.wallNow();
    // One after the other: a file is made for each.
    for (const partition of partitions()) {
      if (this.#stopped) return;
      partition.producers.checkExpiry();
      await partition.rollIfOld(wallNow);
      partition.producers.saveOutcomes();
      const asking = partition.askVotersEnd();
      if (asking !== null) await asking;
    }
    const done = new Set<Partition>();
    for (let next = this.#filthiest(done); next !== null && !this.#stopped; next = this.#filthiest(done)) {
      done.add(next);
      await this.#compact(next);
    }
    if (!this.#stopped) this.start();
  }

  #filthiest(done: ReadonlySet<Partition>): Partition | null {
    let best: Partition | null = null;
    let most = -1;
    for (const partition of this.#options.partitions()) {
      const need = done.has(partition) ? null : partition.compactionNeed();
      if (need === null || !need.isDue || need.ratio <= most || this.#waitsForSpace(partition)) continue;
      best = partition;
      most = need.ratio;
    }
    return best;
  }

  #waitsForSpace(partition: Partition): boolean {
    const { clock, settings } = this.#options;
    const wait = this.#spaceWaits.get(partition);
    if (wait === undefined || clock.now() >= wait.until) return false;
    const { space } = partition.replica.log;
    if (space.freeBytes >= wait.neededBytes) return false;
    space.noteWaiting('compaction', wait.neededBytes, 2 * settings().backoffMs);
    return true;
  }

  #waitForSpace(partition: Partition, { neededBytes }: CompactionNeedsSpace): void {
    const { clock, settings } = this.#options;
    const { backoffMs } = settings();
    const { space } = partition.replica.log;
    const delayMs = Math.min(2 * (this.#spaceWaits.get(partition)?.delayMs ?? backoffMs), SPACE_WAIT_MAX_MS);
    const wait = { delayMs, until: clock.now() + delayMs, neededBytes: neededBytes * SPACE_MARGIN };
    this.#spaceWaits.set(partition, wait);
    space.noteWaiting('compaction', wait.neededBytes, 2 * backoffMs);
  }

  async #compact(partition: Partition): Promise<void> {
    const { clock, sink, settings, load } = this.#options;
    const began = clock.now();
    this.#pieceBegan = began;
    this.#read = 0;
    this.#loadSeen = load();
    const limits: CompactionLimits = {
      keyBytesMax: settings().keyBytesMax,
      pace: (bytes) => this.#pace(bytes),
    };
    const { topic, index } = partition.id;
    try {
      const keepsTombstones = partition.keepsTombstones();
      const freed = await partition.compact(limits, partition.compactionNeed()?.end);
      this.#spaceWaits.delete(partition);
      const ms = Math.round(clock.now() - began);
      sink.log('info', 'log compacted', { topic, index, freed, read: this.#read, ms, keepsTombstones });
    } catch (error) {
      // After any other error, the store has told the node that the log is offline.
      if (error instanceof CompactionNeedsSpace) this.#waitForSpace(partition, error);
      sink.log('warn', 'log compaction failed', { topic, index, error: String(error) });
    }
  }

  /** What the pass waits for before it reads on; undefined: nothing. */
  #pace(bytes: number): Promise<void> | undefined {
    const { clock, settings, load } = this.#options;
    if (this.#stopped) return Promise.reject(new CompactionStopped());
    const now = clock.now();
    this.#read += bytes;
    this.#paidUntil = Math.max(this.#paidUntil, now - AHEAD_MS) + (bytes * 1000) / settings().bytesPerSecond;
    const served = load();
    const took = now - this.#pieceBegan;
    const rest = served === this.#loadSeen ? 0 : Math.min(REST_MAX_MS, REST_PER_PIECE * took);
    this.#loadSeen = served;
    const until = Math.max(this.#paidUntil, now + rest);
    if (until <= now) {
      this.#pieceBegan = now;
      return undefined;
    }
    return new Promise((resolve) => {
      const timer = clock.setTimer(millis(Math.ceil(until - now)), () => this.#wake?.());
      this.#wake = () => {
        timer.cancel();
        this.#wake = null;
        this.#pieceBegan = clock.now();
        resolve();
      };
    });
  }
}
