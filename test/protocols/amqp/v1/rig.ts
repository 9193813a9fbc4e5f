/** A simulated cluster with the queue protocols, and AMQP 1.0 clients of it. */
import { Amqp1Client } from '../../../../chaos/wire/index.ts';
import { bodyValue } from '../../../../src/protocols/amqp/v1/codec/sections.ts';
import { fieldsOf, mapOf, symbol } from '../../../../src/protocols/amqp/v1/codec/values.ts';
import { routingStory } from '../../../rigs/routing-rig.ts';
import { REMOTE_GUEST } from '../amqp-rig.ts';

export const ACCEPTED = { kind: 'accepted' };
export const FAILED = { kind: 'modified', deliveryFailed: true };
export const JMS = { open: { properties: new Map([['product', 'QpidJMS']]) } };

export const text = (body, more = {}) => ({ data: Buffer.from(body), ...more });
export const int = (value) => ({ type: 'int', value });
export const byte = (value) => ({ type: 'byte', value });
export const map = (fields) => mapOf(Object.entries(fields));
export const bodiesOf = (link) => link.deliveries.map(({ body }) => body.toString());
export const filter = (name, value) => [name, { type: 'described', descriptor: symbol(name), value }];
export const annotationsOf = ({ annotations }) =>
  Object.fromEntries(annotations.map(({ name, value }) => [name, plain(value)]));
export const errorOf = ({ detached, ended, error }) => {
  const found = (detached ?? ended)?.error ?? error;
  return found && `${found.condition}: ${found.description}`;
};

/** Without its wire types. */
export function plain(value) {
  if (typeof value !== 'object' || value === null) return value;
  if (value.type === 'map') return Object.fromEntries([...fieldsOf(value)].map(([name, item]) => [name, plain(item)]));
  if (Array.isArray(value.value)) return value.value.map(plain);
  return typeof value.value === 'bigint' ? Number(value.value) : value.value;
}

/** Resolves to the function that makes a request, which resolves to null if the session ends instead. */
export async function management(session) {
  const pair = { name: 'management', sndSettleMode: 1, properties: new Map([['paired', true]]) };
  const requests = await session.sender('/management', pair);
  const responses = await session.receiver('/management', pair);
  await responses.flow(1000);
  return (subject, to, body = null) =>
    session.client.wait((resolve) => {
      responses.onDetached = () => resolve(null);
      responses.onDelivery = (response) =>
        resolve({
          status: Number(response.properties.subject),
          body: plain(bodyValue(response.bytes, response).value()),
        });
      void requests.send(
        { properties: { messageId: 'id', subject, to, replyTo: '$me' }, value: body },
        { settled: true },
      );
    });
}

/** `run` gives simulated time to a function that uses clients, and `pause` waits inside one. */
export function story({ nodes = 1, settings = [], ...options }, plot) {
  const all = ['protocols=amqp,stomp,openwire', REMOTE_GUEST, ...settings];
  return routingStory({ nodes, settings: all, ...options }, (stage) => {
    const { cluster } = stage;
    const { network, clock } = cluster.clientPorts();
    const dial = (node = 1) => new Amqp1Client(clock).connect(network, `node${node}`, 5672);
    const connect = async (login = {}, node = 1) => {
      const client = await dial(node);
      await client.login(login);
      return client;
    };
    const pause = (milliseconds = 300) => new Promise((resolve) => void clock.setTimer(milliseconds, resolve));
    /** Receives what is ready. */
    const drain = async (session, source, attach) => {
      const link = await session.receiver(source, attach);
      await link.flow(5000, { drain: true });
      return link;
    };
    const declare = async (client, name, args = {}) => {
      const request = await management(client.begin());
      return request('PUT', `/queues/${name}`, map({ arguments: map(args) }));
    };
    const run = (work) => cluster.wait(work(), 600_000);
    return plot({ ...stage, network, clock, dial, connect, pause, drain, declare, run });
  });
}

export const scene = (options, plot) => story(options, (stage) => stage.run(() => plot(stage)));
