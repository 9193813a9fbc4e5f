/**
 * Paces the background assignment of the replicas whose state is deferred.
 *
 * A failover or restart changes every partition. A new term costs each replica a journal record and a round trip, and busy partitions
 * would wait behind thousands of idle ones. So an idle replica is assigned when it is used, or else in a background slice.
 * To the replication protocol that is metadata arriving late, which it must tolerate anyway.
 *
 * An unused partition resumes its retention and queue timers, and refills its ISR, only with its slice. Two costs still grow
 * with all partitions: each has a record in the controller's batch, and a starting node builds each replica in memory.
 */
import { millis } from '../../../raft/index.ts';
import type { GroupId } from '../../../raft/index.ts';
import { Scheduler } from '../../../storage/index.ts';
import type { Clock, Timer } from '../../../storage/index.ts';
import type { UncheckedLogs } from './unchecked-logs.ts';

/** Deferring fewer gains little, and a restarted cluster would be reported unhealthy for longer. */
export const AT_ONCE_MAX = 1000;
/** However idle the event loop is, the disk and the peers get no more than this after each pause. */
const SLICE_REPLICAS = 100;
const SLICE_PAUSE = millis(10);
/** How long background slices wait after a change to the brokers, while clients find their new leaders. */
const HEAD_START_MS = 1000;
/** Further changes extend the wait to at most this. A flapping broker must not postpone the slices for ever. */
const WAIT_MS_MAX = 3000;
/** Most of an assignment's cost comes later, with its sync and replies. The background budget pays this estimate at once. */
const LATER_COST_MS = 0.15;

export interface DeferralOptions {
  readonly clock: Clock;
  readonly sliceReplicas?: number | undefined;
}

export class DeferredAssignments {
  /** A change to no more idle replicas than these is not deferred. */
  readonly atOnceMax: number;
  readonly #options: DeferralOptions;
  readonly #assign: (group: GroupId) => void;
  readonly #unchecked: UncheckedLogs;
  /** Oldest first. */
  readonly #groups = new Set<GroupId>();
  #timer: Timer | null = null;
  #notBefore = Number.NEGATIVE_INFINITY;
  #waitingSince = 0;

  constructor(options: DeferralOptions, assign: (group: GroupId) => void, unchecked: UncheckedLogs) {
    this.#unchecked = unchecked;
    this.atOnceMax = options.sliceReplicas ?? AT_ONCE_MAX;
    this.#options = options;
    this.#assign = assign;
  }

  get size(): number {
    return this.#groups.size;
  }

  add(group: GroupId): void {
    if (this.#timer === null) this.#waitingSince = this.#options.clock.now();
    this.#groups.add(group);
    this.#schedule();
  }

  delete(group: GroupId): void {
    this.#groups.delete(group);
  }

  giveHeadStart(): void {
    this.#notBefore = this.#options.clock.now() + HEAD_START_MS;
  }

  /** A starting node serves nobody until its last log is open, so the wait counts from then. */
  restartWait(): void {
    this.#waitingSince = this.#options.clock.now();
    this.giveHeadStart();
  }

  close(): void {
    this.#timer?.cancel();
    this.#groups.clear();
  }

  #schedule(): void {
    const { clock, sliceReplicas = SLICE_REPLICAS } = this.#options;
    this.#timer ??= clock.setTimer(SLICE_PAUSE, () => {
      if (clock.now() < Math.min(this.#notBefore, this.#waitingSince + WAIT_MS_MAX)) return this.#endSlice();
      if (this.#unchecked.size === 0) return this.#runSlice(sliceReplicas);
      // Moves and rebuilds may be waiting for the checks.
      void this.#unchecked.checkAll();
      this.#endSlice();
    });
  }

  #runSlice(replicas: number): void {
    const scheduler = Scheduler.of(this.#options.clock);
    let left = replicas;
    for (const group of this.#groups) {
      if (scheduler.background.exhausted()) return scheduler.background.later(() => this.#runSlice(left));
      scheduler.prepay(LATER_COST_MS);
      this.#assign(group);
      left -= 1;
      if (left === 0) break;
    }
    this.#endSlice();
  }

  #endSlice(): void {
    this.#timer = null;
    if (this.#groups.size > 0) this.#schedule();
  }
}
