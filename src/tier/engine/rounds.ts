/** The background work of deletion and the scrub: its periods, and the loop that repeats it one round at a time. */
import { millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../platform/ports/index.ts';
import type { TierHost } from '../service.ts';

const HOUR_MS = 3_600_000;

export interface TierPeriods {
  readonly noticeMs: number;
  readonly pollMs: number;
  readonly scrubMs: number;
}

export function tierPeriods({ thresholds }: TierHost['options']['config']): TierPeriods {
  return {
    noticeMs: thresholds?.tierNoticeMs ?? 24 * HOUR_MS,
    pollMs: thresholds?.tierPollMs ?? HOUR_MS,
    scrubMs: thresholds?.tierScrubMs ?? 24 * HOUR_MS,
  };
}

/** Whether this node leads the metadata of a cluster that uses its store. */
export function isController(host: TierHost): boolean {
  return host.metadataLeader === host.options.config.node && host.image().tiers.storeId !== null;
}

/** Resolves to the delay before the next round. `isActive` turns false when the rounds are paused. */
type Round = (isActive: () => boolean) => Promise<number>;

export class Rounds {
  readonly #clock: Clock;
  readonly #round: Round;
  /** Of the round that is due or under way. Null while paused. */
  #timer: Timer | null = null;

  constructor(clock: Clock, round: Round) {
    this.#clock = clock;
    this.#round = round;
  }

  /** Does nothing while it runs. */
  start(delayMs: number): void {
    if (this.#timer !== null) return;
    const timer: Timer = this.#clock.setTimer(millis(Math.ceil(delayMs)), () => void this.#run(timer), 'long');
    this.#timer = timer;
  }

  pause(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  async #run(timer: Timer): Promise<void> {
    const isActive = (): boolean => this.#timer === timer;
    const delayMs = await this.#round(isActive);
    if (!isActive()) return;
    this.#timer = null;
    this.start(delayMs);
  }
}
