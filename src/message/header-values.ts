/** The text format of each header value. A parser returns null for text that is malformed or beyond its limit. */
import { millisecondsOrNull } from '../platform/units/index.ts';
import { DELAY_LEVELS_MS, DURATION_MAX_MS, HEADER_LIMITS } from './header-names.ts';
import { isoTime } from './iso-time.ts';

export interface ValueFormat<T> {
  /** Completes "expected …". */
  readonly expected: string;
  readonly parse: (text: string) => T | null;
}

/** Early 1973. A smaller timestamp is almost certainly in seconds. */
const TIMESTAMP_MIN = 1e11;

function wholeNumber(text: string): number | null {
  return /^\d{1,15}$/.test(text) ? Number(text) : null;
}

function within(value: number | null, min: number, max: number): number | null {
  return value !== null && value >= min && value <= max ? value : null;
}

function fits(text: string, bytesMax: number): boolean {
  return text !== '' && Buffer.byteLength(text) <= bytesMax;
}

function duration(min: number): ValueFormat<number> {
  return {
    expected: `milliseconds or a duration such as 30s or 1h30m, from ${min} ms to ${HEADER_LIMITS.durationDays} days`,
    parse: (text) => within(millisecondsOrNull(text), min, DURATION_MAX_MS),
  };
}

export const DELAY = duration(0);
export const POSITIVE_DURATION = duration(1);

export const INSTANT: ValueFormat<number> = {
  expected: 'milliseconds since 1970 or a time with a zone, such as 2030-01-31T12:00:00Z',
  parse: (text) => within(wholeNumber(text), TIMESTAMP_MIN, Infinity) ?? isoTime(text),
};

/** Parses to the delay in milliseconds. */
export const DELAY_LEVEL: ValueFormat<number> = {
  expected: `a level from 1 to ${DELAY_LEVELS_MS.length}, or 0 for no delay`,
  parse: (text) => {
    const level = within(wholeNumber(text), 0, DELAY_LEVELS_MS.length);
    return level === null ? null : (DELAY_LEVELS_MS[level - 1] ?? 0);
  },
};

export const PRIORITY: ValueFormat<number> = {
  expected: `an integer from 0 (most urgent) to ${HEADER_LIMITS.priority}`,
  parse: (text) => within(wholeNumber(text), 0, HEADER_LIMITS.priority),
};

export const ATTEMPTS: ValueFormat<number> = {
  expected: `an integer from 1 to ${HEADER_LIMITS.attempts}`,
  parse: (text) => within(wholeNumber(text), 1, HEADER_LIMITS.attempts),
};

/** Every valid tag can be named in a tag expression. */
export const TAG: ValueFormat<string> = {
  expected: `1 to ${HEADER_LIMITS.tagBytes} bytes without "|" or surrounding spaces, and not "*"`,
  parse: (text) =>
    fits(text, HEADER_LIMITS.tagBytes) && text === text.trim() && text !== '*' && !text.includes('|') ? text : null,
};

export const KEY: ValueFormat<string> = {
  expected: `1 to ${HEADER_LIMITS.keyBytes} bytes`,
  parse: (text) => (fits(text, HEADER_LIMITS.keyBytes) ? text : null),
};

export const KEYS: ValueFormat<readonly string[]> = {
  expected: `1 to ${HEADER_LIMITS.lookupKeys} keys of at most ${HEADER_LIMITS.keyBytes} bytes, separated by spaces`,
  parse: (text) => {
    const keys = text.split(' ').filter((key) => key !== '');
    const isValid = keys.length > 0 && keys.length <= HEADER_LIMITS.lookupKeys;
    return isValid && keys.every((key) => KEY.parse(key) !== null) ? keys : null;
  },
};
