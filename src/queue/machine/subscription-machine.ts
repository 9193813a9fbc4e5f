/**
 * The leader's side of one subscription on one partition: consumers, delivery order and timers.
 *
 * It is synchronous and performs no I/O. The host calls it, replicates `takeChanges()`, and delivers each {@link Grant}
 * once the changes before it are committed. The host also calls `tick` and then `dispatch` after every input and when
 * `nextTickMs` has passed.
 */
import type { RecordHeader } from '../../../storage/batch/index.ts';
import type { MachineConsumer, MachineConsumerOptions } from './locks.ts';
import { hashOf } from './run.ts';
import type { Run } from './run.ts';
import type { SubscriptionState } from './subscription-state.ts';
import { Transitions } from './transitions.ts';
import type { MachineClock, Target } from './transitions.ts';
import type { Cause, Change, MessageState, Outcome, Receipt, Settlement, SubscriptionPolicy } from './types.ts';
import { SubscriptionView } from './subscription-view.ts';

export interface MachineEnvironment extends MachineClock {
  /** Needed for filters and selectors. Null: not in memory; the host loads the batch and calls the machine again. */
  headers?(location: number, offset: number): readonly RecordHeader[] | null;
}

export type HeaderTest = (headers: readonly RecordHeader[]) => boolean;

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
}

/** Runs or filtered messages that one call handles, so that a large backlog cannot block the event loop. */
const STEPS_MAX = 2000;
/** Lower marks in the forwarding line are the numbers of backlogs. `nextMark` never returns one. */
const FIRST_UNPARKED = [2 ** 32, 0] as const;
const WAITING: readonly MessageState[] = ['ready', 'delayed'];

export class SubscriptionMachine extends SubscriptionView {
  readonly #environment: MachineEnvironment;
  readonly #transitions: Transitions;
  /** In the order of attachment. */
  readonly #consumers = new Map<string, MachineConsumer>();
  /** Consumers with credit, least recently served first. */
  readonly #waiting = new Set<MachineConsumer>();
  readonly #selective = new Set<MachineConsumer>();
  #filter: HeaderTest | null = null;
  #pausedUntil = -Infinity;
  #forwardingFrom: readonly [mark: number, offset: number] = FIRST_UNPARKED;
  #steps = STEPS_MAX;

  /** Messages that are acquired in `state` wait for their holders for the grace period. */
  constructor(state: SubscriptionState, policy: SubscriptionPolicy, environment: MachineEnvironment) {
    const transitions = new Transitions(state, policy, environment);
    super(transitions, environment);
    this.#transitions = transitions;
    this.#environment = environment;
    const deadline = environment.now() + policy.graceMs;
    for (let run = state.first('acquired'); run !== null; run = state.first('acquired', 0, run.last + 1)) {
      const durationMs = run.lockMs || policy.lockMs;
      const lock = { token: run.mark, owner: run.owner, consumer: null, durationMs, deadline };
      transitions.locks.set(run.first, run.last, lock);
    }
    state.onReady = (priority, offset) => {
      for (const consumer of this.#selective) {
        const [fromPriority, fromOffset] = consumer.searchFrom;
        if (priority < fromPriority || (priority === fromPriority && offset < fromOffset))
          consumer.searchFrom = [priority, offset];
      }
    };
  }

  override get consumerCount(): number {
    return this.#consumers.size;
  }

  override get pausedMs(): number {
    return Math.max(0, this.#pausedUntil - this.#environment.now());
  }

  /** Whether work was cut short since the last `tick`. */
  get interrupted(): boolean {
    return this.#steps <= 0;
  }

  /** Messages that fail `filter` are finished when they are next in line. */
  configure(policy: SubscriptionPolicy, filter: HeaderTest | null = null): void {
    this.#transitions.policy = policy;
    this.#filter = filter;
  }

  pause(durationMs: number): void {
    this.#pausedUntil = this.#environment.now() + durationMs;
  }

  takeChanges(): readonly Change[] {
    return this.#transitions.takeChanges();
  }

  /** The messages that were taken away from their consumers since the last call. */
  takeRevoked(): ReadonlyMap<MachineConsumer, readonly Receipt[]> {
    return this.#transitions.takeRevoked();
  }

  /** Replaces an earlier consumer with the same holder, and takes over its locks. */
  attach(options: MachineConsumerOptions): MachineConsumer {
    const prefetch = options.prefetch ?? Infinity;
    const consumer: MachineConsumer = { options, prefetch, credit: 0, heldCount: 0, lost: [], searchFrom: [0, 0] };
    const earlier = this.#consumers.get(options.holder);
    if (earlier !== undefined) this.#forget(earlier);
    this.#consumers.set(options.holder, consumer);
    if (options.selector !== undefined) this.#selective.add(consumer);
    this.#reclaim(consumer, earlier);
    this.setCredit(consumer, options.credit ?? 0);
    return consumer;
  }

  detach(consumer: MachineConsumer, held: 'release' | 'return' | 'grace' | 'keep'): void {
    if (!this.#isAttached(consumer)) return;
    this.#consumers.delete(consumer.options.holder);
    this.#forget(consumer);
    const receipts = this.held(consumer);
    if (held === 'release' || held === 'return')
      return void this.#transitions.settle(receipts, { kind: held }, 'consumer-gone');
    const graceEnd = held === 'keep' ? Infinity : this.#environment.now() + this.policy.graceMs;
    for (const { offset } of receipts) {
      const lock = this.locks.get(offset);
      if (lock !== undefined)
        this.locks.set(offset, offset, { ...lock, consumer: null, deadline: Math.min(lock.deadline, graceEnd) });
    }
  }

  setCredit(consumer: MachineConsumer, credit: number): void {
    consumer.credit = credit;
    if (credit >= 1 && this.#isAttached(consumer)) this.#waiting.add(consumer);
    else this.#waiting.delete(consumer);
  }

  held(consumer: MachineConsumer): readonly Receipt[] {
    return consumer.heldCount === 0 ? [] : this.locks.where((lock) => lock.consumer === consumer);
  }

  settle(receipts: readonly Receipt[], settlement: Settlement): Outcome[] {
    return this.#transitions.settle(receipts, settlement);
  }

  /** Moves each of these messages that is in one of the states `from`, without a token. */
  move(offsets: readonly number[], from: readonly MessageState[], to: Target, cause: Cause): Outcome[] {
    return this.#transitions.forceOffsets(offsets, from, to, cause);
  }

  /** Makes up to `count` messages ready. Call it again while it returns more than 0. */
  kick(state: 'buried' | 'delayed', count: number): number {
    let kicked = 0;
    for (let steps = STEPS_MAX; steps > 0 && kicked < count; steps -= 1) {
      const run = this.state.first(state);
      if (run === null) break;
      run.last = Math.min(run.last, run.first + Math.ceil(count - kicked) - 1);
      kicked += run.last - run.first + 1;
      this.#transitions.force(run, 'ready', 'kicked');
    }
    return kicked;
  }

  /** Finishes the messages in `states` from `from` to below `end`. Call it again from `next` until that is null. */
  discard(
    from: number,
    end: number,
    states: readonly MessageState[],
    cause: Cause,
  ): { readonly count: number; readonly next: number | null } {
    let count = 0;
    let steps = STEPS_MAX;
    for (const run of this.state.runs(from, end - 1)) {
      if (steps === 0) return { count, next: run.first };
      steps -= 1;
      if (!states.includes(run.state)) continue;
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

  /** The message that would be delivered next, ignoring filters. */
  head(): { readonly priority: number; readonly offset: number } | null {
    const run = this.#room() > 0 ? this.#nextReady(0, 0) : null;
    return run === null ? null : { priority: run.priority, offset: run.first };
  }

  /** Acquires ready messages in delivery order, without using credit. The first may exceed `bytesMax`. */
  take(consumer: MachineConsumer, count: number, bytesMax = Infinity): Grant[] {
    const grants: Grant[] = [];
    let left = Math.floor(Math.min(count, this.#roomFor(consumer)));
    let bytesLeft = bytesMax;
    const token = this.#transitions.nextMark();
    while (left > 0) {
      const run = this.#nextFor(consumer, left);
      if (run === null) break;
      const fitting = Math.max(Math.floor(bytesLeft / Math.max(run.size, 1)), grants.length === 0 ? 1 : 0);
      if (fitting === 0) break;
      const taken = Math.min(left, fitting, run.last - run.first + 1);
      run.last = run.first + taken - 1;
      grants.push(this.#acquire(consumer, run, token));
      left -= taken;
      bytesLeft -= taken * run.size;
    }
    return grants;
  }

  /** Acquires one ready, delayed or buried message out of order. */
  takeOffset(consumer: MachineConsumer, offset: number): Grant[] {
    const run = this.state.at(offset);
    if (run === null || !this.#isAttached(consumer) || consumer.heldCount >= consumer.prefetch) return [];
    if (!WAITING.includes(run.state) && run.state !== 'buried') return [];
    return [this.#acquire(consumer, { ...run, first: offset, last: offset }, this.#transitions.nextMark())];
  }

  /** Shares the ready messages among the consumers with credit, then applies the length limit to the rest. */
  dispatch(bytesMax = Infinity): (readonly [MachineConsumer, readonly Grant[]])[] {
    const pushes: (readonly [MachineConsumer, readonly Grant[]])[] = [];
    let bytesLeft = bytesMax;
    for (let before = -1; pushes.length > before && this.#waiting.size > 0 && this.head() !== null;) {
      before = pushes.length;
      const able = [...this.#waiting].filter((consumer) => this.#roomFor(consumer) > 0);
      const share = Math.max(1, Math.floor(Math.min(this.state.count('ready'), this.#room()) / able.length));
      for (const consumer of able) {
        if (bytesLeft <= 0 || this.state.lowest('ready') === Infinity) break;
        const held = consumer.heldCount;
        const grants = this.take(consumer, Math.min(share, consumer.credit), bytesLeft);
        if (grants.length === 0) continue;
        for (const { first, last, size } of grants) bytesLeft -= (last - first + 1) * size;
        pushes.push([consumer, grants]);
        this.#waiting.delete(consumer);
        this.setCredit(consumer, consumer.credit - (consumer.heldCount - held));
      }
    }
    if (this.policy.overflow === 'drop-head') this.#dropHead();
    return pushes;
  }

  /** Whether `count` more messages of `bytes` in total would exceed a length limit. */
  exceedsLimit(count: number, bytes: number): boolean {
    const { lengthMax, bytesMax } = this.policy;
    if (lengthMax !== null && this.state.count('ready') + this.state.count('delayed') + count > lengthMax) return true;
    return bytesMax !== null && this.state.bytes(WAITING) + bytes > bytesMax;
  }

  /** Expires locks and messages, and makes due messages ready. */
  tick(): void {
    const { state } = this;
    const wallNow = this.#environment.wallNow();
    this.#steps = STEPS_MAX;
    this.#transitions.expireLocks();
    this.#drain(
      () => (state.lowest('delayed') <= wallNow ? state.first('delayed') : null),
      (run) => this.#transitions.force(run, 'ready', 'due'),
    );
    this.#drain(
      () => (state.lowest('expiring') <= wallNow ? state.first('expiring') : null),
      (run) => this.#transitions.deadLetter(run, 'expired'),
    );
    if (this.policy.forwardTopic === null || this.pausedMs > 0) return;
    // Messages stay revocable until the forwarder has taken the earlier ones.
    if (state.first('forwarding', ...this.#forwardingFrom) !== null) return;
    this.#drain(
      () => this.#nextReady(0, 0),
      (run) => this.#transitions.force(run, 'forwarding', 'due'),
    );
  }

  /** Milliseconds until `tick` or `dispatch` has work, by the current clocks; Infinity if nothing is pending. */
  nextTickMs(): number {
    if (this.interrupted) return 0;
    const wall = Math.min(this.state.lowest('delayed'), this.state.lowest('expiring')) - this.#environment.wallNow();
    return Math.max(0, Math.min(wall, this.locks.nextScan - this.#environment.now(), this.pausedMs || Infinity));
  }

  #drain(next: () => Run | null, handle: (run: Run) => void): void {
    let steps = STEPS_MAX;
    for (let run = next(); run !== null; run = next()) {
      handle(run);
      steps -= 1;
      if (steps > 0) continue;
      this.#steps = 0;
      return;
    }
  }

  #dropHead(): void {
    const { lengthMax, bytesMax } = this.policy;
    this.#drain(
      () => (this.exceedsLimit(0, 0) ? this.state.first('ready') : null),
      (run) => {
        const byLength = this.state.count('ready') + this.state.count('delayed') - (lengthMax ?? Infinity);
        const byBytes = Math.ceil((this.state.bytes(WAITING) - (bytesMax ?? Infinity)) / Math.max(run.size, 1));
        run.last = Math.min(run.last, run.first + Math.max(byLength, byBytes) - 1);
        this.#transitions.deadLetter(run, 'overflow');
      },
    );
  }

  #isAttached(consumer: MachineConsumer): boolean {
    return this.#consumers.get(consumer.options.holder) === consumer;
  }

  #forget(consumer: MachineConsumer): void {
    this.#waiting.delete(consumer);
    this.#selective.delete(consumer);
  }

  #reclaim(consumer: MachineConsumer, earlier: MachineConsumer | undefined): void {
    const { holder, reclaim, lockMs } = consumer.options;
    const owner = hashOf(holder);
    const own =
      earlier === undefined && this.locks.orphans === 0 ? [] : this.locks.where((lock) => lock.owner === owner);
    for (const receipt of reclaim ?? own) {
      const lock = this.locks.get(receipt.offset);
      if (lock?.token !== receipt.token) {
        consumer.lost.push(receipt);
        continue;
      }
      const durationMs = this.state.at(receipt.offset)?.lockMs || (lockMs ?? lock.durationMs);
      const deadline = lock.consumer === null ? this.#environment.now() + durationMs : lock.deadline;
      this.locks.set(receipt.offset, receipt.offset, { token: lock.token, owner, consumer, durationMs, deadline });
    }
    const unclaimed = own.filter(({ offset }) => this.locks.get(offset)?.consumer !== consumer);
    this.#transitions.settle(unclaimed, { kind: 'release' }, 'consumer-gone');
  }

  /** How many more messages may be acquired. */
  #room(): number {
    const { forwardTopic, order, inFlightMax } = this.policy;
    if (forwardTopic !== null || this.pausedMs > 0) return 0;
    return (order === 'strict' ? 1 : inFlightMax) - this.locks.size;
  }

  #roomFor(consumer: MachineConsumer): number {
    if (!this.#isAttached(consumer)) return 0;
    if (this.policy.singleActiveConsumer) {
      // A new active consumer waits until its predecessor's messages are back.
      const [active] = this.#consumers.values();
      if (active !== consumer || this.locks.size > consumer.heldCount) return 0;
    }
    return Math.min(this.#room(), consumer.prefetch - consumer.heldCount);
  }

  /** The ready run at or after a position in the delivery order. */
  #nextReady(priority: number, offset: number): Run | null {
    if (this.policy.order === 'strict') {
      const oldest = this.state.from(0);
      return oldest?.state === 'ready' ? { ...oldest, last: oldest.first } : null;
    }
    const run = this.state.first('ready', priority, offset);
    if (run?.priority === priority) run.first = Math.max(run.first, offset);
    return run;
  }

  /** The next messages that `consumer` may get. Expired and filtered messages before them are finished on the way. */
  #nextFor(consumer: MachineConsumer, count: number): Run | null {
    const { selector } = consumer.options;
    for (;;) {
      const run = this.#nextReady(consumer.searchFrom[0], consumer.searchFrom[1]);
      if (run === null) return null;
      const expired = run.expiresAt !== 0 && run.expiresAt <= this.#environment.wallNow();
      if (!expired && selector === undefined && this.#filter === null) return run;
      if (this.interrupted) return null;
      const verdict = expired ? 'expired' : this.#examine(run, selector, count);
      if (verdict === 'unknown') return null;
      if (verdict === 'wanted') return run;
      this.#steps -= expired ? 1 : run.last - run.first + 1;
      if (verdict === 'expired') this.#transitions.deadLetter(run, 'expired');
      else if (verdict === 'filtered') this.#transitions.force(run, 'done', 'filtered');
      else if (this.policy.order === 'strict') return null;
      else consumer.searchFrom = [run.priority, run.last + 1];
    }
  }

  /** Judges the first message of `run`, and cuts `run` to the messages with the same verdict. */
  #examine(run: Run, selector: HeaderTest | undefined, count: number): 'unknown' | 'filtered' | 'unwanted' | 'wanted' {
    const judge = (offset: number): 'unknown' | 'filtered' | 'unwanted' | 'wanted' => {
      const headers = this.#environment.headers?.(run.location, offset) ?? null;
      if (headers === null) return 'unknown';
      if (this.#filter?.(headers) === false) return 'filtered';
      return selector?.(headers) === false ? 'unwanted' : 'wanted';
    };
    const verdict = judge(run.first);
    const limit = Math.min(run.last, run.first + (verdict === 'wanted' ? count : this.#steps) - 1);
    run.last = run.first;
    if (verdict !== 'unknown') while (run.last < limit && judge(run.last + 1) === verdict) run.last += 1;
    return verdict;
  }

  #acquire(consumer: MachineConsumer, run: Run, token: number): Grant {
    const { first, last, priority, location } = run;
    const { holder } = consumer.options;
    const lockMs = run.lockMs || (consumer.options.lockMs ?? this.policy.lockMs);
    const deadline = this.#environment.now() + lockMs;
    this.#transitions.record({
      first,
      last,
      state: 'acquired',
      cause: 'delivered',
      mark: token,
      priority: null,
      holder,
    });
    this.locks.set(first, last, { token, owner: hashOf(holder), consumer, durationMs: lockMs, deadline });
    return { first, last, token, attempts: run.attempts + 1, priority, lockMs, location, size: run.size };
  }
}
