/**
 * One frame: items in a header, and behind it the raw bytes that belong to them.
 *
 * ```
 *  u32 length        bytes after this field
 *  u32 header length
 *  header            the items: a protobuf Frame, or the layout of `fixed-items.ts`
 *  u32 CRC32C        of all the above
 *  attachment        batches and snapshot chunks, in the order of the items
 * ```
 *
 * Numbers are big-endian. The CRC covers what no other one covers: a batch's own CRC leaves its offset, length and term
 * open, and the header repeats all three for each batch. The attachment is not checked again here, because its batches
 * and each snapshot as a whole have CRCs that the storage verifies, and no payload is summed twice on one node.
 */
import protobuf from 'protobufjs/minimal.js';
import { AssertionError } from '../../../raft/index.ts';
import { crc32c } from '../../../storage/index.ts';
import { ByteWriter } from '../../platform/bytes/index.ts';
import { FIXED_LAYOUT, FixedItemReader, writeFixedItem } from './fixed-items.ts';
import { attachmentBytes } from './message-encoder.ts';
import { FrameError } from './frame-error.ts';
import { decodeItem, encodeItem } from './frame-item.ts';
import type { FrameItem } from './frame-item.ts';
import { flotilla } from '../../generated/peer.js';

/** Bytes of the length field. */
export const LENGTH_BYTES = 4;
/** Length, header length and CRC. */
export const FRAME_OVERHEAD_BYTES = 12;
const HEADER_AT = 8;
const CRC_BYTES = 4;
/** Field 1 (items), length-delimited. */
const ITEM_TAG = (1 << 3) | 2;

const NOTHING = Buffer.alloc(0);

/** A DataView would cost more than the rest of a small frame. */
function writeUint32(bytes: Uint8Array, at: number, value: number): void {
  for (let index = 0; index < 4; index += 1) bytes[at + index] = value >>> (24 - 8 * index);
}

/** A frame that is being filled. Items are encoded as they come; attachments are only remembered, never copied. */
export class FrameBuilder {
  /** Bytes that the frame takes as it is now. */
  bytes: number;
  readonly #writer: ByteWriter | protobuf.Writer;
  /** The head, once it is sealed, and the attachments. */
  readonly #buffers: Uint8Array[] = [NOTHING];
  #attachmentBytes = 0;
  #items = 0;

  /** @param isFixed false in handshakes, in embedded logs, and below the floor */
  constructor(isFixed = false) {
    this.#writer = isFixed ? ByteWriter.create() : protobuf.Writer.create().fixed32(0).fixed32(0);
    if (this.#writer instanceof ByteWriter) this.#writer.extend(HEADER_AT + 1).setUint8(HEADER_AT, FIXED_LAYOUT);
    this.bytes = FRAME_OVERHEAD_BYTES + Number(isFixed);
  }

  get items(): number {
    return this.#items;
  }

  /** `attachment` must not change until the frame is written; its bytes must be as many as the item says. */
  add(item: FrameItem, attachment: readonly Uint8Array[]): void {
    const writer = this.#writer;
    if (writer instanceof ByteWriter) writeFixedItem(writer, item);
    else flotilla.peer.Item.encode(encodeItem(item), writer.uint32(ITEM_TAG).fork()).ldelim();
    this.#items += 1;
    for (const each of attachment) {
      if (each.length === 0) continue;
      this.#buffers.push(each);
      this.#attachmentBytes += each.length;
    }
    this.bytes = (writer instanceof ByteWriter ? writer.length : writer.len) + CRC_BYTES + this.#attachmentBytes;
  }

  /** The whole frame as buffers to be written in order. The builder is used up. */
  seal(): Uint8Array[] {
    if (this.#writer instanceof ByteWriter) this.#writer.extend(CRC_BYTES);
    else this.#writer.fixed32(0);
    const head = this.#writer.finish();
    const crcAt = head.length - CRC_BYTES;
    writeUint32(head, 0, head.length - LENGTH_BYTES + this.#attachmentBytes);
    writeUint32(head, LENGTH_BYTES, crcAt - HEADER_AT);
    writeUint32(head, crcAt, crc32c(head.subarray(0, crcAt)));
    this.#buffers[0] = head;
    return this.#buffers;
  }
}

/** A frame of one item without attachment. */
export function frameOf(item: FrameItem): readonly Uint8Array[] {
  const builder = new FrameBuilder();
  builder.add(item, []);
  return builder.seal();
}

export interface ReceivedItem {
  readonly item: FrameItem;
  /** A part of the frame's own memory: it lives as long as any part is kept. */
  readonly attachment: Buffer;
}

/** The items of `frame` (length field included). All of it is checked before anything is returned. Throws {@link FrameError}. */
export function decodeFrame(frame: Buffer): readonly ReceivedItem[] {
  if (frame.length < FRAME_OVERHEAD_BYTES) throw new FrameError(`a frame of ${frame.length} bytes`);
  const length = frame.readUInt32BE(0);
  if (length !== frame.length - LENGTH_BYTES)
    throw new FrameError(`a frame of ${frame.length} bytes declares length ${length}`);
  const crcAt = checkedHead(frame, frame.length);
  if (crcAt === null) throw new FrameError(`a frame of ${frame.length} bytes without its header`);
  let position = crcAt + CRC_BYTES;
  const items = itemsOf(frame.subarray(HEADER_AT, crcAt)).map((item) => {
    const bytes = item.kind === 'message' ? attachmentBytes(item.message) : item.kind === 'part' ? item.bytes : 0;
    position += bytes;
    // Most items bring nothing more, and each view costs as much as the message.
    return { item, attachment: bytes === 0 ? NOTHING : frame.subarray(position - bytes, position) };
  });
  if (position === frame.length) return items;
  const attached = crcAt + CRC_BYTES;
  throw new FrameError(`items declare ${position - attached} attached bytes, the frame has ${frame.length - attached}`);
}

/**
 * Where the CRC of a frame lies of which the first `filled` bytes are there; null as long as it is not there. Throws {@link
 * FrameError} when it does not match: then the length is not to be believed either, and must not be waited for.
 */
export function checkedHead(frame: Buffer, filled: number): number | null {
  if (filled < HEADER_AT) return null;
  const headerLength = frame.readUInt32BE(LENGTH_BYTES);
  if (headerLength > frame.length - FRAME_OVERHEAD_BYTES)
    throw new FrameError(`a header of ${headerLength} bytes in a frame of ${frame.length}`);
  const crcAt = HEADER_AT + headerLength;
  if (filled < crcAt + CRC_BYTES) return null;
  const crc = frame.readUInt32BE(crcAt);
  const actual = crc32c(frame.subarray(0, crcAt));
  if (crc !== actual) throw new FrameError(`the header's CRC is ${actual}, not ${crc}`);
  return crcAt;
}

function itemsOf(header: Buffer): readonly FrameItem[] {
  try {
    if (header[0] === FIXED_LAYOUT) return new FixedItemReader(header).all();
    return flotilla.peer.Frame.decode(header).items.map(decodeItem);
  } catch (error) {
    if (error instanceof FrameError || error instanceof AssertionError) throw error;
    // The readers throw only because of the bytes.
    throw new FrameError(`the header is malformed: ${String(error)}`, { cause: error });
  }
}
