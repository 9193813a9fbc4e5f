/** The slices of `mapInTurns` follow the length of the event loop's turns. */
import { expect, it } from 'vitest';
import { mapInTurns } from '../../src/platform/ports/index.ts';

it.each([
  [0, 0.5],
  [4, 2],
  [100, 4],
])('after a wait of %s ms, works for %s ms', async (waitMs, sliceMs) => {
  let [now, resumedAt, longest] = [0, 0, 0];
  const defer = (resume) => {
    longest = Math.max(longest, now - resumedAt);
    now += waitMs;
    resumedAt = now;
    resume();
  };
  const items = Array.from({ length: 1000 }, (_, index) => index);
  const results = await mapInTurns({ now: () => now, defer }, items, (_item, index) => {
    now += 1 / 64;
    return index;
  });
  expect(results).toEqual(items);
  expect(longest).toBe(sliceMs);
});
