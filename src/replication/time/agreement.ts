/**
 * Chooses the cluster time from one round of clock readings. Each failure domain counts once, with the median of its machines.
 *
 * | domains that answered, with this one  | the time is                                                      |
 * |---------------------------------------|------------------------------------------------------------------|
 * | three or more                         | their median; of two middle clocks, the one nearer the last time |
 * | two whose clocks agree                | the earlier one                                                  |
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

export interface ClockLocation {
  readonly machine: number;
  /** Null if the machine is a failure domain by itself. */
  readonly rack: string | null;
}

export interface Reading extends ClockLocation {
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
  return distance(range, OWN) <= TOLERANCE_MS;
}

/** Of an even number, the earlier of the middle two. */
function median(ranges: readonly OffsetRange[]): OffsetRange {
  const middle = (values: number[]): number => values.sort((a, b) => a - b)[(values.length - 1) >> 1] ?? 0;
  return { low: middle(ranges.map(({ low }) => low)), high: middle(ranges.map(({ high }) => high)) };
}

function distance(one: OffsetRange, other: OffsetRange): number {
  return Math.max(0, one.low - other.high, other.low - one.high);
}

/** An even split is no reason to leave the `agreed` time. */
function medianNear(ranges: readonly OffsetRange[], agreed: OffsetRange | null): OffsetRange {
  const earlier = median(ranges);
  if (agreed === null || ranges.length % 2 === 1) return earlier;
  const later = median([...ranges, { low: Infinity, high: Infinity }]);
  return distance(later, agreed) + TOLERANCE_MS < distance(earlier, agreed) ? later : earlier;
}

/** The values of each failure domain, one for each machine. The last reading of a machine counts. */
function byDomain(readings: readonly Reading[], field: 'clock' | 'agreed'): readonly OffsetRange[][] {
  const machines = new Map(readings.filter((each) => each[field] !== null).map((each) => [each.machine, each]));
  const domains = new Map<string | number, OffsetRange[]>();
  for (const { machine, rack, [field]: range } of machines.values())
    if (range !== null) domains.set(rack ?? machine, [...(domains.get(rack ?? machine) ?? []), range]);
  return [...domains.values()];
}

/** @param floor clocks before this are implausible, because the cluster has already recorded a later time */
export function nextEstimate(
  last: Estimate,
  self: ClockLocation,
  readings: readonly Reading[],
  floor: number,
): Estimate {
  // Moves no further than the readings prove necessary, so network jitter does not move the time back and forth.
  const adopt = (range: OffsetRange, isAgreed: boolean): Estimate => ({
    correction: matchesOwn(range) ? 0 : Math.round(nearestIn(range, last.correction)),
    isAgreed,
  });
  const continued = last.isAgreed ? { low: last.correction, high: last.correction } : null;
  const all = [...readings, { ...self, clock: OWN, agreed: continued }];
  const times = byDomain(all, 'agreed').map(median);
  const agreed = times.length === 0 ? null : median(times);
  const clocks = byDomain(all, 'clock').map((machines) => medianNear(machines, agreed));
  const middle = medianNear(clocks, agreed);
  if (clocks.length >= 3) return adopt(middle, true);
  if (clocks.length === 2 && clocks.every((each) => distance(each, middle) <= TOLERANCE_MS)) return adopt(middle, true);
  if (last.isAgreed) return last;
  if (agreed !== null) return adopt(agreed, true);
  if (clocks.length === 1) return last;
  const plausible = clocks.filter(({ high }) => high + TOLERANCE_MS >= floor);
  return adopt(median(plausible.length > 0 ? plausible : clocks), false);
}

/**
 * Whether a round has decided a step of this machine's clock. Another domain must have answered, and all peers must use the same time,
 * because any of them may stamp a request that this node relays. A step that is accepted needs the answer of every peer.
 */
export function settlesStep(
  { correction }: Estimate,
  self: ClockLocation,
  readings: readonly Reading[],
  asked: number,
): boolean {
  if (correction === 0 && readings.length < asked) return false;
  const own = { low: correction, high: correction };
  // Two nodes may be on opposite sides of the median.
  const isShared = readings.every(({ agreed }) => agreed === null || distance(agreed, own) <= 2 * TOLERANCE_MS);
  return isShared && readings.some(({ machine, rack }) => (rack ?? machine) !== (self.rack ?? self.machine));
}
