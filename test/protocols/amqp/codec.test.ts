/** The AMQP codec against amqplib's, its limits, and what other protocols see of a message. */
import { createRequire } from 'node:module';
import { expect, it } from 'vitest';
import { ChunkBuffer } from '../../../src/platform/bytes/index.ts';
import { CommandReader, PROTOCOL_HEADER } from '../../../src/protocols/amqp/codec/command-reader.ts';
import { FrameWriter } from '../../../src/protocols/amqp/codec/frame-writer.ts';
import { writeMethod } from '../../../src/protocols/amqp/codec/methods.ts';
import { decodeProperties, writeContentHeader } from '../../../src/protocols/amqp/codec/properties.ts';
import { credentialsOf } from '../../../src/protocols/amqp/login.ts';
import { mapProperties, propertiesOf } from '../../../src/protocols/amqp/record-mapping.ts';

const stock = createRequire(import.meta.url)('../../../node_modules/amqplib/lib/defs.js');
const LIMITS = { channelMax: 10, frameBytesMax: 131_072, bodyBytesMax: 100_000 };

const publish = (channel) =>
  stock.encodeMethod(stock.BasicPublish, channel, { exchange: 'e', routingKey: 'k', mandatory: true });
const header = (channel, size, properties = {}) =>
  stock.encodeProperties(stock.BasicProperties, channel, size, properties);

function written(write) {
  const writer = new FrameWriter();
  write(writer);
  return Buffer.concat(writer.take());
}

const body = (channel, bytes) => written((writer) => writer.body(channel, Buffer.from(bytes), 20_000));

function read(...frames) {
  const input = new ChunkBuffer();
  const reader = new CommandReader(input, LIMITS);
  const commands = [];
  for (const chunk of [PROTOCOL_HEADER, ...frames]) {
    input.push(chunk);
    for (let command; (command = reader.next());) commands.push({ channel: reader.channel, ...command });
  }
  return commands.slice(1);
}

it('writes methods as amqplib does', () => {
  const fields = {
    consumerTag: 'é',
    deliveryTag: 2 ** 40 + 1,
    redelivered: true,
    exchange: 'e'.repeat(255),
    routingKey: '',
  };
  const ours = written((writer) => writeMethod(writer, 3, 'basic.deliver', fields));
  expect(ours).toEqual(stock.encodeMethod(stock.BasicDeliver, 3, fields));
});

it('assembles interleaved messages, and skips an oversized one', () => {
  const large = Buffer.alloc(50_000, 'abc');
  const frames = [publish(1), publish(2), header(2, 50_002), header(1, 100_001), body(2, large), body(1, large)];
  const commands = read(...frames, body(2, 'yz'), body(1, Buffer.alloc(50_001)), publish(1), header(1, 0));
  expect(commands.map(({ channel, name, body: bytes }) => [channel, name, bytes?.toString()])).toEqual([
    [1, 'oversized', undefined],
    [2, 'basic.publish', `${large.toString()}yz`],
    [1, 'basic.publish', ''],
  ]);
});

it.each([
  ['frame_too_large', [Buffer.from([1, 0, 1, 255, 255, 255, 255])]],
  ['exceeds the 1 bytes', [publish(1), header(1, 1), body(1, 'ab')]],
  ['expected a content header', [publish(1), body(1, 'a')]],
  ['channel_max', [publish(11)]],
])('refuses with "%s"', (text, frames) => {
  expect(() => read(...frames)).toThrow(text);
});

it('refuses tables that are nested too deeply', () => {
  const [{ properties }] = read(
    publish(1),
    header(1, 0, { headers: Array.from({ length: 40 }).reduce((a) => ({ a }), {}) }),
  );
  expect(decodeProperties(properties).message).toContain('nested deeper');
});

it('stores headers as text, and restores their types', () => {
  const sent = header(1, 0, {
    contentType: 'a/b',
    deliveryMode: 2,
    headers: { text: 'x', n: 7, list: [true], 'reply-to': 'r' },
  });
  const mapped = mapProperties(decodeProperties(read(publish(1), sent)[0].properties));
  expect(Object.fromEntries(mapped.headers.map(({ key, value }) => [key, String(value)]))).toEqual({
    ...{ 'content-type': 'a/b', text: 'x', n: '7', list: '[true]', 'amqp-header:reply-to': 'r' },
    'amqp-header-types': '{"n":"b","list":["t"]}',
  });
  expect(written((writer) => writeContentHeader(writer, 1, 0, propertiesOf({ ...mapped, attempts: 1 }, [])))).toEqual(
    sent,
  );
});

it('delivers a Kafka record with a key, and with binary, null and repeated headers', () => {
  const pairs = [
    ['a', [49]],
    ['a', [255]],
    ['b', null],
    ['message-id', Array(256).fill(97)],
    ['flotilla-ttl', [49]],
  ];
  const headers = pairs.map(([key, value]) => ({ key, value: value && Uint8Array.from(value) }));
  const properties = propertiesOf({ key: Uint8Array.of(107), headers, attempts: 1 }, []);
  expect([...properties.headers].map(([name, { type }]) => `${name} ${type}`)).toEqual([
    'a x',
    'b V',
    'message-id S',
    'flotilla-key S',
  ]);
});

it('shows no byte of a malformed AMQPLAIN response', () => {
  // Without its length, the first four bytes of the password are read as one.
  const response = Buffer.from('\x08PASSWORDSs3cret');
  expect(credentialsOf({}, { mechanism: 'AMQPLAIN', response }).message).toBe(
    'SYNTAX_ERROR - malformed AMQPLAIN response',
  );
});
