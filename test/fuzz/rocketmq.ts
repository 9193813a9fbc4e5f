/** RocketMQ's remoting frames, batches and compressed bodies. However frames are split into chunks, they must read the same. */
import { deflateSync } from 'node:zlib';
import type { Random } from '../../raft/index.ts';
import { decompressBody } from '../../src/protocols/rocketmq/body-compression.ts';
import { fromRecord, toRecord } from '../../src/protocols/rocketmq/message.ts';
import { encodeHead, FrameReader } from '../../src/protocols/rocketmq/remoting/frame.ts';
import type { Frame } from '../../src/protocols/rocketmq/remoting/frame.ts';
import { decodeBatch, MessageEncoder } from '../../src/protocols/rocketmq/remoting/message-codec.ts';
import { once, pick } from './dice.ts';
import { spoilAnywhere } from './mutate.ts';
import { Wrong } from './target.ts';
import type { Target } from './target.ts';

const BODY_BYTES_MAX = 64;
const NAMES = ['topic', 'i', '__proto__', '', 'Signature', 'é'];
const TEXTS = [
  '',
  'orders',
  '-1',
  '\u0001',
  'TAGS\u0001a|b\u0002KEYS\u0001a b\u0002',
  'rocketmq-meta\u00011\u0002',
  '"\\',
];
const ENVELOPE = { topic: 't', topicNumber: 1, storeHost: Buffer.alloc(8) };
const BORN = { bornTimestamp: 1, bornHost: '', reconsumeTimes: 0 };

function several(random: Random, make: () => Buffer): Buffer {
  const bytes = Buffer.concat(Array.from({ length: 1 + random.below(3) }, make));
  return once(random, 2) ? spoilAnywhere(random, bytes) : bytes;
}

function frame(random: Random): Buffer {
  const entries = Array.from({ length: random.below(4) }, () => [pick(random, NAMES), pick(random, TEXTS)] as const);
  const body = Buffer.alloc(random.below(2 * BODY_BYTES_MAX), 'b');
  const content = { code: random.below(400), remark: pick(random, TEXTS), fields: Object.fromEntries(entries), body };
  return Buffer.concat([encodeHead(content, once(random, 2), random.below(1000), random.below(4)), body]);
}

function batchEntry(random: Random): Buffer {
  const [body, properties] = [pick(random, TEXTS), Buffer.from(pick(random, TEXTS))];
  const bytes = Buffer.alloc(22 + body.length);
  bytes.writeInt32BE(body.length, 16);
  bytes.write(body, 20);
  bytes.writeInt16BE(properties.length, 20 + body.length);
  return Buffer.concat([bytes, properties]);
}

function read(bytes: Buffer, chunkBytes: number): readonly Frame[] {
  const reader = new FrameReader(BODY_BYTES_MAX);
  const frames: Frame[] = [];
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    reader.input.push(bytes.subarray(at, at + chunkBytes));
    for (let next = reader.next(); next !== null; next = reader.next()) {
      frames.push(next);
      if (next.kind === 'malformed') return frames;
    }
  }
  return frames;
}

function runFrames(bytes: Buffer): string {
  const whole = read(bytes, bytes.length);
  for (const size of [1, 7])
    if (JSON.stringify(read(bytes, size)) !== JSON.stringify(whole))
      throw new Wrong(`chunks of ${size} bytes give other frames`);
  return whole.at(-1)?.kind ?? 'incomplete';
}

function runBatch(bytes: Buffer): string {
  const entries = decodeBatch(bytes);
  if (typeof entries === 'string') return 'refused';
  for (const entry of entries) {
    const message = fromRecord({ ...toRecord({ ...entry, ...BORN }), timestamp: 1 });
    const encoded = new MessageEncoder().encode(ENVELOPE, [{ message, partition: 0, offset: 0, timestamp: 1 }]);
    if (encoded.readInt32BE(0) !== encoded.length) throw new Wrong('a delivered message misstates its size');
  }
  return 'batch';
}

function runBody(bytes: Buffer): string {
  const body = decompressBody('zlib', bytes, BODY_BYTES_MAX);
  if (body.kind === 'ok' && body.value.length > BODY_BYTES_MAX) throw new Wrong('the body exceeds its limit');
  return body.kind;
}

export const rocketmq: Target = {
  name: 'rocketmq',
  about: "frames, batches and bodies of RocketMQ's remoting protocol",
  share: 2,
  weight: 1,
  hangSeconds: 10,
  cases: [
    { name: 'frames', make: (random) => several(random, () => frame(random)), run: runFrames },
    { name: 'batch', make: (random) => several(random, () => batchEntry(random)), run: runBatch },
    {
      name: 'body',
      make: (random) => several(random, () => deflateSync(Buffer.alloc(random.below(128)))),
      run: runBody,
    },
  ],
};
