/** Which time counts against a client that is gone. */
import { expect, it } from 'vitest';
import { GoneDeadline } from '../../src/server/gone-deadline.ts';
import { TestClock } from '../coordinators/groups/test-clock.ts';

it.each([
  ['is stuck', () => ({}), 1000],
  ['waits for the scheduler for 5 s', (now) => ({ waitedMs: Math.min(now, 5000) }), 6000],
  ['waits for the scheduler half of the time', (now) => ({ waitedMs: now / 2 }), 2000],
  ['makes progress for 5 s', (now) => ({ progress: Math.floor(Math.min(now, 5000) / 500) }), 6000],
  ['makes progress within a quota', (now) => ({ progress: now, isThrottled: true }), 1000],
])('closes a client that %s', async (_, observe, expectedMs) => {
  const clock = new TestClock();
  const start = clock.now();
  const closedAt = [];
  const client = () => ({ progress: 0, waitedMs: 0, isThrottled: false, ...observe(clock.now() - start) });
  void new GoneDeadline(clock, client, () => closedAt.push(clock.now() - start));
  await clock.advance(20_000);
  expect(closedAt).toEqual([expectedMs]);
});
