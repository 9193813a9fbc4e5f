/**
 * Purges and kicks of a whole subscription at its leader. Each slice is one commit, so deliveries go on between them.
 *
 * `begin` fixes the end and changes nothing. Each `step` then works for a bounded time, and may be repeated (run-notes.ts).
 */
import type { Clock } from '../../../../storage/index.ts';
import { refusesSends } from '../../../partition/index.ts';
import type { Partition } from '../../../partition/index.ts';
import { sleep } from '../../../platform/ports/index.ts';
import type { Pager } from '../index-store/index.ts';
import { UNDECIDED_OWNER } from '../machine/index.ts';
import type { Cause, MessageState, Run, SubscriptionMachine } from '../machine/index.ts';
import type { Subscription } from './api.ts';
import type { BulkAction, BulkPosition, BulkStart, BulkSteps, ForwardingStatus, PurgeFilter } from './bulk-api.ts';
import { kickDelayed } from './delayed-kick.ts';
import type { KickProgress } from './delayed-kick.ts';
import { notedProgress, noteProgress } from './run-notes.ts';

export interface BulkHost {
  readonly leader: {
    readonly partition: Partition;
    readonly clock: Clock;
    readonly state: { readonly applied: number; readonly pager: Pick<Pager, 'hasDirty'> };
    dropUndecidable(end: number): void;
    isLost(location: number, isForGood: boolean): boolean;
    useFloor(): void;
    confirmLeadership(id: number): Promise<boolean>;
  };
  readonly subscription: Pick<Subscription, 'id' | 'closed' | 'notes' | 'putNote' | 'policy' | 'commit'>;
  /** Uses the machine and asks for a turn. */
  change<T>(action: (machine: SubscriptionMachine) => T): T;
}

/** How long a purge waits for the duplicate checks of earlier messages, before its caller has to retry. */
const VERDICT_WAIT_MS = 2000;
/** How long a purge on a low disk waits for the forwarder's attempts. At the floor, only the purge lets it make one. */
const FORWARD_WAIT_MS = 500;
const POLL_MS = 10;
const STEP_MS = 500;
const STEP_SLICES = 40;
const SLICE_RUNS = 500;
/** With so many unwritten pages, a slice first waits for the index store, but not for one that has failed. */
const BUSY_PAGES = 2560;
const BUSY_WAIT_MS = 250;

export const WAITING: readonly MessageState[] = ['ready', 'delayed', 'buried', 'waiting'];

type Stuck = (run: Run) => readonly number[];

export class BulkRuns implements BulkSteps {
  forwarding: ForwardingStatus | null = null;
  readonly #host: BulkHost;

  constructor(host: BulkHost) {
    this.#host = host;
  }

  async begin(action: BulkAction): Promise<BulkStart | null> {
    const { leader, subscription } = this.#host;
    const { logEnd } = leader.partition;
    if (action === 'purge') leader.useFloor();
    const start = this.#host.change(({ state }): BulkStart => {
      if (action !== 'purge') return { end: state.count(action) === 0 ? 0 : logEnd, total: state.count(action) };
      const isEmpty = leader.state.applied === logEnd && state.from(0) === null;
      return { end: isEmpty ? 0 : logEnd, total: WAITING.reduce((sum, each) => sum + state.count(each), 0) };
    });
    return !subscription.closed && (await leader.confirmLeadership(subscription.id)) ? start : null;
  }

  async step(action: BulkAction, run: string, from: BulkPosition, only?: PurgeFilter): Promise<BulkPosition | null> {
    const { leader, subscription } = this.#host;
    const { end, max } = from;
    if (action === 'purge' && !(await this.#untilDecided(end))) return null;
    const stuck = action === 'purge' && only === undefined ? await this.#stuck() : undefined;
    const deadline = leader.clock.now() + STEP_MS;
    const latest = (known: KickProgress): KickProgress => {
      const [next = -1, count = 0, dueAt, offset = 0, missing = 0] = notedProgress(subscription, run) ?? [];
      if (next < known.next) return known;
      return { next, end, count, max, cutoff: dueAt === undefined ? undefined : [dueAt, offset, missing] };
    };
    let position: KickProgress = from;
    for (let slices = 1; ; slices += 1) {
      position = latest(position);
      if (position.next < end)
        position = action === 'purge' ? this.#purge(position, stuck, only) : this.#kick(position, action);
      const { next, count, cutoff = [] } = position;
      noteProgress(subscription, run, [next, count, ...cutoff], leader.clock.wallNow(), 'bulk');
      if (!(await this.#commit())) return null;
      if (next >= end || slices === STEP_SLICES || leader.clock.now() >= deadline) return { next, end, count, max };
    }
  }

  /** Finishes the messages below `end` that are in `states`. */
  async discard(end: number, states: readonly MessageState[], cause: Cause): Promise<number | null> {
    let position: BulkPosition = { next: 0, end, count: 0, max: end };
    while (position.next < end) {
      position = this.#discard(position, states, cause);
      if (!(await this.#commit())) return null;
    }
    return position.count;
  }

  #discard(
    from: BulkPosition,
    states: readonly MessageState[],
    cause: Cause,
    stuck?: Stuck,
    before?: number,
  ): BulkPosition {
    const { next, end, count } = from;
    const slice = this.#host.change((machine) => machine.discard(next, end, states, cause, SLICE_RUNS, stuck, before));
    return { ...from, next: slice.next ?? end, count: count + slice.count };
  }

  #purge(from: BulkPosition, stuck: Stuck | undefined, only: PurgeFilter | undefined): BulkPosition {
    this.#host.leader.useFloor();
    if (only !== undefined) {
      const states = WAITING.filter((state) => state === (only.state ?? state));
      return this.#discard(from, states, 'purged', undefined, only.before);
    }
    return this.#discard(from, WAITING, 'purged', stuck);
  }

  /** Selects the forwarding messages that a purge takes. Only a target's refusal counts, and never the lack of an answer. */
  async #stuck(): Promise<Stuck | undefined> {
    const { forwarding } = this;
    if (forwarding === null) return undefined;
    if (refusesSends(this.#host.leader.partition)) await this.#until(() => !forwarding.isMoving, FORWARD_WAIT_MS);
    const isRefused = forwarding.refusedForSpace();
    return ({ first, last, cause, location }) => {
      const offsets = Array.from({ length: last - first + 1 }, (_, at) => first + at);
      // Their caller was told that they have moved, so they belong to their target.
      const hasMoved = cause === 'redrive' || cause === 'commit';
      if (this.#host.leader.isLost(location, hasMoved)) return offsets;
      return hasMoved ? [] : offsets.filter(isRefused);
    };
  }

  #kick(from: KickProgress, state: 'buried' | 'delayed'): KickProgress {
    return this.#host.change((machine) => {
      if (state === 'delayed') return kickDelayed(machine, from, SLICE_RUNS);
      // A message that is buried again joins the end of the line, beyond `max`.
      let { count } = from;
      for (let steps = SLICE_RUNS; steps > 0; steps -= 1) {
        const run = machine.state.first('buried');
        if (run === null || count >= from.max) return { ...from, next: from.end, count };
        count += machine.kick(run, from.max - count);
      }
      return { ...from, count };
    });
  }

  async #commit(): Promise<boolean> {
    const { leader, subscription } = this.#host;
    if (!(await subscription.commit())) return false;
    const { pager } = leader.state;
    await this.#until(() => !pager.hasDirty(BUSY_PAGES), BUSY_WAIT_MS);
    return true;
  }

  /** A sender may have its confirmation before the verdict. Purging without it would put duplicates into the history. */
  #untilDecided(end: number): Promise<boolean> {
    const { leader } = this.#host;
    return this.#until(() => {
      const run = this.#host.change(({ state }) => state.first('uncommitted', UNDECIDED_OWNER));
      if (run?.owner !== UNDECIDED_OWNER || run.first >= end) return leader.state.applied >= end;
      if (leader.partition.settings.queue === 'queue') leader.dropUndecidable(end);
      return false;
    }, VERDICT_WAIT_MS);
  }

  async #until(holds: () => boolean, timeoutMs: number): Promise<boolean> {
    const { clock } = this.#host.leader;
    for (const deadline = clock.now() + timeoutMs; !holds();) {
      if (this.#host.subscription.closed || clock.now() >= deadline) return false;
      await sleep(clock, POLL_MS);
    }
    return true;
  }
}
