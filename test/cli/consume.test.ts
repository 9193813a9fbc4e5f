/** `consume` against fake brokers whose partitions fail. */
import { expect, it } from 'vitest';
import { consume } from '../../src/cli/commands/consume.ts';
import { EXIT } from '../../src/cli/exit-code.ts';
import { Producer } from '../../src/client/index.ts';
import { fakeCluster } from '../client/fake-broker.ts';
import type { FakeCluster } from '../client/fake-broker.ts';
import { cannedContext } from './canned-context.ts';
import type { Canned } from './canned-context.ts';

/** Ten records, each a batch, and a command that may wait for two seconds. */
async function rig(seed: string): Promise<{ readonly cluster: FakeCluster; readonly command: Canned }> {
  const cluster = await fakeCluster({ seed, nodes: 1, partitions: 1 });
  const producer = new Producer(cluster.client, { batchBytesMax: 70 });
  for (let index = 0; index < 10; index += 1)
    await cluster.world.complete(producer.send({ topic: 'orders', key: null, value: Buffer.from(`${index}`) }));
  const ports = cluster.world.machine('cli').ports();
  const command = cannedContext({ format: 'table', views: {}, ports, bootstrap: ['broker1:9092'], timeoutMs: 2000 });
  return { cluster, command };
}

it('ends where a log was cut after the command began', async () => {
  const { cluster, command } = await rig('cut');
  const [partition] = cluster.partitions;
  if (partition === undefined) throw new Error('no partition');
  cluster.onFetch = () => {
    partition.batches.length = 4;
    partition.end = 4;
    return null;
  };
  await cluster.world.complete(consume(command.context, 'orders', {}));
  expect(command.output()).toBe('0\n1\n2\n3\n');
});

it('ends when a partition has no leader for the time of the command', async () => {
  const { cluster, command } = await rig('leaderless');
  const [partition] = cluster.partitions;
  if (partition === undefined) throw new Error('no partition');
  cluster.onFetch = () => {
    partition.leader = -1;
    return null;
  };
  await expect(cluster.world.complete(consume(command.context, 'orders', {}))).rejects.toMatchObject({
    kind: 'refused',
    code: 'LEADER_NOT_AVAILABLE',
  });
});

it('ends when a leader gives nothing for the time of the command', async () => {
  const { cluster, command } = await rig('gives nothing');
  let fetches = 0;
  cluster.onFetch = () => {
    fetches += 1;
    return fetches > 1 ? 56 : null;
  };
  await expect(cluster.world.complete(consume(command.context, 'orders', {}))).rejects.toMatchObject({
    exitCode: EXIT.temporary,
    message: 'no records received from partition 0 of orders for 2000 ms: stopped at offset 3 of 10',
    next: 'see `flotilla partition describe orders 0`',
  });
  expect(command.output()).toBe('0\n1\n2\n');
});

it('follows the other partitions while one has no leader', async () => {
  const cluster = await fakeCluster({ seed: 'follow', nodes: 1, partitions: 2 });
  await cluster.world.complete(
    new Producer(cluster.client).send({ topic: 'orders', partition: 0, key: null, value: Buffer.from('a') }),
  );
  for (const partition of cluster.partitions.slice(1)) partition.leader = -1;
  const { context, output } = cannedContext({
    format: 'table',
    views: {},
    ports: cluster.client.ports,
    bootstrap: ['broker1:9092'],
  });
  await cluster.world.complete(consume(context, 'orders', { follow: true, from: 'beginning', max: 1 }));
  expect(output()).toBe('a\n');
});
