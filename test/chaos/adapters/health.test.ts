/** A fault ends for the checkers after a fixed time, whatever the nodes report about themselves. */
import { expect, it } from 'vitest';
import { Health } from '../../../chaos/adapters/health.ts';
import type { SimCluster } from '../../../chaos/cluster/index.ts';
import { World } from '../../../chaos/sim/index.ts';

/** Watches three nodes that claim to be demoted for ever. */
function watch(isReady: boolean): { world: World; network: { isHealed: boolean }; health: Health } {
  const world = new World({ seed: 1 });
  const network = { isHealed: true };
  const running = {
    node: { serving: { state: 'demoted' }, options: { store: { status: () => ({ isFull: false }) } } },
  };
  const cluster = {
    world: { network, now: () => world.now(), after: world.after.bind(world) },
    numbers: () => [1, 2, 3],
    node: () => running,
    nodes: () => [running],
    machine: () => ({ disk: { isHealed: true, capacityBytes: Infinity } }),
    image: () => null,
    isReady: () => isReady,
    stopping: new Set(),
  };
  return { world, network, health: new Health(cluster as unknown as SimCluster, [], 1) };
}

it('a link fault is excused for 14 s if it can demote a node, and a later short one for 8 s', async () => {
  const { world, network, health } = watch(true);
  for (const [faultMs, excusedMs] of [
    [9000, 14_000],
    [1000, 8000],
  ] as const) {
    network.isHealed = false;
    await world.runFor(faultMs);
    network.isHealed = true;
    const end = world.now() + excusedMs;
    await world.runFor(30_000);
    expect(health.isCalm(end - 200, world.now())).toBe(false);
    expect(health.isCalm(end + 200, world.now())).toBe(true);
  }
});

it('a node that never becomes ready is excused for one minute', async () => {
  const { world, health } = watch(false);
  await world.runFor(90_000);
  expect(health.servingMs).toBe(30_000);
});
