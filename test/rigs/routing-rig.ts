/** A simulated cluster as the routing tests use it: clients are sessions on its nodes. */
import { expect } from 'vitest';
import { ANONYMOUS } from '../../src/security/index.ts';
import { Rig, text } from './forwarding-rig.ts';
import { tell } from './story.ts';

export const ACK = { kind: 'ack' };
export const REJECT = { kind: 'reject' };
export const bodies = (deliveries) => deliveries.map(({ value }) => text(value));

export function routingStory(options, plot) {
  return tell(options, (stage) => {
    const { cluster } = stage;
    const rig = new Rig(stage);
    const ok = (call) => rig.ok(Promise.resolve(call));
    /** Resolves to `code: message`. */
    const refused = async (call) => {
      const result = await cluster.wait(Promise.resolve(call));
      expect(result.kind).toBe('error');
      return `${result.code}: ${result.message}`;
    };
    const routing = (node = 1, principal = ANONYMOUS) =>
      rig.node(node).routing.as({ principal, host: '127.0.0.1' }, 'test');
    const connect = (node = 1, { vhost = '/', principal = ANONYMOUS, onEnd } = {}) => {
      const owner = routing(node, principal).connect(vhost, onEnd).value;
      const session = owner.session();
      const publish = (exchange, routingKey, body = routingKey, more = {}) =>
        session.publish({ exchange, routingKey, value: Buffer.from(body), ...more });
      const binding = (source, destination, routingKey = '', more = {}) => ({
        source,
        destinationType: 'queue',
        destination,
        routingKey,
        ...more,
      });
      const consume = async (queue, more = {}) => {
        const [got, ended] = [[], []];
        const events = {
          onDeliveries: (deliveries) => got.push(...deliveries),
          onEnd: (error) => ended.push(error.code),
        };
        return { got, ended, consumer: await ok(session.consume(queue, { prefetch: Infinity, ...events, ...more })) };
      };
      /** Gets and acknowledges all ready messages. */
      const take = async (queue) => {
        const taken = [];
        for (let next = await ok(session.get(queue)); next !== null; next = await ok(session.get(queue))) {
          taken.push(next.delivery);
          void next.settle(next.delivery, ACK);
        }
        return taken;
      };
      return {
        owner,
        session,
        publish,
        binding,
        consume,
        take,
        exchange: (name, type, more = {}) => ok(session.declareExchange({ name, type, ...more })),
        queue: async (name, given = {}, more = {}) =>
          (await ok(session.declareQueue({ name, arguments: given, ...more }))).name,
        bind: (...parts) => ok(session.bind(binding(...parts))),
        link: (source, destination, key = '') =>
          ok(session.bind(binding(source, destination, key, { destinationType: 'exchange' }))),
        count: async (queue) => (await ok(session.checkQueue(queue))).messages,
      };
    };
    return plot({ cluster, rig, ok, refused, routing, connect, table: (node) => rig.node(node).image().routing });
  });
}
