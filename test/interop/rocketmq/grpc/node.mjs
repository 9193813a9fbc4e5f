/** The driver of rocketmq-client-nodejs: `node node.mjs ADDRESS...`. Each step has its own topic and group, and all run at once. */
import { setTimeout as sleep } from 'node:timers/promises';
import rocketmq from 'rocketmq-client-nodejs';

const { ConsumeResult, FilterExpression, Producer, PushConsumer, SimpleConsumer } = rocketmq;
const [SQL, COMMIT, ROLLBACK] = [2, 1, 2];
const addresses = process.argv.slice(2);
const logger = { debug() {}, info() {}, warn() {}, error() {} };
const common = (at, accessSecret = 'interop-secret') => ({
  endpoints: addresses[at % addresses.length],
  namespace: '',
  logger,
  requestTimeout: 15_000,
  sessionCredentials: { accessKey: 'interop', accessSecret },
});
const byText = (one, other) => one.localeCompare(other);
const text = (message) => String(message.body);
const started = async (client) => client.startup().then(() => client);
const codeOf = (work) =>
  work.then(
    () => 'ok',
    (error) => error.code ?? error.cause?.cause?.code ?? error.name,
  );

async function until(isDone, milliseconds = 90_000) {
  for (const end = Date.now() + milliseconds; !isDone() && Date.now() < end;) await sleep(100);
}

async function open(topic, checker = { check: () => COMMIT }) {
  const producer = await started(new Producer({ ...common(0), topic, checker }));
  const group = (filter, name) => ({
    ...common(1),
    consumerGroup: topic + name,
    subscriptions: new Map([[topic, filter]]),
  });
  return {
    producer,
    topic,
    send: (body, fields, transaction) => producer.send({ topic, body: Buffer.from(body), ...fields }, transaction),
    simple: (filter = '*', name = '') => started(new SimpleConsumer({ ...group(filter, name), awaitDuration: 5000 })),
    push: (consume) => started(new PushConsumer({ ...group('*', ''), messageListener: { consume } })),
  };
}

/** Receives until it has `count` messages. */
async function take(consumer, count, { acks = true, milliseconds = 90_000 } = {}) {
  const taken = [];
  for (const end = Date.now() + milliseconds; taken.length < count && Date.now() < end;)
    for (const message of await consumer.receive(16, 10_000)) {
      taken.push(message);
      if (acks) await consumer.ack(message);
    }
  return taken;
}

/** The sorted bodies of `count` messages and of any that follow soon. */
async function all(consumer, count) {
  const taken = [...(await take(consumer, count)), ...(await take(consumer, 1, { milliseconds: 1 }))];
  return taken.map(text).sort();
}

const STEPS = {
  async normal({ send, simple }) {
    const properties = new Map([
      ['colour', 'grün'],
      ['empty-ish', ' x '],
    ]);
    const { messageId } = await send('héllo', { tag: 'paid', keys: ['k1', 'k2'], properties });
    const [message] = await take(await simple(), 1);
    const { tag, keys, deliveryAttempt, corrupted = false } = message;
    const own = [...properties.keys()].map((name) => message.properties.get(name));
    return { body: text(message), tag, keys, own, deliveryAttempt, corrupted, sameId: message.messageId === messageId };
  },
  async large({ send, simple }) {
    await send('x'.repeat(3 << 20));
    return [(await take(await simple(), 1))[0].body.length, await codeOf(send('x'.repeat((4 << 20) + 1)))];
  },
  async invalid({ send, simple }) {
    const consumer = await simple();
    await send('a');
    const [message] = await take(consumer, 1, { acks: false });
    message.receiptHandle = 'nonsense';
    return {
      reservedProperty: await codeOf(send('a', { properties: new Map([['UNIQ_KEY', 'x']]) })),
      tag: await codeOf(send('a', { tag: 'a|b' })),
      handle: await codeOf(consumer.ack(message)),
      longInvisible: await codeOf(consumer.receive(1, 13 * 3_600_000)),
      shortInvisible: await codeOf(consumer.receive(1, 1000)),
      filter: await codeOf((await simple(new FilterExpression('a >', SQL), '-sql')).receive(1, 10_000)),
    };
  },
  async filters({ send, simple }) {
    for (const [at, tag] of ['a', 'b', 'c', 'a'].entries())
      await send(tag + at, { tag, properties: new Map([['n', `${at}`]]) });
    const [tags, sql] = [
      await simple('a || c'),
      await simple(new FilterExpression("n > 0 AND TAGS <> 'c'", SQL), '-sql'),
    ];
    return Promise.all([all(tags, 3), all(sql, 2)]);
  },
  async invisible({ send, simple }) {
    await send('a');
    const consumer = await simple();
    const [first] = await take(consumer, 1, { acks: false });
    const [second] = await take(consumer, 1, { acks: false });
    const expired = await codeOf(consumer.ack(first));
    await consumer.changeInvisibleDuration(second, 60_000);
    const meanwhile = await take(consumer, 1, { milliseconds: 12_000 });
    return [second.deliveryAttempt, expired, meanwhile.length, await codeOf(consumer.ack(second))];
  },
  async delay({ producer, topic, send, simple }) {
    const due = Math.ceil(Date.now() / 1000) * 1000 + 8000;
    await send('later', { deliveryTimestamp: new Date(due) });
    const { recallHandle, messageId } = await send('recalled', { deliveryTimestamp: new Date(due) });
    const recalled = await producer.recallMessage(topic, recallHandle);
    const consumer = await simple();
    const [message] = await take(consumer, 1);
    const early = Date.now() < due - 1000;
    return [
      text(message),
      early,
      message.deliveryTimestamp.getTime() - due,
      recalled.messageId === messageId,
      await all(consumer, 0),
    ];
  },
  async fifo({ send, simple }) {
    for (let at = 0; at < 12; at += 1) await send(`${at}`, { messageGroup: `g${at % 2}` });
    const taken = await take(await simple(), 12);
    return ['g0', 'g1'].map((group) => taken.filter(({ messageGroup }) => messageGroup === group).map(text));
  },
  async transaction({ topic, simple }) {
    const checked = new Set();
    const check = (message) => {
      checked.add(text(message));
      return text(message) === 'checked-commit' ? COMMIT : ROLLBACK;
    };
    const { producer, send } = await open(topic, { check });
    for (const body of ['commit', 'rollback', 'checked-commit', 'checked-rollback']) {
      const transaction = producer.beginTransaction();
      await send(body, {}, transaction);
      await transaction[body]?.();
    }
    await until(() => checked.size >= 2);
    return [await all(await simple(), 2), [...checked].sort(byText)];
  },
  async push({ send, push }) {
    const seen = [];
    for (const body of ['good', 'flaky']) await send(body);
    await push((message) => {
      seen.push(`${text(message)}#${message.deliveryAttempt}`);
      return seen.at(-1) === 'flaky#1' ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
    });
    await until(() => seen.length >= 3);
    return seen.sort(byText);
  },
  secret: ({ topic }) => codeOf(new Producer({ ...common(0, 'wrong'), topic }).startup()),
};

await Promise.all(
  Object.entries(STEPS).map(async ([step, run]) => {
    const topic = `node-${step}`;
    const context = await open(topic);
    // Only the step's own producer may get its check-backs.
    if (step === 'transaction') await context.producer.shutdown();
    const outcome = await run(context).catch((error) => `failed: ${error}`);
    const parts = step === 'invalid' && typeof outcome === 'object' ? Object.entries(outcome) : [[step, outcome]];
    for (const part of parts) console.log(JSON.stringify(part));
  }),
);
process.exit(0);
