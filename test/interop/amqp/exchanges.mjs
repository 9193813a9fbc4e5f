/** Hash exchanges, `reject-publish-dlx` and consumer priorities, with amqplib. Arguments: addresses. */
import { connect } from 'amqplib';
import { first, last, run, until } from './steps.mjs';

const connections = await Promise.all([first, last].map((address) => connect(`amqp://${address}`)));
const range = (count) => Array.from({ length: count }, (_, index) => index);
const byText = (left, right) => left.localeCompare(right);
const codeOf = (call) => call.then(() => 'ok').catch(({ code }) => code);

async function open(node = 0) {
  const channel = await connections[node].createConfirmChannel();
  return channel.on('error', () => undefined);
}

/** Resolves to whether it was confirmed. */
const publish = (channel, exchange, key, body, options = {}) =>
  new Promise((resolve) => channel.publish(exchange, key, Buffer.from(body), options, (error) => resolve(!error)));

async function takeAll(channel, queue) {
  const messages = [];
  for (let next; (next = await channel.get(queue, { noAck: true }));) messages.push(next);
  return messages;
}

/** Declares the exchange and one queue for each binding key. The function returns the queue's index for each message. */
async function shards(name, type, keys, given = {}) {
  const channels = [await open(0), await open(1)];
  const [channel] = channels;
  await channel.assertExchange(name, type, { arguments: given });
  for (const [index, own] of keys.entries()) {
    await channel.assertQueue(name + index);
    for (const key of [own].flat()) await channel.bindQueue(name + index, name, key);
  }
  return async (messages, node = 0) => {
    await Promise.all(messages.map(([key, options], n) => publish(channels[node], name, key, String(n), options)));
    const places = messages.map(() => '');
    for (const index of keys.keys())
      for (const { content } of await takeAll(channel, name + index)) places[content] += index;
    return places;
  };
}

const keyed = (count) => range(count).map((n) => [`customer-${n}`]);

/** The number of queues that get messages with one value and many keys, with many values and one key, and without a value. */
async function spreadBy(name, given, optionsOf) {
  const place = await shards(name, 'x-consistent-hash', ['1', '1', '1'], given);
  const used = async (message) => new Set(await place(range(60).map(message))).size;
  return [
    await used((n) => [`k${n}`, optionsOf(7)]),
    await used((n) => ['k', optionsOf(n)]),
    await used((n) => [`k${n}`]),
  ];
}

const hashing = {
  async 'modulus: the queue of each key'(name) {
    const place = await shards(name, 'x-modulus-hash', ['', 'any', '1', '#', 'x']);
    const keys = [...range(40).map((n) => 'key-é/'.repeat(7).slice(0, n)), 'z'.repeat(255)];
    return (
      await place([...keys.map((key) => [key]), ...range(8).map((n) => ['k', { CC: [`c${n}`], BCC: ['', 'b'] }])])
    ).join('');
  },
  async 'modulus: a queue with several bindings'(name) {
    return (await (await shards(name, 'x-modulus-hash', [['a', 'b', 'c'], 'a']))(keyed(40))).join('');
  },
  async 'consistent: one queue per key, on every node and with CC'(name) {
    const place = await shards(name, 'x-consistent-hash', ['1', '1', '1']);
    const places = await place(keyed(60));
    const again = await place(
      keyed(60).map(([key], n) => [key, { CC: [`c${n}`] }]),
      1,
    );
    return [[...new Set(places)].sort(byText), again.join() === places.join()];
  },
  async 'consistent: weights'(name) {
    const places = await (await shards(name, 'x-consistent-hash', ['1', '4']))(keyed(600));
    return Math.round(places.filter((place) => place === '1').length / 120);
  },
  async 'consistent: a new queue only takes keys'(name) {
    const before = await (await shards(name, 'x-consistent-hash', ['1', '1']))(keyed(60));
    const after = await (await shards(name, 'x-consistent-hash', ['1', '1', '1']))(keyed(60));
    return [...new Set(after.filter((place, n) => place !== before[n]))];
  },
  'consistent: hash-header': (name) => spreadBy(name, { 'hash-header': 'user' }, (user) => ({ headers: { user } })),
  'consistent: hash-header with the name of a property': (name) =>
    spreadBy(name, { 'hash-header': 'message-id' }, (n) => ({ headers: { 'message-id': `m${n}` } })),
  'consistent: message_id': (name) =>
    spreadBy(name, { 'hash-property': 'message_id' }, (n) => ({ messageId: `m${n}` })),
  'consistent: correlation_id': (name) =>
    spreadBy(name, { 'hash-property': 'correlation_id' }, (n) => ({ correlationId: `c${n}` })),
  'consistent: timestamp': (name) =>
    spreadBy(name, { 'hash-property': 'timestamp' }, (n) => ({ timestamp: 1_700_000_000 + n })),
  async 'consistent: declarations'(name) {
    const codes = [];
    const both = { 'hash-header': 'h', 'hash-property': 'message_id' };
    for (const given of [both, { 'hash-property': 'type' }, { 'hash-header': 'h' }, { 'hash-header': 'other' }, {}])
      codes.push(await codeOf((await open()).assertExchange(name, 'x-consistent-hash', { arguments: given })));
    return codes;
  },
  async 'consistent: binding keys'(name) {
    await shards(name, 'x-consistent-hash', [[]]);
    const codes = {};
    for (const key of ['', 'a', '0', '-1', '1.5', ' 1', '+2', '007', '10000', '10001'])
      codes[`'${key}'`] = await codeOf((await open()).bindQueue(`${name}0`, name, key));
    return [codes, await codeOf((await open()).unbindQueue(`${name}0`, name, 'a'))];
  },
};

async function refused(name, options) {
  const channel = await open();
  await channel.assertQueue(`${name}dead`);
  const toDead = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': `${name}dead` };
  const given = { ...toDead, 'x-max-length': 2, 'x-overflow': 'reject-publish-dlx', ...options.arguments };
  await channel.assertQueue(name, { ...options, arguments: given });
  const sender = await open(1);
  const confirms = await Promise.all(
    ['a', 'b', 'c', 'd'].map((body) => publish(sender, '', name, body, { expiration: '60000', priority: 3 })),
  );
  await until(async () => (await channel.checkQueue(`${name}dead`)).messageCount > 0);
  const kept = (await takeAll(channel, name)).map(({ content }) => String(content));
  const dead = (await takeAll(channel, `${name}dead`)).map(
    ({ content, properties: { headers, expiration, priority } }) => {
      const [{ reason, queue, count, 'original-expiration': original }] = headers['x-death'];
      return [String(content), reason, queue, count, original, expiration ?? null, priority].join();
    },
  );
  return { confirms, kept, dead };
}

/** Who gets four messages, when the consumer with the highest priority has room for two and the next one for one. */
async function preferred(name, options) {
  const channel = await open();
  await channel.assertQueue(name, options);
  const got = [];
  for (const [priority, prefetch] of [
    [-1, 5],
    [7, 2],
    [undefined, 1],
  ]) {
    await channel.prefetch(prefetch);
    await channel.consume(name, (message) => message && got.push(`${message.content} to ${priority ?? 'default'}`), {
      priority,
    });
  }
  for (const body of 'abcd') await publish(channel, '', name, body);
  await until(() => got.length === 4);
  return got.sort(byText);
}

const QUORUM = { arguments: { 'x-queue-type': 'quorum' } };
const EXCLUSIVE = { exclusive: true, durable: false };

await run({
  ...hashing,
  'reject-publish-dlx: classic': (name) => refused(name, {}),
  'reject-publish-dlx: exclusive': (name) => refused(name, EXCLUSIVE),
  'reject-publish-dlx: quorum': async (name) => (await refused(name, QUORUM)).kept,
  'consumer priorities: classic': (name) => preferred(name, {}),
  'consumer priorities: quorum': (name) => preferred(name, QUORUM),
  'consumer priorities: exclusive': (name) => preferred(name, EXCLUSIVE),
});
