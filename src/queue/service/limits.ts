/** Checks the numbers that callers pass to the queue service, so that the engine never sees one out of range. */
import { queueError } from './result.ts';
import type { QueueError } from './result.ts';

const DURATION_MAX_MS = 3650 * 86_400_000;

const RANGES = {
  bytesMax: [1, 2 ** 31 - 1],
  delayMs: [0, DURATION_MAX_MS],
  durationMs: [0, DURATION_MAX_MS],
  from: [0, Number.MAX_SAFE_INTEGER],
  lockMs: [1, DURATION_MAX_MS],
  max: [0, 2 ** 32 - 1],
  offset: [0, Number.MAX_SAFE_INTEGER],
  priority: [0, 2 ** 32 - 1],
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
