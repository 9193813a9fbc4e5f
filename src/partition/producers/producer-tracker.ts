/**
 * Keeps a partition's producer state equal to its log: applies what is appended, and rebuilds from the newest saved
 * state plus the headers of the batches after it when the log was opened or cut.
 *
 * ```
 *  opened, cut ─▶ rebuilding ──covers the log end──▶ ready ──cut──▶ rebuilding …
 *                     ├── a hole, a full disk, or no start state ──▶ blocked ──▶ rebuilding
 *                     └── the log cannot be read ──▶ failed ──cut──▶ rebuilding …
 * ```
 *
 * While a rebuild runs, batches that are appended meanwhile are read by it from the log, because it goes on until
 * the log's end; a cut makes it stop, and nothing that it still reads is applied. A leader serves writes only when the
 * state covers its log; those who wait go in the order in which they came, before any that comes later.
 */
import { offset } from '../../../raft/index.ts';
import type { LogPosition, Offset } from '../../../raft/index.ts';
import { marksHole } from '../../../storage/batch/index.ts';
import { headerOf } from '../../../storage/index.ts';
import type { OffsetRange, PrefixState, StoredBatch } from '../../../storage/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import { producerEntryOf } from './producer-entry.ts';
import { ProducerExpiry } from './producer-expiry.ts';
import type { ExpiryOptions, SavedExpiry } from './producer-expiry.ts';
import type { ProducerHolder, ProducerMemory } from './producer-memory.ts';
import { hasPosition, isAnyRepaired, positionAt, ProducerReplay, STATE_NAME } from './producer-replay.ts';
import type { ProducerPeers } from './producer-replay.ts';
import { ProducerState } from './producer-state.ts';
import { RETRY_PERIOD_MS } from './producer-window.ts';

/** Bytes of log after which the state is saved again: bounds what a restart has to read. */
const SAVE_EVERY_BYTES = 64 << 20;
const SAVE_OUTCOMES_EVERY_MS = 60_000;

export interface TrackerOptions extends ExpiryOptions {
  readonly peers: () => ProducerPeers | null;
  readonly sink: LogSink;
  readonly topic: string;
  readonly memory: ProducerMemory | undefined;
  /** A rebuild that took its time covers the log, or is blocked. */
  readonly onProgress: () => void;
}

export class ProducerTracker {
  readonly state = new ProducerState(undefined, (added) => this.#options.memory?.onAdded(this.#holder, added));
  readonly #options: TrackerOptions;
  #replay: ProducerReplay | null = null;
  #blockedBy: string | null = null;
  /** The log start moved while the state did not reach it. */
  #isStartUnsaved = false;
  /** See `ProducerReplay.unread`. */
  #unread: readonly OffsetRange[] = [];
  /** This leader knows that the markers below it are committed. Another replica's state may have shown that before its own commits. */
  #decidedEnd = 0;
  #phase: 'rebuilding' | 'ready' | 'failed' = 'rebuilding';
  #waiting: { readonly callback: () => void; readonly isRequest: boolean }[] = [];
  #releasing = false;
  #bytesSinceSave = 0;
  /** Where the state ends, if a transaction was open since it was last saved. */
  #unsavedOutcomesEnd: Offset | null = null;
  #outcomesSavedAt = -Infinity;
  readonly #expiry: ProducerExpiry;
  readonly #holder: ProducerHolder;
  /** When the last replay ended. Producers that were seen until then may have written much earlier. */
  #replayedAt = -Infinity;

  constructor(options: TrackerOptions) {
    this.#options = options;
    this.#expiry = new ProducerExpiry(this.state, options);
    this.#holder = { topic: options.topic, size: () => this.state.size, shrinkTo: (size) => this.#shrinkTo(size) };
  }

  /** See `ProducerExpiry.expiredEnd`. Valid while the state covers the log. */
  get expiredEnd(): number {
    return this.#expiry.expiredEnd;
  }

  /** The state covers the log, and nobody waits any more: `whenReady` would call back at once. */
  get ready(): boolean {
    return this.#phase === 'ready' && this.#waiting.length === 0 && !this.#releasing;
  }

  /** The state is that of the whole log; there may be some who wait for their turn yet. */
  get covers(): boolean {
    return this.#phase === 'ready';
  }

  /** The log could not be read: the state says nothing. */
  get failed(): boolean {
    return this.#phase === 'failed';
  }

  /** Why the rebuild waits for a repair, another node or disk space; null if it does not. */
  get blockedBy(): string | null {
    return this.#blockedBy;
  }

  /** The end of the hole that blocks the rebuild. The state is then that of the log below the hole. */
  get holeEnd(): Offset | null {
    return this.#replay?.holeEnd ?? null;
  }

  /** Calls back once the state covers the log, or can not be made to: see `failed`. At once when nobody waits before. */
  whenReady(callback: () => void): void {
    this.#wait(callback, false);
  }

  /** Like {@link whenReady}, but also calls back when the rebuild is blocked. For requests, which must not wait for a repair. */
  whenSettled(callback: () => void): void {
    if (this.#blockedBy === null) this.#wait(callback, true);
    else callback();
  }

  #wait(callback: () => void, isRequest: boolean): void {
    if (this.ready) return callback();
    this.#waiting.push({ callback, isRequest });
    if (this.#phase !== 'rebuilding') this.#release();
  }

  /** Batches were appended at the end of the log. */
  grew(batches: readonly StoredBatch[]): void {
    if (this.#phase !== 'ready') return this.#replay?.onAppended();
    const now = this.#options.now();
    for (const batch of batches) {
      const { bytes, position } = batch;
      if (marksHole(headerOf(batch))) return this.rebuild();
      if (this.#unsavedOutcomesEnd !== null || this.state.transactions.oldestOpen !== null)
        this.#unsavedOutcomesEnd = position.end;
      this.#apply(batch, now);
      this.#bytesSinceSave += bytes.length;
    }
    this.#expiry.onAppended(now);
    const { log } = this.#options.replica();
    this.state.aborted.trim(log.logStart);
    const last = batches.at(-1);
    // As often as segments are closed, where they are small: as Kafka.
    if (this.#bytesSinceSave < Math.min(SAVE_EVERY_BYTES, log.settings.segmentBytesMax) || last === undefined) return;
    this.#save(last.position.end);
  }

  /** Saves the state if transactions have changed it, so that their outcomes survive the loss of their markers. */
  saveOutcomes(minIntervalMs = SAVE_OUTCOMES_EVERY_MS): void {
    const { now, replica } = this.#options;
    const end = this.#unsavedOutcomesEnd;
    if (end === null || !this.covers || end !== replica().log.logEnd) return;
    if (now() - this.#outcomesSavedAt < minIntervalMs) return;
    this.#outcomesSavedAt = now();
    this.#save(end);
  }

  /** Null if the state has not reached the end of that batch's transaction. */
  outcomeAt(producerId: number, base: number): ReturnType<ProducerState['outcomeAt']> | null {
    const outcome = this.state.outcomeAt(producerId, base);
    return this.covers || (base < (this.holeEnd ?? 0) && outcome !== 'open') ? outcome : null;
  }

  /** The log start is about to move, so a replay will no longer find the batches below `start`. */
  beforeTrim(start: Offset): void {
    if (this.covers || start <= (this.#replay?.end ?? 0)) this.#saveStart(start);
    else this.#isStartUnsaved = true;
    this.#replay?.wake();
  }

  /** Call it in a turn of its own, when the replica has delivered its notices. */
  onHoles(): void {
    this.#replay?.wake();
    const { log } = this.#options.replica();
    if (this.covers && isAnyRepaired(this.#unread, log.integrity.holes)) return this.rebuild();
    // No later replay then has to pass the hole.
    if (this.covers && log.integrity.holes.length > 0) this.#save(log.logEnd);
  }

  onRoleChange(): void {
    this.#decidedEnd = 0;
    if (this.holeEnd !== null) this.#replay?.wake();
    else if (this.#blockedBy !== null) this.rebuild();
  }

  /** For another replica: the state below its log `start`, or (null) that of the whole log. Null if this one does not know it. */
  copy(start: LogPosition | null): PrefixState | null {
    if (!this.covers) return null;
    const replica = this.#options.replica();
    if (start === null) {
      const { settings, compactedEnd, logEnd } = replica.log;
      // After a compaction, this state lacks the aborts of records that the other replica may still have.
      if (settings.compact || compactedEnd > 0) return null;
      return { ...positionAt(replica, logEnd), state: this.state.encode() };
    }
    // Below its own start no term can be compared, and only a leader's history is certain to last.
    const isKnown = start.end < replica.log.logStart ? replica.leads : hasPosition(replica, start);
    return isKnown ? { ...start, state: this.state.below(start.end).encode() } : null;
  }

  /** Starts the first rebuild, unless there has been one or the tracker is closed. */
  load(): void {
    if (this.#phase === 'rebuilding' && this.#replay === null) this.rebuild();
  }

  /** The log was opened, cut or reset: begin anew. */
  rebuild(): void {
    const replica = this.#options.replica();
    const { log } = replica;
    if (this.covers && replica.leads) this.#decidedEnd = this.state.transactions.ended[0]?.markerOffset ?? log.logEnd;
    if (log.logEnd === 0) {
      this.state.clear();
      this.#expiry.resume({ expiredEnd: 0, marks: [] });
      return this.#become('ready');
    }
    this.#become('rebuilding');
    const { now, highWatermark, peers } = this.#options;
    this.#replay = new ProducerReplay(replica, this.state, {
      now,
      highWatermark,
      peers,
      onBlocked: (reason) => this.#onBlocked(reason),
      onNewStart: () => this.#saveStart(log.logStart),
    });
    void this.#run(this.#replay);
  }

  /** Nobody writes here any more: those who wait are called, to be told so by their partition. */
  close(): void {
    this.#options.memory?.remove(this.#holder);
    this.#become('failed');
  }

  checkExpiry(): void {
    if (this.covers) this.#expiry.check();
  }

  #shrinkTo(size: number): number {
    const [now, wallNow] = [this.#options.now(), this.#options.wallNow()];
    return this.state.shrinkTo(size, (seenAt, lastTimestamp) => {
      const isReplayed = !this.covers || seenAt <= this.#replayedAt;
      return (isReplayed ? wallNow - lastTimestamp : now - seenAt) < RETRY_PERIOD_MS;
    });
  }

  async #run(replay: ProducerReplay): Promise<void> {
    const { log } = this.#options.replica();
    let isCovered = false;
    try {
      const expiry = await this.#expiry.load();
      await replay.run(() => {
        isCovered = true;
        this.#unread = replay.unread;
        this.#unsavedOutcomesEnd = replay.hasMarkers ? replay.end : null;
        this.#onCovered(expiry);
      });
    } catch (error) {
      // Thrown by a waiter, not by the log.
      if (isCovered) throw error;
      // The log reports the failure itself, and its replica is taken offline: nothing is served from this state.
      if (replay !== this.#replay) return;
      this.#options.sink.log('error', 'producer state cannot be rebuilt', { group: log.group, reason: String(error) });
      this.#become('failed');
    }
  }

  #onCovered(expiry: SavedExpiry): void {
    this.#replayedAt = this.#options.now();
    this.state.transactions.settle(offset(Math.max(this.#options.highWatermark(), this.#decidedEnd)));
    this.#expiry.resume(expiry);
    if (this.#isStartUnsaved) this.#saveStart(this.#options.replica().log.logStart);
    this.#become('ready');
    this.#options.onProgress();
  }

  #onBlocked(reason: string | null): void {
    if (reason === this.#blockedBy) return;
    this.#blockedBy = reason;
    if (reason === null) return;
    const requests = this.#waiting.filter(({ isRequest }) => isRequest);
    this.#waiting = this.#waiting.filter(({ isRequest }) => !isRequest);
    for (const { callback } of requests) callback();
    this.#options.onProgress();
  }

  #saveStart(start: Offset): void {
    this.#isStartUnsaved = false;
    const replica = this.#options.replica();
    const below = this.state.below(start);
    replica.log.saveStartState({ ...positionAt(replica, start), state: below.encode() }, below.size > 0);
  }

  #save(end: Offset): void {
    this.#bytesSinceSave = 0;
    this.#unsavedOutcomesEnd = null;
    this.#options.replica().log.saveState(STATE_NAME, end, this.state.encode());
  }

  #apply(batch: StoredBatch, now: number): void {
    const entry = producerEntryOf(batch.bytes, headerOf(batch));
    if (entry !== null) this.state.apply(entry, now, this.#options.replica().log.logStart);
  }

  #become(phase: 'rebuilding' | 'ready' | 'failed'): void {
    this.#replay?.stop();
    this.#replay = null;
    this.#blockedBy = null;
    this.#phase = phase;
    this.#release();
  }

  /** Calls those who wait, in order; what they bring about may wait behind them, or make the state unready again. */
  #release(): void {
    if (this.#releasing) return;
    this.#releasing = true;
    while (this.#phase !== 'rebuilding') {
      const callback = this.#waiting.shift()?.callback;
      if (callback === undefined) break;
      callback();
    }
    this.#releasing = false;
  }
}
