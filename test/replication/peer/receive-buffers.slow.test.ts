/** A stream reuses its receive buffers on every node, and they are poisoned in between. */
import { expect, it } from 'vitest';
import { fetchFrom, leaderOf, produceTo } from '../../bench/bench-cluster.ts';
import { startCluster } from '../../../chaos/testing.ts';
import { parseAddress } from '../../../src/client/index.ts';
import { buildBatch } from '../../../storage/batch/index.ts';
import { ReceiveBuffers } from '../../../storage/index.ts';

it('a new leader serves every batch that was sent while its disk stalled', async () => {
  const cluster = await startCluster({ clock: 'virtual', nodes: 3, settings: { 'tail.max.bytes': 4 << 20 } });
  const { simulation } = cluster;
  const pools = simulation.nodes().map(({ node }) => ReceiveBuffers.of(node.options.ports.clock));
  const seen = pools.map((pool) => {
    pool.limits = { ...pool.limits, poisons: true };
    const [take, buffers] = [pool.take.bind(pool), []];
    pool.take = (bytes) => buffers[buffers.push(take(bytes)) - 1];
    return buffers;
  });
  await cluster.createTopic('events', 1, { 'message.timestamp.type': 'LogAppendTime' });
  const client = simulation.client('user', { bootstrap: [1, 2, 3].map((node) => parseAddress(`node${node}:9092`)) });
  await cluster.until(client.refresh(['events']));
  const leader = leaderOf(client, 'events', 0);
  const values = Array.from({ length: 40 }, (_, index) => Buffer.alloc(300_000, index));
  const send = (value) =>
    produceTo(client, leader, 'events', [
      { partition: 0, records: buildBatch({ records: [{ key: null, value, timestamp: 0 }] }) },
    ]);
  for (const value of values.slice(0, 30)) await cluster.until(send(value));
  for (const buffers of seen) {
    const large = buffers.filter(({ length }) => length > 300_000);
    expect(large).toHaveLength(30);
    expect(new Set(large.map(({ buffer }) => buffer)).size).toBeLessThan(8);
  }

  for (const node of [1, 2, 3]) simulation.machine(node).disk.stall('datasync');
  const sending = Promise.all(values.slice(30).map(send));
  await cluster.pass(200);
  for (const node of [1, 2, 3]) simulation.machine(node).disk.unstall();
  await cluster.until(sending);
  cluster.kill(leader);
  await cluster.pass(5000);
  await cluster.until(client.refresh(['events']));
  const limits = { maxWaitMs: 0, partitionBytes: 400_000, bytes: 400_000 };
  for (const [offset, value] of values.entries()) {
    const { records } = await cluster.until(
      fetchFrom(client, leaderOf(client, 'events', 0), 'events', 0, offset, limits),
    );
    expect(value.equals(records.subarray(-value.length - 1, -1))).toBe(true);
  }
});
