/** Which of a test's NODE_OPTIONS reach the processes of its cluster. */
import { expect, it } from 'vitest';
import { clusterEnvironment } from '../../chaos/live/node-program.ts';

it.each([
  '--require /app/.pnp.cjs --experimental-loader file:///app/.pnp.loader.mjs',
  '--require "/my app/.pnp.cjs" --experimental-loader file:///my%20app/.pnp.loader.mjs',
])("keeps Yarn's hooks and nothing else: %s", (hooks) => {
  const NODE_OPTIONS = `--require "/a b/debugger.js" ${hooks} --inspect-brk --require /app/setup.cjs`;
  expect(clusterEnvironment({ NODE_OPTIONS, HOME: '/h' })).toEqual({ NODE_OPTIONS: hooks, HOME: '/h' });
});

it('has no NODE_OPTIONS without them', () => {
  expect(clusterEnvironment({ NODE_OPTIONS: '--inspect-brk' })).toEqual({});
});
