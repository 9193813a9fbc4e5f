/** The simulator's check that a stopped node leaves no timer running. */
import { expect, it } from 'vitest';
import { serveHttp } from '../../chaos/wire/http-server.ts';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { millis } from '../../raft/index.ts';
import { Periodic, sleep } from '../../src/platform/ports/index.ts';

async function stopAfter(plant): Promise<void> {
  const cluster = new SimCluster({ seed: 1, nodes: 1, serveHttp });
  await cluster.startAll();
  plant(cluster.node(1).node.options.ports.clock);
  await cluster.wait(cluster.stop(1));
}

it('accepts a timeout that ends by itself', async () => {
  await expect(stopAfter((clock) => clock.setTimer(millis(600_000), () => undefined))).resolves.toBeUndefined();
});

it.each([
  ['a periodic check', (clock) => new Periodic(clock, 50, () => undefined).start()],
  ['a daily check', (clock) => new Periodic(clock, 86_400_000, () => undefined, 'long').start()],
  [
    'a retry loop',
    async (clock) => {
      for (;;) await sleep(clock, 1000);
    },
  ],
])('fails for %s that nobody stops', async (_kind, plant) => {
  await expect(stopAfter(plant)).rejects.toThrow(/node1\/1 still sets timers/);
});
