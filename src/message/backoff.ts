/** A backoff: the delays between the attempts of a failing message. Its text form is `exponential:1s,max=1h,jitter=0.5`. */
import { durationOrNull } from '../platform/units/index.ts';
import type { ValueFormat } from './header-values.ts';

export interface Backoff {
  readonly type: 'exponential' | 'fixed';
  /** After the first failure. */
  readonly delayMs: number;
  readonly maxMs: number;
  /** Each delay is shortened by a random share of up to this many percent. */
  readonly jitterPercent: number;
}

export const BACKOFF_MAX_MS = 365 * 86_400_000;

function milliseconds(text: string): number {
  return /^\d{1,15}$/.test(text) ? Number(text) : (durationOrNull(text) ?? Number.NaN);
}

function parse(text: string): Backoff | null {
  const [, type, delay = '', rest = ''] = /^(exponential|fixed):([^,]{1,40})((?:,[^,]{1,40}){0,2})$/.exec(text) ?? [];
  if (type !== 'exponential' && type !== 'fixed') return null;
  const options = new Map<string, string>();
  for (const option of rest.split(',').slice(1)) {
    const [, name, value = ''] = /^ ?(max|jitter)=(.+)$/.exec(option) ?? [];
    if (name === undefined || options.has(name)) return null;
    options.set(name, value);
  }
  const delayMs = milliseconds(delay);
  const maxMs = milliseconds(options.get('max') ?? String(BACKOFF_MAX_MS));
  const jitter = options.get('jitter') ?? '0';
  const isValid = delayMs >= 1 && delayMs <= maxMs && maxMs <= BACKOFF_MAX_MS && /^(0(\.\d+)?|1(\.0+)?)$/.test(jitter);
  return isValid ? { type, delayMs, maxMs, jitterPercent: Math.round(100 * Number(jitter)) } : null;
}

export const BACKOFF: ValueFormat<Backoff> = {
  expected:
    'fixed:DELAY or exponential:DELAY, with optional max and jitter as in exponential:1s,max=1h,jitter=0.5 ' +
    '(1ms <= DELAY <= max <= 365d, jitter from 0 to 1)',
  parse,
};

/** The delays after the first, second and later failures, without jitter. The last one repeats. */
export function backoffSteps({ type, delayMs, maxMs }: Backoff): readonly number[] {
  const steps = [delayMs];
  if (type === 'exponential') for (let step = delayMs; step < maxMs; step *= 2) steps.push(Math.min(2 * step, maxMs));
  return steps;
}

/** `share` is a random number from 0 to below 1. */
export function backoffDelayMs(backoff: Backoff, failures: number, share: number): number {
  const steps = backoffSteps(backoff);
  const step = steps[Math.min(failures, steps.length) - 1] ?? 0;
  return Math.ceil(step * (1 - (share * backoff.jitterPercent) / 100));
}
