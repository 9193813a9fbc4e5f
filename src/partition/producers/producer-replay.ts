/**
 * One rebuild of a partition's producer state. It begins with the first of these that exists, and replays the log from there:
 *
 * 1. a state saved at or above the log start;
 * 2. the start state, which this replica wrote before it deleted records;
 * 3. another replica's start state. A follower waits for its leader's. A leader asks the others once, and otherwise begins empty.
 *
 * It never skips a hole. It waits until the hole is repaired or deleted, or another replica has a state from above it.
 */
import { byteCount, offset, present, termBefore } from '../../../raft/index.ts';
import type { LogPosition, NodeId, Offset } from '../../../raft/index.ts';
import { readBatchHeader } from '../../../storage/batch/index.ts';
import { batchesOf, covers, failureOf, RangeDamaged } from '../../../storage/index.ts';
import type { BatchRun, Hole, OffsetRange, PrefixState, ReadLimit } from '../../../storage/index.ts';
import type { Replica } from '../../replication/replica/index.ts';
import { RetryDelay } from '../../platform/ports/index.ts';
import { producerEntryOf } from './producer-entry.ts';
import type { ProducerState } from './producer-state.ts';

export const STATE_NAME = 'producers';
/** One read is checked and applied in one turn, and may hold 2,000 batches. */
const READ_BYTES = byteCount(128 << 10);
const RETRY_MS_MIN = 50;
const RETRY_MS_MAX = 5000;

/** The partition's other replicas. */
export interface ProducerPeers {
  nodes(): readonly NodeId[];
  /** The node's `ProducerTracker.copy`; also null if it cannot be asked. */
  fetch(node: NodeId, start: LogPosition | null): Promise<PrefixState | null>;
  /** Makes a fetched state durable soon: its source may be about to give up its replica. */
  checkpoint(): void;
  sleep(durationMs: number, wakers: Set<() => void>): Promise<void>;
}

export interface ReplayHooks {
  readonly now: () => number;
  readonly highWatermark: () => Offset;
  readonly peers: () => ProducerPeers | null;
  /** It waits for a repair, another node or disk space; null: no longer. */
  readonly onBlocked: (reason: string | null) => void;
  /** The state has been set to that of the log start, and is not stored yet. */
  readonly onNewStart: () => void;
}

export function positionAt({ core }: Replica, end: Offset): LogPosition {
  return { end, term: present(termBefore(core, end), 'a term within the log') };
}

/** Logs that share an offset and term are equal below it. */
export function hasPosition(replica: Replica, { end, term }: LogPosition): boolean {
  return end >= replica.log.logStart && end <= replica.log.logEnd && positionAt(replica, end).term === term;
}

/** Also if only a part of it is. */
export function isAnyRepaired(ranges: readonly OffsetRange[], holes: readonly Hole[]): boolean {
  return ranges.some((range) => !holes.some((hole) => covers(hole, range)));
}

export class ProducerReplay {
  /** The state covers the log below this offset. */
  end: Offset = offset(0);
  /** The end of the hole at which it waits. */
  holeEnd: Offset | null = null;
  /** Whether it has replayed the end of a transaction. */
  hasMarkers = false;
  /** Holes that may hide that compaction has removed a transaction which the state has as open. */
  unread: OffsetRange[] = [];
  readonly #replica: Replica;
  readonly #state: ProducerState;
  readonly #hooks: ReplayHooks;
  readonly #wakers = new Set<() => void>();
  /** Another replica's state, kept until this log has caught up with it. */
  #offered: PrefixState | null = null;
  /** The term in which it was fetched. A later leader's log may never reach it. */
  #offeredIn = 0;
  readonly #retryDelay = new RetryDelay(RETRY_MS_MIN, RETRY_MS_MAX);
  #isStopped = false;

  constructor(replica: Replica, state: ProducerState, hooks: ReplayHooks) {
    this.#replica = replica;
    this.#state = state;
    this.#hooks = hooks;
  }

  /** Calls `onCovered` in the turn in which it reaches the log end. Rejects with the log's failure. */
  async run(onCovered: () => void): Promise<void> {
    const { log } = this.#replica;
    const saved = await log.loadState(STATE_NAME, log.logEnd);
    if (this.#isStopped) return;
    this.#state.clear();
    if (saved !== null && saved.end >= log.logStart) await this.#restore(saved);
    while (!this.#isStopped) {
      // What was deleted before it was read may have ended a transaction, or continued a sequence.
      if (this.end < log.logStart) await this.#beginAtStart();
      else if (this.end < log.logEnd) await this.#step();
      else if (isAnyRepaired(this.unread, log.integrity.holes)) await this.#forgetCompacted();
      else return onCovered();
    }
  }

  /** It changes the state no more. */
  stop(): void {
    this.#isStopped = true;
    this.wake();
  }

  /** The log's holes, its start or its leader have changed. */
  wake(): void {
    this.#retryDelay.reset();
    for (const wake of this.#wakers) wake();
    this.#wakers.clear();
  }

  onAppended(): void {
    if (this.#offered !== null && this.#offered.end <= this.#replica.log.logEnd) this.wake();
  }

  async #restore({ end, state }: Omit<PrefixState, 'term'>): Promise<void> {
    this.#state.restore(state, this.#hooks.now(), end);
    this.end = end;
    if (this.#replica.log.compactedEnd > 0) await this.#forgetCompacted();
  }

  async #forgetCompacted(): Promise<void> {
    this.unread = [];
    const compacted = await this.#compactedTransactions(this.end);
    if (!this.#isStopped) for (const producerId of compacted) this.#state.forgetTransaction(producerId);
  }

  async #beginAtStart(): Promise<void> {
    const { log } = this.#replica;
    const own = await log.loadStartState();
    if (this.#isStopped) return;
    const start = positionAt(this.#replica, log.logStart);
    const found = own !== null && hasPosition(this.#replica, own) ? own : await this.#fetchStart(start);
    if (this.#isStopped || start.end !== log.logStart) return;
    this.#state.clear();
    if (found !== null) this.#state.restore(found.state, this.#hooks.now(), found.end);
    // A crash came between the write of the state and the move of the log start.
    if (found !== null && found.end > start.end)
      this.#state.restore(this.#state.below(start.end).encode(), this.#hooks.now());
    this.end = start.end;
    this.#hooks.onBlocked(null);
    if (found === null || found !== own) this.#hooks.onNewStart();
  }

  async #fetchStart(start: LogPosition): Promise<PrefixState | null> {
    const peers = this.#hooks.peers();
    if (peers === null || peers.nodes().length === 0) return null;
    if (this.#replica.leads) {
      const states = await Promise.all(peers.nodes().map((node) => peers.fetch(node, start)));
      return states.find((state) => state !== null) ?? null;
    }
    this.#hooks.onBlocked("waiting for the leader's producer state");
    while (!this.#isStopped && start.end === this.#replica.log.logStart) {
      const { leader } = this.#replica.status();
      const state = leader === null ? null : await peers.fetch(leader, start);
      if (state !== null) return state;
      await this.#pause(leader === null ? null : peers);
    }
    return null;
  }

  async #step(): Promise<void> {
    const { log } = this.#replica;
    const { logEnd } = log;
    const run = await this.#read(this.end, logEnd);
    if (run instanceof RangeDamaged) return this.#waitAt(run.hole);
    if (!this.#isStopped && this.end >= log.logStart) {
      const now = this.#hooks.now();
      for (const batch of batchesOf(run)) {
        const entry = producerEntryOf(batch);
        this.hasMarkers ||= entry?.kind === 'marker';
        if (entry !== null) this.#state.apply(entry, now, log.logStart);
      }
      this.#state.transactions.settle(this.#hooks.highWatermark());
      this.end = run.positions.at(-1)?.end ?? logEnd;
    }
    run.release();
  }

  #read(from: Offset, end: Offset): Promise<BatchRun | RangeDamaged> {
    const limit = { end, bytesMax: READ_BYTES, atLeastOne: true, failsAtHole: true };
    return this.#readWith(from, limit);
  }

  #readWith(from: Offset, limit: ReadLimit): Promise<BatchRun | RangeDamaged> {
    return Promise.resolve(this.#replica.log.read(from, limit)).then(undefined, async (error: unknown) => {
      if (error instanceof RangeDamaged) return error;
      if (this.#isStopped || failureOf(error)?.kind !== 'full') throw error;
      // Requests get a retriable error instead of waiting too.
      this.#hooks.onBlocked('the producer state cannot be read while the disk is full');
      const run = await this.#readWith(from, { ...limit, waitsForSpace: true });
      if (!this.#isStopped) this.#hooks.onBlocked(null);
      return run;
    });
  }

  /** `from` itself if no hole is there any more. */
  #holeEnd(from: number): Offset {
    const hole = this.#replica.log.integrity.holes.find(({ base, end }) => base <= from && from < end);
    return hole?.end ?? offset(from);
  }

  async #waitAt(hole: Hole): Promise<void> {
    const { log } = this.#replica;
    if (log.settings.compact && this.#state.transactions.oldestOpen !== null) this.unread.push(hole);
    // Compaction may have left a gap before it.
    if (this.end >= log.logStart) this.end = offset(Math.max(this.end, hole.base));
    const isBlocked = (): boolean => !this.#isStopped && this.end >= log.logStart && this.#holeEnd(this.end) > this.end;
    while (isBlocked()) {
      this.holeEnd = this.#holeEnd(this.end);
      this.#hooks.onBlocked(`offsets ${this.end} to ${this.holeEnd - 1} are damaged and await repair`);
      const above = await this.#stateAbove(this.holeEnd);
      if (!isBlocked()) break;
      if (above === null) await this.#pause(this.#hooks.peers());
      else {
        log.saveState(STATE_NAME, above.end, above.state);
        this.#hooks.peers()?.checkpoint();
        await this.#restore(above);
      }
    }
    this.holeEnd = null;
    if (!this.#isStopped) this.#hooks.onBlocked(null);
  }

  async #stateAbove(holeEnd: Offset): Promise<PrefixState | null> {
    const peers = this.#hooks.peers();
    const fits = (state: PrefixState | null): boolean =>
      state !== null && state.end >= holeEnd && hasPosition(this.#replica, state);
    const isAhead = (state: PrefixState | null): boolean =>
      state !== null && state.end > this.#replica.log.logEnd && !this.#replica.leads;
    let states = [this.#offered];
    if (peers !== null && !fits(this.#offered) && !(isAhead(this.#offered) && this.#offeredIn === this.#replica.term)) {
      this.#offeredIn = this.#replica.term;
      states = [...(await Promise.all(peers.nodes().map((node) => peers.fetch(node, null)))), ...states];
    }
    this.#offered = states.find(isAhead) ?? null;
    return states.find(fits) ?? null;
  }

  /** Until {@link wake}, or until `peers` may be asked again. */
  async #pause(peers: ProducerPeers | null): Promise<void> {
    if (this.#isStopped) return;
    const durationMs = this.#retryDelay.nextMs();
    await (peers?.sleep(durationMs, this.#wakers) ?? new Promise<void>((resolve) => this.#wakers.add(resolve)));
  }

  /**
   * The producers whose transaction is open in the state saved at `savedEnd`, but has no data batch left below that offset.
   * Compaction only removes decided transactions, and may have removed the marker too, so the replay would never end them.
   */
  async #compactedTransactions(savedEnd: Offset): Promise<Iterable<number>> {
    const { log } = this.#replica;
    const starts = new Map<number, Offset>();
    for (const producerId of this.#state.transactions.openProducers) {
      const from = this.#state.get(producerId)?.openFrom ?? log.compactedEnd;
      if (from < log.compactedEnd) starts.set(producerId, offset(from));
    }
    for (let at = Math.max(this.#state.transactions.oldestOpen ?? 0, log.logStart); at < savedEnd && starts.size > 0;) {
      const run = await this.#read(offset(at), savedEnd);
      if (run instanceof RangeDamaged) {
        // A transaction that began before the hole's end may have its batches there.
        at = run.hole.end;
        this.unread.push(run.hole);
        for (const [producerId, from] of starts) if (from < at) starts.delete(producerId);
        continue;
      }
      for (const batch of batchesOf(run)) {
        const { producerId, baseOffset, control } = readBatchHeader(batch);
        if (!control && baseOffset >= (starts.get(producerId) ?? Infinity)) starts.delete(producerId);
      }
      at = run.positions.at(-1)?.end ?? savedEnd;
      run.release();
    }
    return starts.keys();
  }
}
