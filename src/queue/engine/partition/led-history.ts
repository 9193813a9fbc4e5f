/**
 * The history of a partition's subscriptions at its leader: reads it, replays it, and removes what is expired or erased.
 *
 * A replay appends copies in one batch. Applying that batch removes the originals from the history (partition-state.ts), so a
 * message is either in the history or replayed, whatever fails.
 */
import { millis } from '../../../../raft/index.ts';
import type { NewRecord } from '../../../../storage/batch/index.ts';
import { buildReplayBatch, FINISHED_STATES, finishedState } from '../../../message/index.ts';
import type { FinishedState } from '../../../message/index.ts';
import type { ProduceOutcome } from '../../../partition/index.ts';
import type { ProposedBatch, ProposeResult } from '../../../replication/replica/index.ts';
import { unlessDamaged } from '../index-store/index.ts';
import type { FinishedRun, History, HistoryPosition } from '../machine/index.ts';
import { payloadBytes } from '../message/index.ts';
import { longNow, sleep } from '../../../platform/ports/index.ts';
import type { ControlEntry } from './control-record.ts';
import { HeldMessages } from './held-messages.ts';
import type {
  Copier,
  EraseOutcome,
  FinishedMessage,
  HistoryFilter,
  HistoryPage,
  HistoryRead,
  PartitionHistory,
  ReplayOutcome,
  ReplayRange,
} from './history-api.ts';
import type { EndedPage } from './job-status.ts';
import type { LedSubscription, SubscriptionHost } from './led-subscription.ts';
import { applyEntry } from './partition-state.ts';
import type { PartitionState } from './partition-state.ts';
import { isPurged, purgedBefore, purgedNote } from './purged-jobs.ts';
import { notedProgress, noteProgress } from './run-notes.ts';

/** Runs that one control record forgets, and that one call examines. */
const FORGET_RUNS_MAX = 2000;
const SCAN_RUNS_MAX = 5000;
const REPLAY_BYTES_MAX = 512 << 10;
const ERASE_WAIT_MS = 8000;
const ERASE_POLL_MS = 100;
const ERASE_STEP = millis(2000);
/** A run that was pushed out starts again. */
const ERASE_RUNS_MAX = 256;
/** Replayed batches are checked like those of this Produce version. */
const PRODUCE_VERSION = 11;
/** Until their rows are forgotten: the messages that were finished before this time have expired under an earlier policy. */
const EXPIRED_NOTE = 'history/expired';
const END: HistoryPosition = { time: Number.MAX_SAFE_INTEGER, offset: 0 };

/** What the history needs from the partition's leader. */
export interface HistoryHost extends SubscriptionHost {
  readonly state: PartitionState;
  readonly closed: boolean;
  subscription(group: string): LedSubscription | null;
  subscriptions(): readonly LedSubscription[];
  flush(): boolean;
  append(entries: readonly ControlEntry[]): boolean;
  markErasure(): boolean;
  confirmLeadership(id?: number): Promise<boolean>;
}

type Candidate = readonly [offset: number, run: FinishedRun];
type Copy = readonly [offset: number, record: Omit<NewRecord, 'timestamp'>];

type IsKept = (run: FinishedRun) => boolean;

function matches({ finishedAt, cause }: FinishedRun, { from, to, causes }: HistoryFilter): boolean {
  return finishedAt >= from && finishedAt <= to && causes.includes(cause);
}

function notedExpiry({ notes }: LedSubscription): number {
  const note = notes.get(EXPIRED_NOTE);
  return note === undefined ? -Infinity : Number(Buffer.from(note).toString());
}

const stateOf = ({ cause, forwardCause }: FinishedRun): FinishedState => finishedState(forwardCause ?? cause);

export class LedHistory implements PartitionHistory {
  readonly #leader: HistoryHost;
  /** Replays take turns. A turn ends with the append, so that their batches share a commit. */
  #replays: Promise<unknown> = Promise.resolve();
  /** The last batch that a replay has appended. It is acknowledged once it is committed and indexed. */
  #replayed: { readonly end: number; readonly outcome: Promise<ProduceOutcome> } | null = null;
  readonly #erasures = new Set<{ readonly end: number; advancedAt: number }>();
  /** By run and group, oldest first. */
  readonly #eraseRuns = new Map<string, Promise<EraseOutcome | null>>();
  #sweep = { end: 0, startedAt: -Infinity };

  constructor(leader: HistoryHost) {
    this.#leader = leader;
  }

  /** While a queue's history is being erased, the reclaimer has to move the log start up to here. Otherwise 0. */
  get erasedEnd(): number {
    return Math.max(0, ...[...this.#erasures].map(({ end }) => end));
  }

  /**
   * Up to where the reclaimer copies what is unfinished while the history holds the log start. Left in place, each old message would
   * hold its segment for another `queue.history` when it finishes. One sweep per `queue.history` keeps copies from being copied again.
   */
  sweepEnd(closedEnd: number): number {
    const now = longNow(this.#leader.clock);
    const historyMs = this.#leader.subscriptions()[0]?.policy.historyMs ?? 0;
    if (now - this.#sweep.startedAt > historyMs) this.#sweep = { end: closedEnd, startedAt: now };
    return this.#sweep.end;
  }

  newestTime(group: string): number | null {
    return this.#with(this.#leader.subscription(group), (history) => history.before(END)?.finishedAt ?? 0);
  }

  async list(
    group: string,
    filter: HistoryFilter,
    before: HistoryPosition,
    max: number,
    bytesMax: number,
  ): Promise<HistoryPage | null> {
    const subscription = this.#leader.subscription(group);
    const candidates: Candidate[] = [];
    let rest: HistoryPosition | null = before.time > filter.to ? { time: filter.to + 1, offset: 0 } : before;
    const isScanned = this.#with(subscription, (history, keptFrom, isKept) => {
      for (let runs = 0; rest !== null && runs < SCAN_RUNS_MAX && candidates.length < max; runs += 1) {
        const run = history.before(rest);
        if (run === null || run.finishedAt < Math.max(filter.from, keptFrom)) rest = null;
        else if (!isKept(run) || !matches(run, filter)) rest = { time: run.finishedAt, offset: run.first };
        else {
          const first = Math.max(run.first, run.last - (max - candidates.length) + 1);
          for (let offset = run.last; offset >= first; offset -= 1) candidates.push([offset, run]);
          rest = { time: run.finishedAt, offset: first };
        }
      }
      return true;
    });
    const read = isScanned === null ? null : await this.#read(candidates, bytesMax);
    if (read === null || subscription?.closed !== false) return null;
    const last = read.isCut ? read.messages.at(-1) : undefined;
    return {
      messages: read.messages,
      rest: last === undefined ? rest : { time: last.finishedAt, offset: last.record.offset },
    };
  }

  async find(group: string, offsets: readonly number[], bytesMax: number): Promise<HistoryRead | null> {
    const candidates = this.#with(this.#leader.subscription(group), (history, _keptFrom, isKept) =>
      offsets.flatMap((offset): Candidate[] => {
        const run = history.at(offset);
        return run !== null && isKept(run) ? [[offset, run]] : [];
      }),
    );
    if (candidates?.length === 0) return { messages: [], isCut: false };
    const read = candidates && (await this.#read(candidates, bytesMax));
    return read !== null && (await this.#leader.commit()) ? read : null;
  }

  runs(group: string, state: FinishedState, before: HistoryPosition, count: number): EndedPage | null {
    const subscription = this.#leader.subscription(group);
    const purgedTime = subscription === null ? 0 : purgedBefore(subscription, state);
    return this.#with(subscription, (history, keptFrom, isKept) => {
      const runs: FinishedRun[] = [];
      let [rest, left] = [before, count];
      for (let steps = 0; steps < SCAN_RUNS_MAX && left > 0; steps += 1) {
        const run = history.before(rest);
        if (run === null || run.finishedAt < Math.max(keptFrom, purgedTime)) return { runs, next: null };
        rest = { time: run.finishedAt, offset: run.first };
        if (stateOf(run) !== state || !isKept(run)) continue;
        runs.push(run);
        left -= run.last - run.first + 1;
      }
      return { runs, next: [rest.time, rest.offset] };
    });
  }

  purge(group: string, state: FinishedState, time: number): Promise<boolean> {
    const leader = this.#leader;
    const subscription = leader.subscription(group);
    const newest = this.newestTime(group);
    if (subscription === null || newest === null) return Promise.resolve(false);
    leader.useFloor();
    subscription.putNote(...purgedNote(subscription, state, [time, leader.partition.logEnd]));
    // What is purged in every state expires now, which frees its space.
    const expiry = Math.min(newest + 1, ...FINISHED_STATES.map((each) => purgedBefore(subscription, each)));
    if (expiry > Math.max(1, notedExpiry(subscription))) subscription.putNote(EXPIRED_NOTE, Buffer.from(`${expiry}`));
    return subscription.commit();
  }

  replay(group: string, range: ReplayRange, copy: Copier): Promise<ReplayOutcome | null> {
    const [previous, turn] = [this.#replays, Promise.withResolvers<void>()];
    this.#replays = turn.promise;
    return previous.then(() => this.#replay(group, range, copy, turn.resolve)).finally(turn.resolve);
  }

  hasExpired(): boolean {
    return this.#leader
      .subscriptions()
      .some((each) => this.#with(each, ({ oldestTime }, keptFrom) => oldestTime < keptFrom) === true);
  }

  /** Call it before and after a change of the policy, so that a longer `queue.history` does not bring back what has expired. */
  noteExpired(subscription: LedSubscription): void {
    const time = this.#with(subscription, (history, keptFrom) =>
      history.oldestTime < keptFrom ? Math.min(keptFrom, (history.before(END)?.finishedAt ?? 0) + 1) : null,
    );
    if (time !== null && time > notedExpiry(subscription)) subscription.putNote(EXPIRED_NOTE, Buffer.from(`${time}`));
  }

  async expire(): Promise<void> {
    for (const subscription of this.#leader.subscriptions())
      await this.#forget(subscription, this.#keptFrom(subscription));
  }

  /** Forgets every message that the history has now. */
  async forgetAll(group: string): Promise<boolean> {
    const newest = this.newestTime(group);
    return newest !== null && this.#forget(this.#leader.subscription(group), newest + 1);
  }

  async erase(group: string, waitMs = ERASE_WAIT_MS): Promise<EraseOutcome | null> {
    const leader = this.#leader;
    const { partition, clock } = leader;
    leader.useFloor();
    if (!(await this.forgetAll(group)) || !(await leader.confirmLeadership(leader.subscription(group)?.id)))
      return null;
    if (partition.settings.queue !== 'queue') return 'erased';
    const erasure = { end: partition.logEnd, advancedAt: clock.now() };
    if (leader.closed || !leader.markErasure()) return null;
    const isErased = (): boolean => (partition.lowWatermark() ?? -1) >= erasure.end;
    this.#erasures.add(erasure);
    while (!leader.closed && !isErased() && clock.now() < erasure.advancedAt + waitMs) {
      // A turn makes the reclaimer check again.
      leader.schedule();
      await sleep(clock, ERASE_POLL_MS);
    }
    this.#erasures.delete(erasure);
    if (leader.closed) return null;
    return isErased() ? 'erased' : 'held';
  }

  async eraseStep(group: string, run: string): Promise<EraseOutcome | 'running' | null> {
    const [runs, key] = [this.#eraseRuns, `${run} ${group}`];
    const erasing = runs.get(key) ?? this.erase(group);
    const [oldest = key] = runs.set(key, erasing).keys();
    if (runs.size > ERASE_RUNS_MAX) runs.delete(oldest);
    const outcome = await new Promise<EraseOutcome | 'running' | null>((resolve, reject) => {
      const timer = this.#leader.clock.setTimer(ERASE_STEP, () => resolve('running'));
      erasing.finally(() => timer.cancel()).then(resolve, reject);
    });
    if (outcome === null) runs.delete(key);
    return outcome;
  }

  /** The reclaimer passes the result of each of its steps towards {@link erasedEnd} through this. */
  readonly onEraseStep = (hasAdvanced: boolean): boolean => {
    if (hasAdvanced) for (const erasure of this.#erasures) erasure.advancedAt = this.#leader.clock.now();
    return hasAdvanced;
  };

  /** Messages that were finished before this time are expired, even if their rows are still there. */
  #keptFrom(subscription: LedSubscription): number {
    const { historyMs = 0 } = subscription.policy;
    return historyMs === 0 ? Infinity : Math.max(this.#leader.clock.wallNow() - historyMs, notedExpiry(subscription));
  }

  #with<T>(
    subscription: LedSubscription | null,
    use: (history: History, keptFrom: number, isKept: IsKept) => T,
  ): T | null {
    if (subscription === null || subscription.closed) return null;
    const keptFrom = this.#keptFrom(subscription);
    // On a topic with subscriptions, retention may have deleted the records.
    const isKept: IsKept = (run) =>
      run.finishedAt >= keptFrom &&
      run.location >= this.#leader.partition.localStart &&
      !isPurged(subscription, stateOf(run), run.first, run.finishedAt);
    return unlessDamaged<T | null>(
      () => use(subscription.stored.state.history, keptFrom, isKept),
      (error) => {
        this.#leader.onDamage(error);
        return null;
      },
    );
  }

  /** Forgets the messages that were finished before `time`, in several commits. */
  async #forget(subscription: LedSubscription | null, time: number): Promise<boolean> {
    const leader = this.#leader;
    for (;;) {
      const step = this.#with(subscription, (history) => {
        if (subscription?.notes.has(EXPIRED_NOTE) === true && history.oldestTime >= notedExpiry(subscription))
          subscription.putNote(EXPIRED_NOTE, null);
        const upTo = history.oldest(time, FORGET_RUNS_MAX);
        if (upTo === null || subscription === null) return 'done';
        const entry: ControlEntry = { kind: 'forget', id: subscription.id, ...upTo };
        // The entry has to follow the changes that added the messages.
        if (!leader.flush() || !leader.append([entry])) return null;
        applyEntry(subscription.stored, entry, 0);
        return 'appended';
      });
      if (step !== 'appended') return step === 'done';
      if (!(await leader.commit())) return false;
    }
  }

  /** `isCut`: it stopped at `bytesMax`. Leaves out what has been deleted from the log meanwhile. */
  async #read(candidates: readonly Candidate[], bytesMax: number): Promise<HistoryRead | null> {
    const { reader, partition, memory, clock } = this.#leader;
    const reservation = await memory.reserve(0, Math.min(bytesMax, memory.shareMax));
    const held = new HeldMessages<FinishedMessage & { batch: Uint8Array }>();
    let bytes = 0;
    let isCut = false;
    try {
      for (const [offset, { location: base, cause, attempts, finishedAt, dueAt, runMs, forwardCause }] of candidates) {
        const found = reader.cached(base, offset) ?? (await reader.find(base, offset));
        if (base < partition.localStart) continue;
        if (found === null) return null;
        const { record, batch } = found;
        bytes += payloadBytes(record);
        isCut = bytes > bytesMax && held.length > 0;
        if (isCut) break;
        held.add({ cause, attempts, finishedAt, dueAt, runMs, forwardCause, record, batch: batch.bytes }, found);
        if (held.bytes > reservation.bytes) reservation.resize(held.bytes);
      }
      return { messages: held.finish().map(({ batch: _batch, ...message }) => message), isCut };
    } finally {
      clock.defer(reservation.release);
    }
  }

  /** Adds the next messages of the range to `candidates`. Returns where to continue; the end of the range if nothing is left. */
  #scan(history: History, isKept: IsKept, range: ReplayRange, candidates: Candidate[]): number {
    const { end, max, offsets } = range;
    let next = range.start;
    for (let runs = 0; runs < SCAN_RUNS_MAX && candidates.length < max; runs += 1) {
      const wanted = offsets === null ? next : (offsets.find((offset) => offset >= next) ?? end);
      const run = wanted < end ? history.from(wanted) : null;
      if (run === null || run.first >= end) return end;
      const first = Math.max(wanted, run.first);
      const last = Math.min(offsets === null ? run.last : wanted, end - 1);
      if (!isKept(run) || !matches(run, range) || first > last) next = last + 1;
      else for (next = first; next <= last && candidates.length < max; next += 1) candidates.push([next, run]);
    }
    return next;
  }

  /** The state has to reflect the batches of earlier replays. Its own commit then covers them, but a dry run has none. */
  async #replay(group: string, range: ReplayRange, copy: Copier, endTurn: () => void): Promise<ReplayOutcome | null> {
    const leader = this.#leader;
    const isBehind = (): boolean => leader.state.applied < (this.#replayed?.end ?? 0);
    if (range.dryRun || isBehind()) await this.#replayed?.outcome;
    if (isBehind()) return null;
    const subscription = leader.subscription(group);
    const candidates: Candidate[] = [];
    const scanned = this.#with(subscription, (history, _keptFrom, isKept) =>
      this.#scan(history, isKept, range, candidates),
    );
    // The copies have to follow the changes that finished their originals.
    if (subscription === null || scanned === null || !leader.flush()) return null;
    const read = await this.#read(candidates, REPLAY_BYTES_MAX);
    if (read === null) return null;
    const copies = read.messages.flatMap((message): Copy[] => {
      const record = copy(message);
      return record === null ? [] : [[message.record.offset, record]];
    });
    let next = read.isCut ? (read.messages.at(-1)?.record.offset ?? 0) + 1 : scanned;
    const earlier = this.#replayedBefore(subscription, range);
    if (earlier === null) return null;
    if (copies.length > 0 && !range.dryRun) {
      const append = (): Promise<ProduceOutcome> => {
        this.#noteStep(subscription, range, earlier, copies);
        return this.#append(subscription, copies, endTurn);
      };
      let outcome = await append();
      while (outcome.kind === 'queue-full' && outcome.fit?.fits === true) {
        next = copies.splice(outcome.fit.count)[0]?.[0] ?? next;
        outcome = await append();
      }
      if (outcome.kind !== 'acknowledged') return outcome;
    } else if (!range.dryRun) {
      endTurn();
      if (!(await leader.confirmLeadership(subscription.id))) return null;
    }
    const examined = read.messages.filter(({ record }) => record.offset < next).length;
    return {
      kind: 'replayed',
      replayed: earlier + copies.length,
      skipped: examined - copies.length,
      next: next < range.end ? next : null,
    };
  }

  /** What earlier attempts at this step have replayed. The last batch counts if its first original has left the history. */
  #replayedBefore(subscription: LedSubscription, { run, start, dryRun }: ReplayRange): number | null {
    const noted = dryRun ? null : notedProgress(subscription, `${run}`);
    const [notedStart, earlier = 0, count = 0, first = 0] = noted ?? [];
    if (notedStart !== start) return 0;
    return this.#with(subscription, (history) => earlier + (history.at(first) === null ? count : 0));
  }

  /** The note precedes the batch in the log, so no leader has the batch without it. A late attempt leaves its successor's note. */
  #noteStep(
    subscription: LedSubscription,
    { run, start }: ReplayRange,
    earlier: number,
    copies: readonly Copy[],
  ): void {
    if ((notedProgress(subscription, `${run}`)?.[0] ?? 0) > start) return;
    noteProgress(
      subscription,
      `${run}`,
      [start, earlier, copies.length, copies[0]?.[0] ?? 0],
      this.#leader.clock.wallNow(),
    );
    this.#leader.flush();
  }

  /** Like a client's publish, it is refused by a length limit, a seal and a disk that is almost full. */
  #append(subscription: LedSubscription, copies: readonly Copy[], onAppended: () => void): Promise<ProduceOutcome> {
    const { partition, clock } = this.#leader;
    const timestamp = Math.floor(clock.wallNow());
    const built = buildReplayBatch(copies.map(([, record]) => ({ ...record, timestamp })));
    const batch = Buffer.from(built.buffer, built.byteOffset, built.length);
    const admission = {
      kind: 'admitted',
      batch,
      offsets: copies.length,
      producer: null,
      logAppendTime: timestamp,
    } as const;
    const isWithdrawn = (): boolean =>
      this.#with(subscription, (history) => copies.every(([offset]) => history.at(offset) !== null)) !== true;
    const { promise: outcome, resolve } = Promise.withResolvers<ProduceOutcome>();
    const propose = (admitted: ProposedBatch): ProposeResult => {
      const proposed = partition.replica.propose([admitted]);
      if (proposed.kind !== 'appended') return proposed;
      this.#replayed = { end: proposed.end, outcome };
      onAppended();
      return proposed;
    };
    partition.produce(
      batch,
      'all',
      { internal: false, version: PRODUCE_VERSION, isVerified: true, admission, isWithdrawn, propose },
      resolve,
    );
    return outcome;
  }
}
