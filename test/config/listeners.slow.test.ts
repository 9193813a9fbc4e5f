/** Clients are told the addresses of the listener that they connected to. */
import { expect, it } from 'vitest';
import { startCluster } from '../../chaos/testing.ts';
import { KafkaClient } from '../../src/client/index.ts';
import { brokersOn } from '../../src/cluster/metadata/index.ts';
import { API_TABLE } from '../../src/kafka-wire/index.ts';

const settings = {
  'advertised.host': 'node1',
  listeners: 'PLAINTEXT://node1:9092,OUT://node1:7000',
  'advertised.listeners': 'OUT://node1:7001',
  'listener.security.protocol.map': 'OUT:PLAINTEXT',
  'offsets.topic.num.partitions': 1,
};

it('Metadata, DescribeCluster and FindCoordinator answer for each listener', async () => {
  const cluster = await startCluster({ clock: 'virtual', nodes: 1, settings });
  for (const [bound, port] of [
    [9092, 9092],
    [7000, 7001],
  ]) {
    const client = new KafkaClient(cluster.client().ports, {
      bootstrap: [{ host: 'node1', port: bound }],
      clientId: 'a',
    });
    const ask = (api, request) => cluster.until(client.any(api.schema, request));
    const find = () => ask(API_TABLE.findCoordinator, { key: 'g', coordinatorKeys: ['g'] });
    await find();
    await cluster.pass(1000);
    expect((await find()).coordinators).toMatchObject([{ port }]);
    expect((await ask(API_TABLE.metadata, { topics: [] })).brokers).toMatchObject([{ port }]);
    expect((await ask(API_TABLE.describeCluster, { includeClusterAuthorizedOperations: false })).brokers).toMatchObject(
      [{ port }],
    );
  }
});

it('a broker without the listener is left out', () => {
  const brokers = new Map([
    [1, { kafka: { port: 1 } }],
    [2, { kafka: { port: 2 }, listeners: [{ name: 'SSL', port: 2 }] }],
  ]);
  expect(brokersOn({ brokers }, 'PLAINTEXT')).toMatchObject([{ kafka: { port: 1 } }]);
  expect(brokersOn({ brokers }, 'SSL')).toMatchObject([{ kafka: { port: 2 } }]);
});
