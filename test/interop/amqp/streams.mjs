/** Stream queues, with amqplib. Consumers connect to another node than publishers. */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import amqp from 'amqplib';
import { first, last, run } from './steps.mjs';

const STREAM = { 'x-queue-type': 'stream' };
const QUIET_MS = 400;
const connections = [];

async function open(address = first) {
  const connection = (await amqp.connect(`amqp://${address}`)).on('error', () => undefined);
  connections.push(connection);
  return Object.assign(
    (await connection.createConfirmChannel()).on('error', () => undefined),
    { model: connection },
  );
}

/** The reply code with which the server closes the channel or the connection. */
async function code(work) {
  const channel = await open();
  const closed = Promise.race([once(channel, 'error'), once(channel.model, 'error')]);
  return work(channel).then(
    () => 'ok',
    async () => (await closed)[0].code,
  );
}

async function codes(cases, work) {
  const outcomes = {};
  for (const [index, each] of cases.entries())
    outcomes[JSON.stringify(each)] = await code((channel) => work(channel, each, index));
  return outcomes;
}

/** Each message gets a chunk of its own. */
async function send(channel, name, messages) {
  for (const options of messages) {
    channel.sendToQueue(name, Buffer.from('x'), options);
    await channel.waitForConfirms();
  }
}

async function filled(name, messages = [{}, {}, {}]) {
  const channel = await open();
  await channel.assertQueue(name, { arguments: STREAM });
  await send(channel, name, messages);
  return channel;
}

async function read(name, given, prefetch = 100) {
  const [channel, got] = [await open(last), []];
  await channel.prefetch(prefetch);
  await channel.consume(name, (message) => got.push(message), { arguments: given });
  const offsets = () =>
    sleep(QUIET_MS).then(() => got.map((each) => each?.properties.headers['x-stream-offset'] ?? null));
  return { channel, got, offsets };
}

const startingAt = (start) => async (name) => {
  const channel = await filled(name);
  const { offsets } = await read(name, start === undefined ? {} : { 'x-stream-offset': start });
  await send(channel, name, [{}, {}, {}]);
  return offsets();
};

const DECLARATIONS = [
  ...[{ durable: false }, { exclusive: true }, { autoDelete: true }],
  ...[
    ...['7D', '1Y', '90s', '1d', '0s', '10', '1.5h', 10].map((age) => ({ 'x-max-age': age })),
    ...[0, 1000, 3e9, 3e9 + 1, -1, 'big'].map((bytes) => ({ 'x-stream-max-segment-size-bytes': bytes })),
    ...[15, 16, 256].map((bytes) => ({ 'x-stream-filter-size-bytes': bytes })),
    ...['x-max-length-bytes', 'x-max-length', 'x-message-ttl', 'x-expires', 'x-max-priority', 'x-delivery-limit'].map(
      (key) => ({ [key]: 5 }),
    ),
    { 'x-consumer-timeout': 60_000 },
    { 'x-initial-cluster-size': 1 },
    { 'x-overflow': 'drop-head' },
    { 'x-dead-letter-exchange': '' },
    { 'x-dead-letter-strategy': 'at-most-once' },
    { 'x-single-active-consumer': true },
    { 'x-queue-leader-locator': 'balanced' },
  ].map((given) => ({ arguments: given })),
];
const CONSUMERS = [
  ...['soon', '1d', '0s', -1].map((start) => ({ arguments: { 'x-stream-offset': start } })),
  { exclusive: true },
  { noAck: true },
];
const declare = (channel, name, options) =>
  channel.assertQueue(name, { ...options, arguments: { ...STREAM, ...options.arguments } });

const consumingWith = (given) => (name) =>
  filled(name).then(() =>
    code((channel) => channel.prefetch(1).then(() => channel.consume(name, () => undefined, { arguments: given }))),
  );

const steps = {
  'consumer with a priority': consumingWith({ 'x-priority': 1 }),
  'offset of another type': consumingWith({ 'x-stream-offset': 1.5 }),
  'filter of another type': consumingWith({ 'x-stream-filter': 1 }),
  declarations: (name) => codes(DECLARATIONS, (channel, options, index) => declare(channel, name + index, options)),
  'server-named': () => code((channel) => declare(channel, '', {})),
  async redeclarations(name) {
    await filled(name);
    const changes = [
      {},
      { 'x-max-age': '1h' },
      { 'x-max-length-bytes': 5 },
      { 'x-stream-max-segment-size-bytes': 2e6 },
      { 'x-stream-filter-size-bytes': 32 },
      { 'x-queue-type': 'quorum' },
    ];
    return codes(changes, (channel, given) => declare(channel, name, { arguments: given }));
  },
  async consumers(name) {
    await filled(name);
    return codes(CONSUMERS, (channel, options) =>
      channel.prefetch(1).then(() => channel.consume(name, () => undefined, options)),
    );
  },
  'no prefetch': (name) => filled(name).then(() => code((channel) => channel.consume(name, () => undefined))),
  get: (name) => filled(name).then(() => code((channel) => channel.get(name))),
  purge: (name) => filled(name).then(() => code((channel) => channel.purgeQueue(name))),
  'delete if empty': (name) => filled(name).then(() => code((channel) => channel.deleteQueue(name, { ifEmpty: true }))),
  'offset on a classic queue': (name) =>
    code((channel) =>
      channel
        .assertQueue(name)
        .then(() => channel.consume(name, () => undefined, { arguments: { 'x-stream-offset': 0 } })),
    ),
  ...Object.fromEntries(
    [undefined, 'first', 'last', 'next', 1, 3, 4, 99, -1, '1h'].map((start) => [
      `start at ${start}`,
      startingAt(start),
    ]),
  ),
  'start in 2001': startingAt({ '!': 'timestamp', value: 1e9 }),
  'start in 2096': startingAt({ '!': 'timestamp', value: 4e9 }),
  async 'every settlement only frees the prefetch'(name) {
    await filled(name, Array(8).fill({}));
    const { channel, got, offsets } = await read(name, { 'x-stream-offset': 'first' }, 2);
    const seen = [await offsets()];
    for (const settle of [
      () => channel.ack(got[0]),
      () => channel.nack(got[1]),
      () => channel.reject(got[2], false),
      () => channel.recover(),
    ]) {
      await Promise.resolve(settle());
      seen.push(await offsets());
    }
    return seen;
  },
  async filters(name) {
    await filled(name, [...['a', 'b', 'c'].map((value) => ({ headers: { 'x-stream-filter-value': value } })), {}]);
    const filters = [{ 'x-stream-filter': ['a', 'c'] }, { 'x-stream-filter': 'b', 'x-stream-match-unfiltered': true }];
    return Promise.all(
      filters.map(async (filter) => (await read(name, { 'x-stream-offset': 0, ...filter })).offsets()),
    );
  },
  async properties(name) {
    const headers = { text: 'a', number: 1, flag: true, 'x-stream-offset': 99 };
    const channel = await filled(name, [
      {
        headers,
        persistent: true,
        contentType: 'text/plain',
        messageId: 'm',
        priority: 3,
        expiration: '1',
        userId: 'guest',
      },
    ]);
    await channel.bindQueue(name, 'amq.topic', `${name}.*`);
    channel.publish('amq.topic', `${name}.a`, Buffer.from('routed'), { persistent: true });
    await channel.waitForConfirms();
    const { got, offsets } = await read(name, { 'x-stream-offset': 'first' });
    await offsets();
    return got.map(({ fields: { consumerTag: _tag, ...fields }, properties }) => ({ ...fields, ...properties }));
  },
  async 'deletion cancels a consumer'(name) {
    const channel = await filled(name);
    const { offsets } = await read(name, { 'x-stream-offset': 2 });
    await offsets();
    await channel.deleteQueue(name);
    return offsets();
  },
};

await run(steps, () =>
  Promise.race([Promise.allSettled(connections.splice(0).map((each) => each.close())), sleep(2000)]),
);
