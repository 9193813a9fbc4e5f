/** Each AMQP option is honoured, refused by name, or reported as ignored. */
import { expect, it } from 'vitest';
import { checkNode } from '../../../src/protocols/http/inspection/node-checks.ts';
import { IgnoredOptions } from '../../../src/protocols/index.ts';
import { ANONYMOUS } from '../../../src/security/index.ts';
import { amqplibStory } from './amqplib-rig.ts';

const QUORUM = { 'x-queue-type': 'quorum' };
const YEAR_MS = 31_622_400_000;
const RETRY = { 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 2000, 'x-delayed-retry-max': 3000 };

/** Declares `q`, and publishes `count` messages to it. */
async function filled(connection, given, count = 1) {
  const channel = await connection.createConfirmChannel();
  const errors = [];
  channel.on('error', ({ message }) => errors.push(message));
  await channel.assertQueue('q', { arguments: given });
  for (let index = 0; index < count; index += 1) channel.sendToQueue('q', Buffer.from(String(index)));
  await channel.waitForConfirms();
  return { channel, errors };
}

const ignoredOn = (cluster) => cluster.node(1).node.ignoredOptions.list();
const configsOf = (cluster) => Object.fromEntries(cluster.node(1).node.image().topicsByName.get('q').configs);
const setPolicy = (cluster, definition) => {
  const routing = cluster.node(1).node.routing.as({ principal: ANONYMOUS, host: '127.0.0.1' }, 'PUT /', 'http');
  return cluster.wait(routing.setPolicy('/', { name: 'p', pattern: '', applyTo: 'all', priority: 0, definition }));
};

it.each([
  ['a classic queue', {}, {}, 3650 * 86_400_000],
  ['a quorum queue', QUORUM, {}, 1_800_000],
  ['a queue with a timeout of a year', { ...QUORUM, 'x-consumer-timeout': YEAR_MS }, {}, YEAR_MS],
  ['a consumer that raises it', { ...QUORUM, 'x-consumer-timeout': 1000 }, { 'x-consumer-timeout': YEAR_MS }, YEAR_MS],
  ['a consumer that sets one', {}, { 'x-consumer-timeout': 5000 }, 5000],
])('applies the consumer timeout of %s', (_name, queueArguments, consumerArguments, timeoutMs) =>
  amqplibStory({}, async ({ cluster, connect, client }) => {
    await client(async () => {
      const { channel } = await filled(await connect(), queueArguments);
      await new Promise((resolve) => void channel.consume('q', resolve, { arguments: consumerArguments }));
    });
    await cluster.run(2000);
    const held = await cluster.wait(
      cluster.node(1).node.operations.internal.run('peek', { topic: 'q' }, { state: 'acquired', max: 1 }),
    );
    expect(Math.round((timeoutMs - held.value[0].lockLeftMs) / 1000)).toBe(2);
  }),
);

it('counts no consumer timeout towards the delivery limit of a quorum queue', () =>
  amqplibStory({}, ({ connect, client, pause }) =>
    client(async () => {
      const connection = await connect();
      const { channel, errors } = await filled(connection, {
        ...QUORUM,
        'x-delivery-limit': 0,
        'x-consumer-timeout': 200,
      });
      await channel.consume('q', () => {});
      await pause(100);
      channel.sendToQueue('q', Buffer.from('later'));
      await pause(200);
      expect(errors).toEqual([expect.stringContaining('timed out')]);
      expect((await (await connection.createChannel()).checkQueue('q')).messageCount).toBe(2);
    }),
  ));

it('honours the arguments for delayed retries, counted bytes and the grace period', () =>
  amqplibStory({}, async ({ cluster, connect, client }) => {
    const given = { ...QUORUM, ...RETRY, 'x-max-length-bytes': 1000, 'x-consumer-disconnected-timeout': 9000 };
    let channel;
    const ready = async () => (await channel.assertQueue('q', { arguments: given })).messageCount;
    const requeue = async () => channel.reject(await channel.get('q'), true);
    await client(async () => void ({ channel } = await filled(await connect(), given)));
    expect(configsOf(cluster)).toMatchObject({
      'queue.max.bytes.counted': 'values',
      'queue.failover.grace.ms': '9000',
    });
    await client(async () => (await requeue(), expect(await ready()).toBe(0)));
    await cluster.run(1800);
    await client(async () => expect(await ready()).toBe(0));
    await cluster.run(300);
    await client(async () => expect(await ready()).toBe(1));
  }));

it('keeps counting bodies against x-max-length-bytes after a restart', () =>
  amqplibStory({}, async ({ cluster, connect, client }) => {
    await client(async () => {
      const connection = await connect();
      await filled(connection, { 'x-max-length-bytes': 4, 'x-overflow': 'reject-publish' }, 3);
      await connection.close();
    });
    await cluster.run(1000);
    await cluster.wait(cluster.stop(1));
    await cluster.wait(cluster.start(1));
    await cluster.run(5000);
    const publish = () => cluster.wait(cluster.node(1).node.queues.internal.publish('q', { value: Buffer.from('x') }));
    expect([(await publish()).kind, (await publish()).code]).toEqual(['ok', 'full']);
  }));

it('reports each option that has no effect, without its value', () =>
  amqplibStory({}, async ({ cluster, connect, client }) => {
    const secret = 'hunter2';
    await setPolicy(cluster, { 'ha-mode': 'all' });
    await client(async () => {
      const { channel } = await filled(await connect(), {
        'x-queue-mode': secret,
        'x-delayed-retry-min': 5,
        'x-expires': YEAR_MS,
      });
      await channel.assertQueue('q', { arguments: { 'x-expires': YEAR_MS, 'x-consumer-timeout': 5 } });
      await channel.assertQueue('r', { arguments: { ...QUORUM, ...RETRY, 'x-dead-letter-strategy': 'at-least-once' } });
      await channel.assertExchange('x', 'direct', { arguments: { 'hash-header': secret } });
      await channel.bindQueue('q', 'x', 'k', { colour: secret });
      await channel.consume('q', () => {}, { noLocal: true, arguments: { 'x-priority': secret } });
      channel.publish('x', 'k', Buffer.alloc(0), { priority: 1, headers: { 'x-delay': 5 } });
      await channel.waitForConfirms();
    });
    const ignored = ignoredOn(cluster);
    expect(ignored.map(({ protocol, option }) => `${protocol} ${option}`).sort()).toEqual(
      ['colour', 'hash-header', 'no-local', 'priority', 'x-consumer-timeout', 'x-dead-letter-strategy', 'x-delay']
        .concat('x-delayed-retry-min', 'x-priority', 'x-queue-mode')
        .map((option) => `amqp ${option}`)
        .concat('amqp ha-mode', 'http ha-mode')
        .sort(),
    );
    expect(JSON.stringify(ignored)).not.toContain(secret);
    const findings = checkNode(cluster.node(1).node, { disk: { failure: '' }, eventLoopLagMs: 0, descriptorLimit: 0 });
    expect(findings.filter(({ check }) => check === 'options').map(({ message }) => message)).toContain(
      "amqp option x-queue-mode is ignored on queue 'q' in vhost '/': all queues use the same storage",
    );
  }));

it('bounds the ignored options, logs each once, and forgets them after a day', () => {
  let now = 0;
  const lines = [];
  const options = new IgnoredOptions({
    clock: { now: () => now, setTimer() {} },
    log: { log: (...line) => lines.push(line) },
  });
  const report = (option, resource) => options.report({ protocol: 'amqp', option, resource, effect: 'none' });
  for (let index = 0; index < 5; index += 1) report('same', 'queue');
  expect(lines).toHaveLength(1);
  for (let index = 0; index < 10_000; index += 1) report(`option ${Math.floor(index / 50)}`, `${index}`.padEnd(1000));
  expect(lines.length).toBeLessThan(200);
  expect(options.list()).toHaveLength(100);
  expect(options.list()[0].resources.map(({ length }) => length)).toEqual(Array(20).fill(303));
  now += 86_400_000;
  expect(options.list()).toEqual([]);
});
