/** A frame is a length of four bytes and one command in the loose encoding, without the cache and without stack traces. */
import type { ChunkBuffer } from '../../../platform/bytes/index.ts';
import { command } from './commands.ts';
import type { Command, Draft } from './commands.ts';
import { DataReader, DataWriter } from './data.ts';

/** Clients are told this limit, and apply it in both directions. It leaves room for the properties of the largest body. */
export const FRAME_BYTES_MAX = 17 << 20;

export interface Frame {
  readonly command: Command;
  readonly bytes: number;
}

/** With the length itself. 0 until that has arrived. */
export function nextFrameBytes(input: ChunkBuffer): number {
  return input.gather(4) ? 4 + input.head.readUInt32BE(input.offset) : 0;
}

/** Null: more bytes are needed. Text says what is wrong with the frame. */
export function readFrame(input: ChunkBuffer): Frame | string | null {
  const bytes = nextFrameBytes(input);
  if (bytes - 4 > FRAME_BYTES_MAX) return `a frame of ${bytes - 4} bytes exceeds the limit of ${FRAME_BYTES_MAX}`;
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
