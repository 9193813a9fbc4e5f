/**
 * Holds commits back before they begin, while those over the same partitions are slow. Dropping one that waits here costs nothing,
 * whereas a begun one must be aborted, and an overloaded node would do little else.
 *
 * It is a congestion window: each quick commit admits two more, and a slow one admits none. A slow partition holds back only its own.
 */
import type { Clock } from '../../../../storage/index.ts';
import { OVERLOADED_MS, takeNext } from './append-line.ts';
import type { Waiting } from './append-line.ts';

/** So many always run at once. */
const RUNNING_MIN = 16;

interface Lane {
  /** Oldest first. */
  readonly running: Set<{ readonly since: number }>;
  waiting: Waiting[];
}

export class CommitWindow {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #lanes = new Map<string, Lane>();

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /** @param commit is also called after `deadline`, and must then do nothing costly */
  run<Value>(key: string, deadline: number, commit: () => Promise<Value>): Promise<Value> {
    const lane = this.#lanes.getOrInsertComputed(key, () => ({ running: new Set(), waiting: [] }));
    const [[oldest], since] = [lane.running, this.#clock.now()];
    const isSlow = lane.running.size >= RUNNING_MIN && since - (oldest?.since ?? since) > OVERLOADED_MS;
    if (!isSlow && lane.waiting.length === 0) return this.#start(key, lane, commit);
    return new Promise((resolve) => {
      const start = (): void => resolve(this.#clock.now() > deadline ? commit() : this.#start(key, lane, commit));
      lane.waiting.push({ since, deadline, start });
    });
  }

  async #start<Value>(key: string, lane: Lane, commit: () => Promise<Value>): Promise<Value> {
    const own = { since: this.#clock.now() };
    lane.running.add(own);
    try {
      return await commit();
    } finally {
      lane.running.delete(own);
      if (lane.waiting.length > 0) this.#admit(lane, this.#clock.now() - own.since);
      if (lane.running.size === 0) this.#lanes.delete(key);
    }
  }

  #admit(lane: Lane, tookMs: number): void {
    const now = this.#clock.now();
    const { overdue = [], wanted = [] } = Object.groupBy(lane.waiting, ({ deadline }) =>
      now > deadline ? 'overdue' : 'wanted',
    );
    lane.waiting = wanted;
    for (const { start } of overdue) start();
    const runningMax = Math.max(RUNNING_MIN, tookMs > OVERLOADED_MS ? 0 : lane.running.size + 2);
    while (lane.running.size < runningMax && wanted.length > 0) takeNext(wanted, now)?.start();
  }
}
