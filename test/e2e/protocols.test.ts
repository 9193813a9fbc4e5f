/** On a real node, a message that is sent over each protocol is read over all the others, as docs/protocols/across-protocols.md maps it. */
import { connect as dial } from 'node:net';
import { connect as connectAmqp } from 'amqplib';
import kafkajs from 'kafkajs';
import { expect, it, onTestFinished } from 'vitest';
import { runCommand } from './command.ts';
import { until } from './deadline.ts';
import { startRealCluster } from '../../chaos/live/real-cluster.ts';
import { connectStomp } from './stomp-client.ts';

const SENDERS = ['kafka', 'amqp', 'rocketmq', 'stomp', 'beanstalk'];
const WAIT_MS = 30_000;
/** One queue per reader, because queue consumers share the messages. Every protocol allows these names, and two are escaped. */
const QUEUES = { kafka: 'to-kafka', amqp: 'to-amqp', rocketmq: 'to-rocketmq', stomp: '__stomp', beanstalk: 'q--tube' };
const TOPICS = { ...QUEUES, stomp: 'q--__stomp', beanstalk: 'q--q-2d-2dtube' };

/** The body is not text. A beanstalkd job has nothing but a body. */
function messageOf(sender, reader) {
  const body = Buffer.concat([Buffer.from([0, 255, 13, 10]), Buffer.from(sender)]);
  if (sender === 'beanstalk' || reader === 'beanstalk') return { body };
  return { body, key: `clé-${sender}`, note: 'é: a\\b', type: 'x/y', correlation: 'c-1', replyTo: 'replies' };
}

const headersOf = ({ note, type, correlation, replyTo }) => ({
  note,
  'content-type': type,
  'correlation-id': correlation,
  'reply-to': replyTo,
});

function partsOf(body, key, headers) {
  const [note, type, correlation, replyTo] = Object.keys(headersOf({})).map((name) => headers[name]?.toString());
  return { body: Buffer.from(body), key: key?.toString(), note, type, correlation, replyTo };
}

async function collect(subscribe) {
  const received = [];
  await subscribe((message) => received.push(message));
  await until('all messages', WAIT_MS, () => received.length >= SENDERS.length);
  return received;
}

/** Returns the function that writes a request and waits until `read` finds a whole response. */
function rawClient(address) {
  const [host, port] = address.split(':');
  let input = Buffer.alloc(0);
  const socket = dial({ host, port: Number(port) }).on('data', (chunk) => (input = Buffer.concat([input, chunk])));
  onTestFinished(() => void socket.destroy());
  return (request, read) => {
    input = Buffer.alloc(0);
    socket.write(Buffer.concat(request.map((part) => Buffer.from(part))));
    return until('a response', WAIT_MS, () => read(input));
  };
}

async function kafka(address) {
  const client = new kafkajs.Kafka({ brokers: [address], logLevel: kafkajs.logLevel.NOTHING });
  const producer = client.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
  const consumer = client.consumer({ groupId: 'reader', maxWaitTimeInMs: 100 });
  onTestFinished(() => Promise.all([producer.disconnect(), consumer.disconnect()]).then(() => undefined));
  await producer.connect();
  return {
    send: (reader, message) =>
      producer.send({
        topic: TOPICS[reader],
        compression: kafkajs.CompressionTypes.GZIP,
        messages: [{ key: message.key, value: message.body, headers: headersOf(message) }],
      }),
    read: () =>
      collect(async (add) => {
        await consumer.subscribe({ topic: TOPICS.kafka, fromBeginning: true });
        await consumer.run({
          eachMessage: async ({ message }) => add(partsOf(message.value, message.key, message.headers)),
        });
      }),
  };
}

async function amqp(address) {
  const connection = await connectAmqp(`amqp://${address}`);
  onTestFinished(() => connection.close());
  const channel = await connection.createConfirmChannel();
  for (const queue of Object.values(QUEUES)) await channel.assertQueue(queue);
  return {
    send(reader, { body, key, note, type, correlation, replyTo }) {
      const headers = { note, 'flotilla-key': key };
      channel.sendToQueue(QUEUES[reader], body, { headers, contentType: type, correlationId: correlation, replyTo });
      return channel.waitForConfirms();
    },
    read: () =>
      collect((add) =>
        channel.consume(QUEUES.amqp, ({ content, properties }) => {
          const { headers = {}, contentType: type, correlationId: correlation, replyTo } = properties;
          add({ body: content, key: headers['flotilla-key'], note: headers.note, type, correlation, replyTo });
        }),
      ),
  };
}

/** No npm client speaks RocketMQ's remoting protocol. */
function rocketmq(address) {
  const exchange = rawClient(address);
  const call = async (code, extFields, body = Buffer.alloc(0)) => {
    const header = Buffer.from(JSON.stringify({ code, extFields }));
    const prefix = Buffer.alloc(8);
    prefix.writeUInt32BE(4 + header.length + body.length);
    prefix.writeUInt32BE(header.length, 4);
    const frame = await exchange(
      [prefix, header, body],
      (input) => input.length > 8 && input.length >= 4 + input.readUInt32BE() && input,
    );
    const bodyAt = 8 + frame.readUInt32BE(4);
    expect(JSON.parse(frame.toString('utf8', 8, bodyAt))).toMatchObject({ code: 0 });
    return frame.subarray(bodyAt);
  };
  const decode = (bytes) => {
    const topicAt = 88 + bytes.readUInt32BE(84);
    const text = bytes.toString('utf8', topicAt + 1 + bytes[topicAt] + 2, bytes.readUInt32BE());
    const all = Object.fromEntries(text.split('\u0002').map((entry) => entry.split('\u0001')));
    const message = partsOf(bytes.subarray(88, topicAt), all.KEYS, {
      ...all,
      'correlation-id': all.CORRELATION_ID,
      'reply-to': all.REPLY_TO_CLIENT,
    });
    const rest = bytes.subarray(bytes.readUInt32BE());
    return [message, ...(rest.length > 0 ? decode(rest) : [])];
  };
  return {
    send(reader, { body, key, note, type, correlation, replyTo }) {
      const all = { KEYS: key, note, 'content-type': type, CORRELATION_ID: correlation, REPLY_TO_CLIENT: replyTo };
      const properties = Object.entries(all)
        .map(([name, value]) => `${name}\u0001${value}\u0002`)
        .join('');
      const topic = QUEUES[reader];
      return call(10, { producerGroup: 'p', topic, queueId: 0, bornTimestamp: 1, properties }, body);
    },
    async read() {
      const place = { consumerGroup: 'g', topic: QUEUES.rocketmq, queueId: 0, queueOffset: 0 };
      return decode(await call(11, { ...place, maxMsgNums: 32, sysFlag: 4, subscription: '*' }));
    },
  };
}

async function stomp(address) {
  const client = await connectStomp(address);
  onTestFinished(() => client.close());
  return {
    send: (reader, message) =>
      client.send(`/queue/${QUEUES[reader]}`, message.body, {
        ...headersOf({ ...message, replyTo: `/queue/${message.replyTo}` }),
        'flotilla-key': message.key,
      }),
    read: () =>
      collect((add) =>
        client.subscribe(`/queue/${QUEUES.stomp}`, {}, ({ binaryBody, headers }) => {
          const replyTo = headers['reply-to'] && /^\/queue\/(.*)/.exec(headers['reply-to'])[1];
          add({ ...partsOf(binaryBody, headers['flotilla-key'], headers), replyTo });
        }),
      ),
  };
}

function beanstalk(address) {
  const exchange = rawClient(address);
  const call = (request, pattern) => exchange(request, (input) => pattern.exec(input.toString('latin1')) ?? false);
  return {
    send: (reader, { body }) =>
      call([`use ${QUEUES[reader]}\r\nput 1024 0 60 ${body.length}\r\n`, body, '\r\n'], /INSERTED/),
    read: () =>
      collect(async (add) => {
        for (const _ of SENDERS) {
          const [, body] = await call([`watch ${QUEUES.beanstalk}\r\nreserve\r\n`], /RESERVED.*?\n(.{5,})\r\n$/s);
          add({ body: Buffer.from(body, 'latin1') });
        }
      }),
  };
}

it('every protocol reads what every protocol sends', async () => {
  const cluster = await startRealCluster({
    faults: false,
    nodes: 1,
    protocols: 'amqp,rocketmq,stomp,beanstalk',
    settings: { 'group.initial.rebalance.delay.ms': 0 },
  });
  onTestFinished(() => cluster.stop());
  const [node] = cluster.nodes;
  const clients = {};
  for (const open of [amqp, kafka, rocketmq, stomp, beanstalk]) clients[open.name] = await open(node[open.name]);
  for (const reader of SENDERS) {
    for (const sender of SENDERS) await clients[sender].send(reader, messageOf(sender));
    expect(await clients[reader].read(), reader).toEqual(SENDERS.map((sender) => messageOf(sender, reader)));
  }

  const file = 'test/fixtures/rabbitmq-definitions.json';
  const imported = await runCommand(['definitions', 'import', file, '--bootstrap', cluster.bootstrap.join()]);
  expect(imported).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('9 created, 0 updated, 1 unchanged, 6 skipped'),
  });
});
