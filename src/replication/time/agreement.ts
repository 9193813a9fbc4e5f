/**
 * Chooses the cluster time from one round of clock readings. Each machine counts once.
 *
 * | machines that answered, with this one | the time is                                                      |
 * |---------------------------------------|------------------------------------------------------------------|
 * | three or more                         | their median                                                     |
 * | two whose clocks agree                | this machine's clock                                             |
 * | otherwise                             | the last agreed time, continued: this node's, or else a peer's   |
 * | otherwise, and nobody has agreed yet  | the earliest plausible clock, because it expires the least       |
 *
 * All values are offsets from this machine's clock, in milliseconds.
 */

/** Clocks that differ by no more than this agree. A machine whose clock agrees with the cluster time uses it unchanged. */
export const TOLERANCE_MS = 500;

/** The true offset lies in this range. Its width is the round trip of the reading. */
export interface OffsetRange {
  readonly low: number;
  readonly high: number;
}

export interface Reading {
  readonly machine: number;
  readonly clock: OffsetRange;
  /** The peer's cluster time. Null until it has agreed on one. */
  readonly agreed: OffsetRange | null;
}

export interface Estimate {
  /** What to add to this machine's clock. */
  readonly correction: number;
  readonly isAgreed: boolean;
}

const OWN: OffsetRange = { low: 0, high: 0 };

export function nearestIn({ low, high }: OffsetRange, value: number): number {
  return Math.min(high, Math.max(low, value));
}

function matchesOwn(range: OffsetRange): boolean {
  return Math.abs(nearestIn(range, 0)) <= TOLERANCE_MS;
}

/** Of an even number, the earlier of the middle two. */
function median(ranges: readonly OffsetRange[]): OffsetRange {
  const middle = (values: number[]): number => values.sort((a, b) => a - b)[(values.length - 1) >> 1] ?? 0;
  return { low: middle(ranges.map(({ low }) => low)), high: middle(ranges.map(({ high }) => high)) };
}

/** @param floor clocks before this are implausible, because the cluster has already recorded a later time */
export function nextEstimate(last: Estimate, machine: number, readings: readonly Reading[], floor: number): Estimate {
  // Moves no further than the readings prove necessary, so network jitter does not move the time back and forth.
  const adopt = (range: OffsetRange, isAgreed: boolean): Estimate => ({
    correction: matchesOwn(range) ? 0 : Math.round(nearestIn(range, last.correction)),
    isAgreed,
  });
  const clocks = [...new Map(readings.map((each) => [each.machine, each.clock])).set(machine, OWN).values()];
  if (clocks.length >= 3) return adopt(median(clocks), true);
  if (clocks.length === 2 && clocks.every(matchesOwn)) return adopt(OWN, true);
  if (last.isAgreed) return last;
  const agreed = readings.flatMap((each) => each.agreed ?? []);
  if (agreed.length > 0) return adopt(median(agreed), true);
  if (clocks.length === 1) return last;
  const plausible = clocks.filter(({ high }) => high + TOLERANCE_MS >= floor);
  return adopt(median(plausible.length > 0 ? plausible : clocks), false);
}
