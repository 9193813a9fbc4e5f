/** Checks the numbers that callers pass to the queue service, so that the engine never sees one out of range. */
import { queueError } from './result.ts';
import type { QueueError } from './result.ts';

const DURATION_MAX_MS = 3650 * 86_400_000;
const GROUP_BYTES_MAX = 255;

const RANGES = {
  bytesMax: [1, 2 ** 31 - 1],
  delayMs: [0, DURATION_MAX_MS],
  durationMs: [0, DURATION_MAX_MS],
  from: [0, Number.MAX_SAFE_INTEGER],
  lockMs: [1, DURATION_MAX_MS],
  max: [0, 2 ** 32 - 1],
  offset: [0, Number.MAX_SAFE_INTEGER],
  priority: [0, 2 ** 32 - 1],
  timestamp: [0, Number.MAX_SAFE_INTEGER - 1],
  waitMs: [0, 2 ** 31 - 1],
} as const;

/** Most messages in one peek or receive. */
export const MESSAGES_MAX = 10_000;

/** Checks those properties of `fields` that have a range. */
export function outOfRange(fields: object): QueueError | null {
  for (const [name, value] of Object.entries(fields) as [string, unknown][]) {
    if (value === undefined || !Object.hasOwn(RANGES, name)) continue;
    const [least, most] = RANGES[name as keyof typeof RANGES];
    if (typeof value !== 'number' || !Number.isInteger(value) || value < least || value > most)
      return queueError('invalid', `${name} must be an integer from ${least} to ${most}`);
  }
  return null;
}

export function notWithin(field: string, value: number, min: number, max: number): QueueError | null {
  const isValid = Number.isInteger(value) && value >= min && value <= max;
  return isValid ? null : queueError('invalid', `${field} must be an integer from ${min} to ${max}, not ${value}`);
}

/** A share group may have a longer name. Its subscription can still be inspected and deleted. */
export function overlongGroup(group: string): QueueError | null {
  return Buffer.byteLength(group) > GROUP_BYTES_MAX
    ? queueError('invalid', `group must have at most ${GROUP_BYTES_MAX} bytes`)
    : null;
}
