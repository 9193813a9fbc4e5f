/** Turns the flow control options into configs and header values. Throws `TypeError` for a bad value. */
import { BACKOFF_MAX_MS } from '../../message/index.ts';
import { checkOptions, integer, invalid, milliseconds, oneOf } from '../api/arguments.ts';
import type { Backoff, RateLimit } from '../api/jobs/flow-types.ts';

const PERIOD_MAX_MS = 365 * 86_400_000;

function duration(field: string, value: unknown, least: number, most: number): number {
  return integer(`${field} (in milliseconds)`, milliseconds(field, value), least, most);
}

/** The value of the header `flotilla-backoff`, and of `queue.retry.schedule`. */
export function backoffText(backoff: Backoff): string {
  checkOptions('backoff', backoff, ['type', 'delay', 'max', 'jitter']);
  const { max, jitter = 0 } = backoff;
  const type = oneOf('backoff.type', backoff.type, ['exponential', 'fixed']);
  const delayMs = duration('backoff.delay', backoff.delay, 1, BACKOFF_MAX_MS);
  if (typeof jitter !== 'number' || !(jitter >= 0 && jitter <= 1))
    throw invalid('backoff.jitter', 'a number from 0 to 1', jitter);
  const maxText = max === undefined ? '' : `,max=${duration('backoff.max', max, delayMs, BACKOFF_MAX_MS)}`;
  return `${type}:${delayMs}${maxText}${jitter === 0 ? '' : `,jitter=${jitter.toFixed(2)}`}`;
}

export function rateConfigs(rateLimit: RateLimit | null): Record<string, string> {
  if (rateLimit === null) return { 'queue.rate.limit': '-1' };
  checkOptions('rateLimit', rateLimit, ['max', 'per']);
  return {
    'queue.rate.limit': String(integer('rateLimit.max', rateLimit.max, 1, 0x7fff_ffff)),
    'queue.rate.period.ms': String(duration('rateLimit.per', rateLimit.per, 1, PERIOD_MAX_MS)),
  };
}
