/** Two simulated clusters in one world: each has its own nodes, clients, checkers and faults. */
import { expect, it } from 'vitest';
import { Schedule } from '../../chaos/schedule/index.ts';
import { Stage } from '../../chaos/workload/index.ts';

it('runs a second cluster beside the first, and applies each decision to the cluster that it names', async () => {
  const first = await new Stage({ seed: 1, nodes: 1 }).open();
  const { world } = first.cluster;
  const second = await new Stage({ seed: 1, nodes: 1, beside: { world, name: 'target' } }).open();
  await first.topic('one');
  await second.topic('two');
  await second.cluster.run(100);
  expect([...(second.cluster.image()?.topicsByName.keys() ?? [])]).toEqual(['two']);
  expect(second.invariants.elections).toBe(2);

  const schedule = new Schedule(first.cluster);
  const own = schedule.include(second.cluster);
  own.act({ kind: 'kill', node: 1 });
  own.act({ kind: 'block', from: 'node1', to: 'admin' });
  expect([first.cluster.dead(), second.cluster.dead()]).toEqual([[], [1]]);
  expect(world.network.links.link(second.cluster.machine(1).index, world.machine('admin').index).blocked).toBe(true);
  expect(schedule.lines()[0]).toMatch(/ target: kill node1$/);
  await second.end();
  await first.end();
});
