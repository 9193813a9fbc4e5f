/**
 * The header `routing.amqp1`: what a message had around the bytes that are the record's value. With it, the bare message is delivered
 * exactly as it was sent, although most values have several encodings.
 *
 * ```
 *  value length (u32) | annotation count (u16) | annotation bytes (u32) | tail bytes (u32) | annotations | front | tail
 * ```
 */
import { allocKept } from '../../../../storage/batch/index.ts';
import type { Annotation, Sections } from './codec/sections.ts';

const PREFIX_BYTES = 14;

export interface Wrapping {
  readonly annotationCount: number;
  /** The entries of the map. */
  readonly annotations: Buffer;
  /** The properties, the application properties, and what starts the body's section. */
  readonly front: Buffer;
  /** The footer. */
  readonly tail: Buffer;
}

export function wrap(message: Buffer, sections: Sections, annotations: readonly Annotation[]): Buffer {
  const { bareStart, contentStart, contentEnd } = sections;
  const annotationBytes = annotations.reduce((sum, { bytes }) => sum + bytes.length, 0);
  const tailBytes = message.length - contentEnd;
  const stored = allocKept(PREFIX_BYTES + annotationBytes + contentStart - bareStart + tailBytes);
  stored.writeUInt32BE(contentEnd - contentStart, 0);
  stored.writeUInt16BE(annotations.length, 4);
  stored.writeUInt32BE(annotationBytes, 6);
  let at = stored.writeUInt32BE(tailBytes, 10);
  for (const { bytes } of annotations) at += bytes.copy(stored, at);
  at += message.copy(stored, at, bareStart, contentStart);
  if (tailBytes > 0) message.copy(stored, at, contentEnd);
  return stored;
}

/** Null unless it belongs to a value of that length. */
export function unwrap(stored: Buffer, valueBytes: number): Wrapping | null {
  if (stored.length < PREFIX_BYTES || stored.readUInt32BE(0) !== valueBytes) return null;
  const [frontStart, frontEnd] = [PREFIX_BYTES + stored.readUInt32BE(6), stored.length - stored.readUInt32BE(10)];
  if (frontStart > frontEnd) return null;
  return {
    annotationCount: stored.readUInt16BE(4),
    annotations: stored.subarray(PREFIX_BYTES, frontStart),
    front: stored.subarray(frontStart, frontEnd),
    tail: stored.subarray(frontEnd),
  };
}
