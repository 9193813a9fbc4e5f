/** rhea: logins, addresses, outcomes, flow control, queue features and streams. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import rhea from 'rhea';
import { first, last, run, until } from '../amqp/steps.mjs';
import { channel, cleanUp, close, connect, fill, plain, queue, receiver, sender } from './rhea-client.mjs';

const { types, message: sections } = rhea;
const MANUAL = { autoaccept: false };
const NO_CREDIT = { credit_window: 0 };
const numbers = (count) => Array.from({ length: count }, (_, index) => String(index));
const counted = ({ message }) => [message.body, message.delivery_count ?? 0, message.first_acquirer ?? false];

async function deadLettered(name, args = {}) {
  const dead = await queue(`${name}dead`);
  const routing = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': `${name}dead` };
  return [await queue(name, { ...routing, ...args }), await receiver(dead)];
}

const logins = {
  'login: PLAIN': () => connect().opened,
  'login: wrong password': () => connect(first, { username: 'nobody', password: 'wrong' }).opened,
  'login: ANONYMOUS': () => connect(first, { username: 'anonymous', password: undefined }).opened,
  'login: without SASL': async () =>
    (await connect(first, { username: undefined, password: undefined }).opened) === 'open',
  'login: default virtual host': () => connect(first, { hostname: 'vhost:/' }).opened,
  'login: missing virtual host': async (name) => {
    const connection = connect(first, { hostname: `vhost:${name}` });
    return connection.ended;
  },
  'open: anonymous relay is offered': async () => {
    const connection = connect();
    await connection.opened;
    return [connection.offered_capabilities].flat().includes('ANONYMOUS-RELAY');
  },
  'open: heartbeats keep an idle connection': async () => {
    const connection = connect(first, { idle_time_out: 1000 });
    return Promise.race([connection.ended, sleep(3000, 'open')]);
  },
};

const addresses = {
  queue: async (name) => {
    const address = await queue(`${name} é/+%`);
    return [await fill(address, 'a', 'b'), await (await receiver(address)).bodies(2)];
  },
  'exchange with and without a key': async (name) => {
    const [address, setup] = [await queue(name), await channel()];
    await setup.bindQueue(name, 'amq.topic', `${name}.*`);
    await setup.assertExchange(name, 'fanout', { autoDelete: true });
    await setup.bindQueue(name, name, '');
    const outcomes = [await fill(`/exchanges/amq.topic/${name}.a%2Fb`, 'a'), await fill(`/exchanges/${name}`, 'b')];
    const { next } = await receiver(address);
    const routes = [await next(), await next()].map(({ message: { message_annotations: annotations } }) => [
      annotations['x-exchange'],
      annotations['x-routing-key'],
    ]);
    return [outcomes, routes];
  },
  'headers exchange': async (name) => {
    const address = await queue(name);
    await (await channel()).bindQueue(name, 'amq.headers', '', { 'x-match': 'all', [name]: 'yes' });
    const messages = ['yes', 'no'].map((body) => ({ body, application_properties: { [name]: body } }));
    return [await fill('/exchanges/amq.headers', ...messages), await (await receiver(address)).bodies(1)];
  },
  unroutable: (name) => fill(`/exchanges/amq.direct/${name}`, 'a'),
  'anonymous relay': async (name) => {
    const address = await queue(name);
    await (await channel()).bindQueue(name, 'amq.direct', name);
    const targets = [address, `/exchanges/amq.direct/${name}`, `/exchanges/amq.direct/${name}other`];
    const outcomes = await fill(undefined, ...targets.map((to, index) => ({ to, body: index })));
    return [outcomes, await (await receiver(address)).bodies(2)];
  },
  'anonymous relay: missing queue': (name) => fill(undefined, { to: `/queues/${name}`, body: 'a' }),
  'anonymous relay: missing exchange': (name) => fill(undefined, { to: `/exchanges/${name}`, body: 'a' }),
  'anonymous relay: no address': () => fill(undefined, 'a'),
  'target: missing queue': async (name) => (await sender(`/queues/${name}`)).opened,
  'target: missing exchange': async (name) => (await sender(`/exchanges/${name}/key`)).opened,
  'target: internal exchange': async (name) => {
    await (await channel()).assertExchange(name, 'fanout', { internal: true });
    return (await sender(`/exchanges/${name}`)).opened;
  },
  'target: version 1 address': async (name) => (await sender(`/exchange/amq.direct/${name}`)).opened,
  'target: plain name of a queue': async (name) => {
    const address = await queue(name);
    const { opened, send } = await sender(name);
    return opened === 'open' ? [await send({ body: 'a' }), await (await receiver(address)).bodies(1)] : opened;
  },
  'source: missing queue': async (name) => (await receiver(`/queues/${name}`)).opened,
  'source: exchange': async () => (await receiver('/exchanges/amq.direct/key')).opened,
  "source: another connection's exclusive queue": async (name) => {
    await (await channel()).assertQueue(name, { exclusive: true, durable: false });
    return (await receiver(`/queues/${name}`, {}, connect())).opened;
  },
  'a refused link leaves the others': async (name) => {
    const connection = connect();
    const { send } = await sender(await queue(name), connection);
    await sender(`/queues/${name}missing`, connection);
    return send({ body: 'a' });
  },
  'user id: own': async (name) => fill(await queue(name), { user_id: 'guest', body: 'a' }),
  "user id: another's": async (name) => fill(await queue(name), { user_id: 'other', body: 'a' }),
  'deleted queue: receiver': async (name) => {
    const { ended } = await receiver(await queue(name));
    await (await channel()).deleteQueue(name);
    return ended;
  },
  'deleted queue: sender': async (name) => {
    const { send } = await sender(await queue(name));
    await send({ body: 'a' });
    await (await channel()).deleteQueue(name);
    await sleep(300);
    return send({ body: 'b' });
  },
  'request and reply on a dynamic node': async (name) => {
    const [address, client, server] = [await queue(name), connect(), connect(last)];
    const replies = await receiver({ dynamic: true, capabilities: ['temporary-queue'] }, {}, client);
    const replyTo = replies.link.source.address;
    await (await sender(address, client)).send({ body: 'ping', reply_to: replyTo, message_id: 7 });
    const { message } = await (await receiver(address, {}, server)).next();
    const { send } = await sender(undefined, server);
    const sent = await send({ to: message.reply_to, correlation_id: message.message_id, body: 'pong' });
    const { message: reply } = await replies.next();
    return [sent, reply.body, reply.correlation_id];
  },
  'a dynamic node ends with its link': async () => {
    const { link, ended } = await receiver({ dynamic: true, capabilities: ['temporary-queue'] }, {}, connect());
    link.close();
    await ended;
    await sleep(500);
    return (await sender(link.source.address)).opened;
  },
};

const SETTLEMENTS = {
  accepted: (delivery) => delivery.accept(),
  released: (delivery) => delivery.release(),
  rejected: (delivery) => delivery.reject({ condition: 'app:bad', description: 'bad' }),
  modified: (delivery) => delivery.modified({}),
  'modified, failed': (delivery) => delivery.modified({ delivery_failed: true }),
  'modified, undeliverable': (delivery) => delivery.modified({ undeliverable_here: true }),
};

const outcomes = {
  ...Object.fromEntries(
    Object.entries(SETTLEMENTS).map(([outcome, settle]) => [
      `outcome: ${outcome}`,
      async (name) => {
        const [address, dead] = await deadLettered(name);
        await fill(address, 'a');
        const { next, arrived } = await receiver(address, MANUAL);
        const delivered = await next();
        settle(delivered.delivery);
        if (outcome !== 'accepted') await until(() => arrived.length + dead.arrived.length);
        await sleep(300);
        const again = arrived.map(({ message }) => message.delivery_count ?? 0);
        return { again, dead: dead.arrived.map(({ message }) => message.body) };
      },
    ]),
  ),
  'first acquirer': async (name) => {
    const address = await queue(name);
    await fill(address, 'a');
    const { next } = await receiver(address, MANUAL);
    const delivered = await next();
    delivered.delivery.release();
    return [counted(delivered), counted(await next())];
  },
  'outcome with annotations': async (name) => {
    const address = await queue(name);
    await fill(address, 'a');
    const { next } = await receiver(address, MANUAL);
    (await next()).delivery.modified({ delivery_failed: true, message_annotations: { 'x-opt-reason': 'busy' } });
    const { message } = await next();
    return [message.delivery_count, message.message_annotations['x-opt-reason'] ?? null];
  },
  ...Object.fromEntries(
    Object.entries({
      link: ({ link, ended }) => (link.close(), ended),
      connection: ({ connection }) => close(connection),
      socket: ({ connection }) => connection.abort_socket(connection.socket),
    }).map(([scope, end]) => [
      `unsettled when the ${scope} closes`,
      async (name) => {
        const address = await queue(name);
        await fill(address, 'a', 'b');
        const leaving = await receiver(address, MANUAL);
        await leaving.bodies(2);
        await end(leaving);
        const { next } = await receiver(address);
        return [counted(await next()), counted(await next())];
      },
    ]),
  ),
  'delivery limit': async (name) => {
    const [address, dead] = await deadLettered(name, { 'x-delivery-limit': 2 });
    await fill(address, 'a');
    const { link, arrived } = await receiver(address, MANUAL);
    const fail = ({ delivery }) => delivery.modified({ delivery_failed: true });
    arrived.forEach(fail);
    link.on('message', fail);
    const { message } = await dead.next();
    return [arrived.map(counted), message.message_annotations['x-first-death-reason']];
  },
  'a range of outcomes': async (name) => {
    const address = await queue(name);
    await fill(address, ...numbers(6));
    const { arrived, connection } = await receiver(address, MANUAL);
    await until(() => arrived.length === 6);
    for (const { delivery } of arrived.slice(1, 4)) delivery.accept();
    await sleep(100);
    await close(connection);
    return (await receiver(address)).bodies(3);
  },
};

const flow = {
  credit: async (name) => {
    const address = await queue(name);
    await fill(address, ...numbers(6));
    const { link, bodies } = await receiver(address, { ...NO_CREDIT, ...MANUAL });
    const rounds = [await bodies(0)];
    for (const credit of [2, 3]) {
      link.add_credit(credit);
      rounds.push(await bodies(credit));
    }
    return rounds;
  },
  ...Object.fromEntries(
    [0, 2].map((count) => [
      `drain with ${count} messages`,
      async (name) => {
        const address = await queue(name);
        await fill(address, ...numbers(count));
        const { link, arrived, drained, bodies } = await receiver(address, NO_CREDIT);
        link.add_credit(5);
        link.drain_credit();
        await drained();
        const before = [arrived.splice(0).length, link.credit];
        await fill(address, 'later');
        const without = await bodies(0);
        link.drain = false;
        link.add_credit(1);
        return [before, without, await bodies(1)];
      },
    ]),
  ),
  'pipelined sends beyond the first credit': async (name) => {
    const address = await queue(name);
    const [{ send }, { bodies }] = [await sender(address), await receiver(address)];
    const sent = await Promise.all(numbers(2000).map((body) => send({ body, durable: true })));
    return [[...new Set(sent)], (await bodies(2000)).join() === numbers(2000).join()];
  },
  'pre-settled sends': async (name) => {
    const address = await queue(name);
    const { link } = await sender(address, connect(), { snd_settle_mode: 1 });
    for (const body of numbers(600)) link.send({ body });
    return (await (await receiver(address)).bodies(600)).join() === numbers(600).join();
  },
  'pre-settled deliveries': async (name) => {
    const address = await queue(name);
    await fill(address, 'a');
    const { next, connection } = await receiver(address, { snd_settle_mode: 1, ...MANUAL });
    const { delivery } = await next();
    await close(connection);
    return [delivery.remote_settled, await (await receiver(address)).bodies(0)];
  },
  'receiver settle mode second': async (name) => {
    const { opened, link } = await receiver(await queue(name), { rcv_settle_mode: 1 });
    return opened === 'open' ? link.rcv_settle_mode : opened;
  },
  'a large message in small frames': async (name) => {
    const [address, content, small] = [await queue(name), randomBytes(900_000), { max_frame_size: 4096 }];
    const sent = await (await sender(address, connect(first, small))).send({ body: sections.data_section(content) });
    const { message } = await (await receiver(address, {}, connect(last, small))).next();
    return [sent, content.equals(message.body.content)];
  },
  'a message of 8 MB': async (name) => fill(await queue(name), { body: sections.data_section(randomBytes(8e6)) }),
  'competing receivers': async (name) => {
    const address = await queue(name);
    const both = [await receiver(address, NO_CREDIT), await receiver(address, NO_CREDIT, connect())];
    for (const { link } of both) link.add_credit(3);
    await fill(address, ...numbers(6));
    return (await Promise.all(both.map(({ bodies }) => bodies(3)))).flat().toSorted((a, b) => a - b);
  },
};

const features = {
  'header of a delivery': async (name) => {
    const address = await queue(name);
    await fill(address, { durable: true, priority: 4, ttl: 60_000 }, { durable: false });
    const { next } = await receiver(address);
    return [await next(), await next()].map(({ message }) => [
      message.durable ?? false,
      message.priority ?? 4,
      message.ttl,
    ]);
  },
  'dead letter': async (name) => {
    const [address, dead] = await deadLettered(name);
    await fill(address, { body: 'a', message_id: 7, subject: 's', application_properties: { k: 1 } });
    (await (await receiver(address, MANUAL)).next()).delivery.reject();
    const { body, message_id, subject, application_properties, message_annotations } = (await dead.next()).message;
    const { 'x-opt-deaths': deaths, ...annotations } = message_annotations;
    const history = deaths?.map((death) => ({
      ...death,
      'first-time': death['first-time'] instanceof Date,
      'last-time': death['last-time'] instanceof Date,
    }));
    return plain([body, message_id, subject, application_properties, annotations, history]);
  },
  'time to live': async (name) => {
    const [address, dead] = await deadLettered(name);
    await fill(address, { body: 'old', ttl: 200 }, { body: 'new', ttl: 60_000 });
    const { message } = await dead.next();
    const reason = message.message_annotations['x-first-death-reason'];
    return [message.body, message.ttl, reason, await (await receiver(address)).bodies(1)];
  },
  ...Object.fromEntries(
    Object.entries({ quorum: {}, classic: { 'x-max-priority': 9 } }).map(([type, args]) => [
      `priorities: ${type}`,
      async (name) => {
        const address = await queue(name, { 'x-queue-type': type, ...args });
        await fill(address, ...[1, 9, 4].map((priority) => ({ priority, body: priority })));
        return (await receiver(address)).bodies(3);
      },
    ]),
  ),
  'full queue': async (name) => {
    const args = { 'x-queue-type': 'classic', 'x-max-length': 1, 'x-overflow': 'reject-publish' };
    return fill(await queue(name, args), 'a', 'b');
  },
  'single active consumer': async (name) => {
    const address = await queue(name, { 'x-single-active-consumer': true });
    const [active, waiting] = [await receiver(address), await receiver(address)];
    await fill(address, 'a', 'b');
    const before = [await active.bodies(2), await waiting.bodies(0)];
    await close(active.connection);
    await fill(address, 'c');
    return [before, await waiting.bodies(1)];
  },
  'consumer priority': async (name) => {
    const address = await queue(name);
    const low = await receiver(address);
    const high = await receiver(address, { properties: { 'rabbitmq:priority': types.wrap_int(5) } });
    await sleep(300);
    await fill(address, 'a', 'b');
    await until(() => low.arrived.length + high.arrived.length === 2);
    return [low.arrived.length, high.arrived.length];
  },
};

const filter = (name, value) => ({ [name]: types.wrap_described(value, name) });
const from = (offset) => filter('rabbitmq:stream-offset-spec', offset);
const COLOURS = ['red', 'blue', undefined, 'red'];

/** Four messages are in the stream. A fifth, red one is sent after the receiver has attached. */
const readStream = (filters, expected) => async (name) => {
  const address = await queue(name, { 'x-queue-type': 'stream' });
  const message = (colour, body) => ({
    body,
    subject: colour,
    application_properties: { even: body % 2 === 0 },
    message_annotations: colour && { 'x-stream-filter-value': colour },
  });
  await fill(address, ...COLOURS.map(message));
  const { opened, arrived } = await receiver({ address, filter: filters }, {}, connect());
  if (opened !== 'open') return opened;
  await fill(address, message('red', 4));
  await until(() => arrived.length >= expected);
  await sleep(300);
  return arrived.map((each) => [each.message.body, each.message.message_annotations['x-stream-offset']]);
};

const fromFirst = (name, value) => ({ ...from('first'), ...filter(name, value) });
const streams = {
  'stream: default offset': readStream(undefined, 1),
  'stream: first': readStream(from('first'), 5),
  'stream: next': readStream(from('next'), 1),
  'stream: last': readStream(from('last'), 2),
  'stream: offset': readStream(from(types.wrap_ulong(2)), 3),
  'stream: timestamp': readStream(from(types.wrap_timestamp(1e12)), 5),
  'stream: interval': readStream(from('1h'), 5),
  'stream: filter value': readStream(fromFirst('rabbitmq:stream-filter', 'red'), 3),
  'stream: filter values and unfiltered': readStream(
    { ...fromFirst('rabbitmq:stream-filter', ['blue', 'green']), ...filter('rabbitmq:stream-match-unfiltered', true) },
    2,
  ),
  'stream: properties filter': readStream(
    fromFirst('amqp:properties-filter', types.wrap_symbolic_map({ subject: '&p:bl' })),
    1,
  ),
  'stream: application properties filter': readStream(
    fromFirst('amqp:application-properties-filter', types.wrap_map({ even: true })),
    3,
  ),
  'stream: SQL filter': readStream(
    { ...from('first'), 'sql-filter': types.wrap_described("properties.subject = 'red'", 'amqp:sql-filter') },
    3,
  ),
  'stream: drain': async (name) => {
    const address = await queue(name, { 'x-queue-type': 'stream' });
    await fill(address, 'a', 'b');
    const { link, drained, arrived } = await receiver({ address, filter: from('first') }, NO_CREDIT, connect());
    link.add_credit(5);
    link.drain_credit();
    await drained();
    return [arrived.length, link.credit];
  },
};

await run({ ...logins, ...addresses, ...outcomes, ...flow, ...features, ...streams }, cleanUp);
