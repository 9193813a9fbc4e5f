/** Parses config values and times in the forms that users type, such as 7d, 1GB and -2h. */
import { durationsOf } from '../cluster/metadata/index.ts';
import { durationOrNull, millisecondsOrNull, sizeOrNull } from '../platform/units/index.ts';
import { InvalidInput } from './invalid-input.ts';

/** The broker takes only a whole number of one unit. */
function retryStep(step: string): string {
  return durationsOf(step) === null ? String(millisecondsOrNull(step.trim()) ?? step) : step;
}

/** Converts `7d` or `1GB` to the unit in the config's name. The broker validates all other values. */
export function configValue(key: string, text: string): string {
  if (key === 'queue.retry.schedule') return text.split(',').map(retryStep).join(',');
  const isDuration = key.endsWith('.ms');
  if (isDuration && /^\d+\.\d+$/.test(text)) return String(millisecondsOrNull(text) ?? text);
  if (!(isDuration || /\.(bytes|buffer\.size|throttled\.rate)(\.|$)/.test(key)) || !/^\d.*[a-z]$/i.test(text))
    return text;
  // Durations are case-sensitive: reading a retention of 1M as one minute would delete a month of data.
  const value = isDuration ? durationOrNull(text) : sizeOrNull(text);
  if (value !== null) return String(value);
  throw new InvalidInput(
    `${key}: "${text}" is not a valid ${isDuration ? 'duration' : 'size'}`,
    isDuration ? 'use ms, s, m, h, d or w, as in 7d' : 'use B, KB, MB, GB, TB, KiB, MiB, GiB or TiB, as in 1GB',
  );
}

/* oxlint-disable no-restricted-globals -- Date only parses here; it never reads the clock. */
/** Milliseconds since 1970 for an ISO 8601 time, `now`, `-2h` or `@milliseconds`; null for any other text. */
export function timeOrNull(given: string, now: number): number | null {
  const text = given.trim();
  if (text === 'now') return Math.floor(now);
  if (/^@\d{1,15}$/.test(text)) return Number(text.slice(1));
  const ago = text.startsWith('-') ? durationOrNull(text.slice(1)) : null;
  if (ago !== null) return Math.max(0, Math.floor(now - ago));
  // Date.parse finds a date in any word with a number, and reads February 30 as a day in March.
  const [, year, month, day = '1'] = /^(\d{4})-(\d\d)(?:-(\d\d))?/.exec(text) ?? [];
  if (new Date(Date.UTC(Number(year), Number(month) - 1, Number(day))).getUTCDate() !== Number(day)) return null;
  const time = Date.parse(text);
  return Number.isNaN(time) ? null : Math.max(0, time);
}
