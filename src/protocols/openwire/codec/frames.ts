/** A frame is a length of four bytes and one command in the loose encoding, without the cache and without stack traces. */
import type { ChunkBuffer } from '../../../platform/bytes/index.ts';
import { BODY_TYPES, command } from './commands.ts';
import type { Command, Draft } from './commands.ts';
import { DataReader, DataWriter } from './data.ts';

/** It leaves room for the properties of the largest body. In the loose encoding, clients apply it only to what they receive. */
export const FRAME_BYTES_MAX = 17 << 20;

/** Enough for the fields before a message's body. */
const HEAD_BYTES = 512 << 10;

export interface Frame {
  readonly command: Command;
  readonly bytes: number;
  /** Set for a send beyond the limit, which is decoded up to its body. The caller must discard so many further bytes. */
  readonly excessBytes?: number;
}

/** With the length itself. 0 until that has arrived. */
export function nextFrameBytes(input: ChunkBuffer): number {
  return input.gather(4) ? 4 + input.head.readUInt32BE(input.offset) : 0;
}

export const frameTooLarge = (bytes: number): string =>
  `a frame of ${bytes - 4} bytes exceeds the limit of ${FRAME_BYTES_MAX}`;

/** A send must get a response, because the `failover:` transport would repeat it on every new connection. */
function readOversized(input: ChunkBuffer, bytes: number): Frame | string | null {
  if (!input.gather(5)) return null;
  if (!Object.values<number>(BODY_TYPES).includes(input.head.readUInt8(input.offset + 4))) return frameTooLarge(bytes);
  if (!input.gather(HEAD_BYTES)) return null;
  const head = command.read(new DataReader(input.take(HEAD_BYTES).subarray(4)));
  if (!('content' in head)) return frameTooLarge(bytes);
  return { command: { ...head, content: null, properties: null }, bytes: HEAD_BYTES, excessBytes: bytes - HEAD_BYTES };
}

/** Null: more bytes are needed. Text says what is wrong with the frame. */
export function readFrame(input: ChunkBuffer): Frame | string | null {
  const bytes = nextFrameBytes(input);
  if (bytes - 4 > FRAME_BYTES_MAX) return readOversized(input, bytes);
  if (bytes === 0 || !input.gather(bytes)) return null;
  input.skip(4);
  const reader = new DataReader(input.take(bytes - 4));
  const decoded = command.read(reader);
  const failure = reader.end();
  return failure === null ? { command: decoded, bytes } : `malformed frame: ${failure}`;
}

export function encodeFrame(draft: Draft): Buffer {
  const writer = new DataWriter();
  writer.int(4, 0);
  command.write(writer, draft as Command);
  const frame = writer.finish();
  frame.writeUInt32BE(frame.length - 4);
  return frame;
}
