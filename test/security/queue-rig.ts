/** A secured node on which `admin` and `alice` use queues and routing directly, as the adapters do. */
import { expect } from 'vitest';
import type { Caller } from '../../src/security/index.ts';
import { SaslCluster } from './sasl-cluster.ts';

export const EXCLUSIVE = { name: '', exclusive: true };
export const callerOf = (user: string): Caller => ({ principal: `User:${user}`, host: '127.0.0.1' });

export async function startQueueRig() {
  const cluster = await SaslCluster.start();
  const { node } = cluster.node(1);
  const result = (call) => cluster.wait(Promise.resolve(call));
  const ok = async (call) => {
    const outcome = await result(call);
    expect(outcome).toMatchObject({ kind: 'ok' });
    return outcome.value;
  };
  const connect = (user: string) => {
    const routing = node.routing.as(callerOf(user), 'test');
    const owner = routing.connect('/').value;
    const session = owner.session();
    const consume = async (queue: string, more = {}) => {
      const [got, ended] = [[], []];
      const events = { onDeliveries: (all) => got.push(...all), onEnd: ({ code }) => ended.push(code) };
      return { got, ended, consumer: await ok(session.consume(queue, { prefetch: 10, ...events, ...more })) };
    };
    return {
      routing,
      owner,
      session,
      consume,
      queues: node.queues.as(callerOf(user), 'test'),
      operations: node.operations.as(callerOf(user), 'test'),
      messages: node.halfMessages.as(callerOf(user), 'test'),
      bind: (source: string, destination: string) =>
        session.bind({ source, destination, destinationType: 'queue', routingKey: '#' }),
      publish: (exchange: string, routingKey: string, more = {}) =>
        session.publish({ exchange, routingKey, value: Buffer.from('x'), ...more }),
    };
  };
  return { cluster, node, result, ok, connect, admin: connect('admin') };
}

export type QueueRig = Awaited<ReturnType<typeof startQueueRig>>;
