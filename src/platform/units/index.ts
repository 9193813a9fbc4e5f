/** Parses durations and sizes in the forms that users type, such as 1h30m and 1GB. */
type Units = ReadonlyMap<string, number>;

const DURATIONS: Units = new Map(
  Object.entries({ ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 }),
);
const SIZES: Units = new Map(
  Object.entries({ b: 1, kb: 1e3, mb: 1e6, gb: 1e9, tb: 1e12, kib: 2 ** 10, mib: 2 ** 20, gib: 2 ** 30, tib: 2 ** 40 }),
);

/** The sum of terms such as `1h30m` or `1.5 gb`; null if the text has another form or is too large. */
function quantity(text: string, units: Units): number | null {
  let total = 0;
  const rest = text.replaceAll(/(\d{1,16}(?:\.\d{1,24})?) ?([a-z]+) ?/gy, (_, amount: string, unit: string) => {
    total += Math.round(Number(amount) * (units.get(unit) ?? Number.NaN));
    return '';
  });
  return text !== '' && rest === '' && Number.isSafeInteger(total) ? total : null;
}

/** Bytes. */
export function sizeOrNull(text: string): number | null {
  return quantity(text.toLowerCase(), SIZES);
}

/** Milliseconds. Case-sensitive: reading a retention of 1M as one minute would delete a month of data. */
export function durationOrNull(text: string): number | null {
  return quantity(text, DURATIONS);
}

/** Like {@link durationOrNull}, and a number without a unit counts in `unitMs`. Its fraction of a millisecond is rounded up. */
export function millisecondsOrNull(text: string, unitMs = 1): number | null {
  if (!/^\d{1,15}(\.\d{1,24})?$/.test(text)) return durationOrNull(text);
  // Scaling first would round 1.1 s up to 1101 ms.
  const value = unitMs === 1 ? Math.ceil(Number(text)) : Math.round(Number(text) * unitMs);
  return Number.isSafeInteger(value) ? value : null;
}
