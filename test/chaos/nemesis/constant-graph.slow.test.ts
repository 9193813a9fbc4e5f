/** Voters of which some never hear each other: who reaches a majority leads, and where nobody does it is told. */
import { expect, test } from 'vitest';
import { seededRandom } from '../../../raft/index.ts';
import { worksInGraph } from '../../../chaos/nemesis/constant-graph.ts';
import { Stage } from '../../../chaos/workload/index.ts';

test('five voters in a graph keep a controller, and all links are open again afterwards', async () => {
  const { cluster } = await new Stage({ seed: 1, nodes: 5 }).open();
  await worksInGraph({ cluster }, 5, 1, seededRandom('1'));
  expect(cluster.world.network.links.all().some(({ blocked }) => blocked)).toBe(false);
});

test('a graph in which nobody can lead fails', async () => {
  const { cluster } = await new Stage({ seed: 1, nodes: 3 }).open();
  for (const node of [2, 3]) cluster.kill(node);
  await expect(worksInGraph({ cluster }, 3, 1, seededRandom('1'))).rejects.toThrow('L5: no topic could be created');
});
