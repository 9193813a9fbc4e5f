/** The STOMP frame reader and the WebSocket handshake and framing. However the input is split into chunks, it must mean the same. */
import type { Random } from '../../raft/index.ts';
import { ChunkBuffer } from '../../src/platform/bytes/index.ts';
import { NodeCrypto } from '../../src/platform/runtime/node-crypto.ts';
import { FrameReader } from '../../src/protocols/stomp/frame-reader.ts';
import { encodeFrame, VERSIONS } from '../../src/protocols/stomp/frame.ts';
import type { Frame, Refusal, Version } from '../../src/protocols/stomp/frame.ts';
import { recordOf } from '../../src/protocols/stomp/message-mapping.ts';
import { readSubscription } from '../../src/protocols/stomp/subscription-request.ts';
import { WebSocketReader } from '../../src/protocols/stomp/websocket-frames.ts';
import { handshake } from '../../src/protocols/stomp/websocket-handshake.ts';
import { once, pick } from './dice.ts';
import { spoilAnywhere } from './mutate.ts';
import { Wrong } from './target.ts';
import type { Target } from './target.ts';

const FRAMES = [
  'CONNECT\naccept-version:1.2\nheart-beat:0,0\n\n\0',
  'SEND\r\ndestination:/queue/a\r\na\\cb:\\n\\r\\\\\\t\r\na:é\r\n\r\nhello\0',
  'SEND\ndestination:/topic/a\ncontent-length:3\npriority:9\nexpires:5000\nAMQ_SCHEDULED_DELAY:1\n\n\0\0\0\0',
  'SEND\ncontent-length:99999999999\n\n',
  "SUBSCRIBE\nid:1\ndestination:/topic/a.>\nselector:JMSPriority > 4 AND a = 'b'\nack:client\n\n\0",
  'ACK\n__proto__:1\n\n\0',
  `SEND\n\n${'x'.repeat(17)}\0`,
  '\n',
  '\r\n',
].map((text) => Buffer.from(text));
const MASK = [1, 2, 3, 4];
const WEBSOCKET_FRAMES = [
  [0x81, 0x83, ...MASK, 7, 8, 9],
  [0x02, 0xfe, 0, 5, ...MASK, 1, 2, 3, 4, 5, 0x89, 0x81, ...MASK, 1, 0x80, 0x80, ...MASK],
  [0x82, 0xff, 0, 0, 0, 0, 0, 0, 0, 2, ...MASK, 1, 2],
  [0x82, 0xff, 1, 0, 0, 0, 0, 0, 0, 0, ...MASK],
  [0x88, 0x82, ...MASK, 2, 234],
].map((bytes) => Buffer.from(bytes));
const UPGRADE =
  'GET / HTTP/1.1\r\nHost: a.example:1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n' +
  'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Protocol: v12.stomp\r\nOrigin: https://app.example';

function mix(random: Random, pieces: readonly Buffer[], most: number): Buffer {
  const bytes = Buffer.concat(Array.from({ length: 1 + random.below(most) }, () => pick(random, pieces)));
  return once(random, 2) ? spoilAnywhere(random, bytes) : bytes;
}

function chunks(bytes: Buffer, size: number): Buffer[] {
  return Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
    Buffer.from(bytes.subarray(at * size, (at + 1) * size)),
  );
}

function readFrames(pieces: readonly Buffer[], version: Version): (Frame | Refusal)[] {
  const input = new ChunkBuffer();
  const reader = Object.assign(new FrameReader(input, 16), { version });
  const frames: (Frame | Refusal)[] = [];
  for (const piece of pieces) {
    input.push(piece);
    for (let frame = reader.next(); frame !== null; frame = reader.next()) {
      frames.push(frame);
      if ('kind' in frame) return frames;
    }
  }
  return frames;
}

function readMessages(pieces: readonly Buffer[]): string {
  let text = '';
  const reader = new WebSocketReader(1 << 20).on('conclude', () => (text += ' close'));
  for (const event of ['message', 'ping'] as const)
    reader.on(event, (payload) => (text += ` ${event}:${payload.toString('hex')}`));
  for (const piece of pieces) {
    const fault = reader.push(piece);
    if (fault !== null) return `${text} fault ${fault.code}`;
  }
  return text;
}

function checkChunks(bytes: Buffer, read: (pieces: readonly Buffer[]) => unknown): void {
  const asText = (_key: string, value: unknown): unknown => (value instanceof Map ? [...value] : value);
  const results = [bytes.length || 1, 1, 7].map((size) => JSON.stringify(read(chunks(bytes, size)), asText));
  if (new Set(results).size > 1) throw new Wrong('the result depends on the size of the chunks');
}

/** Whatever a client sent, it stays one header when it is passed on, in any version. */
function checkEncoding(frame: Frame): void {
  for (const version of VERSIONS) {
    const text = encodeFrame({ command: 'MESSAGE', headers: [...frame.headers] }, version).toString();
    if (text.split('\n').length !== frame.headers.size + 3 || text.indexOf('\0') !== text.length - 1)
      throw new Wrong(`a header breaks out of its line in version ${version}`);
  }
}

function runFrames(bytes: Buffer): string {
  checkChunks(bytes, (pieces) => readFrames(pieces, '1.0'));
  checkChunks(bytes, (pieces) => readFrames(pieces, '1.2'));
  let outcome = 'incomplete';
  for (const frame of readFrames([bytes], '1.2')) {
    if ('kind' in frame) return 'malformed';
    checkEncoding(frame);
    const checked = frame.command === 'SUBSCRIBE' ? readSubscription(frame, '1.2') : recordOf(frame, null, 1000);
    outcome = 'kind' in checked ? 'refused' : frame.command;
  }
  return outcome;
}

export const stomp: Target = {
  name: 'stomp',
  about: 'STOMP frames, and the WebSocket handshake and frames',
  share: 2,
  weight: 1,
  hangSeconds: 10,
  cases: [
    { name: 'frames', make: (random) => mix(random, FRAMES, 5), run: runFrames },
    {
      name: 'websocket-frames',
      make: (random) => mix(random, WEBSOCKET_FRAMES, 4),
      run: (bytes) => {
        checkChunks(bytes, readMessages);
        return /fault \d+$/.exec(readMessages([Buffer.from(bytes)]))?.[0] ?? 'read';
      },
    },
    {
      name: 'websocket-handshake',
      make: (random) => mix(random, [Buffer.from(UPGRADE)], 1),
      run: (bytes) =>
        handshake(bytes.toString('latin1'), ['https://app.example'], new NodeCrypto()).response.slice(9, 12),
    },
  ],
};
