/** What a client of each protocol sends to make a node hold as much as its limits allow, and the small exchange of a healthy client. */
import { OpenWireClient, stompFrame } from '../../../chaos/wire/index.ts';
import { encodeFrame as openWire } from '../../../src/protocols/openwire/codec/index.ts';
import type { AdapterName } from '../../../src/config/index.ts';
import { API_TABLE, requestFrame, WireCodec } from '../../../src/kafka-wire/index.ts';
import { PROTOCOL_HEADER } from '../../../src/protocols/amqp/codec/command-reader.ts';
import { tableOf, VOID } from '../../../src/protocols/amqp/codec/field-table.ts';
import { FrameWriter } from '../../../src/protocols/amqp/codec/frame-writer.ts';
import { writeMethod } from '../../../src/protocols/amqp/codec/methods.ts';
import type { MethodName } from '../../../src/protocols/amqp/codec/methods.ts';
import { writeContentHeader } from '../../../src/protocols/amqp/codec/properties.ts';
import type { Properties } from '../../../src/protocols/amqp/codec/properties.ts';
import { timeOf, v2 } from '../../../src/protocols/rocketmq/grpc/api.ts';
import { frame } from '../../../src/protocols/rocketmq/grpc/framing.ts';
import { REQUEST } from '../../../src/protocols/rocketmq/remoting/codes.ts';
import { encodeHead } from '../../../src/protocols/rocketmq/remoting/frame.ts';
import { batchOf } from '../bench-cluster.ts';

/** A stream and a queue that are filled before a load starts, and an empty queue. */
export const TOPICS = { stream: 'stream', backlog: 'backlog', empty: 'empty' } as const;

/** Bytes for a socket, or the calls of an HTTP/2 connection. The connections of a load share them. */
export type Script = Buffer | readonly GrpcCall[];

export interface GrpcCall {
  readonly method: string;
  readonly body: Buffer;
}

export interface ProtocolLoads {
  /** A healthy client's script, and a pattern in its replies that shows success. */
  readonly probe: readonly [Script, RegExp];
  /** Nothing that the node sends in return is read. */
  readonly loads: Readonly<Record<string, () => Script>>;
}

const MIB = 1 << 20;
const join = (...parts: readonly (Uint8Array | string)[]): Buffer =>
  Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : part)));
const times = <T>(count: number, make: (index: number) => T): T[] =>
  Array.from({ length: count }, (_, index) => make(index));
const repeat = (count: number, make: (index: number) => Uint8Array | string): Buffer => join(...times(count, make));
const unfinished = (bytes: Buffer): Buffer => bytes.subarray(0, -2);

function kafka(api: 'produce' | 'fetch', body: object): Buffer {
  const header = { correlationId: 1, clientId: 'load' };
  return join(...requestFrame(new WireCodec(), API_TABLE[api].schema, 7, header, body as never));
}

function produce(records: Uint8Array): Buffer {
  const topicData = [{ name: TOPICS.stream, partitionData: [{ index: 0, records }] }];
  return kafka('produce', { acks: -1, timeoutMs: 30_000, topicData });
}

function fetch(topic: string, maxWaitMs: number): Buffer {
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 50 * MIB }] }];
  return kafka('fetch', { maxWaitMs, minBytes: 1, maxBytes: 50 * MIB, topics, forgottenTopicsData: [] });
}

function amqp(
  channel: number,
  name: MethodName,
  fields: object = {},
  body?: Buffer,
  properties: Properties = {},
): Buffer {
  const writer = new FrameWriter();
  writeMethod(writer, channel, name, fields as never);
  if (body !== undefined) {
    writeContentHeader(writer, channel, body.length, properties);
    writer.body(channel, body, 131_072);
  }
  return join(...writer.take());
}

const AMQP_OPEN = join(
  PROTOCOL_HEADER,
  amqp(0, 'connection.start-ok', { mechanism: 'PLAIN', response: Buffer.from('\0guest\0guest') }),
  amqp(0, 'connection.tune-ok'),
  amqp(0, 'connection.open', { virtualHost: '/' }),
  amqp(1, 'channel.open'),
);
const publish = (bytes: number, properties?: Properties): Buffer =>
  amqp(1, 'basic.publish', { routingKey: TOPICS.backlog }, Buffer.alloc(bytes), properties);
const manyHeaders = (): Properties => ({
  headers: tableOf(Object.fromEntries(times(1000, (index) => [`h${index}`, VOID]))),
});

const jms = new OpenWireClient('load');
const JMS_TRANSACTION = { transactionId: { kind: 'local', value: 1 } } as const;
const JMS_FORMAT = openWire({ kind: 'WireFormatInfo', version: 12 });
/** Without a client id, so that many connections can send the same bytes. */
const JMS_OPEN = Buffer.concat([
  JMS_FORMAT,
  openWire({ kind: 'ConnectionInfo', connectionId: { kind: 'ConnectionId', connection: 'load' } }),
]);
const jmsSend = (bytes: number, fields = {}): Buffer =>
  openWire(jms.message(TOPICS.backlog, 'x'.repeat(bytes), fields));

const STOMP_OPEN = stompFrame('CONNECT', { 'accept-version': '1.2' });
const stompSend = (bytes: number, headers = {}): string =>
  stompFrame('SEND', { destination: `/queue/${TOPICS.backlog}`, ...headers }, 'x'.repeat(bytes));
const subscribe = (id: number, queue: string): string =>
  stompFrame('SUBSCRIBE', { id, destination: `/queue/${queue}` });

const put = (bytes: number): string => `put 0 0 60 ${bytes}\r\n${'x'.repeat(bytes)}\r\n`;

function remoting(code: number, values: Readonly<Record<string, string | number>>, body = Buffer.alloc(0)): Buffer {
  const fields = Object.fromEntries(Object.entries(values).map(([name, value]) => [name, String(value)]));
  return join(encodeHead({ code, fields, body }, false, 1, 0), body);
}

const remotingSend = (bytes: number): Buffer =>
  remoting(REQUEST.sendCompact, { a: 'producers', b: TOPICS.stream, d: 1, e: 0, g: 1, i: '' }, Buffer.alloc(bytes));
const pull = (topic: string): Buffer =>
  remoting(REQUEST.pull, {
    consumerGroup: 'g',
    topic,
    queueId: 0,
    queueOffset: 0,
    maxMsgNums: 1024,
    suspendTimeoutMillis: 30_000,
    sysFlag: 6,
  });

function grpcSend(bytes: number): GrpcCall {
  const message = { topic: { name: TOPICS.stream }, body: Buffer.alloc(bytes), systemProperties: { messageId: 'id' } };
  return { method: 'SendMessage', body: frame(v2.SendMessageRequest, { messages: [message] }) };
}

function grpcReceive(topic: string): GrpcCall {
  const waits = { invisibleDuration: timeOf(30_000), longPollingTimeout: timeOf(20_000) };
  const request = { group: { name: 'g' }, messageQueue: { topic: { name: topic } }, batchSize: 32, ...waits };
  return { method: 'ReceiveMessage', body: frame(v2.ReceiveMessageRequest, request) };
}

export const LOADS: Readonly<Record<AdapterName | 'kafka', ProtocolLoads>> = {
  kafka: {
    // One partition, number 0, with error code 0.
    probe: [produce(batchOf(100, 1024)), /stream\0\0\0\x01\0{6}/],
    loads: {
      'unfinished request': () => unfinished(produce(Buffer.alloc(MIB))),
      'unfinished largest request': () => unfinished(produce(Buffer.alloc(99 * MIB))),
      'requests behind a parked fetch': () =>
        join(
          fetch(TOPICS.empty, 600_000),
          repeat(32, () => produce(Buffer.alloc(MIB))),
        ),
      'unread responses': () => repeat(64, () => fetch(TOPICS.stream, 0)),
    },
  },
  amqp: {
    // basic.ack
    probe: [join(AMQP_OPEN, amqp(1, 'confirm.select'), publish(1024)), /\0\x3c\0\x50/],
    loads: {
      'unfinished message': () => unfinished(join(AMQP_OPEN, publish(16 * MIB))),
      'open transaction': () =>
        join(
          AMQP_OPEN,
          amqp(1, 'tx.select'),
          repeat(120, () => publish(MIB / 2)),
        ),
      'open transaction of headers': () =>
        join(
          AMQP_OPEN,
          amqp(1, 'tx.select'),
          repeat(1000, () => publish(0, manyHeaders())),
        ),
      channels: () =>
        join(
          AMQP_OPEN,
          repeat(2046, (index) => amqp(index + 2, 'channel.open')),
        ),
      consumers: () =>
        join(
          AMQP_OPEN,
          repeat(10_000, () => amqp(1, 'basic.consume', { queue: TOPICS.empty })),
        ),
      'unread deliveries': () => join(AMQP_OPEN, amqp(1, 'basic.consume', { queue: TOPICS.backlog })),
    },
  },
  openwire: {
    // The response repeats the command id, which spells this word.
    probe: [
      join(JMS_OPEN, jmsSend(1024, { commandId: Buffer.from('SENT').readInt32BE(), responseRequired: true })),
      /SENT$/,
    ],
    loads: {
      'unfinished login': () => unfinished(join(JMS_FORMAT, jmsSend(MIB / 10))),
      'unfinished message': () => unfinished(join(JMS_OPEN, jmsSend(16 * MIB))),
      'open transaction': () =>
        join(
          JMS_OPEN,
          openWire({ kind: 'TransactionInfo', ...JMS_TRANSACTION }),
          repeat(120, () => jmsSend(MIB / 2, JMS_TRANSACTION)),
        ),
      consumers: () =>
        join(
          JMS_OPEN,
          repeat(1000, () => openWire(jms.consumer(TOPICS.empty))),
        ),
      'unread deliveries': () => join(JMS_OPEN, openWire(jms.consumer(TOPICS.backlog))),
    },
  },
  stomp: {
    probe: [join(STOMP_OPEN, stompSend(1024, { receipt: 1 })), /RECEIPT/],
    loads: {
      'unfinished login': () =>
        join(
          'CONNECT\n',
          repeat(1000, (index) => `h${index}:${'x'.repeat(58)}\n`),
        ),
      'unfinished message': () => unfinished(join(STOMP_OPEN, stompSend(16 * MIB))),
      'open transaction': () =>
        join(
          STOMP_OPEN,
          stompFrame('BEGIN', { transaction: 't' }),
          repeat(120, () => stompSend(MIB / 2, { transaction: 't' })),
        ),
      subscriptions: () =>
        join(
          STOMP_OPEN,
          repeat(1000, (index) => subscribe(index, TOPICS.empty)),
        ),
      'unread deliveries': () => join(STOMP_OPEN, subscribe(1, TOPICS.backlog)),
    },
  },
  beanstalk: {
    probe: [join(`use ${TOPICS.backlog}\r\n`, put(1024)), /INSERTED/],
    loads: {
      'jobs behind a reserve': () =>
        join(
          'reserve\r\n',
          repeat(100, () => put(65_535)),
        ),
      'pipelined jobs': () => repeat(4096, () => put(1)),
      'watched tubes': () =>
        join(
          repeat(999, (index) => `watch ${String(index).padEnd(200, 'x')}\r\n`),
          'reserve\r\n',
        ),
      'unread responses': () =>
        join(
          `use ${TOPICS.backlog}\r\n`,
          repeat(1000, () => 'peek-ready\r\n'),
        ),
    },
  },
  rocketmq: {
    probe: [remotingSend(1024), /"code":0/],
    loads: {
      'unfinished message': () => unfinished(remotingSend(4 * MIB)),
      'parked pulls': () => repeat(16_384, () => pull(TOPICS.empty)),
      'unread responses': () => repeat(1000, () => pull(TOPICS.stream)),
    },
  },
  'rocketmq.grpc': {
    // Status code 20000.
    probe: [[grpcSend(1024)], /\x08\xa0\x9c\x01/],
    loads: {
      'unfinished messages': () =>
        Array<GrpcCall>(15).fill({ method: 'SendMessage', body: unfinished(grpcSend(4 * MIB).body) }),
      'parked receives': () => Array<GrpcCall>(100).fill(grpcReceive(TOPICS.empty)),
      'unread responses': () => Array<GrpcCall>(10).fill(grpcReceive(TOPICS.backlog)),
    },
  },
};
