/** RocketMQ's delayed messages are deleted with their queue, unless the deletion is conditional. */
import { expect, it } from 'vitest';
import { timeOf } from '../../../src/protocols/rocketmq/grpc/api.ts';
import { shown, story } from '../../protocols/rocketmq/rocketmq-grpc-rig.ts';

it.each([
  [{}, ['new#1']],
  [{ ifEmpty: true }, ['new#1', 'old#1']],
])('a queue that is deleted with %o and declared again delivers %o', (options, expected) =>
  story({}, async ({ cluster, connect, node }) => {
    const routing = node.routing.as({ principal: 'User:ANONYMOUS', host: '127.0.0.1' }, 'test');
    const session = routing.connect('/').value.session();
    const declare = () => cluster.wait(session.declareQueue({ name: 't', durable: true }));
    await declare();
    const client = await connect();
    const deliveryTimestamp = timeOf(Math.floor(node.options.ports.clock.wallNow()) + 2000);
    expect((await client.send('old', { deliveryTimestamp })).code).toBe('OK');
    expect((await cluster.wait(session.deleteQueue('t', options))).kind).toBe('ok');
    await declare();
    await client.send('new');
    await cluster.run(3000);
    expect(shown(await client.receive())).toEqual(expected);
  }),
);
