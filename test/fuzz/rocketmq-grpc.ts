/** RocketMQ's gRPC requests: framing in any chunks, every method's decoder, and the round trip of the messages that are accepted. */
import type { Random } from '../../raft/index.ts';
import { ChunkBuffer } from '../../src/platform/bytes/index.ts';
import { NodeCrypto } from '../../src/platform/runtime/index.ts';
import { isRefusal, timeOf, v2 } from '../../src/protocols/rocketmq/grpc/api.ts';
import { decodeRequest, frame, readFrame } from '../../src/protocols/rocketmq/grpc/framing.ts';
import type { GrpcFault } from '../../src/protocols/rocketmq/grpc/framing.ts';
import { readMessage, writeMessage } from '../../src/protocols/rocketmq/grpc/message.ts';
import { METHODS } from '../../src/protocols/rocketmq/grpc/methods.ts';
import { toRecord } from '../../src/protocols/rocketmq/message.ts';
import { once, pick } from './dice.ts';
import { spoilAnywhere } from './mutate.ts';
import { Wrong } from './target.ts';
import type { Target } from './target.ts';

const BYTES_MAX = 4096;
const TEXTS = [
  'a',
  'a',
  'a',
  'grün',
  '',
  ' ',
  'a|b',
  '\u0001',
  '__proto__',
  'KEYS',
  'flotilla-delay',
  'message-id',
  'x'.repeat(300),
];
const TIMES = [0, 1e12, -1, 2 ** 53];
const crypto = new NodeCrypto();

function makeSend(random: Random): Buffer {
  const text = (): string => pick(random, TEXTS);
  const systemProperties = {
    messageId: text(),
    tag: once(random, 2) ? text() : null,
    keys: once(random, 2) ? [text(), text()] : [],
    messageGroup: once(random, 3) ? text() : null,
    bodyEncoding: once(random, 8) ? v2.Encoding.GZIP : v2.Encoding.IDENTITY,
    bornTimestamp: timeOf(pick(random, TIMES)),
    deliveryTimestamp: once(random, 3) ? timeOf(pick(random, TIMES)) : null,
  };
  const message = {
    topic: { name: text() },
    userProperties: { [text()]: text() },
    systemProperties,
    body: Buffer.from(text()),
  };
  const bytes = frame(v2.SendMessageRequest, { messages: [message] });
  return once(random, 2) ? spoilAnywhere(random, bytes) : bytes;
}

function firstFrame(bytes: Buffer, chunkBytes: number): Buffer | GrpcFault | null {
  const input = new ChunkBuffer();
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    input.push(bytes.subarray(at, at + chunkBytes));
    const next = readFrame(input, BYTES_MAX);
    if (next !== null) return next;
  }
  return null;
}

function runSend(bytes: Buffer): string {
  const payload = firstFrame(bytes, bytes.length);
  if (JSON.stringify(firstFrame(bytes, 3)) !== JSON.stringify(payload))
    throw new Wrong('small chunks give another frame');
  if (payload === null || 'kind' in payload) return payload === null ? 'incomplete' : 'refused: frame';
  for (const { request } of METHODS.values()) decodeRequest(request, payload);
  const decoded = decodeRequest(v2.SendMessageRequest, payload);
  const given = decoded.kind === 'request' ? decoded.request.messages[0] : undefined;
  if (given === undefined) return 'refused: protobuf';
  const message = readMessage(given, { remote: '127.0.0.1:1', now: 0, bodyBytesMax: BYTES_MAX });
  if (isRefusal(message)) return `refused: ${v2.Code[message.code]}`;
  const written = writeMessage(
    crypto,
    { ...toRecord(message), timestamp: 0 },
    { topic: {}, fallbackId: '', system: {} },
  );
  const back = v2.Message.decode(v2.Message.encode(written).finish());
  const shown = ({ userProperties, systemProperties: system }: typeof given): string =>
    JSON.stringify([
      Object.entries(userProperties ?? {}).sort(([one], [other]) => (one < other ? -1 : 1)),
      system?.messageId,
      system?.tag ?? '',
      system?.keys?.join(' '),
    ]);
  if (shown(back) !== shown(given)) throw new Wrong(`${shown(given)} came back as ${shown(back)}`);
  return 'message';
}

export const rocketmqGrpc: Target = {
  name: 'rocketmq-grpc',
  about: "requests of RocketMQ's gRPC protocol",
  share: 2,
  weight: 2,
  hangSeconds: 10,
  cases: [{ name: 'send', make: makeSend, run: runSend }],
};
