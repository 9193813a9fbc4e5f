/** The frames of AMQP 1.0, and the way of a message to a record and back. */
import { encodeMessage } from '../../chaos/wire/amqp1-client.ts';
import type { Random } from '../../raft/index.ts';
import { ChunkBuffer } from '../../src/platform/bytes/index.ts';
import type { Draft } from '../../src/protocols/amqp/v1/codec/composites.ts';
import { Encoder } from '../../src/protocols/amqp/v1/codec/encoder.ts';
import { FrameWriter, readFrame } from '../../src/protocols/amqp/v1/codec/frames.ts';
import { readSections } from '../../src/protocols/amqp/v1/codec/sections.ts';
import { caught, Fault, symbol } from '../../src/protocols/amqp/v1/codec/values.ts';
import type { Value } from '../../src/protocols/amqp/v1/codec/values.ts';
import { encodeDelivery } from '../../src/protocols/amqp/v1/delivered-message.ts';
import { readFilters } from '../../src/protocols/amqp/v1/filters.ts';
import { mapMessage } from '../../src/protocols/amqp/v1/to-record.ts';
import type { StoredMessage } from '../../src/queue/service/index.ts';
import { noise, once, pick, signed, signed64 } from './dice.ts';
import { spoilAnywhere } from './mutate.ts';
import { Wrong } from './target.ts';
import type { Target } from './target.ts';

const NOW = 1_700_000_000_000;
const NAMES = [
  '',
  'é',
  '__proto__',
  'x-cc',
  'x-opt-jms-msg-type',
  'x-opt-delivery-time',
  'AMQ_SCHEDULED_DELAY',
  'jms-types',
];
const FILTERS = ['rabbitmq:stream-offset-spec', 'rabbitmq:stream-filter', 'amqp:properties-filter', 'jms-selector'];
const RECORD_HEADERS = ['jms-types', 'stomp-expires', 'amqp-timestamp', 'amqp-type', 'flotilla-ttl', 'reply-to', 'a'];
const RECORD_VALUES = ['text a=long', 'object', 'amqp-1.0', '18446744073709551615', '-1', '5000', '/topic/t', '\xff'];

function anyValue(random: Random, depth = 0): Value {
  const some = (): Value[] => Array.from({ length: random.below(3) }, () => anyValue(random, depth + 1));
  switch (random.below(depth > 2 ? 6 : 9)) {
    case 0:
      return pick(random, [null, true, ...NAMES]);
    case 1:
      return { type: pick(random, ['long', 'ulong', 'timestamp'] as const), value: signed64(random) };
    case 2:
      return { type: pick(random, ['byte', 'ushort', 'int', 'uint', 'char'] as const), value: signed(random, 32) };
    case 3:
      return { type: pick(random, ['float', 'double'] as const), value: pick(random, [0.1, -0, NaN, Infinity]) };
    case 4:
      return { type: pick(random, ['binary', 'uuid'] as const), value: noise(random, 16) };
    case 5:
      return { type: 'array', value: NAMES.slice(random.below(9)).map(symbol) };
    case 6:
      return { type: 'list', value: some() };
    case 7:
      return { type: 'map', value: some().map((item) => [anyValue(random, depth + 1), item]) };
    default:
      return { type: 'described', descriptor: anyValue(random, depth + 1), value: anyValue(random, depth + 1) };
  }
}

/** Up to the limit on depth, with each level in the place of a key. */
function deepValue(random: Random): Value {
  let value: Value = '"';
  for (let depth = random.below(34); depth > 0; depth -= 1) value = { type: 'map', value: [[value, null]] };
  return value;
}

function anyFields(random: Random, names: readonly string[]): [string, Value][] {
  return Array.from({ length: random.below(4) }, () => [
    pick(random, names),
    once(random, 20) ? deepValue(random) : anyValue(random),
  ]);
}

function anyBody(random: Random): Draft {
  const state: Draft = { kind: 'transactional-state', txnId: noise(random, 2), outcome: { kind: 'modified' } };
  const source: Draft = { kind: 'source', filter: new Map(anyFields(random, FILTERS)), capabilities: NAMES };
  return pick<Draft>(random, [
    { kind: 'open', containerId: 'c', properties: new Map(anyFields(random, NAMES)) },
    { kind: 'attach', name: 'n', handle: 1, isReceiver: true, source, unsettled: anyValue(random) },
    { kind: 'transfer', handle: random.below(1000), deliveryTag: noise(random, 2), state },
    { kind: 'disposition', isReceiver: true, first: 0, state },
    { kind: 'sasl-init', mechanism: 'PLAIN', initialResponse: noise(random, 5) },
  ]);
}

/** The kinds that were read, and how that ended. An attach is also sent back, as a link's reply does. */
function readAll(bytes: Buffer, chunkBytes: number): string[] {
  const [input, kinds]: [ChunkBuffer, string[]] = [new ChunkBuffer(), []];
  const end = caught(() => {
    for (let at = 0; at < bytes.length; at += chunkBytes) {
      input.push(bytes.subarray(at, at + chunkBytes));
      for (let frame = readFrame(input, 4096); frame !== null; frame = readFrame(input, 4096)) {
        const { body } = frame;
        kinds.push(body.kind);
        if (body.kind === 'attach' && body.source?.kind === 'source') readFilters(body.source.filter, NOW);
        new FrameWriter().frame(0, body);
      }
    }
  });
  return [...kinds, end instanceof Fault ? end.condition : 'read'];
}

/** What a receiver gets as the bare message. */
function delivered(record: Pick<StoredMessage, 'key' | 'value' | 'headers'>, isJms: boolean): Buffer {
  const stored = { ...record, partition: 0, offset: 0, timestamp: NOW, attempts: 1, priority: 1024 };
  const receiver = { queue: 'q', destination: null, isJms, traits: { isStream: false, isQuorum: false } };
  const { head, body, tail } = encodeDelivery(new Encoder(), stored, receiver, NOW);
  const bytes = Buffer.concat([head, body, tail]);
  return bytes.subarray(readSections(bytes).bareStart);
}

function anyMessage(random: Random): Buffer {
  const fields = (): Record<string, Value> => Object.fromEntries(anyFields(random, NAMES));
  return encodeMessage({
    ...(once(random, 2) && {
      header: { durable: once(random, 2), priority: random.below(256), ttl: random.below(3) || null },
    }),
    ...(once(random, 2) && { annotations: fields() }),
    ...(once(random, 2) && { properties: { messageId: anyValue(random), replyTo: pick(random, NAMES), groupId: 'g' } }),
    ...(once(random, 2) && { application: fields() }),
    ...(once(random, 2) ? { data: noise(random, random.below(300)) } : { value: anyValue(random) }),
  });
}

function checkRoundTrip(bytes: Buffer): string {
  const sections = caught(() => readSections(bytes));
  if (sections instanceof Fault) return sections.condition;
  const destination = bytes.length % 2 === 0 ? null : ({ kind: 'queue', name: 'q' } as const);
  const mapped = mapMessage(bytes, sections, { exchange: '', routingKey: 'q', destination }, 'guest', NOW);
  if (mapped instanceof Fault) return mapped.condition;
  const value = sections.form === 'none' ? null : bytes.subarray(sections.contentStart, sections.contentEnd);
  const record = { key: mapped.key, value, headers: mapped.headers };
  const wrapping = mapped.amqp1 === undefined ? [] : [{ key: 'routing.amqp1', value: mapped.amqp1 }];
  if (
    !delivered({ ...record, headers: [...mapped.headers, ...wrapping] }, false).equals(
      bytes.subarray(sections.bareStart),
    )
  )
    throw new Wrong('the bare message has changed');
  delivered(record, true);
  return sections.form;
}

const spoiled = (random: Random, bytes: Buffer): Buffer =>
  once(random, 2) ? spoilAnywhere(random, bytes) : Buffer.from(bytes);

export const amqp1: Target = {
  name: 'amqp1',
  about: 'AMQP 1.0 frames and messages, and record headers that become such messages',
  share: 2,
  weight: 1,
  hangSeconds: 10,
  cases: [
    {
      name: 'frames',
      make: (random) => {
        const writer = new FrameWriter();
        for (let left = 1 + random.below(3); left > 0; left -= 1) writer.frame(random.below(3), anyBody(random));
        return spoiled(random, Buffer.concat(writer.take()));
      },
      run: (bytes) => {
        const whole = readAll(bytes, bytes.length);
        if (readAll(bytes, 5).join() !== whole.join()) throw new Wrong('chunks of 5 bytes give other frames');
        return whole.at(-1) ?? '';
      },
    },
    { name: 'messages', make: (random) => spoiled(random, anyMessage(random)), run: checkRoundTrip },
    {
      name: 'record headers',
      make: (random) =>
        spoiled(random, Buffer.from(RECORD_HEADERS.map(() => pick(random, RECORD_VALUES)).join('\n'), 'latin1')),
      run: (bytes) => {
        const values = bytes.toString('latin1').split('\n');
        const headers = RECORD_HEADERS.map((key, at) => ({ key, value: Buffer.from(values[at] ?? '', 'latin1') }));
        return readSections(delivered({ key: null, value: bytes, headers }, bytes.length % 2 === 0)).form;
      },
    },
  ],
};
