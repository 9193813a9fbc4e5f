/** RocketMQ's gRPC port on a real node: the stock Node.js client, TLS beside plaintext, and requests that break the protocol. */
import { once } from 'node:events';
import { connect } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { Producer, SimpleConsumer } from 'rocketmq-client-nodejs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { runCommand } from './command.ts';
import { startRealCluster } from '../../chaos/live/real-cluster.ts';

let cluster;
let address;

beforeAll(async () => {
  cluster = await startRealCluster({ faults: false, nodes: 1, protocols: 'rocketmq' });
  address = cluster.nodes[0].rocketmqGrpc;
});
afterAll(() => cluster.stop());

/** Resolves to the gRPC status. */
async function post(session, method, bytes) {
  const path = `/apache.rocketmq.v2.MessagingService/${method}`;
  const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
  const [trailers] = await once(stream.end(Buffer.from(bytes)).resume(), 'trailers');
  return Number(trailers['grpc-status']);
}

it('the stock client sends and receives, and shares its topics with Kafka clients', async () => {
  const logger = { info() {}, warn() {}, error() {} };
  const common = { endpoints: address, namespace: '', logger, requestTimeout: 20_000 };
  const producer = new Producer({ ...common, topic: 'orders' });
  const consumer = new SimpleConsumer({
    ...common,
    consumerGroup: 'billing',
    subscriptions: new Map([['orders', 'paid']]),
  });
  await producer.startup();
  await consumer.startup();
  const body = Buffer.alloc(1 << 20, 'x');
  await producer.send({ topic: 'orders', tag: 'open', body: Buffer.from('skipped') });
  const { messageId } = await producer.send({ topic: 'orders', tag: 'paid', keys: ['k'], body });
  const [message] = await consumer.receive(10, 60_000);
  expect([message.messageId, message.keys, message.body.equals(body), message.corrupted]).toEqual([
    messageId,
    ['k'],
    true,
    undefined,
  ]);
  await consumer.ack(message);
  await Promise.all([producer.shutdown(), consumer.shutdown()]);
  const read = await runCommand([
    'consume',
    'orders',
    '--from',
    'beginning',
    '--max',
    '2',
    '--bootstrap',
    cluster.bootstrap.join(),
  ]);
  expect(read.stdout.split('\n').map(({ length }) => length)).toEqual(expect.arrayContaining([7, body.length]));
});

it.each(['http', 'https'])('a bad request over %s ends only its call', async (scheme) => {
  const session = connect(`${scheme}://${address}`, { rejectUnauthorized: false });
  expect([
    await post(session, 'SendMessage', [0, 127, 0, 0, 0]),
    await post(session, 'SendMessage', [1, 0, 0, 0, 0]),
    await post(session, 'SendMessage', [0, 0, 0, 0, 2, 10, 9]),
    await post(session, 'SendMessage', [0, 0, 0, 0, 2]),
    await post(session, 'SendMessage', []),
    await post(session, 'Unknown', []),
    await post(session, 'Heartbeat', [0, 0, 0, 0, 0]),
  ]).toEqual([8, 12, 13, 13, 13, 12, 0]);
  session.destroy();
});

it.each(['GET / HTTP/1.1\r\nhost: localhost\r\n\r\n', '\u0016\u0003\u0001\u0000\u0004junk'])(
  'closes a connection that sends %j',
  async (junk) => {
    const [host, port] = address.split(':');
    const socket = connectTcp({ host, port }).resume();
    socket.write(junk);
    await once(socket, 'close');
    const session = connect(`http://${address}`);
    expect(await post(session, 'Heartbeat', [0, 0, 0, 0, 0])).toBe(0);
    session.destroy();
  },
);
