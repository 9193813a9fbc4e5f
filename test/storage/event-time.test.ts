/** The time of an event, on a cluster clock. */
import { expect, it } from 'vitest';
import { ClusterClock } from '../../src/replication/time/index.ts';
import { eventTime } from '../../storage/index.ts';

it('the time of an event stands still until an await, but is never behind a reading of the clock', async () => {
  let now = 1;
  const clock = new ClusterClock({ now: () => now, wallNow: () => 1000 + now });
  const time = eventTime(clock);
  expect([time.now(), time.wallNow()]).toEqual([1, 1001]);
  now = 2;
  expect([time.now(), time.wallNow()]).toEqual([1, 1001]);
  expect([clock.now(), clock.wallNow(), time.now(), time.wallNow()]).toEqual([2, 1002, 2, 1002]);
  await Promise.resolve();
  clock.now();
  now = 3;
  expect([time.now(), time.wallNow()]).toEqual([3, 1003]);
});
