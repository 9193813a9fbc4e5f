/** amqplib on real processes: routing, confirms and acknowledgements, across kill -9 of the leader. */
import { once } from 'node:events';
import { connect } from 'amqplib';
import { expect, it, onTestFinished } from 'vitest';
import { runCommand } from './command.ts';
import { until } from './deadline.ts';
import { startRealCluster } from '../../chaos/live/real-cluster.ts';

it('a connection keeps its consumer and its deliveries when the leader dies', async () => {
  const cluster = await startRealCluster({ faults: false, protocols: 'amqp' });
  onTestFinished(() => cluster.stop());
  const open = async (id) => {
    const connection = (await connect(`amqp://${cluster.node(id).amqp}`)).on('error', () => undefined);
    return connection.createConfirmChannel();
  };
  const setup = await open(1);
  await setup.assertExchange('events', 'topic');
  await setup.assertQueue('dead');
  await setup.assertQueue('jobs', { deadLetterExchange: '', deadLetterRoutingKey: 'dead' });
  await setup.bindQueue('jobs', 'events', 'job.*');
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

  const channel = await open((leader % 3) + 1);
  const publish = (key, options) => {
    channel.publish('events', key, Buffer.from(key), options);
    return channel.waitForConfirms();
  };
  const [[returned]] = await Promise.all([once(channel, 'return'), publish('other', { mandatory: true })]);
  expect(returned.fields.replyCode).toBe(312);
  await publish('job.held', { headers: { attempt: 1 } });
  await publish('job.next');
  const messages = [];
  await channel.prefetch(1);
  await channel.consume('jobs', (message) => messages.push(message));
  await until('the first delivery', 30_000, () => messages.length === 1);
  expect(messages[0].properties.headers).toEqual({ attempt: 1 });

  await cluster.kill(leader);
  await publish('job.late');
  for (const count of [2, 3]) {
    channel.ack(messages.at(-1));
    await until('the next delivery', 30_000, () => messages.length === count);
  }
  expect(messages.map(({ fields }) => fields.routingKey)).toEqual(['job.held', 'job.next', 'job.late']);
  channel.reject(messages[2], false);
  const dead = await until('the dead letter', 30_000, () => channel.get('dead'));
  expect(dead.properties.headers['x-death']).toMatchObject([{ queue: 'jobs', reason: 'rejected', count: 1 }]);

  const closed = once(channel, 'error');
  channel.ack(messages[0]);
  expect((await closed)[0].message).toContain('PRECONDITION_FAILED - unknown delivery tag 1');
});
