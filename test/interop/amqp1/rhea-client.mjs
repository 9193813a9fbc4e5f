/** Promises around rhea's events, and an AMQP 0-9-1 channel that declares what a step needs. */
import { setTimeout as sleep } from 'node:timers/promises';
import amqplib from 'amqplib';
import rhea from 'rhea';
import { first, last, until } from '../amqp/steps.mjs';

/** How long to wait for a message that must not come. */
const QUIET_MS = 300;
const cleanUps = [];

export async function cleanUp() {
  for (const each of cleanUps.splice(0).toReversed()) await each();
}

const event = (emitter, name) => new Promise((resolve) => emitter.once(name, resolve));
const ending = (endpoint, scope) =>
  new Promise((resolve) => {
    const onEnd = () => resolve([scope.replace(/sender|receiver/, 'link'), endpoint.error?.condition ?? null]);
    endpoint.on(`${scope}_error`, onEnd).on(`${scope}_close`, onEnd);
  });

/** The connection's `ended` resolves to the scope and condition of the error that ends it or its session. */
export function connect(address = first, options = {}) {
  const [host, port] = address.split(':');
  const login = { username: 'guest', password: 'guest' };
  const connection = rhea.create_container().connect({ host, port, reconnect: false, ...login, ...options });
  const failed = (scope) => (context) => [scope, (context.error ?? context[scope].error)?.condition ?? null];
  connection.ended = Promise.race([
    event(connection, 'connection_error').then(failed('connection')),
    event(connection, 'session_error').then(failed('session')),
    event(connection, 'disconnected').then(() => ['socket']),
  ]);
  connection.opened = Promise.race([event(connection, 'connection_open').then(() => 'open'), connection.ended]);
  connection.on('error', console.error).container.on('error', console.error);
  cleanUps.push(() => close(connection));
  return connection;
}

export async function close(connection) {
  if (!connection.is_open()) return;
  connection.close();
  await Promise.race([event(connection, 'connection_close'), event(connection, 'disconnected')]);
}

/** `send` resolves to the outcome, or to the error that ended the link. */
export async function sender(target, connection = connect(), options = {}) {
  const link = connection.open_sender({ target: { address: target }, ...options });
  const ended = Promise.race([ending(link, 'sender'), connection.ended]);
  const waiting = new Map();
  for (const outcome of ['accepted', 'released', 'rejected', 'modified'])
    link.on(outcome, ({ delivery }) => {
      const condition = delivery.remote_state.error?.condition;
      waiting.get(delivery)?.(condition === undefined ? outcome : [outcome, condition]);
    });
  const opened = await Promise.race([event(link, 'sendable').then(() => 'open'), ended]);
  const send = (message) => Promise.race([ended, new Promise((resolve) => waiting.set(link.send(message), resolve))]);
  return { link, opened, ended, send };
}

export async function receiver(source, options = {}, connection = connect(last)) {
  const link = connection.open_receiver({ source, ...options });
  const ended = Promise.race([ending(link, 'receiver'), connection.ended]);
  const arrived = [];
  link.on('message', (context) => arrived.push(context));
  const attached = event(link, 'receiver_open').then(() => (link.source?.address ? 'open' : ended));
  const opened = await Promise.race([attached, ended]);
  const next = () => until(() => arrived.shift());
  /** The bodies, once the expected number has arrived and nothing follows. */
  const bodies = async (expected) => {
    await until(() => arrived.length >= expected);
    await sleep(QUIET_MS);
    return arrived.splice(0).map(({ message }) => message.body?.content?.toString() ?? message.body);
  };
  return { link, connection, opened, ended, arrived, next, bodies, drained: () => event(link, 'receiver_drained') };
}

export async function channel() {
  const connection = await amqplib.connect(`amqp://${first}`);
  cleanUps.push(() => connection.close());
  return connection.createConfirmChannel();
}

/** Declares a queue, by default a quorum queue, and returns its address once the last node knows it. */
export async function queue(name, args = {}) {
  const declaring = await channel();
  await declaring.assertQueue(name, { arguments: { 'x-queue-type': 'quorum', ...args } });
  cleanUps.push(() => declaring.deleteQueue(name));
  const other = await amqplib.connect(`amqp://${last}`);
  await (await other.createChannel()).assertQueue(name, { arguments: { 'x-queue-type': 'quorum', ...args } });
  await other.close();
  return `/queues/${encodeURIComponent(name)}`;
}

/** Sends messages, or strings as bodies, one after the other. */
export async function fill(target, ...messages) {
  const { send } = await sender(target);
  const outcomes = [];
  for (const each of messages) outcomes.push(await send(typeof each === 'string' ? { body: each } : each));
  return outcomes;
}

/** JSON in which binary data is hexadecimal and the order of keys does not matter. */
export const plain = (value) =>
  JSON.parse(
    JSON.stringify(value ?? null, function (key, each) {
      return Buffer.isBuffer(this[key]) ? `0x${this[key].toString('hex')}` : each;
    }),
  );
