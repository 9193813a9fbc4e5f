/** Programs written against a released version keep working: additions pass, removals fail. */
import { expect, it } from 'vitest';
import { CURRENT_BUILD } from './builds.ts';
import { publicApi, readSnapshot } from './public-api.ts';

it('keeps the whole released public API', async () => {
  const released = readSnapshot();
  const current = new Set(await publicApi(CURRENT_BUILD));
  expect(released).not.toEqual([]);
  expect(released.filter((line) => !current.has(line))).toEqual([]);
});
