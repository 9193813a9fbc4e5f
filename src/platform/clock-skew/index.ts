/** When and how clock skew is reported, by nodes and by the CLI. */
export const SKEW_WARNING_MS = 1000;
export const SKEW_ERROR_MS = 60_000;

const UNITS = Object.entries({ d: 86_400_000, h: 3_600_000, min: 60_000 });

/** Null if the skew is unknown or below `minimumMs`. */
export function describeSkew(
  { node, clockSkewMs }: { readonly node: number; readonly clockSkewMs?: number | null },
  minimumMs = SKEW_WARNING_MS,
): string | null {
  const skew = clockSkewMs ?? 0;
  const size = Math.abs(skew);
  if (size < minimumMs) return null;
  const [unit, unitMs] = UNITS.find(([, ms]) => size >= ms) ?? ['s', 1000];
  return `the clock of node ${node} is ${(size / unitMs).toFixed(1)} ${unit} ${skew > 0 ? 'ahead' : 'behind'}`;
}
