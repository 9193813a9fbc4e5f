/**
 * A subscription at its leader: connects the state machine to the log, and hands out messages once their acquisition is
 * committed. After `close` it runs on an empty machine, so late calls find nothing and change nothing.
 */
import type { RecordHeader } from '../../../../storage/batch/index.ts';
import { eventTime, SMALL_WRITE_BYTES, Scheduler } from '../../../../storage/index.ts';
import { BATCH_HEADER_SIZE } from '../../../../storage/batch/index.ts';
import type { Clock, WorkBudget } from '../../../../storage/index.ts';
import { compileSqlFilter, compileTagFilter, Discards, filterHeaders, readForwardId } from '../../../message/index.ts';
import type { FinishedState, JobLabel } from '../../../message/index.ts';
import type { Partition } from '../../../partition/index.ts';
import { sleep } from '../../../platform/ports/index.ts';
import { SubscriptionFlow } from '../flow/index.ts';
import { unlessDamaged } from '../index-store/index.ts';
import type { IndexDamaged } from '../index-store/index.ts';
import { CAUSE_CODES, hashOf, linePage, SetMap, SubscriptionMachine, SubscriptionState } from '../machine/index.ts';
import type {
  Cause,
  Change,
  ForwardCause,
  Grant,
  Head,
  HeaderTest,
  MachineConsumer,
  MessageInfo,
  MessageState,
  OffsetPage,
  Outcome,
  PagedState,
  PagePosition,
  Receipt,
  ReturningMessage,
  Settlement,
  SettleRun,
  SubscriptionPolicy,
  SubscriptionStats,
} from '../machine/index.ts';
import { longNow } from '../../../platform/ports/index.ts';
import { Announcements } from './announcements.ts';
import type { Consumer, ConsumerOptions, Delivery, PeekedMessage, Subscription } from './api.ts';
import { BulkRuns, WAITING } from './bulk-runs.ts';
import type { BulkHost } from './bulk-runs.ts';
import type { ControlEntry } from './control-record.ts';
import type { DeliveryMemory, Reservation } from './delivery-memory.ts';
import { DeliveryPipeline } from './delivery-pipeline.ts';
import type { Loaded } from './delivery-pipeline.ts';
import { DiscardCounter } from './discard-counter.ts';
import { FailedParents } from './failed-parents.ts';
import { HeldMessages, MESSAGE_HEAP_BYTES } from './held-messages.ts';
import { JobLabels } from './job-labels.ts';
import { removeFinished } from './job-removal.ts';
import { LedEvents } from './led-events.ts';
import { LedWaits } from './led-waits.ts';
import { PREFETCH_RANGES } from './message-reader.ts';
import type { Found, MessageReader } from './message-reader.ts';
import { applyEntry } from './partition-state.ts';
import type { StoredSubscription } from './partition-state.ts';
import { hasLevel10 } from './policy.ts';
import { PreparedSettlements } from './prepared-settlements.ts';
import { salvagedEnd } from './queue-gaps.ts';
import type { GapRange } from './queue-gaps.ts';
import type { LockAccount } from './lock-account.ts';
import { ReportReader } from './report-reader.ts';
import type { EndedPage, JobQuery, JobStatus } from './job-status.ts';
import { ReportWriter } from './report-writer.ts';
import { linkAllowance } from '../../../replication/rpc/index.ts';

/** What a subscription needs from the partition's leader. */
export interface SubscriptionHost {
  readonly partition: Partition;
  readonly state: BulkHost['leader']['state'] & {
    readonly gaps: readonly GapRange[];
    readonly notes: ReadonlyMap<string, Uint8Array>;
  };
  /** See `PartitionState`. */
  readonly isWithinBatch: boolean;
  readonly clock: Clock;
  readonly term: number;
  readonly reader: MessageReader;
  readonly memory: DeliveryMemory;
  /** Asks for a turn. */
  schedule(): void;
  /** Runs a turn now. */
  runTurn(): void;
  wakeAfter(delayMs: number): void;
  /** Indexes now what waits for its slice. It may close the subscription. */
  catchUp(): void;
  /** Drops a batch below `end` that no replica has, and that so never gets the verdict on its ids. */
  dropUndecidable(end: number): void;
  /** Whether all replicas have answered that they lack this batch. */
  isLost(location: number, isForGood: boolean): boolean;
  commit(mayLinger?: boolean): Promise<boolean>;
  /** Like `commit`, but the record waits for the node's next round. */
  commitUnawaited(): Promise<boolean>;
  /** Ends that wait. */
  expedite(): void;
  /** Appends everything decided so far. False if the log takes no writes. */
  flush(): boolean;
  /** Appends one record at once. */
  append(entries: readonly ControlEntry[]): boolean;
  /** Lets the following records use the floor of the disk reserve. */
  useFloor(): void;
  /** Like `commit`, but appends a record even if nothing has changed. */
  confirmLeadership(id: number): Promise<boolean>;
  onDamage(error: IndexDamaged): void;
}

/** How long a new leader expires and drops nothing while waiting consumers attach. A new queue only puts off expiry. */
const REATTACH_MS = 2000;
const FIRST_ATTACH_MS = 100;
const SPACE_POLL_MS = 1000;
const REVOCABLE: readonly MessageState[] = [...WAITING, 'acquired'];

function filterOf({ tagFilter, sqlFilter }: SubscriptionPolicy): HeaderTest | null {
  const filters = [
    tagFilter === null ? null : compileTagFilter(tagFilter),
    sqlFilter === null ? null : compileSqlFilter(sqlFilter),
  ].filter((filter) => filter?.kind === 'filter');
  return filters.length === 0 ? null : (headers) => filters.every((filter) => filter.matches(headers));
}

const prefixOf = (holder: string): string => holder.slice(0, holder.indexOf('.') + 1);

const URGENT_RETRY_MS = 10;

export class LedSubscription implements Subscription {
  readonly stored: StoredSubscription;
  readonly flow: SubscriptionFlow;
  readonly prepared: PreparedSettlements;
  readonly bulk: BulkRuns;
  readonly waits: LedWaits;
  readonly events: LedEvents;
  readonly discards: DiscardCounter;
  readonly #host: SubscriptionHost;
  readonly #consumers = new Map<string, { readonly state: MachineConsumer; readonly options: ConsumerOptions }>();
  /** Holders, by {@link prefixOf}. */
  readonly #holders = new SetMap<string, string>();
  readonly #announcements: Announcements;
  readonly #watchers = new Set<() => void>();
  readonly #pipeline: DeliveryPipeline;
  readonly #reportWriter: ReportWriter;
  readonly #reportReader: ReportReader;
  readonly #labels: JobLabels;
  readonly #failedParents: FailedParents;
  #machine: SubscriptionMachine;
  #noteEntries: ControlEntry[] = [];
  /** A batch that is being read for a filter or selector. */
  #loading: Promise<unknown> | null = null;
  /** What watchers were last told about. */
  #seen: readonly unknown[] = [];
  #changed = false;
  /** No message was ready after the last pushes. */
  #wasDrained = false;
  /** Its due and expired messages count as one more client. */
  #sweeps: WorkBudget | null = null;
  #locks: LockAccount | null = null;
  #closed = false;

  constructor(host: SubscriptionHost, stored: StoredSubscription, policy: SubscriptionPolicy) {
    this.#host = host;
    this.stored = stored;
    this.events = new LedEvents(this, host);
    this.#labels = new JobLabels(host, stored.state);
    this.#failedParents = this.#newFailedParents(host);
    this.discards = new DiscardCounter(Discards.of(host.clock), stored.state);
    this.#announcements = new Announcements(host.clock, () => this.#wakeWatchers());
    this.bulk = new BulkRuns({ leader: host, subscription: this, change: (action) => this.#change(action) });
    this.#pipeline = new DeliveryPipeline({
      reader: host.reader,
      memory: host.memory,
      budget: Scheduler.of(host.clock).replication,
      commit: () => this.commit(),
      schedule: () => host.schedule(),
      isClosed: () => this.#closed,
      holds: (offset, token) => this.#machine.holds(offset, token),
      locate: (offset) => this.#locate(offset),
      mayAddHeaders: () => !this.waits.isEmpty,
      addedHeaders: (offset) => this.waits.headers(offset),
      giveBack: (receipts, delayMs) =>
        void this.#change((machine) => machine.settle(receipts, { kind: 'return', delayMs })),
      onSent: (grants) => (this.#machine.onSent(grants) ? host.wakeAfter(this.#machine.nextLockMs) : undefined),
    });
    const allowanceMs = linkAllowance(host.partition.replica.core.config);
    this.flow = new SubscriptionFlow({
      allowanceMs,
      partition: host.partition,
      term: host.term,
      clock: host.clock,
      notes: stored.notes,
      putNote: (key, value) => this.putNote(key, value),
      commit: (mayLinger) => this.commit(mayLinger),
      schedule: () => host.schedule(),
      wake: () => this.#wakeWatchers(),
    });
    this.#machine = this.#newMachine(stored.state, policy);
    this.#reportWriter = new ReportWriter(
      {
        clock: host.clock,
        labels: this.#labels,
        policy: () => this.policy,
        hasListeners: () => this.events.hasListeners,
      },
      stored,
    );
    this.#reportReader = new ReportReader(host, stored);
    this.#machine.observe(this.#reportWriter);
    this.waits = new LedWaits({
      leader: host,
      stored,
      writer: this.#reportWriter,
      machine: this.#machine,
      onFailed: (failed) => (hasLevel10(this.policy) ? this.#failedParents.add(failed) : undefined),
    });
    this.prepared = new PreparedSettlements({
      notes: stored.notes,
      machine: this.#machine,
      finish: (key, runs) => this.finishPrepared(key, runs),
    });
    this.configure(policy);
    const hadConsumers = (stored.state.totals.events[CAUSE_CODES.delivered] ?? 0) > 0;
    const reattachMs = hadConsumers ? Math.min(policy.graceMs, REATTACH_MS + allowanceMs) : 0;
    this.#machine.awaitConsumers(Math.max(reattachMs, FIRST_ATTACH_MS), reattachMs);
  }

  /** For checkers. */
  inconsistency(): string | null {
    return this.#machine.inconsistency() ?? this.prepared.inconsistency();
  }

  get partition(): Partition {
    return this.#host.partition;
  }
  get group(): string {
    return this.stored.group;
  }
  get id(): number {
    return this.stored.id;
  }
  get policy(): SubscriptionPolicy {
    return this.#machine.policy;
  }
  get closed(): boolean {
    return this.#closed;
  }
  get notes(): ReadonlyMap<string, Uint8Array> {
    return this.stored.notes;
  }

  /** They should be appended before more are added. */
  get hasManyReports(): boolean {
    return this.#reportWriter.isFull;
  }

  get acksMayWait(): boolean {
    const { policy, state, hasPriorities } = this.#machine;
    const { order, limits, inFlightMax, ttlMs, lengthMax, bytesMax } = policy;
    // Late credit would let messages expire or overflow, or send them to a consumer of a lower priority.
    const dependsOnCredit = hasPriorities || ttlMs !== null || lengthMax !== null || bytesMax !== null;
    return order === 'none' && limits === undefined && !dependsOnCredit && 2 * state.count('acquired') < inFlightMax;
  }

  commitAcks(): void {
    this.#host.expedite();
    this.#host.schedule();
  }

  attach(options: ConsumerOptions): Consumer {
    const earlier = this.#consumers.get(options.holder);
    const state = this.#change((machine) => machine.attach(options));
    if (this.#closed) this.#host.clock.defer(() => options.onClosed?.('not-leader'));
    else this.#consumers.set(options.holder, { state, options });
    if (!this.#closed) this.#holders.add(prefixOf(options.holder), options.holder);
    earlier?.options.onClosed?.('replaced');
    const setCredit = (credit: number): void => this.#change((machine) => machine.setCredit(state, credit));
    let drains = 0;
    return {
      holder: options.holder,
      lost: state.lost,
      get credit() {
        return state.credit;
      },
      get heldCount() {
        return state.heldCount;
      },
      held: () => this.#machine.held(state),
      watch: (announce) => this.#announcements.watch(this.#machine, state, announce),
      addCredit: (count) => setCredit(state.credit + count),
      drainCredit: () => {
        const { credit } = state;
        drains += 1;
        setCredit(0);
        return credit;
      },
      setPrefetch: (prefetch) => {
        state.prefetch = prefetch;
        this.#host.schedule();
      },
      setStatus: (status) => {
        // Consumers of a lower priority or on standby may have been waiting for this one, and this one for other messages.
        const { skipsSuspects, sharesUpTo, isCancelled } = state.status;
        const hasOtherMessages = status.skipsSuspects !== skipsSuspects || status.sharesUpTo !== sharesUpTo;
        this.#changed ||= this.#machine.hasPriorities || hasOtherMessages || status.isCancelled !== isCancelled;
        this.#change((machine) => machine.setStatus(state, status));
      },
      adopt: (receipts) => this.#change((machine) => machine.adopt(state, receipts)),
      head: () => this.#head(state),
      take: (count, bytesMax = Infinity, acceptsSuspect = false) =>
        this.#take(state, options, { count, bytesMax, acceptsSuspect }, () => drains),
      takeOffset: (offset) => this.#takeOffset(state, options, offset),
      releaseClosed: (deliveries) => this.#change((machine) => machine.releaseClosed(state, deliveries)),
      detach: (held, settling) => {
        if (this.#consumers.get(options.holder)?.state === state) {
          this.#consumers.delete(options.holder);
          this.#holders.delete(prefixOf(options.holder), options.holder);
        }
        this.#change((machine) => machine.detach(state, held, settling));
      },
    };
  }

  countHolders(exceptPrefix?: string): number {
    return this.#consumers.size - (exceptPrefix === undefined ? 0 : this.#holders.get(exceptPrefix).size);
  }

  activeHolder(): string | null {
    return this.#machine.activeHolder;
  }

  settle(receipts: readonly Receipt[], settlement: Settlement): Promise<readonly Outcome[] | null> {
    const writer = this.#reportWriter;
    const hasReports = receipts.some(({ report }) => report !== undefined);
    if (hasReports && writer.isFull && !this.#host.flush()) return Promise.resolve(null);
    const outcomes = this.#change((machine) => writer.settle(machine, receipts, settlement));
    if (hasReports && settlement.kind === 'ack' && !this.#addLateResults(receipts, outcomes))
      return Promise.resolve(null);
    if (hasReports && writer.isFull) this.#host.flush();
    if (settlement.kind !== 'ack') return this.#reported(outcomes);
    if (settlement.isUnawaited === true && outcomes.every((outcome) => outcome === 'ok'))
      return this.#host.commitUnawaited().then((isCommitted) => (isCommitted ? outcomes : null));
    return this.#reported(outcomes, settlement.mayLinger === true);
  }

  /** What settling would give. Null: the message waits for the outcome of a transaction. */
  check({ offset, token }: Receipt): Outcome | null {
    if (this.#machine.holds(offset, token)) return this.#machine.isPinned(offset) ? null : 'ok';
    return this.info(offset) === null ? 'finished' : 'stale';
  }

  extendLocks(runs: readonly SettleRun[], durationMs: number): void {
    for (const { receipts } of runs) this.#machine.extendLocks(receipts, durationMs);
  }

  /** All changes go into one record. */
  settleRuns(runs: readonly SettleRun[]): void {
    for (const { receipts, settlement } of runs)
      this.#change((machine) => this.#reportWriter.settle(machine, receipts, settlement));
  }

  /** Applies the runs and deletes their note, in one record. */
  finishPrepared(key: string, runs: readonly SettleRun[]): void {
    this.settleRuns(runs);
    this.putNote(key, null);
    void this.commit();
    if (this.hasManyReports) this.#host.flush();
  }

  delete(offsets: readonly number[], states = REVOCABLE): Promise<readonly Outcome[] | null> {
    const from = states.filter((state) => REVOCABLE.includes(state));
    return this.#reported(this.#change((machine) => machine.move(offsets, from, 'done', 'deleted')));
  }

  /** Finishes those that its filter would skip at their delivery. False if it is no longer the leader. */
  async finishFiltered(offsets: readonly number[]): Promise<boolean> {
    const filter = filterOf(this.policy);
    const skipped: number[] = [];
    for (const offset of offsets) {
      const found = await this.#locate(offset);
      if (found !== null && filter?.(filterHeaders(found.record)) === false) skipped.push(offset);
    }
    this.#change((machine) => machine.move(skipped, ['ready', 'delayed'], 'done', 'filtered'));
    return this.commit();
  }

  kickOffsets(offsets: readonly number[]): Promise<readonly Outcome[] | null> {
    return this.#reported(this.#change((machine) => machine.move(offsets, ['buried', 'delayed'], 'ready', 'kicked')));
  }

  postpone(offsets: readonly number[], delayMs: number): Promise<readonly Outcome[] | null> {
    const from = ['ready', 'delayed', 'acquired'] as const;
    const dueAt = Math.ceil(eventTime(this.#host.clock).wallNow()) + delayMs;
    return this.#reported(this.#change((machine) => machine.move(offsets, from, 'delayed', 'returned', dueAt)));
  }

  get purgedCount(): number {
    return this.#machine.state.totals.events[CAUSE_CODES.purged] ?? 0;
  }

  /** Finishes the messages below `end` that are in `states`, in several commits. */
  discard(end: number, states: readonly MessageState[], cause: Cause): Promise<number | null> {
    return this.bulk.discard(
      end,
      states.filter((state) => REVOCABLE.includes(state)),
      cause,
    );
  }

  pause(durationMs: number): void {
    this.#change((machine) => machine.pause(durationMs));
  }

  head(): Head | null {
    return this.#run((machine) => machine.head());
  }
  stats(): SubscriptionStats {
    const stats = this.#run((machine) => machine.stats());
    return this.stored.start < salvagedEnd(this.#host.state.notes) ? { ...stats, hasLoss: true } : stats;
  }
  returning(): readonly ReturningMessage[] {
    return this.#run((machine) => machine.returning());
  }
  info(offset: number): MessageInfo | null {
    return this.#run((machine) => machine.info(offset));
  }
  storedBytes(offset: number): number {
    return this.#run(({ state }) => state.at(offset)?.size ?? 0);
  }
  readyBytes(): number {
    return this.#machine.state.bytes(['ready']);
  }
  next(state: MessageState, count: number): readonly MessageInfo[] {
    return this.#run((machine) => machine.next(state, count));
  }
  list(state: MessageState | null, from: number, count: number): readonly MessageInfo[] {
    return this.#run((machine) => machine.list(state, from, count));
  }
  page(name: PagedState, from: PagePosition, count: number): OffsetPage {
    return this.#run(({ state, policy }) =>
      linePage(state, name, from, count, policy.order !== 'none' || policy.concurrencyPerKey !== undefined),
    );
  }
  outcomes(state: FinishedState, before: number, count: number): Promise<EndedPage | null> {
    return this.#host.flush() ? this.#reportReader.outcomes(state, before, count) : Promise.resolve(null);
  }

  async peek(offsets: readonly number[], bytesMax = Infinity): Promise<readonly PeekedMessage[] | null> {
    if (this.#reportWriter.hasUnwrittenErrors && !(await this.commit())) return null;
    const size = offsets[0] === undefined ? 0 : this.storedBytes(offsets[0]);
    const expected = Math.min(bytesMax, offsets.length * (size + MESSAGE_HEAP_BYTES));
    const reserving = this.#host.memory.reserve(size, Math.max(size, expected));
    const reservation = reserving instanceof Promise ? await reserving : reserving;
    try {
      return await this.#peek(offsets, bytesMax, reservation);
    } finally {
      this.#host.clock.defer(reservation.release);
    }
  }

  async forwardedFrom(offset: number): Promise<string | null> {
    const base = this.info(offset) === null ? undefined : this.#run(({ state }) => state.at(offset)?.location);
    // The whole batch, because only its first record has the source.
    const batch = base === undefined ? undefined : (await this.#host.reader.read(base))?.message(offset).batch;
    return batch && batch.bytes.length > BATCH_HEADER_SIZE
      ? (readForwardId(batch.bytes, batch.header)?.topicId ?? null)
      : null;
  }

  async #peek(offsets: readonly number[], bytesMax: number, reservation: Reservation): Promise<PeekedMessage[] | null> {
    const held = new HeldMessages<PeekedMessage>();
    let [bytes, prefetched] = [0, 0];
    for (const [index, offset] of offsets.entries()) {
      const located = this.#locate(offset);
      if (located instanceof Promise && index >= prefetched) {
        prefetched = index + PREFETCH_RANGES;
        this.#prefetch(offsets.slice(index, prefetched));
      }
      const found = located instanceof Promise ? await located : located;
      const failed = this.#reportReader.errors(offset);
      const errors = failed === null ? undefined : await failed;
      const info = this.info(offset);
      if (info === null) continue;
      if (found === null || errors === null) return null;
      const { record, batch } = found;
      bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0);
      if (errors !== undefined) bytes += JSON.stringify(errors).length;
      if (bytes > bytesMax && held.length > 0) break;
      held.add(Object.assign(info, { record, batch: batch.bytes, errors }), found);
      if (held.bytes > reservation.bytes) reservation.resize(held.bytes);
    }
    const messages = held.finish();
    reservation.onLoaded(held.bytes);
    // Only committed records are shown.
    const newest = messages.reduce((highest, { offset }) => Math.max(highest, offset), -1);
    if (newest >= this.partition.highWatermark) return this.#committed(messages);
    return this.#closed ? null : messages;
  }

  async jobs(query: JobQuery): Promise<readonly JobStatus[] | null> {
    await this.#reportReader.untilOutcome(query.offsets, query.waitMs ?? 0);
    const isIndexed = query.offsets.every(
      (offset) => offset < this.#host.state.applied || offset >= this.partition.logEnd,
    );
    const statuses = !this.#closed && isIndexed && this.#host.flush() ? await this.#reportReader.read(query) : null;
    if (statuses === null) return null;
    return statuses.some(({ state }) => state === 'unknown') ? this.#confirmed(statuses) : this.#committed(statuses);
  }

  labels(offsets: readonly number[]): Promise<readonly JobLabel[]> {
    return this.#labels.read(hasLevel10(this.policy) ? offsets : []);
  }

  removeFinished(offsets: readonly number[]): Promise<readonly Outcome[] | null> {
    return removeFinished(this.#host, this, offsets);
  }

  isDamaged(query: JobQuery): boolean {
    return this.#reportReader.isDamaged(query);
  }

  watch(listener: () => void): () => void {
    this.#watchers.add(listener);
    return () => void this.#watchers.delete(listener);
  }

  forward(offsets: readonly number[], cause: ForwardCause): Promise<readonly Outcome[] | null> {
    return this.#reported(this.#change((machine) => machine.move(offsets, REVOCABLE, 'forwarding', cause)));
  }

  takeForwarding(count: number): readonly MessageInfo[] {
    const taken = this.#run((machine) => machine.takeForwarding(count).flatMap((offset) => machine.info(offset) ?? []));
    if (taken.length > 0) this.#host.schedule();
    return taken;
  }

  rewindForwarding(): void {
    this.#machine.rewindForwarding();
  }
  park(offset: number, backlog: number): void {
    this.#change((machine) => machine.park(offset, backlog));
  }
  parked(backlog: number, from: number, count: number): readonly number[] {
    return this.#run((machine) => machine.parked(backlog, from, count));
  }
  backlogOf(offset: number): number | null {
    return this.#run((machine) => machine.backlogOf(offset));
  }

  settleForwarded(
    offsets: readonly number[],
    result: 'forwarded' | 'dropped' | 'refused',
  ): Promise<readonly Outcome[] | null> {
    const to = result === 'refused' ? 'buried' : 'done';
    return this.#committed(this.#change((machine) => machine.move(offsets, ['forwarding'], to, result)));
  }

  putNote(key: string, value: Uint8Array | null): void {
    if (this.#closed) return;
    const entry: ControlEntry = { kind: 'note', id: this.id, key, value };
    applyEntry(this.stored, entry, 0);
    this.#noteEntries.push(entry);
    this.#host.schedule();
  }

  commit(mayLinger = false): Promise<boolean> {
    return this.#closed ? Promise.resolve(false) : this.#host.commit(mayLinger);
  }

  configure(policy: SubscriptionPolicy): void {
    this.#machine.configure(policy, filterOf(policy));
    this.flow.configure(this.#machine);
    this.#changed = true;
  }

  /** Outdated runs have been rewritten, so consumers may now get messages that they had to pass over. */
  onReshaping(isComplete: boolean): void {
    if (isComplete) this.configure(this.policy);
    this.#changed ||= this.stored.state.outdated !== null;
  }

  /** Whether a publish of this size must be refused. */
  isFull(count: number, bytes: number): boolean {
    return this.policy.overflow === 'reject' && this.#machine.exceedsLimit(count, bytes);
  }

  /** Whether the values of outdated runs, which may not be counted yet, could leave no room for a publish of this size. */
  mayBeFull(bytes: number): boolean {
    const { state, policy } = this.#machine;
    if (state.outdated === null || policy.overflow !== 'reject') return false;
    return state.bytes(['ready', 'delayed']) + bytes > (policy.bytesMax ?? Infinity);
  }

  get isExpiring(): boolean {
    return this.#machine.isExpiring;
  }

  get isBacklogged(): boolean {
    return this.#run((machine) => machine.isBacklogged);
  }

  get waitingRoom(): number {
    return this.#machine.waitingRoom;
  }

  /** Whether its settlement waits for the outcome of a transaction. */
  isPinned(offset: number): boolean {
    return this.#machine.isPinned(offset);
  }

  /** Runs the timers and pushes messages. Returns the milliseconds until the next turn is needed. */
  turn(): number {
    this.prepared.turn();
    const machine = this.#machine;
    const deadlineMs = this.waits.turn();
    machine.tick();
    const spaceMs = this.#checkSpace();
    this.#limitLocks();
    this.flow.turn();
    // The rest of a batch may be more urgent than its start. A backlog does not wait for that, or senders could starve it.
    const awaitsBatch = this.#host.isWithinBatch && this.#wasDrained;
    this.#pipeline.push(
      machine.hasCredit && !awaitsBatch ? machine.nextSize() : null,
      (bytesMax, runsMax) => machine.dispatch(bytesMax, runsMax),
      (consumer, grants, loaded) => void this.#push(consumer, grants, loaded),
    );
    if (!awaitsBatch) this.#wasDrained = machine.state.count('ready') === 0;
    return Math.min(this.flow.turn(), machine.nextTickMs(), spaceMs, deadlineMs, this.#chargeLocks());
  }

  #limitLocks(): void {
    const machine = this.#machine;
    const count = machine.state.count('acquired');
    const locks = (this.#locks ??= this.#host.memory.lockAccount(this.partition.id.topic));
    locks.set(count);
    const { max } = locks;
    this.#changed ||= count >= machine.locksMax && count < max;
    machine.locksMax = max;
  }

  /** Returns when to look for room again, because nothing announces what other queues free. */
  #chargeLocks(): number {
    const { state, locksMax } = this.#machine;
    const count = state.count('acquired');
    this.#locks?.set(count);
    return count >= locksMax && state.count('ready') > 0 ? SPACE_POLL_MS : Infinity;
  }

  /** Results are payload. Refusing one would repeat its job, so the delivery waits instead. Returns when to check again. */
  #checkSpace(): number {
    const [machine, { replica }] = [this.#machine, this.partition];
    const use = (this.policy.resultsMs ?? 0) > 0 || this.stored.reports.hasWaitsOrClaims ? 'copy' : 'decision';
    const waits = replica.refusal(use, SMALL_WRITE_BYTES) !== null;
    this.#changed ||= waits !== machine.waitsForSpace;
    machine.waitsForSpace = waits;
    if (!waits || machine.state.count('ready') === 0) return Infinity;
    replica.log.space.noteWaiting('deliveries', Infinity, 3 * SPACE_POLL_MS);
    return SPACE_POLL_MS;
  }

  /** Moves what has to be replicated into `entries`. */
  drainEntries(entries: ControlEntry[]): void {
    this.#reportWriter.drain(entries);
    const changes = this.#machine.takeChanges();
    if (changes.length > 0) entries.push({ kind: 'changes', id: this.id, changes });
    if (changes.length > 0) this.#changed = true;
    for (const entry of this.#noteEntries) entries.push(entry);
    this.#noteEntries = [];
  }

  /** Call it before finishing messages without the machine, so that they get an outcome. */
  onFinishing(change: Change): void {
    this.#reportWriter.onFinishing(change);
  }

  /** Everything that was drained is in the log. */
  onWritten(): void {
    this.#reportWriter.onWritten();
  }

  /** Calls consumers and watchers back, at the end of a turn. */
  notify(): void {
    const machine = this.#machine;
    for (const [{ options }, receipts] of machine.takeRevoked())
      this.#consumers.get(options.holder)?.options.onRevoked?.(receipts);
    for (const { options } of machine.takeStalled()) this.#consumers.get(options.holder)?.options.onSuspect?.();
    const { state, pausedMs, consumerCount, takeTimeouts, backloggedPriority, awaitsUrgent, interrupted } = machine;
    const published = state.totals.events[CAUSE_CODES.published];
    const uncommitted = state.count('uncommitted');
    const seen = [published, uncommitted, pausedMs > 0, consumerCount, takeTimeouts, backloggedPriority, awaitsUrgent];
    if (!this.#changed && !interrupted && seen.every((value, at) => value === this.#seen[at])) return;
    this.#changed = false;
    this.#seen = seen;
    this.#run((current) => this.#announcements.round(current));
    for (const watcher of [...this.#watchers]) watcher();
  }

  close(reason: 'not-leader' | 'deleted'): void {
    if (this.#closed) return;
    this.#closed = true;
    this.discards.update();
    this.flow.close();
    this.#locks?.set(0);
    this.#announcements.stop();
    this.#pipeline.close();
    this.#reportReader.close();
    this.waits.close();
    this.events.close();
    this.#labels.close();
    this.#failedParents.close();
    this.stored.state.onReady = null;
    this.stored.state.onKeyed = null;
    this.#machine = this.#newMachine(SubscriptionState.inMemory(), this.policy);
    // Later, because the partition may be in the middle of a change.
    this.#host.clock.defer(() => {
      for (const { options } of [...this.#consumers.values()]) options.onClosed?.(reason);
      for (const watcher of [...this.#watchers]) watcher();
    });
  }

  /** Keeps the results of repeated acks whose messages were finished without an outcome. False if the log takes no writes. */
  #addLateResults(receipts: readonly Receipt[], outcomes: readonly Outcome[]): boolean {
    if (this.#closed || !outcomes.includes('finished')) return true;
    if (!this.#host.flush()) return false;
    const finished = receipts.filter(
      ({ offset }, at) => outcomes[at] === 'finished' && offset < this.#host.state.applied,
    );
    for (const [offset, report] of new Map(finished.map(({ offset, report }) => [offset, report])))
      if (report instanceof Uint8Array && !this.#reportReader.hasOutcome(offset))
        this.#reportWriter.addLateResult(offset, report);
    return true;
  }

  #mustPauseSweep(): boolean {
    const budget = (this.#sweeps ??= Scheduler.of(this.#host.clock).client());
    if (budget.isWaiting) return true;
    if (!budget.exhausted()) return false;
    budget.later(() => this.#host.runTurn());
    return true;
  }

  #newFailedParents({ clock, reader }: SubscriptionHost): FailedParents {
    return new FailedParents({
      clock,
      reader,
      commit: () => this.commit(),
      workers: () =>
        [...this.#consumers.values()].flatMap(({ state, options }) =>
          state.status.wantsFailedParents === true && !state.status.isCancelled && !this.#closed
            ? (options.onFailedParent ?? [])
            : [],
        ),
    });
  }

  #newMachine(state: SubscriptionState, policy: SubscriptionPolicy): SubscriptionMachine {
    const { clock, term, partition } = this.#host;
    const time = eventTime(clock);
    return new SubscriptionMachine(state, policy, {
      now: () => time.now(),
      longNow: () => longNow(clock),
      wallNow: () => time.wallNow(),
      term,
      logEnd: () => partition.logEnd,
      reportsSends: true,
      mustPause: () => this.#mustPauseSweep(),
      incarnation: hashOf(`${partition.id.topicId} ${this.id}`) % 2 ** 31,
      headers: (location, offset) => this.#headers(location, offset),
      damage: this.#host.reader,
    });
  }

  #headers(base: number, offset: number): readonly RecordHeader[] | null {
    const { reader } = this.#host;
    const read = this.#loading === null ? reader.find(base, offset) : reader.cached(base, offset);
    if (read !== null && !(read instanceof Promise)) return filterHeaders(read.record);
    this.#loading ??=
      read?.then(() => {
        this.#loading = null;
        this.#wakeWatchers();
      }) ?? null;
    return null;
  }

  #run<T>(action: (machine: SubscriptionMachine) => T): T {
    return unlessDamaged(
      () => action(this.#machine),
      (error) => {
        this.#host.onDamage(error);
        return action(this.#machine);
      },
    );
  }

  #change<T>(action: (machine: SubscriptionMachine) => T): T {
    this.#host.schedule();
    return this.#run(action);
  }

  async #committed<T>(result: T, mayLinger = false): Promise<T | null> {
    return (await this.commit(mayLinger)) ? result : null;
  }

  /** A result that changed nothing may be that of a deposed leader, which does not know its successor's messages. */
  async #confirmed<T>(result: T): Promise<T | null> {
    return !this.#closed && (await this.#host.confirmLeadership(this.id)) ? result : null;
  }

  #reported(outcomes: readonly Outcome[], mayLinger = false): Promise<readonly Outcome[] | null> {
    return outcomes.every((outcome) => outcome === 'ok')
      ? this.#committed(outcomes, mayLinger)
      : this.#confirmed(outcomes);
  }

  /** A search that was cut short goes on in the next turn, which calls the watchers. */
  #head(consumer: MachineConsumer): Head | null {
    const head = this.#run((machine) => machine.head(consumer));
    if (head === null && this.#machine.interrupted) this.#wakeWatchers();
    return head;
  }

  #wakeWatchers(): void {
    this.#changed = true;
    this.#host.schedule();
  }

  async #take(
    consumer: MachineConsumer,
    options: ConsumerOptions,
    { count, bytesMax, acceptsSuspect }: { count: number; bytesMax: number; acceptsSuspect: boolean },
    drains: () => number,
  ): Promise<readonly Delivery[] | null> {
    for (;;) {
      const permits = this.flow.isLimited ? this.#requestPermits(consumer, count) : null;
      if (permits !== null) await permits;
      this.#finishAwaitedBatch();
      const [size, drainsBefore] = [this.#run((machine) => machine.nextSize()), drains()];
      const reserving = size === null ? null : this.#pipeline.reserve(size, count, bytesMax);
      const claim = reserving instanceof Promise ? await reserving : reserving;
      if (reserving instanceof Promise) this.#finishAwaitedBatch();
      const { searchFrom } = consumer;
      const wanted = claim === null || drains() !== drainsBefore ? 0 : count;
      const grants = this.#change((machine) =>
        machine.take(consumer, wanted, this.#pipeline.storedBytes(claim?.bytes ?? 0), acceptsSuspect),
      );
      const taken = claim !== null && grants.length > 0 ? this.#handOver(grants, claim, options) : null;
      claim?.release();
      if (taken !== null) this.#announcements.onServed(this.#machine, consumer);
      // What it has passed over is now free for other consumers.
      if (consumer.searchFrom !== searchFrom) this.#wakeWatchers();
      if (taken !== null) return taken;
      if (this.#closed) return null;
      if (drains() !== drainsBefore) return [];
      if (this.#loading !== null) await this.#loading;
      else if (this.#machine.interrupted) await this.commit();
      // An empty result would tell a poll that the queue is empty.
      else if (this.#machine.awaitsUrgent) await sleep(this.#host.clock, URGENT_RETRY_MS);
      // Another consumer may have used the permits that this one waited for.
      else if (permits === null) return [];
    }
  }

  /** Pushes wait for the rest of a batch in `turn`. A take indexes it, and leaves a backlog. */
  #finishAwaitedBatch(): void {
    if (!this.#host.isWithinBatch || !this.#wasDrained) return;
    this.#wasDrained = false;
    this.#host.catchUp();
  }

  #requestPermits(consumer: MachineConsumer, count: number): Promise<void> | null {
    return this.#run((machine) =>
      machine.head(consumer) === null ? null : this.flow.request(Math.min(count, machine.state.count('ready'))),
    );
  }

  async #takeOffset(
    consumer: MachineConsumer,
    options: ConsumerOptions,
    offset: number,
  ): Promise<Loaded['deliveries']> {
    const permit = this.#run(() => this.flow.request(1));
    if (permit !== null) await permit;
    const reserving = this.#pipeline.reserve(this.storedBytes(offset), 1);
    const claim = reserving instanceof Promise ? await reserving : reserving;
    const grants = this.#change((machine) => machine.takeOffset(consumer, offset));
    const taken = this.#handOver(grants, claim, options);
    claim.release();
    return taken;
  }

  /** The caller has the rest of the turn to send them. */
  async #handOver(
    grants: readonly Grant[],
    claim: Reservation,
    options: ConsumerOptions,
  ): Promise<Loaded['deliveries']> {
    const { deliveries, release } = await this.#pipeline.deliver(grants, claim, options.keepsBatches);
    this.#noteLabels(deliveries);
    this.#host.clock.defer(() => (options.afterSent === undefined ? release() : options.afterSent(release)));
    return deliveries;
  }

  async #push(consumer: MachineConsumer, grants: readonly Grant[], loaded: Promise<Loaded>): Promise<void> {
    const { deliveries, release } = await loaded;
    const attached = this.#consumers.get(consumer.options.holder);
    if (deliveries === null || attached?.state !== consumer) return release();
    const revoked = grants.reduce((sum, { first, last }) => sum + last - first + 1, -deliveries.length);
    if (revoked > 0) this.#change((machine) => machine.setCredit(consumer, consumer.credit + revoked));
    this.#noteLabels(deliveries);
    if (deliveries.length > 0) attached.options.onDeliveries?.(deliveries);
    if (attached.options.afterSent === undefined) release();
    else attached.options.afterSent(release);
  }

  /** Only an outcome needs them. */
  #noteLabels(deliveries: Loaded['deliveries']): void {
    if (deliveries !== null && (this.policy.resultsMs ?? 0) > 0 && hasLevel10(this.policy))
      this.#labels.onDelivered(deliveries);
  }

  #prefetch(offsets: readonly number[]): void {
    const ranges = offsets.flatMap((offset) => {
      const run = this.#run(({ state }) => state.at(offset));
      return run === null ? [] : [{ location: run.location, first: offset, last: offset, size: run.size }];
    });
    this.#host.reader.prefetch(ranges);
  }

  /** Reads an unfinished message from where it is now. It may be copied forward during the read. */
  #locate(offset: number): Found {
    const current = (): number | undefined => this.#run(({ state }) => state.at(offset)?.location);
    const base = current();
    const read = base === undefined ? null : this.#host.reader.find(base, offset);
    if (!(read instanceof Promise)) return read;
    return read.then((found) => found ?? (current() === base ? null : this.#locate(offset)));
  }
}
