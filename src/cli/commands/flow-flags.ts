/** Reads `--backoff`, `--rate-limit` and the concurrency limits as the client's options. */
import type { FlowOptions } from '../../client/index.ts';
import { BACKOFF } from '../../message/index.ts';
import { durationOrNull } from '../../platform/units/index.ts';
import { CliError, EXIT } from '../exit-code.ts';

export interface FlowFlags {
  readonly retry?: string;
  readonly backoff?: string;
  readonly rateLimit?: string;
  readonly maxConcurrency?: number;
  readonly maxConcurrencyPerKey?: number;
}

function backoffOption(text: string): FlowOptions {
  const parsed = BACKOFF.parse(text);
  if (parsed === null) throw new CliError(EXIT.usage, `--backoff: expected ${BACKOFF.expected}`);
  const { type, delayMs, maxMs, jitterPercent } = parsed;
  return {
    backoff: { type, delay: delayMs, ...(text.includes('max=') && { max: maxMs }), jitter: jitterPercent / 100 },
  };
}

/** The period needs a unit, and `100/s` is `100/1s`. */
function rateOption(text: string): FlowOptions {
  const [, max, period = ''] = /^([1-9]\d{0,8})\/(.+)$/.exec(text) ?? [];
  const per = durationOrNull(/^\d/.test(period) ? period : `1${period}`) ?? 0;
  if (max === undefined || per < 1 || per > 365 * 86_400_000)
    throw new CliError(EXIT.usage, '--rate-limit: expected a count and a period from 1ms to 365d, such as 100/1s');
  return { rateLimit: { max: Number(max), per } };
}

export function flowOptions({
  retry,
  backoff,
  rateLimit,
  maxConcurrency,
  maxConcurrencyPerKey,
}: FlowFlags): FlowOptions {
  if (retry !== undefined && backoff !== undefined)
    throw new CliError(EXIT.usage, 'set only one of --retry and --backoff');
  return {
    ...(backoff !== undefined && backoffOption(backoff)),
    ...(rateLimit !== undefined && rateOption(rateLimit)),
    ...(maxConcurrency !== undefined && { maxConcurrency }),
    ...(maxConcurrencyPerKey !== undefined && { maxConcurrencyPerKey }),
  };
}
