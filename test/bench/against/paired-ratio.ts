/** The ratio of two builds, from measurements that were taken in pairs. */

export interface PairedRatio {
  /** The geometric mean of the pairs' ratios. */
  readonly ratio: number;
  /** Its 95 % confidence interval. */
  readonly low: number;
  readonly high: number;
}

const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;

/** Student's t for a two-sided 95 % interval: a series that is within 1 % from three degrees of freedom on. */
function studentT(degrees: number): number {
  return 1.96 + 2.372 / degrees + 2.823 / degrees ** 2 + 2.556 / degrees ** 3;
}

/** Needs at least four pairs of positive values. */
export function pairedRatio(pairs: readonly (readonly [ours: number, theirs: number])[]): PairedRatio {
  const logs = pairs.map(([ours, theirs]) => Math.log(ours / theirs));
  const centre = mean(logs);
  const degrees = logs.length - 1;
  const margin = studentT(degrees) * Math.sqrt(mean(logs.map((log) => (log - centre) ** 2)) / degrees);
  return { ratio: Math.exp(centre), low: Math.exp(centre - margin), high: Math.exp(centre + margin) };
}
