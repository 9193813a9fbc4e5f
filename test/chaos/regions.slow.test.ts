/** The `regions` chaos profile reaches full links, and refuses shapes that it cannot run. */
import { expect, it } from 'vitest';
import { invalidRegionsShape, regionsCampaign } from '../../chaos/regions/index.ts';

it.each([
  ['isr', 'restart'],
  ['quorum', 'move'],
] as const)('quiet partitions are undisturbed by %s bulk traffic and a %s', async (bulkMode, step) => {
  const links = { roundTripMs: 40, mbit: 3, oddMbit: 3 };
  const shape = { ...links, bulkMode, bulkAcks: 'all', bulkLeaders: 1, steps: [step] } as const;
  const { failure, faults, markers } = await regionsCampaign({ seed: '1', shape });
  expect(failure?.details).toBeUndefined();
  expect(faults).toEqual({ [step]: 1 });
  expect(markers).toContain('link-full');
});

it.each([
  [{ mbit: 0 }, 'mbit must be a number from 0.5 to 1000'],
  [{ nodes: 2 }, 'nodes must be a whole number from 3 to 7'],
  [{ nodes: 3, steps: ['move'] }, 'a move needs at least 4 nodes'],
  [{ steps: ['flood'] }, 'steps must be a list'],
  [{ preferredRacks: 'east' }, 'preferredRacks must be empty'],
])('refuses the shape %j', (shape, message) => {
  expect(invalidRegionsShape(shape)).toContain(message);
});
