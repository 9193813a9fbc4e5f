/** Whether a fault that was drawn has done anything is told by what it did, not by when. */
import { expect, test } from 'vitest';
import { seededRandom } from '../../../raft/index.ts';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { Budget } from '../../../chaos/nemesis/budget.ts';
import { Nemesis } from '../../../chaos/nemesis/nemesis.ts';
import { drawShape } from '../../../chaos/nemesis/shape.ts';
import { FAULTS } from '../../../chaos/nemesis/index.ts';
import type { FaultName } from '../../../chaos/nemesis/index.ts';
import { Schedule } from '../../../chaos/schedule/index.ts';

async function countsOf(fault: FaultName): Promise<ReadonlyMap<string, number>> {
  const cluster = new SimCluster({ seed: 1, nodes: 3 });
  const shape = { ...drawShape(seededRandom('1'), { faults: [fault], nodes: 3, milliseconds: 1000 }), pace: 200 };
  const budget = new Budget(cluster, { flush: 'always', voters: 3, fragile: new Set() });
  const nemesis = new Nemesis({
    cluster,
    shape,
    faults: FAULTS,
    random: seededRandom('2'),
    budget,
    schedule: new Schedule(cluster),
  });
  nemesis.begin();
  await cluster.run(3000);
  return nemesis.counts;
}

test('a fault whose first act comes later is counted', async () => {
  expect((await countsOf('flapping')).get('flapping')).toBeGreaterThan(0);
});

test('a fault that finds nobody to harm is not', async () => {
  expect((await countsOf('kill')).size).toBe(0);
});

test('who is away for long is not started before its time', async () => {
  let away = 0;
  for (let seed = 0; seed < 30 && away === 0; seed += 1) {
    const cluster = new SimCluster({ seed, nodes: 3 });
    await cluster.startAll();
    const drawn = drawShape(seededRandom('1'), { faults: ['kill'], nodes: 3, milliseconds: 1000 });
    const shape = { ...drawn, pace: 300 };
    const budget = new Budget(cluster, { flush: 'always', voters: 3, fragile: new Set() });
    const random = seededRandom(String(seed));
    new Nemesis({ cluster, shape, faults: FAULTS, random, budget, schedule: new Schedule(cluster) }).begin();
    await cluster.run(25_000);
    away = cluster.dead().length;
  }
  expect(away).toBeGreaterThan(0);
});
