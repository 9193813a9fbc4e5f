/**
 * The rest of what feature level 2 stores: users, ACLs and quotas, share state, subscriptions, forwarded batches and intents,
 * half messages, routing with its notes, `__delayed`, and each adapter's record headers. Committed fixtures hold this sample,
 * so its values must not change.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import amqp from 'amqplib';
import { Client as Beanstalk } from 'node-beanstalk';
import { connect } from '../../../src/client/connect.ts';
import { ACCEPT, RELEASE } from '../../rigs/share-member.ts';
import { until } from '../deadline.ts';
import { readAll } from '../stock-client.ts';
import { connectStomp } from '../stomp-client.ts';
import { TIMEOUT_MS } from './mixed-cluster.ts';
import { withShareMember } from './share-client.ts';

const PROPERTIES = { messageId: 'm-1', contentType: 'text/plain', timestamp: 1234, priority: 3, headers: { n: 7 } };
const textsOf = (messages) => messages.map((message) => message.text());

export async function withClient(cluster, body) {
  const client = await connect(cluster.brokers, { onError() {} });
  try {
    await body(client);
  } finally {
    await client.close();
  }
}

export async function openChannel(cluster, node = 1) {
  const connection = await amqp.connect(`amqp://${cluster.address(node, 'amqp')}`);
  // The connection of the auto-delete queue's consumer ends with its node.
  connection.on('error', () => undefined);
  return { connection, channel: await connection.createConfirmChannel() };
}

export const nextIn = (channel, queue) => until(`a message in ${queue}`, TIMEOUT_MS, () => channel.get(queue));
export const lengthOf = async (channel, queue) => (await channel.checkQueue(queue)).messageCount;

const security = {
  async write(cluster, cli) {
    await cli('user create alice --password-file -', 'secret');
    await cli('acl add --principal alice --operation read --topic orders --prefixed');
    await cli('quota set user=alice producer_byte_rate=1000000');
  },
  async verify(cluster, cli) {
    assert.match(await cli('acl list'), /User:alice.*orders/);
    assert.match(await cli('quota list'), /alice.*1000000/);
    const login = (password) => amqp.connect(`amqp://alice:${password}@${cluster.address(2, 'amqp')}`);
    await (await login('secret')).close();
    await assert.rejects(login('wrong'), /ACCESS.REFUSED/);
  },
};

const shareState = {
  async write(cluster, cli) {
    await cli('topic create shared -p 1');
    await cli('config set group sharers share.auto.offset.reset=earliest');
    await cli('produce shared', 'accepted\nreleased\naccepted too\n');
    await withShareMember(cluster, 'shared', 'sharers', async (member) => {
      const [first, second, third] = await member.take(3);
      assert.equal(await member.acknowledge([first, third], ACCEPT), 'ok');
      assert.equal(await member.acknowledge([second], RELEASE), 'ok');
    });
  },
  verify: (cluster) =>
    withShareMember(cluster, 'shared', 'sharers', async (member) => {
      assert.deepEqual(await member.take(1), [{ offset: 1, headers: [], value: 'released', count: 2 }]);
      assert.deepEqual(await member.fetch(), []);
    }),
};

const subscriptions = {
  write: (cluster) =>
    withClient(cluster, async (client) => {
      const events = await client.fanout('events');
      const paid = await events.subscribe('paid-only', { tags: ['paid'] });
      await events.subscribe('everything');
      for (const [value, tag] of Object.entries({ done: 'paid', skipped: 'open', waiting: 'paid' }))
        await events.send(value, { tag });
      const [done] = await paid.receive({ wait: '10s' });
      assert.ok(await done.ack());
    }),
  async verify(cluster, cli) {
    assert.equal(await cli('queue receive events -g paid-only -n 3 --wait 1s'), 'waiting\n');
    assert.equal(await cli('queue receive events -g everything -n 3 --wait 10s'), 'done\nskipped\nwaiting\n');
  },
};

const forwarded = {
  write: (cluster) =>
    withClient(cluster, async (client) => {
      await client.createTopic('due', { partitions: 1 });
      const timers = await client.queue('timers', { config: { 'queue.forward.topic': 'due' } });
      await timers.send('fired');
      await timers.send('pending', { delay: '3600d' });
      const [failing, letters] = [await client.queue('failing'), await client.queue('failing.dlq')];
      await failing.send('poison');
      const [poison] = await failing.receive({ wait: '10s' });
      assert.ok(await poison.reject());
      const sender = client.transactions('shop', { check: () => 'unknown', checkAfter: '20d' });
      await sender.send('due', 'undecided', () => 'unknown');
      await until('the dead letter', TIMEOUT_MS, async () => (await letters.counts()).ready === 1);
      await until('the timer', TIMEOUT_MS, async () => (await readAll(cluster.brokers, 'due')).length === 1);
    }),
  verify: (cluster, cli) =>
    withClient(cluster, async (client) => {
      const letters = await (await client.queue('failing.dlq')).receive({ max: 5, wait: '10s' });
      assert.deepEqual([textsOf(letters), letters[0].deadLetter.reason], [['poison'], 'rejected']);
      client.transactions('shop', { check: () => 'commit' });
      for (const queue of ['timers', '__half.shop']) await cli(`queue kick ${queue} --delayed`);
      const values = async () => (await readAll(cluster.brokers, 'due')).map(({ value }) => value);
      await until('the timer and the half message', TIMEOUT_MS, async () => (await values()).length >= 3);
      assert.deepEqual(
        (await values()).sort((left, right) => left.localeCompare(right)),
        ['fired', 'pending', 'undecided'],
      );
    }),
};

/** A dead letter that has reached one of its two targets, because the other is full. */
const routing = {
  async write(cluster, cli) {
    await cli('policy set limit ^full$ max-length=1 overflow="reject-publish"');
    const { channel } = await openChannel(cluster);
    await channel.assertExchange('dead', 'fanout');
    await channel.assertExchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'direct' } });
    await channel.assertQueue('mail/eu', { deadLetterExchange: 'dead', maxPriority: 5 });
    for (const queue of ['roomy', 'full', 'reminders']) await channel.assertQueue(queue);
    for (const queue of ['roomy', 'full']) await channel.bindQueue(queue, 'dead', '');
    await channel.bindQueue('reminders', 'later', 'key');
    channel.sendToQueue('full', Buffer.from('filler'));
    channel.sendToQueue('mail/eu', Buffer.from('rejected'), PROPERTIES);
    channel.publish('later', 'key', Buffer.from('held'), { headers: { 'x-delay': 4_000_000_000 } });
    await channel.waitForConfirms();
    channel.reject(await nextIn(channel, 'mail/eu'), false);
    await until('the first copy', TIMEOUT_MS, async () => (await lengthOf(channel, 'roomy')) === 1);
    await channel.assertQueue('transient', { autoDelete: true });
    await channel.consume('transient', () => undefined);
  },
  async verify(cluster, cli) {
    const { connection, channel } = await openChannel(cluster);
    channel.ack(await nextIn(channel, 'full'));
    for (const queue of ['full', 'roomy']) {
      const { content, properties } = await nextIn(channel, queue);
      const { messageId, contentType, timestamp, priority, headers } = properties;
      assert.deepEqual({ messageId, contentType, timestamp, priority, headers: { n: headers.n } }, PROPERTIES);
      assert.deepEqual([String(content), headers['x-death'][0].queue], ['rejected', 'mail/eu']);
      assert.equal(await lengthOf(channel, queue), 0);
    }
    await cli('queue kick __delayed --delayed');
    assert.equal(String((await nextIn(channel, 'reminders')).content), 'held');
    await connection.close();
    await until('the auto-delete', TIMEOUT_MS, async () => !(await cli('queue list')).includes('transient'));
  },
};

const stomp = {
  async write(cluster) {
    const client = await connectStomp(cluster.address(1, 'stomp'));
    await client.send('/queue/grouped', 'text', { JMSXGroupID: 'g', priority: '7', persistent: 'true', own: 'x' });
    await client.close();
  },
  async verify(cluster) {
    const client = await connectStomp(cluster.address(2, 'stomp'));
    const received = [];
    await client.subscribe('/queue/grouped', {}, (message) => received.push(message));
    const { body, headers } = await until('the STOMP message', TIMEOUT_MS, () => received[0]);
    assert.deepEqual([body, headers.JMSXGroupID, headers.priority, headers.own], ['text', 'g', '7', 'x']);
    await client.close();
  },
};

export async function withBeanstalk(cluster, body) {
  const [host, port] = cluster.address(3, 'beanstalk').split(':');
  const client = new Beanstalk({ host, port: Number(port), dataReadTimeoutMs: TIMEOUT_MS });
  await client.connect();
  await body(client);
  await client.disconnect();
}

const beanstalk = {
  write: (cluster) => withBeanstalk(cluster, (client) => client.put('job', 600, 17)),
  verify: (cluster) =>
    withBeanstalk(cluster, async (client) => {
      const { id, payload } = await client.reserve();
      const { pri, ttr } = await client.statsJob(id);
      assert.deepEqual([payload, pri, ttr], ['job', 17, 600]);
    }),
};

/** In a process of its own: after its shutdown, the stock client still throws when its node stops. */
async function withRocketmq(cluster, program) {
  const prelude = `import { Producer, SimpleConsumer } from 'rocketmq-client-nodejs';
    const logger = { info() {}, warn() {}, error() {} };
    const common = { endpoints: '${cluster.address(1, 'rocketmq.grpc')}', namespace: '', logger, requestTimeout: 20_000 };`;
  const args = ['--input-type=module', '-e', `${prelude}\n${program}\nprocess.exit(0);`];
  return (await promisify(execFile)(process.execPath, args, { timeout: TIMEOUT_MS })).stdout;
}

const rocketmq = {
  write: (cluster) =>
    withRocketmq(
      cluster,
      `const producer = new Producer({ ...common, topic: 'rockets' });
      await producer.startup();
      await producer.send({ topic: 'rockets', tag: 'paid', keys: ['k'], body: Buffer.from('launch') });`,
    ),
  async verify(cluster) {
    const output = await withRocketmq(
      cluster,
      `const subscriptions = new Map([['rockets', 'paid']]);
      const consumer = new SimpleConsumer({ ...common, consumerGroup: 'billing', subscriptions });
      await consumer.startup();
      let message;
      while (message === undefined) [message] = await consumer.receive(1, 60_000);
      console.log(String(message.body), message.tag, message.keys.join());`,
    );
    assert.match(output, /^launch paid k$/m);
  },
};

const PARTS = [security, shareState, subscriptions, forwarded, routing, stomp, beanstalk, rocketmq];

export async function writeQueueSample(cluster, build) {
  for (const part of PARTS) await part.write(cluster, cluster.succeeding(build));
}

/** Consumes the sample, so it can run only once on a cluster. */
export async function verifyQueueSample(cluster, build) {
  await Promise.all(PARTS.map((part) => part.verify(cluster, cluster.succeeding(build))));
}
