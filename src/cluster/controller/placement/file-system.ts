/** The space on one file system of a machine, with the copies that are running or planned. */
import type { PlanDisk, PlanPartition } from './plan.ts';

/** Above this share of its disk, a machine receives only what no other can take. */
export const RECEIVER_FILL_MAX = 0.75;
/** Autopilot relieves a disk that is fuller, and so places only small replicas that would make it fuller. */
export const FILL_MAX = 0.85;
/** Copies are small if together they take less than this share of the free space above the reserve. */
const SMALL_SHARE = 0.1;

/** How well a copy fits. Each grade includes those below it. */
export const Fit = {
  None: 0,
  /** It stays out of `disk.free.min.bytes`. */
  Tight: 1,
  /** It also leaves the queues there the space that they need to take messages. */
  Harmless: 2,
  /** It is also small, or better. */
  Small: 3,
  /** The file system stays within `FILL_MAX`. */
  Good: 4,
  /** And within `RECEIVER_FILL_MAX`. */
  Spare: 5,
} as const;

export class FileSystem {
  disk: PlanDisk | undefined;
  isLowOnSpace = false;
  incomingBytes = 0;
  outgoingBytes = 0;
  /** The largest `reserveBytes` of its partitions, including those that are arriving or leaving. */
  queueReserveBytes = 0;
  #smallBytesMax = -1;

  /**
   * Decides which copies are small, from the sizes of all that it may have to receive. It takes all of them or none, because a tenth
   * in each round would fill it. A copy that is too large by itself does not count. If the others are too many, only negligible ones pass.
   */
  expect(sizes: readonly number[], negligibleBytes: number): void {
    if (this.disk === undefined) return;
    const { capacityBytes, usedBytes, reservedBytes } = this.disk;
    const allowance = SMALL_SHARE * (capacityBytes - usedBytes - reservedBytes);
    const fits = (bytesMax: number): boolean =>
      sizes.reduce((sum, bytes) => (bytes <= bytesMax ? sum + bytes : sum), this.incomingBytes) < allowance;
    this.#smallBytesMax = [allowance, Math.min(allowance, negligibleBytes)].find(fits) ?? -1;
  }

  /** Replicas that are leaving free nothing yet: they are deleted last, and their move may be cancelled. */
  fit({ bytes, reserveBytes = 0 }: PlanPartition): number {
    if (this.isLowOnSpace) return Fit.None;
    const { disk } = this;
    if (disk === undefined) return Fit.Spare;
    const spareBytes = disk.capacityBytes - disk.usedBytes - disk.reservedBytes - this.incomingBytes - bytes;
    if (spareBytes < 0) return Fit.None;
    if (spareBytes < Math.max(this.queueReserveBytes, reserveBytes)) return Fit.Tight;
    if (this.fill(bytes) > FILL_MAX) return bytes <= this.#smallBytesMax ? Fit.Small : Fit.Harmless;
    return this.fill(bytes) > RECEIVER_FILL_MAX ? Fit.Good : Fit.Spare;
  }

  /** The share in use after its incoming copies and `bytes` more. 0 if unknown. */
  fill(bytes: number): number {
    return this.disk === undefined ? 0 : (this.disk.usedBytes + this.incomingBytes + bytes) / this.disk.capacityBytes;
  }
}
