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
import type { BulkAction, BulkPosition, BulkStart, BulkSteps } from './bulk-api.ts';
import { notedProgress, noteProgress } from './run-notes.ts';

export interface BulkHost {
  readonly leader: {
    readonly partition: Partition;
    readonly clock: Clock;
    readonly state: { readonly applied: number; readonly pager: Pick<Pager, 'hasDirty' | 'buffersRows'> };
    dropUndecidable(end: number): void;
    useFloor(): void;
    confirmLeadership(id: number): Promise<boolean>;
  };
  readonly subscription: Pick<Subscription, 'id' | 'closed' | 'notes' | 'putNote' | 'commit'>;
  /** Uses the machine and asks for a turn. */
  change<T>(action: (machine: SubscriptionMachine) => T): T;
}

/** How long a purge waits for the duplicate checks of earlier messages, before its caller has to retry. */
const VERDICT_WAIT_MS = 2000;
/** How long a purge lets earlier messages be forwarded, so that it takes no dead letter that was about to arrive. */
const FORWARD_WAIT_MS = 2000;
/** Below the place of every forwarding message. */
const NO_MARK = -1;
const POLL_MS = 10;
const STEP_MS = 500;
const STEP_SLICES = 40;
const SLICE_RUNS = 500;
/** With so many unwritten pages, a slice first waits for the index store, but not for one that has failed. */
const BUSY_PAGES = 2560;
const BUSY_WAIT_MS = 250;
/** Without the index's buffers, scattered rows share the write of a page only if slices are large and do not wait. */
const UNBUFFERED_SLICE_RUNS = 2000;

export const WAITING: readonly MessageState[] = ['ready', 'delayed', 'buried'];

interface Progress extends BulkPosition {
  /** In a purge's second pass: it takes the forwarding messages up to this place in line. Unknown if its note was pushed out. */
  readonly mark?: number | undefined;
}

export class BulkRuns implements BulkSteps {
  readonly #host: BulkHost;

  constructor(host: BulkHost) {
    this.#host = host;
  }

  async begin(action: BulkAction): Promise<BulkStart | null> {
    const { leader, subscription } = this.#host;
    const { logEnd } = leader.partition;
    if (action === 'purge') leader.useFloor();
    const start = this.#host.change(({ state }): BulkStart => {
      if (action !== 'purge') return { end: state.count(action), total: state.count(action) };
      const isEmpty = leader.state.applied === logEnd && state.from(0) === null;
      return { end: isEmpty ? 0 : 2 * logEnd, total: WAITING.reduce((sum, each) => sum + state.count(each), 0) };
    });
    return !subscription.closed && (await leader.confirmLeadership(subscription.id)) ? start : null;
  }

  async step(action: BulkAction, run: string, from: BulkPosition): Promise<BulkPosition | null> {
    const { leader, subscription } = this.#host;
    const { end } = from;
    if (action === 'purge' && !(await this.#untilDecided(end / 2))) return null;
    const deadline = leader.clock.now() + STEP_MS;
    const latest = (known: Progress): Progress => {
      const [next = -1, count = 0, mark] = notedProgress(subscription, run) ?? [];
      return next >= known.next ? { next, end, count, mark: mark ?? known.mark } : known;
    };
    let position: Progress = from;
    for (let slices = 1; ; slices += 1) {
      if (action === 'purge' && latest(position).next === end / 2)
        position = { ...latest(position), mark: await this.#letForward() };
      position = action === 'purge' ? this.#purge(latest(position), WAITING) : this.#kick(latest(position), action);
      const { next, count, mark } = position;
      noteProgress(subscription, run, mark === undefined ? [next, count] : [next, count, mark]);
      if (!(await this.#commit())) return null;
      if (next >= end || slices === STEP_SLICES || leader.clock.now() >= deadline) return { next, end, count };
    }
  }

  /** In one call, as nodes ask for it below feature level 6. With `states`, it leaves the forwarding messages alone. */
  async purge(states?: readonly MessageState[]): Promise<number | null> {
    const start = await this.begin('purge');
    if (start === null || !(await this.#untilDecided(start.end / 2))) return null;
    let position: Progress = { next: 0, end: start.end, count: 0 };
    while (position.next < (states === undefined ? start.end : start.end / 2)) {
      if (position.next === start.end / 2) position = { ...position, mark: await this.#letForward() };
      position = this.#purge(position, states ?? WAITING);
      if (!(await this.#commit())) return null;
    }
    return position.count;
  }

  /** The same for a kick. */
  async kick(state: 'buried' | 'delayed', max: number): Promise<number | null> {
    const start = await this.begin(state);
    return start && this.#toEnd(Math.min(start.end, max), (position) => this.#kick(position, state));
  }

  /** Finishes the messages below `end` that are in `states`. */
  discard(end: number, states: readonly MessageState[], cause: Cause): Promise<number | null> {
    return this.#toEnd(end, (position) => this.#discard(position, states, cause));
  }

  async #toEnd(end: number, slice: (position: BulkPosition) => BulkPosition): Promise<number | null> {
    let position = { next: 0, end, count: 0 };
    while (position.next < end) {
      position = slice(position);
      if (!(await this.#commit())) return null;
    }
    return position.count;
  }

  #discard(
    from: BulkPosition,
    states: readonly MessageState[],
    cause: Cause,
    spares?: (run: Run) => boolean,
  ): BulkPosition {
    const { next, end, count } = from;
    const runsMax = this.#host.leader.state.pager.buffersRows ? SLICE_RUNS : UNBUFFERED_SLICE_RUNS;
    const slice = this.#host.change((machine) => machine.discard(next, end, states, cause, runsMax, spares));
    return { next: slice.next ?? end, end, count: count + slice.count };
  }

  /** A copy of a forwarding message that has been sent already may still arrive. */
  #purge({ next, end, count, mark }: Progress, states: readonly MessageState[]): Progress {
    const logEnd = Math.floor(end / 2);
    this.#host.leader.useFloor();
    if (next < logEnd) return { ...this.#discard({ next, end: logEnd, count }, states, 'purged'), end };
    if (mark === NO_MARK) return { next: end, end, count, mark };
    // A redrive has reported these messages as moved, and a purge of what it left behind often follows.
    const sparesRedriven = !refusesSends(this.#host.leader.partition);
    const spares = (run: Run): boolean => run.mark > (mark ?? Infinity) || (sparesRedriven && run.cause === 'redrive');
    const slice = this.#discard({ next: next - logEnd, end: logEnd, count }, ['forwarding'], 'purged', spares);
    return { next: slice.next < logEnd ? logEnd + slice.next : end, end, count: slice.count, mark };
  }

  /** Resolves to the last place in line of the messages that are stuck. Those of a backlog that shrinks are only late. */
  async #letForward(): Promise<number> {
    const mark = this.#host.change(({ state }) => state.totals.sequence);
    const haveArrived = (): boolean => this.#host.change(({ state }) => state.lowest('forwarding') > mark);
    const backlog = (): number => this.#host.change(({ state }) => state.count('forwarding'));
    await this.#until(haveArrived, FORWARD_WAIT_MS / 2);
    const before = backlog();
    if (await this.#until(haveArrived, FORWARD_WAIT_MS / 2)) return NO_MARK;
    return backlog() < before && !refusesSends(this.#host.leader.partition) ? NO_MARK : mark;
  }

  #kick({ next, end, count }: BulkPosition, state: 'buried' | 'delayed'): BulkPosition {
    const kicked = this.#host.change((machine) => machine.kick(state, end - next, SLICE_RUNS));
    return { next: kicked === 0 ? end : next + kicked, end, count: count + kicked };
  }

  async #commit(): Promise<boolean> {
    const { leader, subscription } = this.#host;
    if (!(await subscription.commit())) return false;
    const { pager } = leader.state;
    await this.#until(() => !pager.buffersRows || !pager.hasDirty(BUSY_PAGES), BUSY_WAIT_MS);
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
