/** Raw STOMP frames on `/exchange/` and `/amq/queue/`, beside an AMQP client. Arguments: STOMP addresses, and one of AMQP. */
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'amqplib';
import { first, last, run, until } from '../amqp/steps.mjs';
import { Client, QUIET_MS } from '../stomp/raw-client.mjs';

const connection = await connect(`amqp://${last}`);
const amqp = await connection.createConfirmChannel();
const opened = [];

async function open(address = first) {
  const client = new Client(address);
  opened.push(client);
  client.send('CONNECT', { 'accept-version': '1.2', host: '/', login: 'guest', passcode: 'guest' });
  await client.take(() => true);
  return client;
}

async function subscriber(destination, headers = {}) {
  const client = await open(process.argv.at(-2));
  client.response = await client.call('SUBSCRIBE', { id: 's', destination, ...headers });
  return client;
}

const sent = async (destination, ...messages) => (await open()).publish(destination, ...messages);
const shown = async (client, count) =>
  (await client.messages(count)).map(({ body, headers }) => `${body} ${headers.destination}`);

/** The number of ready messages, or AMQP's error code. */
async function stateOf(queue) {
  const channel = (await connection.createChannel()).on('error', () => undefined);
  return channel
    .checkQueue(queue)
    .then(({ messageCount }) => messageCount)
    .catch(({ code }) => code);
}

/** The state of a subscription's queue while it is subscribed, after UNSUBSCRIBE, and after DISCONNECT. */
async function lifetime(name, headers, leaving = {}) {
  const destination = `/exchange/amq.direct/${name}`;
  const client = await subscriber(destination, { 'x-queue-name': name, ...headers });
  const states = [await stateOf(name)];
  for (const end of [
    () => client.call('UNSUBSCRIBE', { id: 's', 'x-queue-name': name, ...leaving }),
    () => client.leave(),
  ]) {
    await end();
    await sleep(QUIET_MS);
    states.push(await stateOf(name));
  }
  return states;
}

async function nacked(name, ack, headers) {
  await amqp.assertQueue(name);
  await sent(`/amq/queue/${name}`, 'a', 'b');
  const client = await subscriber(`/amq/queue/${name}`, { ack });
  const [, second] = await client.messages(2);
  await client.call('NACK', { id: second.headers.ack, ...headers });
  return (await client.messages(0)).map(({ body, headers: { redelivered } }) => `${body} ${redelivered}`);
}

const KEPT = { durable: true, 'auto-delete': false, exclusive: false };

const steps = {
  async 'direct exchange'(name) {
    const clients = [
      await subscriber(`/exchange/amq.direct/${name}`),
      await subscriber(`/exchange/amq.direct/${name}`),
    ];
    await sent(`/exchange/amq.direct/${name}other`, 'other');
    await sent(`/exchange/amq.direct/${name}`, 'stomp');
    amqp.publish('amq.direct', name, Buffer.from('amqp'));
    return Promise.all(clients.map((client) => shown(client, 2)));
  },
  async 'no key, and slashes in names'(name) {
    await amqp.assertExchange(`${name}/x`, 'fanout');
    const client = await subscriber(`/exchange/${name}%2Fx`);
    for (const key of ['', '/', '/a%2Fb', '/a,b?c.*']) await sent(`/exchange/${name}%2Fx${key}`, 'm');
    return shown(client, 4);
  },
  async 'other characters in a key'(name) {
    const client = await subscriber(`/exchange/amq.direct/${name}é%`);
    await sent(`/exchange/amq.direct/${name}é%`, 'm');
    return shown(client, 1);
  },
  async 'topic exchange'(name) {
    const clients = [
      await subscriber(`/exchange/amq.topic/${name}.#`),
      await subscriber(`/exchange/amq.topic/${name}.>`),
    ];
    await sent(`/topic/${name}.a.b`, 'm');
    return [await shown(clients[0], 1), await shown(clients[1], 0)];
  },
  async 'consistent-hash exchange'(name) {
    await amqp.assertExchange(name, 'x-consistent-hash');
    const clients = [await subscriber(`/exchange/${name}/1`), await subscriber(`/exchange/${name}/1`)];
    await sent(`/exchange/${name}/customer`, 'a', 'b', 'c');
    const counts = await Promise.all(clients.map(async (client) => (await client.bodies(0)).length));
    return [counts.sort((left, right) => left - right), (await subscriber(`/exchange/${name}/key`)).response];
  },
  async 'existing queue'(name) {
    await amqp.assertQueue(`${name}/q`, { arguments: { 'x-max-length': 9 } });
    await amqp.bindQueue(`${name}/q`, 'amq.direct', name);
    await sent(`/amq/queue/${name}%2Fq`, 'named');
    await sent(`/exchange/amq.direct/${name}`, 'routed');
    return shown(await subscriber(`/amq/queue/${name}%2Fq`), 2);
  },
  async 'missing or malformed'(name) {
    await amqp.assertExchange(`${name}internal`, 'fanout', { internal: true });
    const responses = {};
    const exchanges = [`${name}/k`, `${name}internal`, '', '/k', 'amq.direct/a/b'].map((each) => `/exchange/${each}`);
    for (const destination of [...exchanges, `/amq/queue/${name}`, `/amq/queue/${name}/b`])
      responses[destination] = [
        await (await open()).call('SEND', { destination }),
        (await subscriber(destination)).response,
      ].join();
    return [responses, await stateOf(name)];
  },
  'lifetime: default': (name) => lifetime(name, {}),
  'lifetime: not durable': (name) => lifetime(name, { 'auto-delete': false, exclusive: false }),
  'lifetime: durable but exclusive': (name) => lifetime(name, { durable: true, 'auto-delete': false }),
  'lifetime: durable but auto-delete': (name) => lifetime(name, { durable: true, exclusive: false }),
  'lifetime: kept': (name) => lifetime(name, KEPT),
  'lifetime: durable in UNSUBSCRIBE': (name) => lifetime(name, KEPT, { durable: true }),
  async 'durable subscription with queue arguments'(name) {
    const [destination, headers] = [`/exchange/amq.direct/${name}`, { ...KEPT, 'x-max-length': 2 }];
    await (await subscriber(destination, headers)).leave();
    await sent(destination, 'a', 'b', 'c');
    const other = await subscriber(destination, { ...headers, id: 'other' });
    const changed = await subscriber(destination, KEPT);
    return [await other.bodies(0), changed.response, await (await subscriber(destination, headers)).bodies(2)];
  },
  'NACK: client-individual': (name) => nacked(name, 'client-individual', {}),
  'NACK: client': (name) => nacked(name, 'client', {}),
  'NACK: without requeue': (name) => nacked(name, 'client', { requeue: false }),
  async 'expiration and reply-to'(name) {
    await amqp.assertQueue(name);
    await sent(
      `/amq/queue/${name}`,
      ['short', { expiration: 50 }],
      ['long', { expiration: 60_000, 'reply-to': '/amq/queue/r' }],
    );
    await until(async () => (await stateOf(name)) === 1);
    const { body, headers } = await (await subscriber(`/amq/queue/${name}`)).message();
    return [body, headers.expiration, headers['reply-to']];
  },
  async 'consumer priorities'(name) {
    await amqp.assertQueue(name);
    const clients = [];
    for (const [priority, prefetch] of [
      [-1, 5],
      [7, 2],
      [0, 1],
    ])
      clients.push(
        await subscriber(`/amq/queue/${name}`, { ack: 'client', 'x-priority': priority, 'prefetch-count': prefetch }),
      );
    await sent(`/amq/queue/${name}`, 'a', 'b', 'c', 'd');
    return Promise.all(clients.map((client) => client.bodies(0)));
  },
};

await run(steps, () => opened.splice(0).map(({ socket }) => socket.destroy()));
