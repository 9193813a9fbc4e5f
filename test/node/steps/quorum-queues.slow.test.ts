/** `default.queue.replication`, and what a quorum queue gains when one follower is far away. */
import { expect, test } from 'vitest';
import { AdminClient, openClient } from '../../../src/client/index.ts';
import { startRig } from './rig.ts';

const KEY = 'default.queue.replication';

test('new queues take the default mode, and then confirm without a follower that is 40 ms away', async () => {
  const { cluster, connect, declare } = await startRig();
  const kafka = cluster.client('admin');
  const client = openClient(kafka, () => undefined);
  await declare(1);
  await cluster.wait(
    new AdminClient(kafka).alterConfigs({ kind: 'broker', node: null }, [{ key: KEY, value: 'quorum' }]),
  );
  await declare(2);
  await declare(2);
  await cluster.wait(client.queue('jobs'));
  await cluster.wait(client.fanout('news'));
  await cluster.wait(client.queue('explicit', { config: { replication: 'isr' } }));
  await cluster.wait(client.queue('lenient', { config: { 'min.insync.replicas': '1' } }));
  await cluster.wait(client.createTopic('plain'));
  await cluster.run(2000);
  const modesOf = (names) => names.map((name) => cluster.record(name, 0)?.replication);
  expect(modesOf(['q1', 'jobs', 'news'])).toEqual(['quorum', 'quorum', 'quorum']);
  expect(modesOf(['q0', 'explicit', 'lenient', 'plain'])).toEqual(['isr', 'isr', 'isr', 'isr']);

  const confirmMs = async (queue: string): Promise<number> => {
    const leader = Number(cluster.leader(queue, 0));
    const sender = await connect(leader, 'confirm.select');
    await cluster.wait(sender.confirmed(queue));
    cluster.world.network.setLatency(cluster.machine(leader), cluster.machine(1 + (leader % 3)), {
      least: 40,
      tail: 0,
    });
    const since = cluster.world.now();
    await cluster.wait(sender.confirmed(queue));
    cluster.heal();
    return cluster.world.now() - since;
  };
  expect(await confirmMs('q0')).toBeGreaterThan(40);
  await cluster.run(100);
  expect(await confirmMs('q1')).toBeLessThan(4);
});
