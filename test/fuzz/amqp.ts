/** The AMQP command reader, and the mapping of properties to record headers and back. */
import type { Random } from '../../raft/index.ts';
import { ChunkBuffer } from '../../src/platform/bytes/index.ts';
import { AmqpError } from '../../src/protocols/amqp/codec/amqp-error.ts';
import { CommandReader, PROTOCOL_HEADER } from '../../src/protocols/amqp/codec/command-reader.ts';
import type { Command } from '../../src/protocols/amqp/codec/command-reader.ts';
import { INTEGER_TYPES } from '../../src/protocols/amqp/codec/field-table.ts';
import type { Field, IntegerType, Table } from '../../src/protocols/amqp/codec/field-table.ts';
import { FrameWriter } from '../../src/protocols/amqp/codec/frame-writer.ts';
import { writeMethod } from '../../src/protocols/amqp/codec/methods.ts';
import type { MethodName } from '../../src/protocols/amqp/codec/methods.ts';
import { decodeProperties, readProperties, writeContentHeader } from '../../src/protocols/amqp/codec/properties.ts';
import type { Properties } from '../../src/protocols/amqp/codec/properties.ts';
import { METHODS } from '../../src/protocols/amqp/codec/spec.ts';
import { WireReader } from '../../src/protocols/amqp/codec/wire-reader.ts';
import { mapProperties, propertiesOf } from '../../src/protocols/amqp/record-mapping.ts';
import type { Delivery } from '../../src/queue/service/index.ts';
import { noise, once, pick, signed, signed64 } from './dice.ts';
import { spoilAnywhere } from './mutate.ts';
import { Wrong } from './target.ts';
import type { Target } from './target.ts';

const LIMITS = { channelMax: 4, frameBytesMax: 4096, bodyBytesMax: 100 };
const NAMES = ['a', 'é', '', '__proto__', 'content-type', 'amqp-header-types', 'routing.key', 'x-delay', 'CC'];
const RECORD_HEADERS = ['amqp-header-types', 'a', 'amqp-priority', 'amqp-timestamp', 'message-id', 'amqp-header:a'];
const RECORD_VALUES = [
  '{"a":"b"}',
  '{"a":["D","T"]}',
  '{"a":{"b":"f"}}',
  '["-1.5",7]',
  '{"b":null}',
  '300',
  '-1',
  'x'.repeat(300),
];

function anyField(random: Random, depth: number): Field {
  switch (random.below(depth > 2 ? 6 : 8)) {
    case 0:
      return { type: pick(random, ['S', 'x'] as const), value: noise(random, random.below(4)) };
    case 1:
      return { type: pick(random, Object.keys(INTEGER_TYPES) as IntegerType[]), value: signed64(random) };
    case 2:
      return { type: pick(random, ['f', 'd'] as const), value: pick(random, [0.1, -0, NaN, -Infinity, 1e300]) };
    case 3:
      return { type: 'D', scale: random.below(256), value: signed(random, 32) };
    case 4:
      return { type: 't', value: once(random, 2) };
    case 5:
      return { type: 'V', value: null };
    case 6:
      return { type: 'A', value: Array.from({ length: random.below(3) }, () => anyField(random, depth + 1)) };
    default:
      return { type: 'F', value: anyTable(random, depth + 1) };
  }
}

function anyTable(random: Random, depth = 0): Table {
  return new Map(Array.from({ length: random.below(4) }, () => [pick(random, NAMES), anyField(random, depth)]));
}

function anyCommand(random: Random, writer: FrameWriter): void {
  const name = once(random, 2) ? 'basic.publish' : pick(random, Object.keys(METHODS) as MethodName[]);
  const channel = random.below(3);
  writeMethod(writer, channel, name, { arguments: anyTable(random), routingKey: pick(random, NAMES) } as never);
  if (name !== 'basic.publish') return;
  const body = noise(random, random.below(120));
  const properties = { headers: anyTable(random), priority: random.below(256), messageId: noise(random, 2) };
  writeContentHeader(writer, channel, body.length, properties);
  writer.body(channel, body, 50);
}

function read(bytes: Buffer, chunkBytes: number): { readonly commands: Command[]; readonly end: string } {
  const input = new ChunkBuffer();
  const reader = new CommandReader(input, LIMITS);
  const commands: Command[] = [];
  try {
    for (let at = 0; at < bytes.length; at += chunkBytes) {
      input.push(bytes.subarray(at, at + chunkBytes));
      for (let command = reader.next(); command !== null; command = reader.next()) commands.push(command);
    }
  } catch (error) {
    if (!(error instanceof AmqpError)) throw error;
    return { commands, end: error.reply };
  }
  return { commands, end: 'read' };
}

function describe(value: unknown): string {
  return JSON.stringify(value, (_key, part: unknown) => {
    if (part instanceof Map) return [...(part as Table)].sort(([left], [right]) => (left < right ? -1 : 1));
    return typeof part === 'bigint' || typeof part === 'number' ? (Object.is(part, -0) ? '-0' : String(part)) : part;
  });
}

/** What a consumer decodes. */
function delivered(record: Pick<Delivery, 'key' | 'headers'>): Properties {
  const writer = new FrameWriter();
  writeContentHeader(writer, 1, 0, propertiesOf({ ...record, attempts: 1 } as Delivery, []));
  return readProperties(new WireReader(Buffer.concat(writer.take()).subarray(19, -1)));
}

function checkRoundTrip(encoded: Buffer): void {
  const properties = decodeProperties(encoded);
  if (properties instanceof AmqpError) return;
  const mapped = mapProperties(properties);
  if (mapped instanceof AmqpError) return;
  const back = delivered(mapped);
  // Names that are not UTF-8 grow when they are decoded.
  const isLossy = /\uFFFD/.test(describe(properties)) || properties.deliveryMode === 0;
  if (!isLossy && describe(back) !== describe(properties))
    throw new Wrong(`${describe(properties)} is delivered as ${describe(back)}`);
}

export const amqp: Target = {
  name: 'amqp',
  about: 'AMQP frames, and record headers that become AMQP properties',
  share: 2,
  weight: 1,
  hangSeconds: 10,
  cases: [
    {
      name: 'frames',
      make: (random) => {
        const writer = new FrameWriter();
        for (let left = 1 + random.below(3); left > 0; left -= 1) anyCommand(random, writer);
        const frames = Buffer.concat(writer.take());
        return Buffer.concat([PROTOCOL_HEADER, once(random, 2) ? spoilAnywhere(random, frames) : frames]);
      },
      run: (bytes) => {
        const whole = read(bytes, bytes.length);
        if (describe(read(bytes, 5)) !== describe(whole)) throw new Wrong('chunks of 5 bytes give other commands');
        for (const command of whole.commands) if (command.name === 'basic.publish') checkRoundTrip(command.properties);
        return whole.end;
      },
    },
    {
      name: 'record headers',
      make: (random) => {
        const bytes = Buffer.from(RECORD_HEADERS.map(() => pick(random, RECORD_VALUES)).join('\n'));
        return once(random, 2) ? spoilAnywhere(random, bytes) : bytes;
      },
      run: (bytes) => {
        const values = bytes.toString('latin1').split('\n');
        const headers = RECORD_HEADERS.map((key, at) => ({ key, value: Buffer.from(values[at] ?? '', 'latin1') }));
        return delivered({ key: null, headers }).headers?.get('a')?.type ?? 'absent';
      },
    },
  ],
};
