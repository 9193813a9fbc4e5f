/** OpenWire's frames and the mapping of its messages. Whatever is accepted must survive being encoded and decoded again. */
import { isDeepStrictEqual } from 'node:util';
import { deflateSync } from 'node:zlib';
import type { Random } from '../../raft/index.ts';
import { ChunkBuffer } from '../../src/platform/bytes/index.ts';
import {
  decodeProperties,
  encodeFrame,
  encodeProperties,
  fromJavaText,
  property,
  readFrame,
  toJavaText,
} from '../../src/protocols/openwire/codec/index.ts';
import type { Command, Draft, Message } from '../../src/protocols/openwire/codec/index.ts';
import { partsOf } from '../../src/protocols/openwire/destination.ts';
import { messageOf, recordOf } from '../../src/protocols/openwire/message-mapping.ts';
import { once, pick } from './dice.ts';
import { spoilAnywhere } from './mutate.ts';
import { Wrong } from './target.ts';
import type { Target } from './target.ts';

const TEXT = 'a\0é€😀\u{10FFFF}';
const TYPES = ['boolean', 'byte', 'char', 'short', 'int', 'long', 'float', 'double', 'string', 'bytes', 'map', 'list'];
const properties = encodeProperties([
  ...TYPES.map((type) => property(type, type, type === 'boolean' ? 'true' : 7)),
  property('type', 'string', TEXT),
  property('AMQ_SCHEDULED_DELAY', 'long', 5),
  { name: 'nested', type: 'list', value: Buffer.from('000000010b0000000100016100', 'hex') },
]);
const destination = { kind: 'queue', name: 'a,topic://b' } as const;
const consumerId = { kind: 'ConsumerId', connection: 'c' } as const;
const messageId = {
  kind: 'MessageId',
  producerId: { kind: 'ProducerId', connection: 'c' },
  sequence: 2 ** 40,
} as const;
const DRAFTS: readonly Draft[] = [
  { kind: 'WireFormatInfo', version: 12, properties },
  { kind: 'ConnectionInfo', connectionId: { kind: 'ConnectionId', connection: 'c' }, user: TEXT },
  { kind: 'ConsumerInfo', consumerId, destination, selector: 'a = 1' },
  { kind: 'TransactionInfo', transactionId: { kind: 'xa', global: Buffer.from('g') } },
  { kind: 'RemoveInfo', id: consumerId, lastDelivered: -2 },
  { kind: 'MessageAck', consumerId, last: messageId, poisonCause: { className: 'a', message: 'b' } },
  {
    kind: 'text',
    destination,
    messageId,
    properties,
    replyTo: destination,
    content: Buffer.from('00000002c080', 'hex'),
  },
  { kind: 'object', destination, messageId, expiration: 5000, compressed: true, content: deflateSync(TEXT) },
  { kind: 'MessageDispatch', consumerId, message: { kind: 'empty', destination, messageId } },
];

function makeFrame(random: Random): Buffer {
  const frame = encodeFrame(pick(random, DRAFTS));
  const spoiled = Buffer.from(once(random, 8) ? frame : spoilAnywhere(random, frame));
  if (spoiled.length >= 4 && !once(random, 8)) spoiled.writeUInt32BE(spoiled.length - 4);
  return spoiled;
}

function decode(bytes: Buffer, chunkBytes = bytes.length): Command | 'malformed' | 'incomplete' {
  const input = new ChunkBuffer();
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    input.push(bytes.subarray(at, at + chunkBytes));
    const frame = readFrame(input);
    if (frame !== null) return typeof frame === 'string' ? 'malformed' : frame.command;
  }
  return 'incomplete';
}

function runMessage(message: Message): string {
  const record = recordOf(message, 1024, 1000);
  if ('kind' in record || 'kind' in partsOf(message.destination)) return 'refused';
  const stored = { ...record, partition: 0, offset: 0, timestamp: 1000, priority: 1024 };
  const shown = decode(encodeFrame(messageOf(stored, message.messageId, destination, 1000)));
  if (typeof shown === 'string' || shown.kind !== message.kind) throw new Wrong('a stored message cannot be delivered');
  return message.kind;
}

function runFrame(bytes: Buffer): string {
  const command = decode(bytes);
  if (!isDeepStrictEqual(command, decode(bytes, 7))) throw new Wrong('the result depends on the size of the chunks');
  if (typeof command === 'string') return command;
  if (!isDeepStrictEqual(command, decode(encodeFrame(command)))) throw new Wrong('encoding changes a command');
  return 'content' in command ? runMessage(command) : command.kind;
}

/** Another protocol can store any bytes under any type. */
function runValue(value: Buffer): string {
  const text = Buffer.from(value.toString());
  if (!fromJavaText(toJavaText(text)).equals(text)) throw new Wrong('modified UTF-8 changes a text');
  const decoded = decodeProperties(encodeProperties(TYPES.map((type) => ({ name: type, type, value }))));
  if (typeof decoded === 'string' || decoded.some((each) => each.value?.equals(value) !== true))
    throw new Wrong('a header changes on its way to a property');
  return typeof decodeProperties(value) === 'string' ? 'value' : 'map';
}

const VALUES = [TEXT, '-128', 'true', '9223372036854775807', '1.5e+300', 'NaN', properties ?? ''];

export const openwire: Target = {
  name: 'openwire',
  about: 'OpenWire frames, properties and bodies',
  share: 2,
  weight: 1,
  hangSeconds: 10,
  cases: [
    { name: 'frames', make: makeFrame, run: runFrame },
    { name: 'values', make: (random) => spoilAnywhere(random, Buffer.from(pick(random, VALUES))), run: runValue },
  ],
};
