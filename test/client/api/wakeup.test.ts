/** A consumer's wait for a signal or a deadline. */
import { expect, it } from 'vitest';
import { Wakeup } from '../../../src/client/api/wakeup.ts';

it.each([0.5, 1.5, 2.5, 3.5])('times out after %d ms on a clock that advances at each reading', async (timeoutMs) => {
  let now = 0;
  const setTimer = (_delayMs, wake) => (queueMicrotask(wake), { cancel: () => undefined });
  const wakeup = new Wakeup({ now: () => (now += 1), setTimer } as never);
  expect(await wakeup.until(() => false, timeoutMs)).toBe(false);
});
