/** Network, request and delivery faults as the stock client of each protocol meets them. */
import { once } from 'node:events';
import { connect as connectAmqp } from 'amqplib';
import { Client as Beanstalk } from 'node-beanstalk';
import { Producer, SimpleConsumer } from 'rocketmq-client-nodejs';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { startRealCluster } from '../../chaos/live/real-cluster.ts';
import { connect } from '../../src/client/connect.ts';
import { runCommand } from './command.ts';
import { until } from './deadline.ts';
import { connectOpenWire } from './openwire-client.ts';
import { connectStomp } from './stomp-client.ts';

const WAIT_MS = 30_000;
let cluster;
let node;
let native;

beforeAll(async () => {
  cluster = await startRealCluster({ nodes: 1, protocols: 'all,openwire' });
  [node] = cluster.nodes;
  native = await connect(node.kafka);
});
afterEach(() => cluster.heal());
afterAll(async () => {
  await native.close();
  await cluster.stop();
});

const stored = async (topic) => (await cluster.records(topic)).map(({ value }) => String(value));
const arrived = (list, count) => until(`${count} deliveries`, WAIT_MS, () => list.length >= count);
const drained = async (name) => {
  const queue = await native.queue(name);
  await until(`${name} is empty`, WAIT_MS, async () =>
    Object.values(await queue.counts()).every((count) => count === 0),
  );
};

describe('amqplib', () => {
  async function open(queue) {
    const connection = (await connectAmqp(`amqp://${node.amqp}`)).on('error', () => undefined);
    let isOpen = true;
    connection.on('close', () => (isOpen = false));
    onTestFinished(() => isOpen && connection.close());
    const channel = (await connection.createConfirmChannel()).on('error', () => undefined);
    await channel.assertQueue(queue);
    const send = (text) => (channel.sendToQueue(queue, Buffer.from(text)), channel.waitForConfirms());
    return { channel, send, isOpen: () => isOpen };
  }

  it('a publisher that lost its confirm stores the message twice, and other connections stay', async () => {
    const [first, second] = [await open('confirms'), await open('confirms')];
    await cluster.failRequests('publish', 'full', { protocol: 'amqp' });
    await expect(first.send('refused')).rejects.toThrow('nacked');
    await cluster.dropConfirms({ queue: 'confirms' });
    await expect(first.send('a')).rejects.toThrow('closed');
    await second.send('a');
    expect([first.isOpen(), await stored('confirms')]).toEqual([false, ['a', 'a']]);
    expect((await cluster.state()).faults).toEqual([]);
  });

  it('a commit passes a length limit to a waiting consumer, as it does without fault injection', async () => {
    const connection = (await connectAmqp(`amqp://${node.amqp}`)).on('error', () => undefined);
    onTestFinished(() => connection.close());
    const channel = (await connection.createChannel()).on('error', () => undefined);
    await channel.assertQueue('short', { arguments: { 'x-max-length': 1, 'x-overflow': 'reject-publish' } });
    const seen = [];
    await channel.consume('short', ({ content }) => seen.push(String(content)), { noAck: true });
    const [select, commit] = [(90 << 16) | 10, (90 << 16) | 20];
    await channel.rpc(select, {}, select + 1);
    for (const text of ['a', 'b', 'c']) channel.sendToQueue('short', Buffer.from(text));
    await channel.rpc(commit, {}, commit + 1);
    await arrived(seen, 3);
    expect(seen).toEqual(['a', 'b', 'c']);
  });

  it('with hang the confirm is missing until heal', async () => {
    const { send, isOpen } = await open('hang');
    await cluster.dropConfirms({ hang: true });
    const refused = expect(send('a')).rejects.toThrow('closed');
    await until('it is stored', WAIT_MS, async () => (await stored('hang')).length === 1);
    expect(isOpen()).toBe(true);
    await cluster.heal();
    await refused;
  });

  it('every message is delivered twice, on a queue whose name is no topic name', async () => {
    const { channel, send } = await open('mail/eu');
    const args = ['fault', 'deliver-twice', '--queue', 'mail/eu', '--times', 'always', '--data', `${node.dataDir}/..`];
    expect((await runCommand(args)).stdout).toBe('deliver every message of queue "mail/eu" twice\n');
    const seen = [];
    await channel.consume('mail/eu', (message) => {
      seen.push(`${message.content} ${message.fields.redelivered}`);
      channel.ack(message);
    });
    await Promise.all([send('a'), send('b')]);
    await arrived(seen, 4);
    await drained('q--mail-2feu');
    expect(seen.sort((left, right) => left.localeCompare(right))).toEqual(['a false', 'a true', 'b false', 'b true']);
  });

  it('an expired lock closes the channel, as a consumer timeout does', async () => {
    const { channel, send } = await open('locks');
    await send('a');
    await cluster.expireLocks();
    const [seen, failed] = [[], once(channel, 'error')];
    await channel.consume('locks', ({ content }) => seen.push(String(content)));
    expect((await failed)[0].message).toContain('PRECONDITION_FAILED - delivery acknowledgement');
    const next = await open('locks');
    const again = await until('it is back', WAIT_MS, () => next.channel.get('locks', { noAck: true }));
    expect([seen, String(again.content), again.fields.redelivered]).toEqual([['a'], 'a', true]);
  });
});

it('beanstalkd: a refused put, a job that outlives its TTR, and one that comes back after its delete', async () => {
  const [host, port] = node.beanstalk.split(':');
  const [first, second] = [1, 2].map(() => new Beanstalk({ host, port: Number(port), dataReadTimeoutMs: WAIT_MS }));
  await Promise.all([first.connect(), second.connect()]);
  await cluster.failRequests('publish', 'full', { protocol: 'beanstalk' });
  await expect(first.put('refused')).rejects.toThrow('OUT_OF_MEMORY');
  const { id } = await first.put('a');
  await cluster.expireLocks({ protocol: 'beanstalk' });
  await cluster.deliverTwice({ queue: 'default' });
  const reserve = async (client) => expect(await client.reserveWithTimeout(20)).toMatchObject({ id });
  await reserve(first);
  await reserve(second);
  expect([await first.delete(id), await second.delete(id)]).toEqual([false, true]);
  await reserve(first);
  expect(await first.delete(id)).toBe(true);
  await drained('default');
  await Promise.all([first.disconnect(), second.disconnect()]);
});

it('a transaction meets the faults of its publishes and acks, and fails whole', async () => {
  const queue = await native.queue('atomic');
  const commit = async (text) => (await connectStomp(node.stomp)).sendInTransaction('/queue/atomic', text);
  await cluster.failRequests('publish', 'full', { queue: 'atomic' });
  await expect(commit('refused')).rejects.toThrow('transaction rolled back: injected fault');
  await cluster.dropConfirms({ queue: 'atomic' });
  await expect(commit('a')).rejects.toThrow('closed');
  await cluster.dropConfirms({ queue: 'new' });
  await expect((await connectStomp(node.stomp)).sendInTransaction('/queue/new', 'b')).rejects.toThrow('closed');
  expect(await stored('new')).toEqual(['b']);
  const [job] = await queue.receive({ wait: WAIT_MS });
  await cluster.failRequests('ack', 'denied');
  const denied = native.atomically((tx) => (tx.send(queue, 'denied'), tx.ack(job)));
  await expect(denied).rejects.toMatchObject({ outcome: 'aborted', code: 'TOPIC_AUTHORIZATION_FAILED' });
  await cluster.deliverTwice();
  await native.atomically((tx) => tx.ack(job));
  expect((await queue.peek()).map((each) => `${each.text()} ${each.state}`)).toEqual(['a ready']);
});

it("commits a consumer's position in a transaction", async () => {
  await native.produce('positions', 'a');
  let isCommitted = false;
  const handler = (message) => native.atomically((tx) => tx.ack(message)).then(() => (isCommitted = true));
  const consumer = await native.consume('positions', handler, { group: 'positions', commit: 'transaction' });
  await until('the commit', WAIT_MS, () => isCommitted);
  await consumer.stop();
  expect(await native.groupLag('positions')).toMatchObject({ partitions: [{ offset: 1 }] });
});

it('STOMP: a lost receipt and two redeliveries', async () => {
  const [sender, receiver] = [await connectStomp(node.stomp), await connectStomp(node.stomp)];
  onTestFinished(() => Promise.all([sender.close(), receiver.close()]));
  await cluster.dropConfirms({ protocol: 'stomp' });
  await expect(sender.send('/queue/stomp', 'a')).rejects.toThrow('closed');
  await cluster.expireLocks({ protocol: 'stomp' });
  await cluster.deliverTwice({ protocol: 'stomp' });
  const seen = [];
  await receiver.subscribe('/queue/stomp', { ack: 'client-individual' }, (message) => {
    seen.push(message.body);
    message.ack();
  });
  await arrived(seen, 3);
  await drained('stomp');
  expect(seen).toEqual(['a', 'a', 'a']);
});

it('OpenWire: a refused send, a lost response, an expired lock and a redelivery', async () => {
  const [seen, filter] = [[], { protocol: 'openwire' }];
  const open = async () => {
    const client = await connectOpenWire(node.openwire);
    expect(await client.logIn({ faultTolerant: true })).toBeNull();
    return client;
  };
  const [first, second, third] = [await open(), await open(), await open()];
  const message = first.message('jms', 'a');
  await cluster.failRequests('publish', 'full', filter);
  expect(await first.request(message)).toMatch('ResourceAllocationException: injected fault');
  await cluster.dropConfirms(filter);
  await expect(first.request(message)).rejects.toMatchObject({ name: 'ConnectionClosed' });
  expect([await stored('jms'), await second.request(message)]).toEqual([['a'], null]);
  await cluster.expireLocks(filter);
  second.send(second.consumer('jms'));
  await until('the lost lock closes the connection', WAIT_MS, () => second.closed);
  await cluster.deliverTwice(filter);
  third.onDispatch = (delivery) => {
    seen.push(`${delivery.body} ${delivery.redeliveries > 0}`);
    third.send(third.ack(delivery));
  };
  third.send(third.consumer('jms'));
  await arrived(seen, 2);
  await drained('jms');
  expect(seen).toEqual(['a true', 'a true']);
});

it('RocketMQ gRPC: a lost response and two redeliveries', async () => {
  const logger = { info() {}, warn() {}, error() {} };
  const common = { endpoints: node.rocketmqGrpc, namespace: '', logger, requestTimeout: WAIT_MS };
  const producer = new Producer({ ...common, topic: 'grpc', maxAttempts: 1 });
  const consumer = new SimpleConsumer({ ...common, consumerGroup: 'g', subscriptions: new Map([['grpc', '*']]) });
  await producer.startup();
  await cluster.dropConfirms({ protocol: 'rocketmq.grpc' });
  await expect(producer.send({ topic: 'grpc', body: Buffer.from('a') })).rejects.toThrow(/UNAVAILABLE|CANCELLED/);
  expect(await stored('grpc')).toEqual(['a']);
  await consumer.startup();
  await cluster.expireLocks({ protocol: 'rocketmq.grpc' });
  await cluster.deliverTwice({ protocol: 'rocketmq.grpc' });
  const acks = [];
  for (let round = 0; round < 3; round += 1) {
    const [message] = await consumer.receive(1, 60_000);
    const [{ status }] = await Promise.allSettled([consumer.ack(message)]);
    acks.push(`${message.body} ${status}`);
  }
  expect(acks).toEqual(['a rejected', 'a fulfilled', 'a fulfilled']);
  await Promise.all([producer.shutdown(), consumer.shutdown()]);
});

it('the native client stores a message once although its confirm is lost, and works it three times', async () => {
  const queue = await native.queue('native');
  await cluster.dropConfirms({ protocol: 'native', queue: 'native' });
  await queue.send('a');
  expect([await stored('native'), (await cluster.state()).faults]).toEqual([['a'], []]);
  await cluster.expireLocks({ protocol: 'native' });
  await cluster.deliverTwice({ protocol: 'native' });
  const seen = [];
  const worker = queue.work(async ({ value }) => void seen.push(String(value)), { onError: () => undefined });
  await arrived(seen, 3);
  await drained('native');
  await worker.stop();
  expect(seen).toEqual(['a', 'a', 'a']);
});

it('HTTP: a chosen status, a lost response and two redeliveries', async () => {
  await native.queue('http');
  const post = (route, body = {}) =>
    fetch(`${node.admin}/api/v1/queues/http/${route}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
  const records = [{ value: 'a' }];
  await cluster.failRequests('POST /api/v1/queues', 502);
  expect((await post('messages', { records })).status).toBe(502);
  await cluster.dropConfirms();
  await expect(post('messages', { records })).rejects.toThrow('fetch failed');
  expect(await stored('http')).toEqual(['a']);
  await cluster.expireLocks({ protocol: 'http' });
  await cluster.deliverTwice({ protocol: 'http' });
  const statuses = [];
  for (let round = 0; round < 3; round += 1) {
    const { messages } = await (await post('receive?wait=30s')).json();
    statuses.push((await post('settle', { receipts: messages.map(({ receipt }) => receipt) })).status);
  }
  expect(statuses).toEqual([409, 200, 200]);
  await drained('http');
});

it('a cut holds back every port until heal', async () => {
  const order = [];
  await cluster.cut('clients', 1);
  const attempts = [
    fetch(`${node.admin}/readyz`),
    connectAmqp(`amqp://${node.amqp}`).then((connection) => connection.close()),
    connectStomp(node.stomp).then((client) => client.close()),
    connectOpenWire(node.openwire).then((client) => client.logIn()),
  ].map((attempt) => attempt.then(() => order.push('served')));
  await cluster.createTopic('behind-the-cut');
  order.push('healed');
  await cluster.heal();
  await Promise.all(attempts);
  expect(order).toEqual(['healed', 'served', 'served', 'served', 'served']);
});

it('without a coordinator, the send of a commit uses one turn of a fault', async () => {
  const settings = { 'transaction.state.log.replication.factor': 3 };
  const small = await startRealCluster({ nodes: 1, protocols: 'stomp', settings });
  onTestFinished(() => small.stop());
  const commit = async () => (await connectStomp(small.nodes[0].stomp)).sendInTransaction('/queue/split', 'a');
  await commit();
  await small.dropConfirms({ queue: 'split', times: 2 });
  await expect(commit()).rejects.toThrow('closed');
  await expect(commit()).rejects.toThrow('closed');
  await commit();
});
