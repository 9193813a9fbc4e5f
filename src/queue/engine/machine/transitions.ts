/**
 * The leader's decisions about single messages: settlements, operator actions and timers.
 *
 * Each decision is a {@link Change}. It is applied to the state at once and collected for the host to replicate.
 */
import { HISTORY_CAUSES } from '../../../message/index.ts';
import {
  accompaniedDelay,
  backoffDelay,
  countDelivery,
  endingsOfClose,
  isFreeShutdown,
  isSuspect,
  jitterOf,
  LOST_JITTER,
  lostDelay,
  randomShare,
  retriesForEver,
  scheduledDelay,
} from './attempts.ts';
import type { Ending } from './attempts.ts';
import type { MachineConsumer } from './consumers.ts';
import { isWorker } from './holders.ts';
import { Locks } from './locks.ts';
import type { Lock } from './locks.ts';
import { Returning } from './returning.ts';
import type { ReturnReason } from './returning.ts';
import { historyOf } from './run.ts';
import type { Run } from './run.ts';
import type { SubscriptionState } from './subscription-state.ts';
import type {
  Cause,
  Change,
  ClosedDelivery,
  DeadLetterCause,
  MessageState,
  Outcome,
  Receipt,
  Settlement,
  SubscriptionPolicy,
  Uncounted,
} from './types.ts';

export interface MachineClock {
  /** Monotonic milliseconds, for locks. */
  now(): number;
  /** For due times and expiry. */
  wallNow(): number;
  /** Tokens of a later term are higher, even if an unclean election lost the latest ones. */
  readonly term: number;
  /** Below 2^31, and the first token of each term. It keeps the receipts of a deleted subscription from matching a new one's. */
  readonly incarnation?: number;
  /** The place of a message that yields now (ready-line.ts). Without it, every message keeps its place. */
  readonly logEnd?: () => number;
}

/** Is told before the state changes. */
export interface TransitionObserver {
  /** The current delivery of these messages has failed or was interrupted. */
  onFailure(run: Run, cause: Cause): void;
  onFinishing(change: Change): void;
  /** The spans that contain some of these messages, and whose parents have failed children buried. Ascending. */
  buriedByParent(first: number, last: number): readonly Pick<Run, 'first' | 'last'>[];
}

type Range = Pick<Run, 'first' | 'last'> & Pick<Lock, 'acquiredAt'>;
export type Target = Change['state'];

const RELEASE: Settlement = { kind: 'release' };
/** Told from {@link RELEASE} by its identity, since no holder can ask for it. */
const DELAYED_RELEASE: Settlement = { kind: 'release' };
const PRIORITY_MAX = 2 ** 32 - 1;
const RUN_MS_MAX = 2 ** 32 - 1;
const DELAY_MS_MAX = 2 ** 46;

function clamp(value: number, max: number): number {
  return value > 0 ? Math.min(Math.ceil(value), max) : 0;
}

function reasonOf(cause: Cause, isRequeued: boolean): ReturnReason {
  if (cause === 'lock-expired' || cause === 'consumer-gone') return cause;
  return isRequeued ? 'requeued' : 'failed';
}

export class Transitions {
  readonly state: SubscriptionState;
  readonly locks = new Locks();
  readonly returning = new Returning();
  policy: SubscriptionPolicy;
  observer: TransitionObserver | null = null;
  onReturned: ((token: number) => void) | null = null;
  readonly #clock: MachineClock;
  #changes: Change[] = [];
  #revoked = new Map<MachineConsumer, Receipt[]>();

  constructor(state: SubscriptionState, policy: SubscriptionPolicy, clock: MachineClock) {
    this.state = state;
    this.policy = policy;
    this.#clock = clock;
  }

  takeChanges(): readonly Change[] {
    const changes = this.#changes;
    this.#changes = [];
    return changes;
  }

  takeRevoked(): ReadonlyMap<MachineConsumer, readonly Receipt[]> {
    const revoked = this.#revoked;
    if (revoked.size > 0) this.#revoked = new Map();
    return revoked;
  }

  nextMark(): number {
    const { term, incarnation = 0 } = this.#clock;
    return Math.max(this.state.totals.sequence + 1, Math.min(term, 2 ** 19) * 2 ** 32 + incarnation);
  }

  record(change: Change): void {
    if (change.state === 'done') this.observer?.onFinishing(change);
    if (change.state === 'done' || change.state === 'buried') this.returning.forget(change.first, change.last);
    this.state.apply(change);
    const previous = this.#changes.at(-1);
    const continues =
      previous?.last === change.first - 1 &&
      previous.state === change.state &&
      previous.cause === change.cause &&
      previous.mark === change.mark &&
      previous.priority === change.priority &&
      previous.uncounted === change.uncounted &&
      previous.runMs === change.runMs &&
      previous.yields === change.yields &&
      previous.holder === change.holder;
    if (continues) this.#changes[this.#changes.length - 1] = { ...previous, last: change.last };
    else this.#changes.push(change);
  }

  /** Moves a run without its holder's consent. */
  force(run: Run, state: Target, cause: Cause, dueAt = 0): void {
    if (run.state === 'acquired') for (let offset = run.first; offset <= run.last; offset += 1) this.#revoke(offset);
    this.#move(run, state, cause, undefined, dueAt);
  }

  makeDue(run: Run): void {
    this.#move(run, 'ready', 'due', undefined, 0, undefined, run.yields);
  }

  /** Moves each of these messages that is in one of the states `from`. */
  forceOffsets(
    offsets: readonly number[],
    from: readonly MessageState[],
    state: Target,
    cause: Cause,
    dueAt = 0,
  ): Outcome[] {
    return offsets.map((offset) => {
      const run = this.state.at(offset);
      if (run === null) return 'finished';
      if (!from.includes(run.state) || this.locks.isPinned(offset)) return 'stale';
      run.first = offset;
      run.last = offset;
      if (cause === 'kicked' && this.#isExpiredBuriedChild(run)) return 'stale';
      this.force(run, state, cause, dueAt);
      return 'ok';
    });
  }

  /** It must not run any more, so it stays where it is. */
  #isExpiredBuriedChild(run: Run): boolean {
    if (run.state !== 'buried' || (this.state.expiryOf(run) || Infinity) > this.#clock.wallNow()) return false;
    return [...(this.observer?.buriedByParent(run.first, run.last) ?? [])].length > 0;
  }

  #wasRetried({ first }: Range): boolean {
    const run = this.state.at(first);
    return run !== null && run.attempts > 0 && historyOf(run).kicks > 0;
  }

  /** An expired child cannot be repaired, so it fails its parent. But one that was retried is buried again: a retry never ends a tree. */
  deadLetter(range: Range, cause: DeadLetterCause): void {
    let { first } = range;
    const mayBury = cause !== 'expired' || this.#wasRetried(range);
    for (const span of (mayBury && this.observer?.buriedByParent(range.first, range.last)) || []) {
      const last = Math.min(span.last, range.last);
      if (first < span.first) this.applyDeadLetterAction({ ...range, first, last: span.first - 1 }, cause);
      this.#move({ first: Math.max(first, span.first), last }, 'buried', cause);
      first = last + 1;
    }
    if (first <= range.last) this.applyDeadLetterAction(first === range.first ? range : { ...range, first }, cause);
  }

  applyDeadLetterAction(range: Range, cause: DeadLetterCause): void {
    const action = this.policy.deadLetter;
    this.#move(range, action === 'topic' ? 'forwarding' : action === 'bury' ? 'buried' : 'done', cause);
  }

  /** Releases messages whose consumer has gone. */
  abandon(receipts: readonly Receipt[], ending: Ending, delaysLost = false): void {
    this.settle(receipts, delaysLost ? DELAYED_RELEASE : RELEASE, 'consumer-gone', ending);
  }

  /** Releases what a consumer held when its client closed it. The deliveries are in the order in which it got them. */
  close(deliveries: readonly ClosedDelivery[], isAlone: boolean): Outcome[] {
    const held = deliveries.map(({ offset, progress, isSpared, isShutdown = false }) => {
      const run = this.state.at(offset);
      if (run === null) return { progress };
      return {
        progress,
        isSpared,
        isSuspect: isSuspect(run, this.policy),
        isFree: isShutdown && isFreeShutdown(run, this.policy),
      };
    });
    const endings = endingsOfClose(held, isAlone);
    const outcomes: Outcome[] = [];
    for (const [at, ending] of endings.entries())
      if (ending !== endings[at + 1])
        for (const outcome of this.settle(deliveries.slice(outcomes.length, at + 1), RELEASE, 'consumer-gone', ending))
          outcomes.push(outcome);
    return outcomes;
  }

  /** `cause` and `ending` describe a release that the holder did not ask for. */
  settle(
    receipts: readonly Receipt[],
    settlement: Settlement,
    cause: Cause = 'released',
    ending: Ending = 'failed',
  ): Outcome[] {
    const outcomes: Outcome[] = [];
    const range = { first: 0, last: -1, acquiredAt: undefined as number | undefined };
    const isTimed = (this.policy.historyMs ?? 0) > 0;
    const flush = (): void => {
      if (range.last >= range.first) this.#settleRange(range, settlement, cause, ending);
      range.first = range.last + 1;
    };
    for (const { offset, token } of receipts) {
      const lock = this.locks.get(offset);
      if (lock?.token !== token) {
        flush();
        outcomes.push(this.state.at(offset) === null ? 'finished' : 'stale');
        continue;
      }
      if (this.locks.isPinned(offset) && settlement.kind !== 'renew') {
        // The holder has given it up, so it is requeued as soon as its transaction aborts.
        this.locks.set(offset, offset, { ...lock, consumer: null, deadline: this.#clock.now(), isInGrace: true });
        outcomes.push('stale');
        continue;
      }
      outcomes.push('ok');
      if (settlement.kind === 'renew') {
        const durationMs = settlement.lockMs ?? lock.durationMs;
        // A worker's own lock duration is not known until its new session has adopted the message.
        const isInherited = lock.isInherited === true && settlement.lockMs === undefined && isWorker(lock.owner);
        this.locks.set(offset, offset, {
          ...lock,
          durationMs,
          deadline: Math.max(this.#clock.now() + durationMs, isInherited ? lock.deadline : -Infinity),
          isInGrace: false,
          isInherited,
        });
        continue;
      }
      this.locks.delete(offset);
      if (settlement.kind === 'return' && settlement.wasStarted !== true) this.onReturned?.(token);
      if (offset !== range.last + 1 || (isTimed && lock.acquiredAt !== range.acquiredAt)) {
        flush();
        range.first = offset;
      }
      range.last = offset;
      if (isTimed) range.acquiredAt = lock.acquiredAt;
    }
    flush();
    return outcomes;
  }

  /** Ends about `most` of the expired locks. */
  expireLocks(most: number): void {
    const now = this.#clock.now();
    if (now < this.locks.nextDeadline) return;
    const expired = this.locks.takeExpired(now, most);
    for (const owner of new Set(expired.flatMap(({ offset }) => this.locks.get(offset)?.owner ?? []))) {
      const hasSeveral = this.locks.hasSeveral(owner);
      const hasOthers = ({ consumer }: Lock): boolean => hasSeveral || consumer?.status.holdsOthers === true;
      // Also those that expire later: they may be waiting behind one of these.
      const shared = this.locks.lostNear(owner, (lock) => lock.owner === owner && hasOthers(lock));
      this.locks.update(shared, () => ({ expiry: 'interrupted' }));
    }
    for (const { offset } of expired) {
      const lock = this.locks.get(offset);
      // The grace period follows a failure of the cluster, not of the consumer.
      const ending = lock === undefined || lock.isInGrace ? 'requeued' : lock.expiry;
      this.#revoke(offset);
      const release = lock?.consumer?.options.delaysLost === true ? DELAYED_RELEASE : RELEASE;
      this.#settleRange(
        { first: offset, last: offset },
        release,
        'lock-expired',
        ending === 'lost' && lock?.isPolled === true ? 'abandoned' : ending,
      );
    }
  }

  #revoke(offset: number): void {
    const lock = this.locks.get(offset);
    this.locks.delete(offset);
    if (lock === undefined || lock.consumer === null) return;
    const receipts = this.#revoked.get(lock.consumer) ?? [];
    receipts.push({ offset, token: lock.token });
    this.#revoked.set(lock.consumer, receipts);
  }

  #settleRange(range: Range, settlement: Settlement, cause: Cause, ending: Ending): void {
    if (settlement.kind === 'ack')
      return this.#move(range, 'done', settlement.filtered === true ? 'filtered' : 'acked');
    if (settlement.kind === 'return' && settlement.isShutdown === true)
      return this.#shutDown(range, clamp(settlement.delayMs ?? 0, DELAY_MS_MAX), settlement.isAlone === true);
    if (settlement.kind === 'return' && settlement.wasStarted === true && settlement.delayMs === undefined)
      for (const run of this.state.runs(range.first, range.last)) this.returning.note(run, 'shutdown');
    if (settlement.kind === 'return') return this.#return(range, settlement.delayMs);
    if (settlement.kind === 'wait') return this.#wait(range, settlement.timeoutMs);
    if (settlement.kind === 'reject') return this.deadLetter(range, 'rejected');
    if (settlement.kind === 'bury') return this.#move(range, 'buried', 'buried', settlement.priority);
    this.#release(range, settlement, cause, ending);
  }

  /** @param minMs the shortest delay, which does not make a message yield */
  #release(range: Range, settlement: Settlement, cause: Cause, ending: Ending, minMs = 0): void {
    const { policy } = this;
    const release = settlement.kind === 'release' ? settlement : null;
    for (const run of this.state.runs(range.first, range.last)) {
      const count = countDelivery(run, policy, release?.failed === false ? 'requeued' : ending);
      const isRequeued = count === 'requeued' || count === 'closed' || count === 'shutdown';
      if (!isRequeued) this.observer?.onFailure(run, cause);
      if (count === 'exhausted') {
        this.deadLetter(run, 'attempts');
        continue;
      }
      this.returning.note(run, reasonOf(cause, isRequeued));
      const asked = clamp(release?.delayMs ?? 0, DELAY_MS_MAX);
      const isScheduled = release === null || (run.backoff !== 0 && count === 'failed' && asked === 0);
      const crashMs = settlement === DELAYED_RELEASE && ending !== 'requeued' ? lostDelay(run, policy) : 0;
      const lostMs = count === 'accompanied' ? accompaniedDelay(run, crashMs) : crashMs;
      const retryMs = isScheduled ? scheduledDelay(run, policy) : asked || lostMs;
      const delayMs = Math.max(retryMs || backoffDelay(run, policy, isRequeued), minMs);
      // A release with a priority is beanstalkd's, which orders by priority and id alone.
      const yields = (retryMs > 0 || retriesForEver(run, policy, cause)) && release?.priority === undefined;
      const jitter = isScheduled ? jitterOf(run, policy) : lostMs > 0 ? LOST_JITTER : 0;
      const uncounted = count === 'failed' ? undefined : count;
      const wallNow = Math.ceil(this.#clock.wallNow());
      const state = delayMs === 0 ? 'ready' : 'delayed';
      if (jitter === 0)
        this.#move(run, state, cause, release?.priority, delayMs && wallNow + delayMs, uncounted, yields);
      else
        for (let offset = run.first; offset <= run.last; offset += 1) {
          const dueAt = wallNow + Math.max(Math.ceil(delayMs * (1 - jitter * randomShare(offset, run.mark))), minMs);
          this.#move({ first: offset, last: offset }, state, cause, release?.priority, dueAt, uncounted, yields);
        }
    }
  }

  #shutDown(range: Range, exitMs: number, isAlone: boolean): void {
    const state = exitMs === 0 ? 'ready' : 'delayed';
    const dueAt = Math.ceil(this.#clock.wallNow()) + exitMs;
    for (const run of this.state.runs(range.first, range.last)) {
      const uncounted = countDelivery(run, this.policy, 'shutdown') === 'shutdown' ? 'shutdown' : undefined;
      if (isFreeShutdown(run, this.policy)) {
        this.returning.note(run, 'shutdown');
        this.#move(run, state, 'returned', undefined, dueAt, uncounted);
      } else this.#release(run, DELAYED_RELEASE, 'consumer-gone', isAlone ? 'lost' : 'interrupted', exitMs);
    }
  }

  #return(range: Range, postponedMs: number | undefined): void {
    if (postponedMs === undefined) return this.#move(range, 'ready', 'returned');
    const delayMs = clamp(postponedMs, DELAY_MS_MAX);
    const dueAt = Math.ceil(this.#clock.wallNow()) + delayMs;
    this.#move(range, delayMs === 0 ? 'ready' : 'delayed', 'returned', undefined, dueAt, undefined, true);
  }

  #wait(range: Range, timeoutMs: number): void {
    const deadline = Math.ceil(this.#clock.wallNow()) + timeoutMs;
    this.#move(range, timeoutMs === 0 ? 'ready' : 'waiting', 'returned', undefined, deadline);
  }

  /** The place behind all messages so far. Undefined if messages do not yield. */
  #lastPlace(): number | undefined {
    return this.policy.order === 'strict' ? undefined : this.#clock.logEnd?.();
  }

  #runMs(acquiredAt: number | undefined): number {
    return acquiredAt === undefined ? 0 : Math.max(1, clamp(this.#clock.now() - acquiredAt, RUN_MS_MAX));
  }

  /** Not 0 if the message enters the history. */
  #finishMark(cause: Cause): number {
    const isKept = (this.policy.historyMs ?? 0) > 0 && (HISTORY_CAUSES as readonly Cause[]).includes(cause);
    return isKept ? Math.max(1, Math.floor(this.#clock.wallNow())) : 0;
  }

  #move(
    { first, last, acquiredAt }: Range,
    state: Target,
    cause: Cause,
    newPriority?: number,
    dueAt = 0,
    uncounted?: Uncounted,
    mayYield = false,
  ): void {
    const place = mayYield ? this.#lastPlace() : undefined;
    const yields = place !== undefined || undefined;
    const mark =
      state === 'buried' || state === 'forwarding'
        ? this.nextMark()
        : state === 'done'
          ? this.#finishMark(cause)
          : state === 'ready'
            ? (place ?? 0)
            : dueAt;
    const priority = newPriority === undefined ? null : clamp(newPriority, PRIORITY_MAX);
    const runMs = state === 'done' && mark !== 0 ? this.#runMs(acquiredAt) : undefined;
    this.record({ first, last, state, cause, mark, priority, holder: null, uncounted, runMs, yields });
  }
}
