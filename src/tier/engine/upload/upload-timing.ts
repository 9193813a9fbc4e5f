/** Decides when the leader of a tiered partition uploads, and up to which offset. */
import { longNow } from '../../../platform/ports/index.ts';
import type { Clock } from '../../../platform/ports/index.ts';
import type { Leadership } from '../leadership.ts';
import { bytesBetween, segmentEndBelow } from '../local-log.ts';
import type { TierSizes } from '../sizes.ts';

/** The upload must reach `dueEnd`, and may go on to `end`. */
export interface DueUpload {
  readonly dueEnd: number;
  readonly end: number;
}

export class UploadTiming {
  readonly #led: Leadership;
  readonly #clock: Clock;
  readonly #sizes: TierSizes;
  /** The records below it have waited long enough. */
  #overdueEnd: number;
  /** Since when the records above `#overdueEnd` wait. */
  #waitingSince: number | null = null;
  #uploadedAt = -Infinity;

  /** Nobody knows how long the records below `inheritedEnd` have waited. */
  constructor(led: Leadership, clock: Clock, sizes: TierSizes, inheritedEnd: number) {
    this.#led = led;
    this.#clock = clock;
    this.#sizes = sizes;
    this.#overdueEnd = inheritedEnd;
  }

  /** `trimEnd` is where the disks should be trimmed to. */
  due(trimEnd: number): DueUpload | null {
    const { partition, tier } = this.#led;
    const settings = partition.settings.tier;
    const stable = partition.lastStableOffset() ?? 0;
    if (settings === undefined || settings.isCopyDisabled || stable <= tier.tieredEnd) return null;
    const { copyLag } = settings;
    if (copyLag === null) {
      const dueEnd = Math.min(stable, Math.max(this.#paced(trimEnd), this.#dueBySizeOrAge(stable)));
      return dueEnd > tier.tieredEnd ? { dueEnd, end: stable } : null;
    }
    const limits = { retentionMs: copyLag.ms, retentionBytes: copyLag.bytes };
    const released = partition.replica.log.retentionTarget(this.#clock.wallNow(), partition.highWatermark, limits) ?? 0;
    const end = Math.min(stable, this.#paced(Math.max(trimEnd, released)));
    return end > tier.tieredEnd ? { dueEnd: end, end } : null;
  }

  onUploaded(): void {
    this.#uploadedAt = longNow(this.#clock);
    if (this.#led.tier.tieredEnd > this.#overdueEnd) this.#waitingSince = null;
  }

  #dueBySizeOrAge(stable: number): number {
    const { partition, tier } = this.#led;
    const now = longNow(this.#clock);
    if (stable > this.#overdueEnd) this.#waitingSince ??= now;
    if (now - (this.#waitingSince ?? now) >= this.#sizes.uploadMs)
      [this.#overdueEnd, this.#waitingSince] = [stable, null];
    const isLarge = bytesBetween(partition, tier.tieredEnd, stable) >= this.#sizes.uploadBytes;
    return Math.max(this.#overdueEnd, isLarge ? tier.tieredEnd + 1 : 0);
  }

  /** An offset in the active segment moves with every write, and must not cause an upload each time. */
  #paced(offset: number): number {
    const isRested = longNow(this.#clock) - this.#uploadedAt >= this.#sizes.checkMs;
    return isRested || offset <= this.#led.tier.tieredEnd ? offset : segmentEndBelow(this.#led.partition, offset);
  }
}
