/** What the registry and the metrics show of Kafka and beanstalkd connections. */
import { expect, it } from 'vitest';
import { startCluster } from '../../chaos/testing.ts';
import { BEANSTALK_PORT, BeanstalkClient, putCommand } from '../../chaos/wire/index.ts';
import { createServer } from '../../src/protocols/beanstalk/index.ts';
import { tell } from '../rigs/story.ts';

const total = (connections, field) => connections.reduce((sum, each) => sum + each[field], 0);

it('counts the jobs of a beanstalkd client, and releases them when an operator closes it', () =>
  tell({ nodes: 1 }, async ({ cluster }) => {
    const { node } = cluster.node(1);
    const server = createServer(node, cluster.config(1, ['protocols=beanstalk']).protocols[0]);
    await cluster.wait(server.start());
    const { network } = cluster.clientPorts();
    const connect = () => cluster.wait(new BeanstalkClient().connect(network, 'node1', BEANSTALK_PORT));
    const client = await connect();
    for (const command of [putCommand('a'), putCommand('b'), 'watch c/', 'reserve'])
      await cluster.wait(client.request(command));
    const entry = node.clients.connections.list().find(({ protocol }) => protocol === 'beanstalk');
    expect(server.stats).toMatchObject({ connections: 1, published: 2, delivered: 1 });
    expect(entry).toMatchObject({ principal: 'User:ANONYMOUS', published: 2, delivered: 1, bytesIn: 53 });
    expect(entry.consumers()).toMatchObject([
      { queue: 'default', unacknowledged: 1 },
      { queue: 'c/', unacknowledged: 0 },
    ]);
    entry.close({ kind: 'operator', message: 'test' });
    const next = await connect();
    expect([(await cluster.wait(next.request('reserve'))).body, client.closed]).toEqual([expect.any(String), true]);
    expect((await cluster.wait(next.request('reserve-with-timeout 5'))).status).toBe('RESERVED');
  }));

it('counts the records of Kafka connections, and lists a worker as a consumer', async () => {
  const cluster = await startCluster({ nodes: 1, clock: 'virtual', seed: 1 });
  const queue = await cluster.until(cluster.connect().queue('q'));
  await cluster.until(Promise.all([1, 2, 3].map((value) => queue.send(value))));
  queue.work(() => new Promise(() => undefined), { concurrency: 3 });
  await cluster.pass(1000);
  const connections = cluster.simulation.node(1).node.clients.connections.list();
  expect([total(connections, 'published'), total(connections, 'delivered')]).toEqual([3, 3]);
  expect(connections.flatMap((each) => each.consumers())).toMatchObject([{ queue: 'q', unacknowledged: 3 }]);
  await cluster.stop();
});
