/**
 * The delay levels and timers that a message's properties ask for.
 *
 * AMQP's conditional and automatic deletions of a queue leave its delayed messages behind. They reach the next queue of that name if
 * it exists when they are due, and are otherwise buried.
 */
import { DELAY_LEVELS_MS, DURATION_MAX_MS } from '../../message/index.ts';
import { ok, queueError } from '../../queue/service/index.ts';
import type { Result } from '../../queue/service/index.ts';
import { PROPERTY } from './message.ts';
import type { RocketMessage } from './message.ts';

const TIMERS = [PROPERTY.delaySeconds, PROPERTY.delayMs, PROPERTY.deliverAt] as const;

/** Levels above the last one count as the last one. */
export function delayOfLevel(level: number): number {
  return DELAY_LEVELS_MS[Math.min(level, DELAY_LEVELS_MS.length) - 1] ?? 0;
}

/** The delay in milliseconds that the properties ask for; 0 for none. As in RocketMQ, a level above 0 overrides a timer. */
export function delayOf({ properties }: RocketMessage, now: number): Result<number> {
  const hasLevel = !/^(0+|-\d+)$/.test(properties.get(PROPERTY.delayLevel) ?? '0');
  const name = hasLevel ? PROPERTY.delayLevel : TIMERS.find((each) => properties.has(each));
  if (name === undefined) return ok(0);
  const text = properties.get(name) ?? '';
  if (!/^-?\d{1,18}$/.test(text)) return queueError('invalid', `property ${name} must be an integer`);
  const value = Number(text);
  const delayMs = {
    [PROPERTY.delayLevel]: delayOfLevel(value),
    [PROPERTY.delaySeconds]: value * 1000,
    [PROPERTY.delayMs]: value,
    [PROPERTY.deliverAt]: Math.ceil(value - now),
  }[name];
  return delayMs > DURATION_MAX_MS
    ? queueError('invalid', `property ${name} asks for a delay of more than ${DURATION_MAX_MS} ms`)
    : ok(Math.max(delayMs, 0));
}
