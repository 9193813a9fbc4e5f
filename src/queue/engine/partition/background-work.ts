/** What the queue partitions of a node do when nobody waits. Each kind has one timer for all partitions. */
import { DeferredWork, Scheduler } from '../../../../storage/index.ts';
import type { Clock } from '../../../../storage/index.ts';
import type { TurnQueue } from '../../../replication/replica/index.ts';
import { Alarms } from './alarms.ts';

/** With its wait on the consumer's node, an ack stays below 50 ms. */
const ACK_WAIT_MS = 40;
/** A busy node has a round every millisecond. Its acks wait for a record of their own partition instead, which costs nothing. */
const BUSY_UTILIZATION = 0.5;
const APPLY_WAIT_MS = 1000;
/** Of all followers on a node. A failover has to apply them first. */
const UNAPPLIED_BYTES_MAX = 256 << 10;
const CHECK_WAIT_MS = 250;

type Task = () => void;

export class BackgroundWork {
  /** Leaders append unawaited acks. */
  readonly acks: DeferredWork<Task>;
  /** Followers apply committed records. */
  readonly applies: DeferredWork<Task>;
  /** Replicas see whether a checkpoint is due, and leaders look for disk space to free. */
  readonly checks: DeferredWork<Task>;
  /** Leaders wait for their next delay, expiry or lock. */
  readonly alarms: Alarms;
  readonly #clock: Clock;
  #unappliedBytes = 0;

  constructor(clock: Clock, turns: Pick<TurnQueue, 'onRound' | 'startRound'>) {
    this.#clock = clock;
    const { background } = Scheduler.of(clock);
    const run = (task: Task): void => task();
    this.acks = new DeferredWork(clock, ACK_WAIT_MS, (task) => {
      turns.startRound();
      task();
    });
    this.applies = new DeferredWork(clock, APPLY_WAIT_MS, run, background);
    this.checks = new DeferredWork(clock, CHECK_WAIT_MS, run, background);
    this.alarms = new Alarms(clock);
    turns.onRound(() => {
      if ((clock.utilization?.() ?? 0) < BUSY_UTILIZATION) this.acks.flush();
    });
  }

  /** A follower has appended so many bytes. */
  onUnapplied(bytes: number): void {
    this.#unappliedBytes += bytes;
    if (this.#unappliedBytes < UNAPPLIED_BYTES_MAX) return;
    this.#unappliedBytes = 0;
    this.#clock.defer(() => this.applies.flush());
  }

  close(): void {
    for (const work of [this.acks, this.applies, this.checks, this.alarms]) work.close();
  }
}
