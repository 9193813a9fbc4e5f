/** Formats numbers, sizes, times and users' text for display. Unknown values are shown as a dash. */
type Maybe = number | null | undefined;

const UNKNOWN = '–';
const WHOLE = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const SHORT = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });
const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
const TIME_UNITS = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1000, 's'],
] as const;

export const count = (value: Maybe): string => (value == null ? UNKNOWN : WHOLE.format(value));
export const short = (value: Maybe): string => (value == null ? UNKNOWN : SHORT.format(value));
export const counted = (value: number, noun: string): string => `${count(value)} ${noun}${value === 1 ? '' : 's'}`;
export const rate = (value: Maybe): string => (value == null ? UNKNOWN : `${SHORT.format(value)}/s`);
export const byteRate = (value: Maybe): string => (value == null ? UNKNOWN : `${bytes(value)}/s`);
export const roundTrip = (ms: Maybe): string => (ms == null ? UNKNOWN : `${ms.toFixed(ms < 10 ? 1 : 0)} ms`);

export function bytes(value: Maybe): string {
  if (value == null) return UNKNOWN;
  const power = Math.min(BYTE_UNITS.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10));
  const scaled = value / 1024 ** power;
  return `${Number(scaled.toFixed(power > 0 && scaled < 100 ? 1 : 0))} ${BYTE_UNITS[power]}`;
}

/** Rounded, for a measured time. */
export function duration(ms: Maybe): string {
  if (ms == null) return UNKNOWN;
  const [size, unit] = TIME_UNITS.find(([least]) => ms >= least) ?? [1, 'ms'];
  return `${Number((ms / size).toFixed(size > 1 && ms < 10 * size ? 1 : 0))} ${unit}`;
}

/** In the form that the fields and the CLI take, such as `10m30s`. For a time that someone has set. */
export function exactDuration(ms: number): string {
  const units = [...TIME_UNITS, [1, 'ms'] as const];
  const parts = units.map(([size, unit], at) => {
    const amount = Math.floor((ms % (units[at - 1]?.[0] ?? Infinity)) / size);
    return amount === 0 ? '' : `${amount}${unit === 'min' ? 'm' : unit}`;
  });
  return parts.join('') || '0s';
}

/** Local time; with the date unless it is today. */
export function time(ms: Maybe, precise = false): string {
  const date = new Date(ms ?? Number.NaN);
  if (Number.isNaN(date.getTime())) return ms == null ? UNKNOWN : String(ms);
  const day = date.toDateString() === new Date().toDateString() ? '' : `${date.toLocaleDateString('sv')} `;
  return `${day}${date.toLocaleTimeString('en-GB')}${precise ? `.${String(date.getMilliseconds()).padStart(3, '0')}` : ''}`;
}

/** Shows control and text-direction characters as escapes, so that they cannot hide or reorder what is around them. */
export function visible(text: string): string {
  return text.replace(
    /[\0-\x08\x0B-\x1F\x7F-\x9F\u061C\u200E\u200F\u202A-\u202E\u2066-\u2069]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

export function clipped(text: string, length: number): string {
  return visible(text.length > length ? `${text.slice(0, length)}…` : text);
}
