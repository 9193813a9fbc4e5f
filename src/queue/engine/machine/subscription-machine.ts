/**
 * The leader's side of one subscription on one partition: consumers, delivery order and timers.
 *
 * It is synchronous and performs no I/O. The host calls it, replicates `takeChanges()`, and delivers each {@link Grant}
 * once the changes before it are committed. The host also calls `tick` and then `dispatch` after every input and when
 * `nextTickMs` has passed.
 */
import { hasOneAttemptLeft, limitOf } from './attempts.ts';
import type { Ending } from './attempts.ts';
import type { ConsumerLine } from './consumer-line.ts';
import { Consumers, wantedBy } from './consumers.ts';
import type { ConsumerStatus, MachineConsumer, MachineConsumerOptions } from './consumers.ts';
import { graceOf, isMobile, isPollingWorker, isWorker, ownerOf, succeeds } from './holders.ts';
import { among } from './locks.ts';
import { FRONT } from './ready-line.ts';
import { totalStoredBytes } from './run.ts';
import type { Run } from './run.ts';
import { Selection, STEPS_MAX } from './selection.ts';
import type { HeaderTest, MachineEnvironment } from './selection.ts';
import { StuckConsumers } from './stuck-consumers.ts';
import type { SubscriptionState } from './subscription-state.ts';
import { Surplus } from './surplus.ts';
import { Sweeper } from './sweeper.ts';
import { Transitions } from './transitions.ts';
import type { Target } from './transitions.ts';
import type {
  Cause,
  Change,
  ClosedDelivery,
  MessageState,
  Outcome,
  Permits,
  Receipt,
  Settlement,
  SubscriptionPolicy,
} from './types.ts';
import { SubscriptionView } from './subscription-view.ts';
import { UrgentFirst } from './urgent-first.ts';

/** Consecutive messages of one batch that were acquired together. */
export interface Grant {
  readonly first: number;
  readonly last: number;
  readonly token: number;
  readonly attempts: number;
  readonly priority: number;
  readonly lockMs: number;
  readonly location: number;
  /** Stored bytes per message. */
  readonly size: number;
  readonly requeues: number;
  readonly isSuspect: boolean;
  /** Of a suspect: how often its wait for being alone has doubled. */
  readonly doublings: number;
  /** Its message group was pinned to the consumer by this acquisition. */
  readonly opensGroup: boolean;
  /** 0: no limit. */
  readonly maxAttempts: number;
  readonly isLastAttempt: boolean;
}

/** The message that would be delivered next. */
export interface Head {
  readonly priority: number;
  readonly offset: number;
  readonly appendedAt: number;
  readonly isSuspect: boolean;
  /** As in {@link Grant}. Absent unless it is a suspect. */
  readonly doublings?: number;
}

type Push = readonly [MachineConsumer, readonly Grant[]];

/** Lower marks in the forwarding line are the numbers of backlogs. `nextMark` never returns one. */
const FIRST_UNPARKED = [2 ** 32, 0] as const;
const WAITING: readonly MessageState[] = ['ready', 'delayed'];
/** Up to so many consumers are looked at one by one before messages are shared among them. */
const FEW = 8;

function expiryOf({ options }: MachineConsumer): Ending {
  if (options.requeueOnExpiry === true) return 'requeued';
  return options.isolation === 'none' || options.failsOnExpiry === true ? 'failed' : 'lost';
}

export class SubscriptionMachine extends SubscriptionView {
  /** Null without a rate or concurrency limit. */
  permits: Permits | null = null;
  /** Nothing is delivered while the disk has no space for what follows from a delivery. */
  waitsForSpace = false;
  /** How many locks the node has memory for. */
  locksMax = Infinity;
  readonly #environment: MachineEnvironment;
  readonly #transitions: Transitions;
  readonly #consumers: Consumers;
  readonly #selection: Selection;
  readonly #sweeper: Sweeper;
  readonly #surplus: Surplus;
  readonly #stuck: StuckConsumers;
  readonly #urgentFirst: UrgentFirst;
  readonly #stalled = new Set<MachineConsumer>();
  #pausedUntil = -Infinity;
  #forwardingFrom: readonly [mark: number, offset: number] = FIRST_UNPARKED;

  /** Messages that are acquired in `state` wait for their holders for the grace period. */
  constructor(state: SubscriptionState, policy: SubscriptionPolicy, environment: MachineEnvironment) {
    const transitions = new Transitions(state, policy, environment);
    super(transitions, environment);
    this.#transitions = transitions;
    transitions.onReturned = (token) => this.permits?.refund(token);
    this.#environment = environment;
    this.#consumers = new Consumers(() => environment.wallNow());
    this.#selection = new Selection(transitions, environment, this.#consumers);
    this.#stuck = new StuckConsumers(this.#consumers, environment, (consumer) => this.#hasMessage(consumer));
    this.#urgentFirst = new UrgentFirst(transitions, this.#selection, environment);
    this.#sweeper = new Sweeper(state.pager, environment.mustPause);
    this.#surplus = new Surplus({
      transitions,
      sweeper: this.#sweeper,
      consumers: this.#consumers,
      clock: environment,
      isDelivering: () => this.#room() > 0,
      isBacklogged: () => this.#isBacklogged(),
    });
    const now = environment.now();
    for (let run = state.first('acquired'); run !== null; run = state.first('acquired', 0, run.last + 1)) {
      const durationMs = run.lockMs || policy.lockMs;
      const deadline = now + graceOf(run.owner, policy, run.lockMs);
      const lock = {
        token: run.mark,
        owner: run.owner,
        consumer: null,
        durationMs,
        deadline,
        ownMs: run.lockMs,
        isPolled: isMobile(run.owner),
      };
      transitions.locks.set(run.first, run.last, { ...lock, isInGrace: true, expiry: 'lost', isInherited: true });
    }
  }

  override get consumerCount(): number {
    return this.#consumers.size;
  }

  get activeHolder(): string | null {
    return this.#consumers.active?.options.holder ?? null;
  }

  get hasPriorities(): boolean {
    return this.#consumers.hasPriorities;
  }

  /** The highest priority of a waiting consumer that has yet to get a ready message. Null if there is none, or all are equal. */
  get backloggedPriority(): number | null {
    if (!this.hasPriorities || !this.#hasDeliverable()) return null;
    const line = this.#eligible(this.#consumers.waiting);
    return line.tiers.find((tier) => line.some(tier, (consumer) => this.#hasMessage(consumer)))?.priority ?? null;
  }

  /** How often a waiting consumer was passed over because it did not take its message. */
  get takeTimeouts(): number {
    return this.#stuck.timeouts;
  }

  override get pausedMs(): number {
    return this.#pausedUntil === -Infinity ? 0 : Math.max(0, this.#pausedUntil - this.#longNow());
  }

  #longNow(): number {
    return this.#environment.longNow?.() ?? this.#environment.now();
  }

  /** Whether work was cut short since the last `tick`. */
  get interrupted(): boolean {
    return this.#selection.steps <= 0 || this.#sweeper.isUnfinished;
  }

  /** Whether messages are held back for more urgent ones that are not ready yet. */
  get awaitsUrgent(): boolean {
    return this.#urgentFirst.leftMs < Infinity;
  }

  /** Messages that fail `filter` are finished when they are next in line. */
  configure(policy: SubscriptionPolicy, filter: HeaderTest | null = null): void {
    this.#transitions.policy = policy;
    this.#selection.filter = filter;
    this.#selection.configure();
  }

  /** Puts off expiry and `drop-head` for so long, so that consumers that are waiting elsewhere can attach. */
  awaitConsumers(expiryMs: number, overflowMs: number): void {
    this.#surplus.awaitConsumers(expiryMs, overflowMs);
  }

  pause(durationMs: number): void {
    this.#pausedUntil = this.#longNow() + durationMs;
  }

  takeChanges(): readonly Change[] {
    return this.#transitions.takeChanges();
  }

  /** The messages that were taken away from their consumers since the last call. */
  takeRevoked(): ReadonlyMap<MachineConsumer, readonly Receipt[]> {
    return this.#transitions.takeRevoked();
  }

  /** The consumers with credit that have come to a suspect since the last call, and have to ask for it. */
  takeStalled(): readonly MachineConsumer[] {
    const stalled = [...this.#stalled];
    this.#stalled.clear();
    return stalled;
  }

  /** Replaces an earlier consumer with the same holder, and takes over its locks. */
  attach(options: MachineConsumerOptions): MachineConsumer {
    const earlier = this.#consumers.get(ownerOf(options.holder));
    if (earlier !== undefined) {
      this.#selection.onDetached(earlier);
      this.#returnUnsent(earlier);
    }
    const consumer = this.#consumers.add(options);
    this.#selection.onAttached(consumer);
    this.#reclaim(consumer, earlier);
    this.#shortenGrace(consumer);
    this.setCredit(consumer, options.credit ?? 0);
    return consumer;
  }

  /** The messages in `settling` get the grace period instead of being released, because their settlements are under way. */
  detach(
    consumer: MachineConsumer,
    held: 'release' | 'return' | 'grace' | 'keep',
    settling: readonly Receipt[] = [],
  ): void {
    if (!this.#consumers.has(consumer)) return;
    this.#consumers.remove(consumer);
    this.#selection.onDetached(consumer);
    this.#selection.groups?.unpinUnavailable(consumer.owner);
    this.#returnUnsent(consumer);
    if (held === 'release') this.#orphan(consumer, among(this.held(consumer), settling), this.policy.graceMs);
    const receipts = this.held(consumer);
    if (held === 'return') this.#transitions.settle(receipts, { kind: 'return' });
    else if (held === 'release') this.#abandon(consumer, receipts);
    else if (held === 'keep') this.#orphan(consumer, receipts, Infinity);
    else this.#startGrace(consumer, receipts);
  }

  /** Before `detach`: releases what the consumer holds of these deliveries, because its client has closed it. */
  releaseClosed(consumer: MachineConsumer, deliveries: readonly ClosedDelivery[]): void {
    const held = among(deliveries, this.held(consumer));
    this.#transitions.close(held, consumer.heldCount === 1 && !consumer.status.holdsOthers);
  }

  /** Starts the locks of these grants. Returns whether `tick` is needed earlier than before. */
  onSent(grants: readonly Grant[]): boolean {
    const { nextDeadline } = this.locks;
    const now = this.#environment.now();
    for (const { first, last, token } of grants) this.locks.start(first, last, token, now);
    return this.locks.nextDeadline < nextDeadline;
  }

  /** Until the first lock expires. */
  get nextLockMs(): number {
    return this.locks.nextDeadline - this.#environment.now();
  }

  /** Makes a consumer the holder of messages that were acquired for another one. Returns the receipts that are not valid. */
  adopt(consumer: MachineConsumer, receipts: readonly Receipt[]): Receipt[] {
    if (!this.#consumers.has(consumer)) return [];
    const { owner, options } = consumer;
    return receipts.filter(({ offset, token }) => {
      const lock = this.locks.get(offset);
      // A node that was paused or cut off may still have the session that the worker has left.
      if (lock?.token !== token || (lock.consumer !== null && succeeds(lock.owner, owner))) return true;
      const ownMs = lock.isInherited === true ? lock.ownMs || options.lockMs : undefined;
      const durationMs = ownMs ?? lock.durationMs;
      const deadline = lock.consumer === null ? this.#environment.now() + durationMs : lock.deadline;
      const expiry = expiryOf(consumer);
      this.locks.set(offset, offset, {
        token,
        owner,
        consumer,
        durationMs,
        deadline,
        isInGrace: false,
        expiry,
        acquiredAt: lock.acquiredAt,
      });
      return false;
    });
  }

  setCredit(consumer: MachineConsumer, credit: number): void {
    if (credit >= 1) this.#stuck.onRequest(consumer);
    consumer.credit = credit;
    this.#consumers.update(consumer);
  }

  setStatus(consumer: MachineConsumer, status: ConsumerStatus): void {
    const { skipsSuspects, sharesUpTo } = consumer.status;
    if (skipsSuspects && (!status.skipsSuspects || status.sharesUpTo !== sharesUpTo)) this.#selection.restart(consumer);
    const isCancelling = status.isCancelled && !consumer.status.isCancelled;
    this.#consumers.setStatus(consumer, status);
    if (isCancelling) this.#selection.groups?.unpinUnavailable(consumer.owner);
  }

  held(consumer: MachineConsumer): readonly Receipt[] {
    return consumer.heldCount === 0 ? [] : this.locks.near(consumer.owner, (lock) => lock.consumer === consumer);
  }

  settle(receipts: readonly Receipt[], settlement: Settlement): Outcome[] {
    if (settlement.kind === 'ack' && settlement.endsGroup === true)
      for (const { offset, token } of receipts)
        if (this.holds(offset, token)) this.#selection.groups?.end(this.state.at(offset)?.key ?? 0);
    if (settlement.kind !== 'release' || settlement.closed === undefined)
      return this.#transitions.settle(receipts, settlement);
    const { closed: progress, isAlone = false } = settlement;
    const deliveries = receipts.map((receipt) => ({ ...receipt, progress }));
    return this.#transitions.close(deliveries, isAlone);
  }

  extendLocks(receipts: readonly Receipt[], durationMs: number): void {
    this.locks.extend(receipts, this.#environment.now() + durationMs);
  }

  /** A pinned message stays acquired under its token, whatever happens to its lock or its consumer. */
  setPinned(receipts: readonly Receipt[], isPinned: boolean): void {
    for (const receipt of receipts) this.locks.setPinned(receipt, isPinned);
  }

  /** Moves each of these messages that is in one of the states `from`, without a token. */
  move(offsets: readonly number[], from: readonly MessageState[], to: Target, cause: Cause, dueAt = 0): Outcome[] {
    return this.#transitions.forceOffsets(offsets, from, to, cause, dueAt);
  }

  /** Dead-letters a message that no consumer holds. */
  reject(offset: number): void {
    this.#transitions.deadLetter({ first: offset, last: offset }, 'rejected');
  }

  /** Gives the buried messages among these the dead-letter action that their parent has put off. */
  deadLetterBuried(first: number, last: number): void {
    if (this.policy.deadLetter === 'bury') return;
    for (const run of this.state.runs(first, last))
      if (run.state === 'buried')
        this.#transitions.applyDeadLetterAction(
          run,
          run.cause === 'attempts' || run.cause === 'overflow' || run.cause === 'expired' ? run.cause : 'rejected',
        );
  }

  /**
   * Makes up to `count` messages of a delayed or buried run ready, and returns their number. They keep their attempts, so one at its
   * delivery limit gets one more delivery.
   */
  kick(run: Run, count: number): number {
    if (count <= 0) return 0;
    const last = Math.min(run.last, run.first + count - 1);
    this.#transitions.force({ ...run, last }, 'ready', 'kicked');
    return last - run.first + 1;
  }

  /**
   * Finishes the messages in `states` from `from` to below `end`, and the forwarding ones that are `stuck`.
   * Call it again from `next` until that is null.
   */
  discard(
    from: number,
    end: number,
    states: readonly MessageState[],
    cause: Cause,
    runsMax = STEPS_MAX,
    stuck?: (run: Run) => readonly number[],
    appendedBefore = Infinity,
  ): { readonly count: number; readonly next: number | null } {
    let count = 0;
    let steps = runsMax;
    for (const run of this.state.runs(from, end - 1)) {
      if (steps === 0) return { count, next: run.first };
      steps -= 1;
      if (run.state === 'forwarding' && stuck !== undefined)
        count += this.move(stuck(run), ['forwarding'], 'done', cause).length;
      if (!states.includes(run.state) || run.appendedAt >= appendedBefore) continue;
      if (run.state === 'acquired' && this.locks.hasPinned) {
        const offsets = Array.from({ length: run.last - run.first + 1 }, (_each, at) => run.first + at);
        count += this.move(offsets, states, 'done', cause).filter((outcome) => outcome === 'ok').length;
        continue;
      }
      count += run.last - run.first + 1;
      this.#transitions.force(run, 'done', cause);
    }
    return { count, next: null };
  }

  /** The offsets of the next forwarding messages. Each is returned once. */
  takeForwarding(count: number): number[] {
    const offsets: number[] = [];
    while (offsets.length < count) {
      const [mark, from] = this.#forwardingFrom;
      const run = this.state.first('forwarding', mark, from);
      if (run === null) break;
      let offset = run.mark === mark ? Math.max(run.first, from) : run.first;
      for (; offset <= run.last && offsets.length < count; offset += 1) offsets.push(offset);
      this.#forwardingFrom = [run.mark, offset];
    }
    return offsets;
  }

  rewindForwarding(): void {
    this.#forwardingFrom = FIRST_UNPARKED;
  }

  park(offset: number, backlog: number): void {
    const run = this.state.at(offset);
    if (run?.state !== 'forwarding' || run.mark === backlog) return;
    const { state, cause } = run;
    this.#transitions.record({
      first: offset,
      last: offset,
      state,
      cause,
      mark: backlog,
      priority: null,
      holder: null,
    });
  }

  parked(backlog: number, from: number, count: number): number[] {
    const offsets: number[] = [];
    let run = this.state.first('forwarding', backlog, from);
    for (; run?.mark === backlog && offsets.length < count; run = this.state.after(run))
      for (let at = Math.max(run.first, from); at <= run.last && offsets.length < count; at += 1) offsets.push(at);
    return offsets;
  }

  backlogOf(offset: number): number | null {
    const run = this.state.at(offset);
    return run?.state === 'forwarding' && run.mark < FIRST_UNPARKED[0] ? run.mark : null;
  }

  /** The message that would be delivered next, to `consumer` if one is given. It ignores filters and expiry. */
  head(consumer?: MachineConsumer): Head | null {
    if (consumer !== undefined) return this.#isOutranked(consumer) ? null : this.#headFor(consumer);
    const run = this.#room() > 0 ? this.#selection.ready() : null;
    return run && { priority: run.priority, offset: run.first, appendedAt: run.appendedAt, isSuspect: false };
  }

  /** About how many permits the consumers with credit could use, and with `countsRoom` also those that would ask. */
  demand(most: number, countsRoom: boolean): number {
    const room = Math.min(most, this.#roomWithPermits(), this.state.count('ready'));
    if (room <= 0 || !this.#selection.hasReady()) return 0;
    let demand = 0;
    const line = this.#eligible(countsRoom ? this.#consumers.waiting : this.#consumers.credited);
    const add = (consumer: MachineConsumer): boolean => {
      const count = Math.min(Math.max(Math.floor(consumer.credit), 1), this.#roomFor(consumer, room));
      if (count > 0 && this.#selection.peek(consumer) !== null) demand += count;
      return demand >= room;
    };
    line.tiers.some((tier) => line.some(tier, add));
    return Math.max(0, Math.min(demand, room));
  }

  /** Whether a consumer gets nothing because of a suspect that it holds, or one that is next. */
  isIsolating(consumer: MachineConsumer): boolean {
    if (consumer.heldCount === 0 || consumer.options.isolation === 'on-request') return false;
    const run = consumer.tookSuspect ? null : this.#selection.peek(consumer);
    return consumer.tookSuspect || (run !== null && this.#selection.isSuspect(run, consumer));
  }

  /**
   * Acquires ready messages in delivery order, without using credit. The first may exceed `bytesMax`.
   *
   * @param acceptsSuspect the request of a consumer with the isolation `on-request`. Suspects come without other messages, and
   *   several together only if no wait of theirs has doubled.
   */
  take(consumer: MachineConsumer, count: number, bytesMax = Infinity, acceptsSuspect = false): Grant[] {
    this.#stuck.onRequest(consumer);
    if (this.#isOutranked(consumer)) return [];
    this.#surplus.beforeAcquiring();
    return this.#take(consumer, count, bytesMax, acceptsSuspect, Infinity);
  }

  /** Acquires one ready, delayed or buried message out of order. */
  takeOffset(consumer: MachineConsumer, offset: number): Grant[] {
    const run = this.state.at(offset);
    if (run === null || !this.#consumers.has(consumer) || consumer.heldCount >= consumer.prefetch) return [];
    if (!WAITING.includes(run.state) && run.state !== 'buried') return [];
    if (this.policy.isPaused === true || this.permits?.available === 0 || !this.#selection.admits(run)) return [];
    return [this.#acquire(consumer, { ...run, first: offset, last: offset }, this.#transitions.nextMark(), false)];
  }

  get hasCredit(): boolean {
    return this.#consumers.credited.size > 0;
  }

  /** The stored size of the message that is probably acquired next. Null if none can be. */
  nextSize(): number | null {
    if (this.state.count('ready') === 0 || this.#room() <= 0) return null;
    const last = this.state.ready.seek(FRONT);
    return Math.max(1, last === null ? 0 : (this.state.at(last)?.size ?? 0));
  }

  /** Shares the ready messages among the consumers with credit, then applies expiry and the length limit to the rest. */
  dispatch(bytesMax = Infinity, runsMax = Infinity): Push[] {
    const pushes: Push[] = [];
    const { credited } = this.#consumers;
    if (credited.size > 0) this.#surplus.beforeAcquiring();
    let bytesLeft = bytesMax;
    let runsLeft = runsMax;
    const mayPush = (): boolean =>
      bytesLeft > 0 &&
      runsLeft > 0 &&
      this.permits?.available !== 0 &&
      this.#hasDeliverable() &&
      !this.#urgentFirst.holdsAll;
    for (let before = -1; pushes.length > before && credited.size > 0 && mayPush();) {
      before = pushes.length;
      const line = this.#eligible(credited);
      for (const tier of line.tiers) {
        // Counting many consumers as having room only makes the shares smaller.
        const able = line.count(tier, FEW, this.#hasRoom);
        if (able === 0) continue;
        if (this.#isOutranked(tier) || (pushes.length > before && !mayPush())) break;
        const total = Math.min(this.state.count('ready'), this.#room(), this.permits?.available ?? Infinity);
        // Few of the ready messages may be within their keys' limit, and one consumer must not get them all.
        const share =
          able > 1 && this.policy.concurrencyPerKey !== undefined ? 1 : Math.max(1, Math.floor(total / able));
        // New message groups go round, like single messages.
        const groupsMax = able > 1 ? 1 : Infinity;
        line.some(tier, (consumer) => {
          if (consumer.options.mayPush?.() === false) return false;
          const held = consumer.heldCount;
          const grants = this.#take(consumer, Math.min(share, consumer.credit), bytesLeft, false, groupsMax);
          if (grants.length > 0) {
            bytesLeft -= totalStoredBytes(grants);
            runsLeft -= grants.length;
            pushes.push([consumer, grants]);
            credited.delete(consumer);
            this.setCredit(consumer, consumer.credit - (consumer.heldCount - held));
          } else if (consumer.options.selector !== undefined) return false;
          return !mayPush();
        });
      }
    }
    this.#surplus.afterDispatch();
    this.#stuck.afterDispatch(this.#consumers.hasPriorities || this.#surplus.isSparing, this.#hasDeliverable);
    return pushes;
  }

  /** Whether `offer` visits this consumer. One that is watching already keeps its place. */
  setWatching(consumer: MachineConsumer, isWatching: boolean): void {
    const { watching } = this.#consumers;
    if (!isWatching || !this.#consumers.has(consumer)) return watching.delete(consumer);
    watching.add(consumer);
    watching.wake(consumer);
  }

  /**
   * Visits the watching consumers that may have a message, longest waiting first. `isEnough` ends the visit for a consumer's team
   * (consumer-line.ts). Returns whether it did for any.
   */
  offer(isEnough: (consumer: MachineConsumer) => boolean): boolean {
    if (this.#consumers.watching.size === 0 || !this.#hasDeliverable() || this.#urgentFirst.holdsAll) return false;
    const line = this.#eligible(this.#consumers.watching);
    for (const tier of line.tiers) {
      if (this.#isOutranked(tier)) return false;
      if (line.visitTeams(tier, isEnough)) return true;
    }
    return false;
  }

  /** Whether `count` more messages of `bytes` in total would exceed a length limit. */
  exceedsLimit(count: number, bytes: number): boolean {
    return this.#surplus.exceedsLimit(count, bytes);
  }

  /** Whether the counts include expired messages that only wait for their slice. */
  get isExpiring(): boolean {
    return this.#sweeper.isUnfinished && this.state.nextExpiry <= this.#environment.wallNow();
  }

  /** Whether a waiting consumer has yet to get a ready message. */
  get isBacklogged(): boolean {
    return this.#isBacklogged();
  }

  /** How many messages the waiting consumers can take now. */
  get waitingRoom(): number {
    let sum = 0;
    for (const consumer of this.#consumers.waiting)
      sum += Math.max(0, Math.min(this.#roomFor(consumer), wantedBy(consumer)));
    return Math.max(0, Math.min(sum, this.#room()));
  }

  /** Expires locks and makes due messages ready. It expires messages unless `dispatch` may find a consumer for them. */
  tick(): void {
    const { state } = this;
    const wallNow = this.#environment.wallNow();
    this.#selection.steps = STEPS_MAX;
    this.#sweeper.isUnfinished = false;
    this.#selection.followActiveConsumer();
    this.#stuck.tick();
    this.#transitions.expireLocks(STEPS_MAX);
    this.#sweeper.sweep(
      () => (state.lowest('delayed') <= wallNow ? state.first('delayed') : null),
      (run) => {
        if (this.#expiryOf(run) < run.mark) this.#transitions.deadLetter(run, 'expired');
        else this.#transitions.makeDue(run);
      },
    );
    this.#urgentFirst.onSlice(this.#sweeper.isUnfinished && state.lowest('delayed') <= wallNow);
    this.#surplus.beforeDispatch(wallNow);
    if (this.policy.forwardTopic === null || this.pausedMs > 0 || this.policy.isPaused === true) return;
    // Messages stay revocable until the forwarder has taken the earlier ones.
    if (state.first('forwarding', ...this.#forwardingFrom) !== null) return;
    this.#sweeper.sweep(
      () => this.#selection.ready(),
      (run) => {
        if (this.#expiryOf(run) <= wallNow) this.#transitions.deadLetter(run, 'expired');
        else this.#transitions.force(run, 'forwarding', 'due');
      },
    );
  }

  /** Infinity if it has none, or if that is not known yet. */
  #expiryOf(run: Run): number {
    return this.state.isOutdated(run.first) ? Infinity : this.state.expiryOf(run) || Infinity;
  }

  /** Milliseconds until `tick` or `dispatch` has work, by the current clocks; Infinity if nothing is pending. */
  nextTickMs(): number {
    if (this.interrupted) return 0;
    const wallNow = this.#environment.wallNow();
    const wall = Math.min(this.state.lowest('delayed'), this.#surplus.nextCheck(wallNow)) - wallNow;
    const monotonic = Math.min(this.locks.nextDeadline, this.#stuck.nextDeadline) - this.#environment.now();
    return Math.max(0, Math.min(wall, monotonic, this.pausedMs || Infinity, this.#urgentFirst.leftMs));
  }

  /** Whether a waiting consumer above this priority has yet to get a ready message. */
  #isBacklogged(priority = -Infinity): boolean {
    const line = this.#eligible(this.#consumers.waiting);
    const hasMessage = (consumer: MachineConsumer): boolean => this.#hasMessage(consumer);
    return line.tiers.some((tier) => tier.priority > priority && this.#hasDeliverable() && line.some(tier, hasMessage));
  }

  readonly #hasDeliverable = (): boolean => this.#room() > 0 && this.#selection.hasReady();

  #hasMessage(consumer: MachineConsumer): boolean {
    return this.#headFor(consumer)?.isSuspect === false;
  }

  #isOutranked({ priority }: Pick<MachineConsumer, 'priority'>): boolean {
    return this.#consumers.hasPriorities && this.#isBacklogged(priority);
  }

  get #isSingleActive(): boolean {
    return this.policy.singleActiveConsumer || this.#consumers.hasExclusive;
  }

  /** The line to visit now. It leaves out the consumers on standby, if there are many. */
  #eligible(line: ConsumerLine<MachineConsumer>): ConsumerLine<MachineConsumer> {
    if (line.size > 0) this.#selection.wakeSelectors();
    return line.size > FEW && this.#isSingleActive ? line.forActive(this.#consumers.active) : line;
  }

  readonly #hasRoom = (consumer: MachineConsumer): boolean => this.#roomFor(consumer) > 0;

  #reclaim(consumer: MachineConsumer, earlier: MachineConsumer | undefined): void {
    const { reclaim, unsettled } = consumer.options;
    const mayHold = earlier !== undefined || this.locks.orphans > 0;
    const own = mayHold ? this.locks.near(consumer.owner, (lock) => lock.owner === consumer.owner) : [];
    for (const receipt of this.adopt(consumer, reclaim ?? own)) consumer.lost.push(receipt);
    const unclaimed = own.filter(({ offset }) => this.locks.get(offset)?.consumer !== consumer);
    this.#transitions.abandon(unsettled === undefined ? unclaimed : among(unclaimed, unsettled), 'requeued');
    this.#transitions.settle(unclaimed, { kind: 'return' });
  }

  #returnUnsent(consumer: MachineConsumer): void {
    if (consumer.heldCount === 0) return;
    const unsent = this.locks.near(consumer.owner, (lock) => lock.consumer === consumer && lock.isUnsent === true);
    this.#transitions.settle(unsent, { kind: 'return' });
  }

  #abandon({ options, status }: MachineConsumer, receipts: readonly Receipt[]): void {
    const shared = receipts.length > 1 || status.holdsOthers ? 'interrupted' : 'lost';
    this.#transitions.abandon(receipts, options.isolation === 'none' ? 'failed' : shared, options.delaysLost);
  }

  #startGrace(consumer: MachineConsumer, receipts: readonly Receipt[]): void {
    const [{ owner }, { policy }] = [consumer, this];
    const hasMoved = receipts.length > 0 && isWorker(owner) && this.#consumers.hasSuccessor(owner);
    const graceMs = hasMoved ? policy.graceMs : graceOf(owner, policy, 0);
    // A worker cannot renew until it has reconnected.
    if (isWorker(owner) && policy.isGraceExplicit !== true) this.locks.update(receipts, () => ({ deadline: Infinity }));
    this.#orphan(consumer, receipts, graceMs);
  }

  /** A worker that is back renews what it holds at once. The rest never reached it, and must not hold up the queue. */
  #shortenGrace({ owner }: MachineConsumer): void {
    if (this.locks.inGrace === 0 || !isWorker(owner)) return;
    const end = this.#environment.now() + this.policy.graceMs;
    const left = this.locks.near(owner, (lock) => lock.isInGrace && succeeds(owner, lock.owner));
    this.locks.update(left, ({ deadline }) => ({ deadline: Math.min(deadline, end) }));
  }

  /** The messages stay locked without their consumer, for at most `limitMs`. */
  #orphan({ status }: MachineConsumer, receipts: readonly Receipt[], limitMs: number): void {
    const end = this.#environment.now() + limitMs;
    this.locks.update(receipts, ({ deadline, expiry }) => ({
      consumer: null,
      deadline: Math.min(deadline, end),
      isInGrace: end < deadline,
      expiry: expiry === 'lost' && status.holdsOthers ? 'interrupted' : expiry,
    }));
  }

  /** How many more messages may be acquired. Permits that have only to be asked for count as available. */
  #room(): number {
    return this.permits?.isExhausted === true ? 0 : this.#roomWithPermits();
  }

  #roomWithPermits(): number {
    const { forwardTopic, order, inFlightMax, isPaused } = this.policy;
    if (forwardTopic !== null || isPaused === true || this.pausedMs > 0) return 0;
    if (this.waitsForSpace) return 0;
    return (order === 'strict' ? 1 : Math.min(inFlightMax, this.locksMax)) - this.locks.size;
  }

  #roomFor(consumer: MachineConsumer, room = this.#room()): number {
    if (!this.#consumers.has(consumer) || this.isIsolating(consumer)) return 0;
    if (this.#isSingleActive && !this.#consumers.isActive(consumer, this.locks)) return 0;
    return Math.min(room, consumer.prefetch - consumer.heldCount);
  }

  #headFor(consumer: MachineConsumer): Head | null {
    const run = this.#roomFor(consumer) > 0 ? this.#selection.peek(consumer) : null;
    if (run === null) return null;
    const { priority, first: offset, appendedAt } = run;
    if (!this.#selection.isSuspect(run, consumer)) return { priority, offset, appendedAt, isSuspect: false };
    return { priority, offset, appendedAt, isSuspect: true, doublings: run.doublings };
  }

  #take(
    consumer: MachineConsumer,
    count: number,
    bytesMax: number,
    acceptsSuspect: boolean,
    groupsMax: number,
  ): Grant[] {
    const grants: Grant[] = [];
    let left = Math.floor(Math.min(count, this.#roomFor(consumer), this.permits?.available ?? Infinity));
    let bytesLeft = bytesMax;
    let groupsLeft = groupsMax;
    const token = this.#transitions.nextMark();
    while (left > 0 && groupsLeft > 0) {
      const run = this.#selection.next(consumer, left);
      if (run === null || this.#urgentFirst.holds(run)) break;
      const isSuspect = this.#selection.isSuspect(run, consumer);
      if (!isSuspect && grants[0]?.isSuspect === true) break;
      if (isSuspect) {
        const isOnRequest = consumer.options.isolation === 'on-request';
        const isAccepted = isOnRequest ? acceptsSuspect : consumer.heldCount === 0;
        const mustBeAlone = !isOnRequest || run.doublings > 0;
        if (isOnRequest && !isAccepted && consumer.credit >= 1) this.#stalled.add(consumer);
        if (!isAccepted || (grants[0] !== undefined && (mustBeAlone || !grants[0].isSuspect))) break;
        if (mustBeAlone) left = 1;
      }
      const fitting = Math.max(Math.floor(bytesLeft / Math.max(run.size, 1)), grants.length === 0 ? 1 : 0);
      if (fitting === 0) break;
      const taken = Math.min(left, fitting, run.last - run.first + 1);
      run.last = run.first + taken - 1;
      const grant = this.#acquire(consumer, run, token, isSuspect);
      grants.push(grant);
      left -= taken;
      bytesLeft -= taken * run.size;
      groupsLeft -= Number(grant.opensGroup);
    }
    return grants;
  }

  #acquire(consumer: MachineConsumer, run: Run, token: number, isSuspect: boolean): Grant {
    const { first, last, priority, location, size, requeues } = run;
    const { owner, options } = consumer;
    const lockMs = run.lockMs || (options.lockMs ?? this.policy.lockMs);
    const acquiredAt = this.#environment.now();
    const deadline = acquiredAt + lockMs;
    const { groups } = this.#selection;
    const opensGroup = groups !== null && run.key !== 0 && groups.ownerOf(run.key) === undefined;
    const { holder } = options;
    this.#transitions.record({
      first,
      last,
      state: 'acquired',
      cause: 'delivered',
      mark: token,
      priority: null,
      holder,
      uncounted: undefined,
      runMs: undefined,
      yields: undefined,
    });
    const expiry = expiryOf(consumer);
    this.locks.set(first, last, {
      token,
      owner,
      consumer,
      durationMs: lockMs,
      deadline,
      isInGrace: false,
      expiry,
      acquiredAt,
      isUnsent: this.#environment.reportsSends,
      isPolled: isPollingWorker(holder),
    });
    this.permits?.spend(last - first + 1, token);
    consumer.tookSuspect = isSuspect;
    const attempts = run.attempts + 1;
    const doublings = isSuspect ? run.doublings : 0;
    const limit = limitOf(run, this.policy);
    return {
      first,
      last,
      token,
      attempts,
      priority,
      lockMs,
      location,
      size,
      requeues,
      isSuspect,
      doublings,
      opensGroup,
      maxAttempts: limit ?? 0,
      isLastAttempt: hasOneAttemptLeft(run, limit),
    };
  }
}
