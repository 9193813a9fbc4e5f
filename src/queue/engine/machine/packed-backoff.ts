/**
 * A message's backoff as one index cell of 52 bits: 8 for the type and the jitter, then 22 each for the delay and its maximum.
 *
 * A duration has 20 bits and a unit. One that no unit expresses exactly is rounded up, by less than 0.1 %.
 */
import type { Backoff } from '../../../message/index.ts';

const UNITS_MS = [1, 1000, 60_000];
const AMOUNTS = 2 ** 20;
const DURATIONS = 4 * AMOUNTS;
const KINDS = 256;
const EXPONENTIAL = 128;

function packDuration(ms: number): number {
  const unit = UNITS_MS.findIndex((each) => Math.ceil(ms / each) < AMOUNTS);
  return unit * AMOUNTS + Math.ceil(ms / (UNITS_MS[unit] ?? 1));
}

function unpackDuration(packed: number): number {
  return (packed % AMOUNTS) * (UNITS_MS[Math.floor(packed / AMOUNTS)] ?? 1);
}

/** Never 0, which stands for no backoff. */
export function packBackoff({ type, delayMs, maxMs, jitterPercent }: Backoff): number {
  const kind = jitterPercent + (type === 'exponential' ? EXPONENTIAL : 0);
  return kind + KINDS * (packDuration(delayMs) + DURATIONS * packDuration(maxMs));
}

export function unpackBackoff(packed: number): Backoff {
  const kind = packed % KINDS;
  const durations = Math.floor(packed / KINDS);
  return {
    type: kind >= EXPONENTIAL ? 'exponential' : 'fixed',
    delayMs: unpackDuration(durations % DURATIONS),
    maxMs: unpackDuration(Math.floor(durations / DURATIONS)),
    jitterPercent: kind % EXPONENTIAL,
  };
}
