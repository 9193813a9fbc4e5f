/** rhea on real processes: AMQP 1.0 beside 0-9-1 on one port, across kill -9 of the leader. */
import { once } from 'node:events';
import { connect } from 'amqplib';
import rhea from 'rhea';
import { expect, it, onTestFinished } from 'vitest';
import { startRealCluster } from '../../chaos/live/real-cluster.ts';
import { runCommand } from './command.ts';
import { until } from './deadline.ts';

it('a connection keeps its links when the leader dies, and 0-9-1 reads what it sends', async () => {
  const cluster = await startRealCluster({ faults: false, protocols: 'amqp' });
  onTestFinished(() => cluster.stop());
  const old = async (id) =>
    (await connect(`amqp://${cluster.node(id).amqp}`)).on('error', () => undefined).createChannel();
  const setup = await old(1);
  await setup.assertQueue('dead');
  await setup.assertQueue('jobs', { deadLetterExchange: '', deadLetterRoutingKey: 'dead' });
  const described = await runCommand([
    'topic',
    'describe',
    'jobs',
    '--bootstrap',
    cluster.bootstrap.join(),
    '-o',
    'json',
  ]);
  const { leader } = JSON.parse(described.stdout).partitions[0];
  const own = (leader % 3) + 1;

  const [host, port] = cluster.node(own).amqp.split(':');
  const connection = rhea
    .create_container()
    .connect({ host, port, username: 'guest', password: 'guest', reconnect: false });
  const sender = connection.open_sender('/queues/jobs');
  const send = (body) => (sender.send({ body, message_id: 'id', durable: true }), once(sender, 'accepted'));
  const received = [];
  const receiver = connection.open_receiver({ source: '/queues/jobs', autoaccept: false });
  receiver.on('message', (context) => received.push(context));
  await once(sender, 'sendable');
  const large = 'é'.repeat(200_000);
  await send(large);
  await until('the first delivery', 30_000, () => received.length === 1);

  await cluster.kill(leader);
  await send('late');
  await until('the second delivery', 30_000, () => received.length === 2);
  expect(received.map(({ message }) => message.body)).toEqual([large, 'late']);
  received[1].delivery.reject();
  const channel = await old(own);
  const dead = await until('the dead letter', 30_000, () => channel.get('dead'));
  expect([dead.content.toString(), dead.properties.messageId]).toEqual(['late', 'id']);

  received[0].delivery.accept();
  connection.close();
  await once(connection, 'connection_close');
  expect(await channel.get('jobs')).toBe(false);
});
