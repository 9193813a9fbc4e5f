/** The semantics of AMQP 0-9-1 and RabbitMQ's extensions, with amqplib. Steps with two connections use two nodes. */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import amqp from 'amqplib';
import { first, last, run, until } from './steps.mjs';

const QUORUM = { 'x-queue-type': 'quorum' };
const QUIET_MS = 400;
const connections = [];

async function connect(address = first, options = {}) {
  const connection = await amqp.connect(`amqp://${address}`, options);
  connection.on('error', () => undefined);
  connections.push(connection);
  return connection;
}

async function open(address = first, kind = 'createConfirmChannel') {
  const connection = typeof address === 'string' ? await connect(address) : address;
  return Object.assign(
    (await connection[kind]()).on('error', () => undefined),
    { model: connection },
  );
}

/** The code, class, method and text with which the server closes the channel or the connection. */
async function refusal(work, address = first) {
  const channel = await open(address, 'createChannel');
  const closed = Promise.race([once(channel, 'error'), once(channel.model, 'error')]);
  const done = (async () => {
    await work(channel);
    await sleep(QUIET_MS);
    await channel.checkExchange('amq.direct');
  })();
  const [error] = await Promise.race([
    closed,
    done.then(
      () => [null],
      () => closed,
    ),
  ]);
  return (
    error && [
      error.code,
      error.classId ?? null,
      error.methodId ?? null,
      /with message "(.*)"$/s.exec(error.message)?.[1],
    ]
  );
}

/** Where the wording is the server's own. */
const code = async (...args) => (await refusal(...args))?.slice(0, 3) ?? null;
const text = (message) => message && message.content.toString();

function send(channel, exchange, key, body = key, options = {}) {
  return new Promise((resolve) =>
    channel.publish(exchange, key, Buffer.from(body), options, (error) => resolve(error ? 'nack' : 'ack')),
  );
}

async function filled(name, bodies, options = {}) {
  const channel = await open();
  await channel.assertQueue(name, options);
  for (const body of bodies) await send(channel, '', name, body);
  return channel;
}

async function drain(channel, queue) {
  const bodies = [];
  for (let message; (message = await channel.get(queue, { noAck: true }));) bodies.push(text(message));
  return bodies;
}

async function collect(channel, queue, options) {
  const messages = [];
  const { consumerTag } = await channel.consume(queue, (message) => messages.push(message), options);
  const settled = async (count) => {
    await until(() => messages.length >= count);
    await sleep(QUIET_MS);
    return messages.map(text);
  };
  return { messages, consumerTag, settled };
}

/** Binds one queue to each pattern, publishes the keys, and returns what each queue got. */
async function routed(name, type, bindings, messages) {
  const [channel, publisher] = [await open(), await open(last)];
  await channel.assertExchange(name, type);
  for (const [index, [key, args]] of bindings.entries()) {
    await channel.assertQueue(`${name}${index}`, { exclusive: index % 2 === 1 });
    await channel.bindQueue(`${name}${index}`, name, key, args);
  }
  for (const [key, headers] of messages) await send(publisher, name, key, key, { headers });
  const got = [];
  for (const index of bindings.keys()) got.push(await drain(channel, `${name}${index}`));
  return got;
}

async function withDeadLetters(name, args) {
  const channel = await open();
  await channel.assertExchange(`${name}dlx`, 'fanout');
  await channel.assertQueue(`${name}dead`);
  await channel.bindQueue(`${name}dead`, `${name}dlx`, '');
  await channel.assertQueue(name, { arguments: { 'x-dead-letter-exchange': `${name}dlx`, ...args } });
  return [channel, async () => dead(await until(() => channel.get(`${name}dead`, { noAck: true })))];
}

function dead({ content, fields: { exchange, routingKey }, properties: { expiration, headers } }) {
  const deaths = headers['x-death'].map(({ time, ...rest }) => ({ ...rest, time: time['!'] }));
  const ends = Object.entries(headers).filter(([key]) => /^x-(first|last)-death/.test(key));
  return { body: String(content), exchange, routingKey, expiration, deaths, ...Object.fromEntries(ends) };
}

const steps = {
  async 'publish, consume and ack'(name) {
    const channel = await filled(name, ['a', 'b', 'c']);
    const before = await channel.checkQueue(name);
    const worker = await open(last);
    const { messages, settled } = await collect(worker, name, { consumerTag: 'tag' });
    const bodies = await settled(3);
    worker.ack(messages[1], true);
    const during = await worker.checkQueue(name);
    await worker.close();
    const again = await until(() => channel.get(name));
    return [before, bodies, messages[2].fields, during, text(again), again.fields];
  },
  async 'properties and header types'(name) {
    const channel = await filled(name, []);
    const typed = (type, value) => ({ '!': type, value });
    const headers = {
      ...{ text: 'é', yes: true, none: null, int: 70_000, big: 2 ** 40, real: -1.5, bytes: Buffer.from([0, 255]) },
      ...{ list: [1, 'a', [false], { b: Buffer.from([200]) }], table: { a: { b: 1 } }, 'content-type': 'mine' },
      ...{ when: typed('timestamp', 12), price: typed('decimal', { places: 2, digits: 1050 }), 'routing.key': 'k' },
    };
    const properties = {
      contentType: 'a/b',
      contentEncoding: 'gzip',
      persistent: true,
      priority: 3,
      correlationId: 'c',
      replyTo: 'r',
    };
    const more = {
      expiration: '60000',
      messageId: 'm',
      timestamp: 1_700_000_000,
      type: 't',
      userId: 'guest',
      appId: 'app',
    };
    await send(channel, '', name, 'x', { headers, ...properties, ...more });
    await send(channel, '', name, '');
    const [full, bare] = [await channel.get(name), await channel.get(name)];
    return [full.properties, full.fields, bare.properties, bare.content.length];
  },
  async 'large message'(name) {
    const channel = await filled(name, []);
    const body = Buffer.alloc(5 << 20, 'abcdefg');
    return [await send(channel, '', name, body), (await (await open(last)).get(name)).content.equals(body)];
  },
  'oversized message': (name) => refusal((channel) => channel.sendToQueue(name, Buffer.alloc((16 << 20) + 1))),
  async 'a channel reads its own writes'(name) {
    const channel = await open(first, 'createChannel');
    await channel.assertQueue(name);
    for (const body of 'abc') channel.sendToQueue(name, Buffer.from(body));
    const message = await channel.get(name);
    channel.nack(message);
    return [
      text(message),
      text(await channel.get(name)),
      await channel.purgeQueue(name),
      await channel.deleteQueue(name),
    ];
  },
  async 'publish, then close the connection'(name) {
    const reader = await filled(name, []);
    const channel = await open(last, 'createChannel');
    for (let count = 0; count < 500; count += 1) channel.sendToQueue(name, Buffer.from('x'));
    await channel.close();
    await channel.model.close();
    return until(async () => (await reader.checkQueue(name)).messageCount === 500);
  },
  'direct exchange': (name) => routed(name, 'direct', [['a'], ['a'], ['b']], [['a'], ['b'], ['c']]),
  'fanout exchange': (name) => routed(name, 'fanout', [['a'], ['b']], [['x'], ['y']]),
  'topic exchange': (name) =>
    routed(
      name,
      'topic',
      [['#'], ['*'], ['a.*'], ['a.#'], ['#.c'], ['a.#.c']],
      [[''], ['a'], ['a.b'], ['a.b.c'], ['a.c'], ['a.']],
    ),
  'headers exchange': (name) =>
    routed(
      name,
      'headers',
      [
        ['', { a: 1, b: 'x' }],
        ['', { 'x-match': 'any', a: 1, b: 'x' }],
        ['', { 'x-match': 'all' }],
      ],
      [
        ['both', { a: 1, b: 'x' }],
        ['one', { a: 1, b: 'y' }],
        ['none', { c: true }],
      ],
    ),
  async 'CC and BCC'(name) {
    const channel = await filled(name, []);
    for (const queue of ['cc', 'bcc']) await channel.assertQueue(name + queue);
    await send(channel, '', name, 'x', { CC: [`${name}cc`], BCC: [`${name}bcc`] });
    const { fields, properties } = await channel.get(`${name}bcc`);
    return [await drain(channel, name), await drain(channel, `${name}cc`), fields.routingKey, properties.headers];
  },
  async 'exchange bindings and alternate exchange'(name) {
    const channel = await open();
    await channel.assertExchange(`${name}alt`, 'fanout');
    await channel.assertExchange(`${name}inner`, 'topic', { internal: true });
    await channel.assertExchange(name, 'direct', { alternateExchange: `${name}alt` });
    await channel.bindExchange(`${name}inner`, name, 'a.b');
    await channel.bindExchange(name, `${name}inner`, '#');
    for (const [queue, key] of [
      ['inner', 'a.*'],
      ['inner', '#'],
      ['alt', ''],
    ]) {
      await channel.assertQueue(name + queue);
      await channel.bindQueue(name + queue, name + queue, key);
    }
    for (const key of ['a.b', 'other']) await send(channel, name, key);
    await channel.unbindExchange(`${name}inner`, name, 'a.b');
    await send(channel, name, 'a.b', 'unbound');
    const internal = await refusal((other) => other.publish(`${name}inner`, '', Buffer.from('')));
    return [await drain(channel, `${name}inner`), await drain(channel, `${name}alt`), internal];
  },
  async 'mandatory and return'() {
    const channel = await open();
    const events = [];
    channel.on('return', ({ fields, properties, content }) =>
      events.push([fields, properties.messageId, String(content)]),
    );
    events.push(await send(channel, 'amq.direct', 'nowhere', 'x', { mandatory: true, messageId: 'm' }));
    events.push(await send(channel, 'amq.direct', 'nowhere'));
    return events;
  },
  async 'prefetch per consumer'(name) {
    const channel = await filled(name, 'abcdefgh');
    await channel.prefetch(2);
    const one = await collect(channel, name);
    const before = await one.settled(2);
    await channel.prefetch(3);
    const other = await collect(channel, name);
    await other.settled(3);
    channel.ack(one.messages[0]);
    return [before, await one.settled(3), await other.settled(3)];
  },
  async 'global prefetch'(name) {
    const channel = await filled(name, 'abcdef');
    await filled(`${name}2`, 'abcdef');
    await channel.prefetch(3, true);
    const [one, other] = [await collect(channel, name), await collect(channel, `${name}2`)];
    const total = async () => (await one.settled(1)).length + other.messages.length;
    const before = await total();
    channel.ack(one.messages[0]);
    return [before, await total()];
  },
  async 'nack, reject and recover'(name) {
    const channel = await filled(name, 'abcd');
    const { messages, settled } = await collect(channel, name);
    await settled(4);
    channel.nack(messages[1], true, false);
    channel.reject(messages[2], true);
    await settled(5);
    await channel.recover();
    return [await settled(7), messages.map(({ fields }) => [fields.deliveryTag, fields.redelivered])];
  },
  async 'cancel keeps unacknowledged messages'(name) {
    const channel = await filled(name, 'ab');
    const { messages, consumerTag, settled } = await collect(channel, name);
    await settled(2);
    await channel.cancel(consumerTag);
    const status = await channel.checkQueue(name);
    channel.ack(messages[0]);
    channel.nack(messages[1]);
    return [
      consumerTag.startsWith('amq.ctag-'),
      status,
      await drain(channel, name),
      await refusal((other) => other.cancel('unknown')),
    ];
  },
  async 'deleting a queue cancels its consumers'(name) {
    const { messages, settled } = await collect(await filled(name, 'a'), name);
    await settled(1);
    await (await open(last)).deleteQueue(name);
    await settled(2);
    return messages.map(text);
  },
  async 'consumers share a queue'(name) {
    const channel = await filled(name, []);
    const consumers = [
      await collect(await open(), name, { noAck: true }),
      await collect(await open(last), name, { noAck: true }),
    ];
    await sleep(QUIET_MS);
    for (const body of 'abcdef') await send(channel, '', name, body);
    return Promise.all(consumers.map(async ({ settled }) => (await settled(1)).length));
  },
  async 'single active consumer'(name) {
    const channel = await filled(name, [], { arguments: { 'x-single-active-consumer': true } });
    const owner = await open();
    const active = await collect(owner, name, { noAck: true });
    const standby = await collect(await open(last), name, { noAck: true });
    for (const body of 'abc') await send(channel, '', name, body);
    await active.settled(3);
    await owner.cancel(active.consumerTag);
    await send(channel, '', name, 'd');
    return [await active.settled(3), await standby.settled(1)];
  },
  async 'exclusive consumer'(name) {
    await collect(await filled(name, []), name, { exclusive: true });
    return refusal((channel) => channel.consume(name, () => undefined), last);
  },
  async 'exclusive queue'(name) {
    const owner = await open();
    await owner.assertQueue(name, { exclusive: true });
    await send(await open(last), '', name, 'from another connection');
    const locked = await code((channel) => channel.get(name), last);
    const bodies = await drain(owner, name);
    await owner.model.close();
    return [
      bodies,
      locked,
      await until(async () => (await code((channel) => channel.checkQueue(name), last))[0] === 404),
    ];
  },
  async 'server-named queue'() {
    const channel = await open();
    const { queue } = await channel.assertQueue('', { exclusive: true });
    await channel.bindQueue('', 'amq.direct', '');
    await send(channel, 'amq.direct', queue, 'x');
    return [queue.startsWith('amq.gen-'), await drain(channel, ''), await refusal((other) => other.get(''))];
  },
  async 'auto-delete'(name) {
    const channel = await filled(name, [], { autoDelete: true });
    await channel.assertExchange(name, 'fanout', { autoDelete: true });
    await channel.bindQueue(name, name, '');
    await channel.get(name);
    await channel.cancel((await collect(channel, name)).consumerTag);
    return [
      await until(() => code((other) => other.checkQueue(name))),
      await until(() => code((other) => other.checkExchange(name))),
    ];
  },
  async 'queue expiry'(name) {
    await filled(name, [], { expires: 300 });
    await sleep(3000);
    return code((channel) => channel.checkQueue(name));
  },
  async priorities(name) {
    const channel = await filled(name, [], { maxPriority: 5 });
    await channel.assertQueue(`${name}plain`);
    for (const queue of [name, `${name}plain`])
      for (const priority of [1, undefined, 5, 9, 3]) await send(channel, '', queue, String(priority), { priority });
    return [await drain(channel, name), await drain(channel, `${name}plain`)];
  },
  async 'length limit drops the head'(name) {
    return drain(await filled(name, 'abcd', { maxLength: 2 }), name);
  },
  async 'length limit rejects the publish'(name) {
    const channel = await filled(name, 'ab', { maxLength: 2, arguments: { 'x-overflow': 'reject-publish' } });
    return [await send(channel, '', name, 'c'), await drain(channel, name)];
  },
  async 'dead letter: rejected'(name) {
    const [channel, next] = await withDeadLetters(name, { 'x-dead-letter-routing-key': 'new' });
    await send(channel, '', name, 'x');
    channel.reject(await channel.get(name), false);
    return next();
  },
  async 'dead letter: expired'(name) {
    const [channel, next] = await withDeadLetters(name, { 'x-message-ttl': 400 });
    await send(channel, '', name, 'own', { expiration: '50' });
    await send(channel, '', name, 'queue');
    return [await next(), await next()];
  },
  async 'dead letter: length limit'(name) {
    const [channel, next] = await withDeadLetters(name, { 'x-max-length': 1 });
    for (const body of 'ab') await send(channel, '', name, body);
    return next();
  },
  async 'dead letter: delivery limit'(name) {
    const [channel, next] = await withDeadLetters(name, { ...QUORUM, 'x-delivery-limit': 2 });
    const counts = [];
    await channel.consume(name, (message) => {
      counts.push(message.properties.headers['x-delivery-count'] ?? null);
      channel.reject(message, true);
    });
    await send(channel, '', name, 'x');
    return [(await next()).deaths, counts];
  },
  async 'retry loop'(name) {
    const channel = await filled(name, 'x', { deadLetterExchange: '', deadLetterRoutingKey: `${name}wait` });
    await channel.assertQueue(`${name}wait`, { messageTtl: 50, deadLetterExchange: '', deadLetterRoutingKey: name });
    for (let round = 0; round < 2; round += 1) channel.reject(await until(() => channel.get(name)), false);
    return dead(await until(() => channel.get(name)));
  },
  async 'direct reply-to'(name) {
    const server = await filled(name, []);
    await server.consume(name, ({ properties: { replyTo, correlationId } }) => {
      server.sendToQueue(replyTo, Buffer.from(String(replyTo.startsWith('amq.rabbitmq.reply-to.'))), { correlationId });
    });
    const client = await open(last);
    const { messages, settled } = await collect(client, 'amq.rabbitmq.reply-to', { noAck: true });
    await send(client, '', name, 'x', { replyTo: 'amq.rabbitmq.reply-to', correlationId: '7' });
    return [
      await settled(1),
      messages[0].properties.correlationId,
      await refusal((channel) => channel.consume('amq.rabbitmq.reply-to', () => undefined)),
      await refusal((channel) => channel.sendToQueue(name, Buffer.from(''), { replyTo: 'amq.rabbitmq.reply-to' })),
    ];
  },
  async 'names that Kafka does not allow'(name) {
    const bodies = [];
    for (const queue of [`${name}a.b`, `${name}a_b`, `${name} ü/:*`, name.padEnd(255, '/')])
      bodies.push(...(await drain(await filled(queue, [String(bodies.length)]), queue)));
    return bodies;
  },
  'missing queue': (name) => refusal((channel) => channel.checkQueue(name)),
  'missing exchange': (name) => refusal((channel) => channel.publish(name, '', Buffer.from(''))),
  'binding a missing queue': (name) => refusal((channel) => channel.bindQueue(name, 'amq.direct', '')),
  'deleting what is missing': (name) =>
    refusal((channel) =>
      Promise.all([channel.deleteQueue(name), channel.deleteExchange(name), channel.unbindQueue(name, name, '')]),
    ),
  'reserved names': (name) =>
    Promise.all([
      code((channel) => channel.assertQueue(`amq.${name}`)),
      code((channel) => channel.assertExchange(`amq.${name}`, 'direct')),
      code((channel) => channel.deleteExchange('amq.direct')),
      code((channel) => channel.assertQueue(name).then(() => channel.bindQueue(name, '', 'x'))),
    ]),
  async 'inequivalent declarations'(name) {
    await (await filled(name, [], { messageTtl: 1000 })).assertExchange(name, 'direct');
    return [
      await refusal((channel) => channel.assertQueue(name, { messageTtl: 2000 })),
      await refusal((channel) => channel.assertQueue(name, { messageTtl: 1000, autoDelete: true })),
      await refusal((channel) => channel.assertExchange(name, 'topic')),
      await refusal((channel) =>
        channel.assertQueue(name, { arguments: { 'x-message-ttl': { '!': 'long', value: 1000 } } }),
      ),
    ];
  },
  'invalid arguments': (name) =>
    Promise.all([
      code((channel) => channel.assertQueue(name, { arguments: { 'x-message-ttl': -1 } })),
      code((channel) => channel.assertQueue(name, { arguments: { 'x-max-length': 'ten' } })),
      code((channel) => channel.assertExchange(name, 'unknown')),
      code((channel) => channel.sendToQueue(name, Buffer.from(''), { expiration: 'soon' })),
    ]),
  async 'conditional deletes'(name) {
    const channel = await filled(name, 'a');
    await channel.assertExchange(name, 'direct');
    await channel.bindQueue(name, name, '');
    const notEmpty = await refusal((other) => other.deleteQueue(name, { ifEmpty: true }));
    await collect(channel, name);
    return [
      notEmpty,
      await refusal((other) => other.deleteQueue(name, { ifUnused: true })),
      await refusal((other) => other.deleteExchange(name, { ifUnused: true })),
    ];
  },
  'unknown delivery tag': () => refusal((channel) => channel.ack({ fields: { deliveryTag: 5 } })),
  'wrong user id': (name) => refusal((channel) => channel.sendToQueue(name, Buffer.from(''), { userId: 'other' })),
  'repeated consumer tag': (name) =>
    refusal(async (channel) => {
      await channel.assertQueue(name);
      for (const _ of 'ab') await channel.consume(name, () => undefined, { consumerTag: 'tag' });
    }),
  async logins() {
    const outcome = (...args) =>
      connect(...args).then(
        () => 'ok',
        (error) => /\d{3}/.exec(error.message)?.[0] ?? 'refused',
      );
    return [
      await outcome(first, { credentials: amqp.credentials.amqplain('guest', 'guest') }),
      await outcome(`guest:wrong@${first}`),
      await outcome(`${first}/missing`),
    ];
  },
  'login of an unknown user': () =>
    connect(`nobody:x@${first}`).then(
      () => 'ok',
      () => 'refused',
    ),
  'transient queue': (name) => code((channel) => channel.assertQueue(name, { durable: false })),
  'stream queue': (name) => code((channel) => channel.assertQueue(name, { arguments: { 'x-queue-type': 'stream' } })),
  async 'delayed exchange'(name) {
    const declare = (channel) =>
      channel.assertExchange(name, 'x-delayed-message', { arguments: { 'x-delayed-type': 'direct' } });
    const refused = await code(declare);
    if (refused !== null) return refused;
    const channel = await filled(name, []);
    await channel.bindQueue(name, name, 'k');
    await send(channel, name, 'k', 'late', { headers: { 'x-delay': 1000 } });
    await send(channel, name, 'k', 'now');
    return (await collect(channel, name)).settled(2);
  },
};

await run(steps, () =>
  Promise.race([Promise.allSettled(connections.splice(0).map((each) => each.close())), sleep(2000)]),
);
