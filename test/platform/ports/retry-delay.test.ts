/** The delays of exponential backoff: their growth, their maximum and their reset. */
import { expect, it } from 'vitest';
import { RetryDelay, retryDelayMs } from '../../../src/platform/ports/index.ts';

it('doubles a delay up to its maximum, until it is reset', () => {
  const delay = new RetryDelay(50, 300);
  expect(Array.from({ length: 5 }, () => delay.nextMs())).toEqual([50, 100, 200, 300, 300]);
  delay.reset();
  expect(delay.nextMs()).toBe(50);
  expect(retryDelayMs(50, 300, 10_000)).toBe(300);
});
