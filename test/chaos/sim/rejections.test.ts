/** Unhandled rejections return to the test runner after a world has run. */
import { expect, it } from 'vitest';
import { World } from '../../../chaos/sim/index.ts';

it('leaves no listener behind when two worlds run at once', async () => {
  const before = process.listeners('unhandledRejection');
  await Promise.all(['a', 'b'].map((seed) => new World({ seed }).complete(Promise.resolve())));
  expect(process.listeners('unhandledRejection')).toEqual(before);
});
