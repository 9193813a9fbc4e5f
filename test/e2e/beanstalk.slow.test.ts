/** A stock beanstalkd client on real processes: jobs, reservations and deletions survive kill -9. */
import { Client } from 'node-beanstalk';
import { expect, it, onTestFinished } from 'vitest';
import { runCommand } from './command.ts';
import { startRealCluster } from '../../chaos/live/real-cluster.ts';

it('a connection outlives the leader of its tube, and jobs outlive every process', async () => {
  const cluster = await startRealCluster({ faults: false, protocols: 'beanstalk' });
  onTestFinished(() => cluster.stop());
  const connect = async (id) => {
    const [host, port] = cluster.node(id).beanstalk.split(':');
    const client = new Client({ host, port: Number(port), dataReadTimeoutMs: 30_000 });
    await client.connect();
    return client;
  };
  const first = await connect(1);
  for (const name of ['held', 'deleted', 'kept']) await first.put(name, 600);
  await first.disconnect();
  const described = await runCommand([
    'topic',
    'describe',
    'default',
    '--bootstrap',
    cluster.bootstrap.join(),
    '-o',
    'json',
  ]);
  const { leader } = JSON.parse(described.stdout).partitions[0];
  const client = await connect((leader % 3) + 1);
  const held = await client.reserve();

  await cluster.kill(leader);
  await client.put('during the failover', 600);
  expect(await client.delete(held.id)).toBe(true);
  const deleted = await client.reserve();
  expect([held.payload, deleted.payload, await client.delete(deleted.id)]).toEqual(['held', 'deleted', true]);
  await client.disconnect();

  await cluster.kill('all');
  await cluster.start('all');
  const worker = await connect(leader);
  const left = [await worker.reserve(), await worker.reserve(), await worker.reserveWithTimeout(0)];
  expect(left.map((job) => job?.payload)).toEqual(['kept', 'during the failover', undefined]);
  await worker.disconnect();
});
