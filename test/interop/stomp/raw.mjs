/** Raw STOMP frames, for what stock clients hide: versions, escapes, errors and ActiveMQ's conventions. Arguments: addresses. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Client, QUIET_MS, WAIT_MS } from './raw-client.mjs';

const addresses = [process.argv[2], process.argv.at(-1)];

let opened = [];
function dial(node = 0) {
  opened.push(new Client(addresses[node]));
  return opened.at(-1);
}

async function open(node = 0, headers = { 'accept-version': '1.2', host: 'localhost' }) {
  const client = dial(node);
  client.send('CONNECT', headers);
  client.connected = await client.take(() => true);
  return client;
}

async function subscriber(destination, headers = {}, connectHeaders = {}) {
  const client = await open(1, { 'accept-version': '1.2', host: 'localhost', ...connectHeaders });
  await client.call('SUBSCRIBE', { id: 's', destination, ...headers });
  return client;
}

async function queued(destination, ...messages) {
  const client = await open();
  await client.publish(destination, ...messages);
  return client;
}

/** A frame without the values that differ from run to run. */
function shown(frame) {
  if (frame === null) return null;
  const varies = /^(message-id|ack|timestamp|session|server|scheduledJobId)$/;
  const headers = Object.entries(frame.headers).map(([name, value]) => [name, varies.test(name) ? '*' : value]);
  return { ...frame, headers: Object.fromEntries(headers.sort(([left], [right]) => (left < right ? -1 : 1))) };
}

/** The response to one frame. Whether the connection then closes is a step of its own. */
const refusal = (command, headers) => async () => (await open()).call(command, headers);

async function redeliveries(destination, mode, settle) {
  await queued(destination, 'a', 'b', 'c');
  const first = await subscriber(destination, { ack: mode });
  await settle(first, await first.messages(3));
  await first.leave();
  const again = await (await subscriber(destination)).messages(1);
  return again.map(({ body, headers }) => [body, headers.redelivered ?? null]);
}

const protocol = {
  async versions() {
    const offers = [{}, { 'accept-version': '1.0,1.1' }, { 'accept-version': '1.2,1.0' }, { 'accept-version': '9.9' }];
    const clients = await Promise.all(offers.map((headers) => open(0, headers)));
    return clients.map(({ connected }) => (connected.command === 'ERROR' ? 'ERROR' : connected.headers.version));
  },
  connected: async () => shown((await open(0, { 'accept-version': '1.1', login: 'a', passcode: 'b' })).connected),
  'frame before CONNECT': () => dial().call('SEND', { destination: '/queue/early' }),
  'second CONNECT': refusal('CONNECT', {}),
  'unknown command': refusal('HELLO', {}),
  'SEND without a destination': refusal('SEND', {}),
  'SUBSCRIBE without an id': refusal('SUBSCRIBE', { destination: '/queue/no-id' }),
  'invalid selector': refusal('SUBSCRIBE', { id: 1, destination: '/queue/bad-selector', selector: 'a ==' }),
  'invalid ack mode': refusal('SUBSCRIBE', { id: 1, destination: '/queue/bad-ack', ack: 'sometimes' }),
  'unknown ACK': refusal('ACK', { id: 'nothing' }),
  'unknown UNSUBSCRIBE': refusal('UNSUBSCRIBE', { id: 'nothing' }),
  'unknown COMMIT': refusal('COMMIT', { transaction: 'nothing' }),
  'invalid content-length': refusal('SEND', { destination: '/queue/bad-length', 'content-length': 'x' }),
  'oversized content-length': refusal('SEND', { destination: '/queue/big', 'content-length': 2_000_000_000 }),
  'invalid escape': refusal('SEND', { destination: '/queue/bad-escape', a: 'b\\t' }),
  async 'ERROR closes the connection'() {
    const client = await open();
    await client.call('SEND');
    await client.take(() => true, 1500);
    return client.closed;
  },
  async 'heart-beats'() {
    const listening = await open(0, { 'accept-version': '1.2', 'heart-beat': '0,1000' });
    const silent = await open(0, { 'accept-version': '1.2', 'heart-beat': '1000,0' });
    await sleep(4500);
    const headers = [listening, silent].map(({ connected }) => connected.headers['heart-beat']);
    return { headers, beats: listening.beats >= 3, closed: [listening.closed, silent.closed] };
  },
  async 'CRLF, escapes and repeated headers'() {
    const client = await subscriber('/queue/escapes');
    client.socket.write(
      '\r\nSEND\r\ndestination:/queue/escapes\r\na\\cb:1\\n2\\\\3\\c\r\nr:first\r\nr:second\r\ne:\r\n\r\nhé\0',
    );
    return shown(await client.message());
  },
  async 'version 1.0'() {
    const client = await open(0, {});
    await client.call('SUBSCRIBE', { destination: '/queue/old', ack: 'client' });
    await client.publish('/queue/old', ['x', { path: 'c:\\temp', padded: ' value ' }]);
    const frame = await client.message();
    const acked = await client.call('ACK', { 'message-id': frame.headers['message-id'] });
    return [shown(frame), acked, await client.call('UNSUBSCRIBE', { destination: '/queue/old' })];
  },
};

const queues = {
  async 'text and bytes'() {
    const headers = { 'content-type': 'text/plain', 'correlation-id': 'c', 'reply-to': '/queue/r', type: 't', n: 1 };
    const bytes = { 'content-length': 3, persistent: false, expires: 2_051_222_400_000 };
    await queued('/queue/kinds', ['text', { ...headers, priority: 7 }], '', ['a\0b', bytes]);
    return (await (await subscriber('/queue/kinds', { ack: 'client' })).messages(3)).map(shown);
  },
  async 'name without a prefix'() {
    await queued('bare', 'x');
    return shown(await (await subscriber('/queue/bare')).message());
  },
  'ack client': () => redeliveries('/queue/client', 'client', (c, all) => c.call('ACK', { id: all[1].headers.ack })),
  'ack client-individual': () =>
    redeliveries('/queue/individual', 'client-individual', (c, all) => c.call('ACK', { id: all[1].headers.ack })),
  async nack() {
    const nack = (client, all) => client.call('NACK', { id: all[0].headers.ack });
    const left = await redeliveries('/queue/nack', 'client-individual', nack);
    const [dead] = await (await subscriber('/queue/ActiveMQ.DLQ')).messages(1);
    return [left, dead.body, dead.headers['original-destination']];
  },
  'nack client': () =>
    redeliveries('/queue/nack-client', 'client', (c, all) => c.call('NACK', { id: all[1].headers.ack })),
  async prefetch() {
    await queued('/queue/prefetch', 'a', 'b', 'c');
    const client = await subscriber('/queue/prefetch', { ack: 'client-individual', 'activemq.prefetchSize': 1 });
    const first = await client.messages(1);
    await client.call('ACK', { id: first[0].headers.ack });
    return [first.length, await client.bodies(1)];
  },
  async unsubscribe() {
    const producer = await queued('/queue/leave', 'held');
    const client = await subscriber('/queue/leave', { ack: 'client' });
    await client.message();
    await client.call('UNSUBSCRIBE', { id: 's' });
    await producer.publish('/queue/leave', 'later');
    return [await client.bodies(0), await (await subscriber('/queue/leave')).bodies(2)];
  },
  async selector() {
    await queued('/queue/select', ['a', { color: 'red' }], ['b', { color: 'blue' }], 'c');
    const red = await (await subscriber('/queue/select', { selector: "color = 'red'" })).bodies(1);
    return [red, await (await subscriber('/queue/select')).bodies(2)];
  },
  async 'selector on JMS fields'() {
    const fields = { 'correlation-id': 'k', type: 't', priority: 7, JMSXGroupID: 'g' };
    await queued('/queue/fields', 'a', ['b', fields], ['c', { ...fields, priority: 2 }]);
    const selector = "JMSCorrelationID = 'k' AND JMSType = 't' AND JMSPriority > 5 AND JMSXGroupID = 'g'";
    const chosen = await (await subscriber('/queue/fields', { selector })).bodies(1);
    return [chosen, await (await subscriber('/queue/fields', { selector: 'JMSPriority = 4' })).bodies(1)];
  },
  async 'selector with a number'() {
    await queued('/queue/number', ['a', { n: 1 }], ['b', { n: 10 }]);
    return (await subscriber('/queue/number', { selector: 'convert_string_expressions:n > 5' })).bodies(1);
  },
  async expires() {
    await queued('/queue/expire', ['past', { expires: 1 }], ['soon', { expires: Date.now() + 300 }], 'kept');
    await sleep(800);
    return (await subscriber('/queue/expire')).bodies(1);
  },
  async 'scheduled delay'() {
    const client = await subscriber('/queue/delay');
    const began = Date.now();
    await queued('/queue/delay', ['late', { AMQ_SCHEDULED_DELAY: 1500 }], 'now');
    const bodies = [(await client.message()).body, (await client.message()).body];
    return [bodies, Date.now() - began >= 1500];
  },
  'scheduled repeat': refusal('SEND', {
    destination: '/queue/repeat',
    AMQ_SCHEDULED_REPEAT: 1,
    AMQ_SCHEDULED_PERIOD: 10,
  }),
  async priority() {
    await queued('/queue/priority', ['low', { priority: 1 }], 'normal', ['high', { priority: 9 }]);
    return (await subscriber('/queue/priority')).bodies(3);
  },
  async 'message groups'() {
    const options = { ack: 'client-individual' };
    const consumers = [await subscriber('/queue/groups', options), await subscriber('/queue/groups', options)];
    await queued('/queue/groups', ...['1', '2', '3', '4'].map((body) => [body, { JMSXGroupID: 'g' }]));
    const order = [];
    for (const deadline = Date.now() + WAIT_MS; order.length < 4 && Date.now() < deadline;)
      for (const consumer of consumers) {
        const frame = await consumer.message(20);
        if (frame === null) continue;
        order.push(frame.body);
        await consumer.call('ACK', { id: frame.headers.ack });
      }
    return order;
  },
  async 'exclusive consumer'() {
    const options = { 'activemq.exclusive': true };
    const [first, second] = [await subscriber('/queue/solo', options), await subscriber('/queue/solo', options)];
    const producer = await queued('/queue/solo', 'a', 'b', 'c');
    const before = [await first.bodies(3), await second.bodies(0)];
    await first.leave();
    await producer.publish('/queue/solo', 'd');
    return [before, await second.bodies(1)];
  },
  browse: refusal('SUBSCRIBE', { id: 1, destination: '/queue/browse', browser: true }),
  'composite destination': refusal('SEND', { destination: '/queue/left,right' }),
  'queue wildcard': refusal('SUBSCRIBE', { id: 1, destination: '/queue/wild.*' }),
};

const transactions = {
  async 'commit and abort'() {
    const [consumer, producer] = [await subscriber('/queue/tx'), await open()];
    for (const transaction of ['t1', 't2', 't3']) {
      await producer.call('BEGIN', { transaction });
      await producer.publish('/queue/tx', [transaction, { transaction }]);
    }
    const before = await consumer.bodies(0);
    await producer.call('ABORT', { transaction: 't1' });
    await producer.call('COMMIT', { transaction: 't2' });
    await producer.leave();
    return [before, (await consumer.messages(1)).map(shown)];
  },
  'acks in transactions': () =>
    redeliveries('/queue/tx-ack', 'client-individual', async (client, all) => {
      for (const [index, end] of ['COMMIT', 'ABORT'].entries()) {
        await client.call('BEGIN', { transaction: 't' });
        await client.call('ACK', { id: all[index].headers.ack, transaction: 't' });
        await client.call(end, { transaction: 't' });
      }
    }),
  async 'ack again after abort'() {
    await queued('/queue/tx-again', 'a');
    const client = await subscriber('/queue/tx-again', { ack: 'client-individual' });
    const { headers } = await client.message();
    await client.call('BEGIN', { transaction: 't' });
    await client.call('ACK', { id: headers.ack, transaction: 't' });
    await client.call('ABORT', { transaction: 't' });
    return [await client.bodies(0), await client.call('ACK', { id: headers.ack })];
  },
  async 'BEGIN twice'() {
    const client = await open();
    return [await client.call('BEGIN', { transaction: 't' }), await client.call('BEGIN', { transaction: 't' })];
  },
};

const topics = {
  async 'every subscriber gets a copy'() {
    const producer = await queued('/topic/news', 'before');
    const both = [await subscriber('/topic/news'), await subscriber('/topic/news', { ack: 'client' })];
    await producer.publish('/topic/news', 'after');
    return Promise.all(both.map(async (client) => (await client.messages(1)).map(shown)));
  },
  async wildcards() {
    const patterns = ['p.*', 'p.>', 'p.*.c', '*.a', 'p.#'];
    const all = await Promise.all(patterns.map((pattern) => subscriber(`/topic/${pattern}`)));
    const producer = await open();
    for (const name of ['p', 'p.a', 'p.a.c', 'q.a', 'p.#']) await producer.publish(`/topic/${name}`, name);
    return Promise.all(all.map((client) => client.bodies(1)));
  },
  async 'topic selector'() {
    const client = await subscriber('/topic/select', { selector: "color = 'red'" });
    await queued('/topic/select', ['a', { color: 'blue' }], ['b', { color: 'red' }]);
    return client.bodies(1);
  },
  async 'scheduled delay on a topic'() {
    const client = await subscriber('/topic/delay');
    await queued('/topic/delay', ['late', { AMQ_SCHEDULED_DELAY: 1500 }], 'now');
    return client.bodies(2);
  },
  async 'durable subscription'() {
    const options = { 'activemq.subscriptionName': 'audit', selector: "keep = 'yes'" };
    const durable = () => subscriber('/topic/durable', options, { 'client-id': 'app' });
    await (await durable()).leave();
    const producer = await queued('/topic/durable', ['missed', { keep: 'yes' }], 'filtered');
    const back = await durable();
    const missed = (await back.messages(1)).map(shown);
    await back.call('UNSUBSCRIBE', { id: 's' });
    const removed = await back.call('UNSUBSCRIBE', { id: 's', 'activemq.subscriptionName': 'audit' });
    await back.leave();
    await producer.publish('/topic/durable', ['gone', { keep: 'yes' }]);
    return [missed, removed, await (await durable()).bodies(0)];
  },
  async 'durable subscription to another topic'() {
    const durable = (topic) => subscriber(topic, { 'activemq.subscriptionName': 'n' }, { 'client-id': 'mover' });
    await (await durable('/topic/from')).leave();
    const producer = await queued('/topic/from', 'old');
    const moved = await durable('/topic/to');
    await producer.publish('/topic/from', 'old again');
    await producer.publish('/topic/to', 'new');
    return moved.bodies(1);
  },
  'durable subscription without client-id': refusal('SUBSCRIBE', {
    id: 1,
    destination: '/topic/x',
    'activemq.subscriptionName': 'n',
  }),
  async 'client-id in use'() {
    const headers = { 'accept-version': '1.2', 'client-id': 'twice' };
    return [(await open(0, headers)).connected.command, (await open(0, headers)).connected.command];
  },
  async 'virtual topic'() {
    await (await subscriber('/queue/Consumer.A.VirtualTopic.orders')).leave();
    const [b, plain] = [
      await subscriber('/queue/Consumer.B.VirtualTopic.orders'),
      await subscriber('/topic/VirtualTopic.orders'),
    ];
    await queued('/topic/VirtualTopic.orders', 'x');
    const a = await subscriber('/queue/Consumer.A.VirtualTopic.orders');
    return [(await a.messages(1)).map(shown), await b.bodies(1), await plain.bodies(1)];
  },
};

async function requestReply(replyTo) {
  const server = await open();
  await server.call('SUBSCRIBE', { id: 1, destination: `/queue/rpc${replyTo.length}` });
  const [client, other] = [await subscriber(replyTo), await subscriber(replyTo)];
  await client.publish(`/queue/rpc${replyTo.length}`, ['ping', { 'reply-to': replyTo }]);
  const address = (await server.message()).headers['reply-to'];
  await server.publish(address, ['pong', { persistent: false }]);
  const reply = shown(await client.message());
  const stolen = await (await open()).call('SUBSCRIBE', { id: 1, destination: address });
  await client.leave();
  await sleep(QUIET_MS);
  return [
    address.split('/')[1],
    reply,
    await other.bodies(0),
    stolen,
    await server.call('SEND', { destination: address }),
  ];
}

const temporary = {
  'temporary queue': () => requestReply('/temp-queue/reply'),
  'temporary topic': () => requestReply('/temp-topic/replies'),
};

for (const [step, run] of Object.entries({ ...protocol, ...queues, ...transactions, ...topics, ...temporary })) {
  console.log(JSON.stringify([step, await run().catch((error) => ({ failed: String(error) }))]));
  for (const client of opened) client.socket.destroy();
  opened = [];
}
