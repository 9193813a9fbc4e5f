/** Fetches from disk and the node's response memory. */
import { expect, it } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';
import { fetchFrom, produceTo, batchOf } from '../../bench/bench-cluster.ts';
import { parseAddress } from '../../../src/client/index.ts';

it('reads for simultaneous fetches only what the response memory holds', async () => {
  const settings = { 'queued.responses.max.bytes': 1 << 20, 'tail.max.bytes': 1 << 20 };
  const cluster = await startCluster({ clock: 'virtual', nodes: 1, settings });
  const { simulation } = cluster;
  await cluster.createTopic('events', 1, { 'message.timestamp.type': 'LogAppendTime' });
  const clients = Array.from({ length: 40 }, (_, index) =>
    simulation.client(`reader${index}`, { bootstrap: [parseAddress('node1:9092')] }),
  );
  await cluster.until(Promise.all(clients.map((client) => client.refresh(['events']))));
  for (let count = 0; count < 6; count += 1)
    await cluster.until(produceTo(clients[0], 1, 'events', [{ partition: 0, records: batchOf(1, 500_000) }]));
  await cluster.pass(1000);

  const { responses } = simulation.node(1).node.clients;
  const note = responses.note.bind(responses);
  let peak = 0;
  responses.note = (change) => (note(change), (peak = Math.max(peak, responses.queued)));
  const limits = { maxWaitMs: 0, partitionBytes: 600_000, bytes: 600_000 };
  await cluster.until(Promise.all(clients.map((client) => fetchFrom(client, 1, 'events', 0, 0, limits))), 60_000);
  expect(
    simulation
      .node(1)
      .node.clients.connections.list()
      .filter(({ bytesOut }) => bytesOut > 500_000),
  ).toHaveLength(40);
  expect(peak).toBeLessThan(2 << 20);
});
