/** Puts together the frames that arrive in parts on one connection. Each flow has at most one under way. */
import type { ReceiveBuffers } from '../../../storage/index.ts';
import type { FlowId } from './flow-queue.ts';
import { FrameError } from './frame-error.ts';
import type { Part } from './frame-item.ts';
import { FrameReader } from './frame-reader.ts';
import { LENGTH_BYTES } from './frame.ts';

/** Senders split no shorter frame. It bounds the number that are under way. */
const FRAME_BYTES_MIN = 16 * 1024;

export class PartAssembler {
  readonly #frameBytesMax: number;
  readonly #pool: ReceiveBuffers | null;
  readonly #frames = new Map<FlowId, { readonly reader: FrameReader; readonly bytes: number; missing: number }>();
  #bytes = 0;

  constructor(frameBytesMax: number, pool: ReceiveBuffers | null) {
    this.#frameBytesMax = frameBytesMax;
    this.#pool = pool;
  }

  /** The frame that this part completes, or null. Keeps no view of `bytes`. Throws {@link FrameError}. */
  add({ flow, isFirst }: Part, bytes: Buffer): Buffer | null {
    if (isFirst) this.#forget(flow);
    if (bytes.length === 0) return null;
    if (isFirst) this.#begin(flow, bytes);
    const frame = this.#frames.get(flow);
    if (frame === undefined || bytes.length > frame.missing) throw new FrameError('a part that belongs to no frame');
    frame.missing -= bytes.length;
    if (frame.missing === 0) this.#forget(flow);
    frame.reader.push(bytes);
    return frame.reader.next();
  }

  #begin(flow: FlowId, first: Buffer): void {
    const bytes = first.length < LENGTH_BYTES ? 0 : LENGTH_BYTES + first.readUInt32BE(0);
    if (bytes <= Math.max(first.length, FRAME_BYTES_MIN))
      throw new FrameError(`a first part of ${first.length} bytes for a frame of ${bytes}`);
    // A sender's queue holds less: its own bound, and one frame more.
    if (this.#bytes + bytes > 3 * this.#frameBytesMax) throw new FrameError('too many frames arrive in parts');
    const reader = new FrameReader(this.#frameBytesMax);
    reader.pool = this.#pool;
    this.#frames.set(flow, { reader, bytes, missing: bytes });
    this.#bytes += bytes;
  }

  #forget(flow: FlowId): void {
    this.#bytes -= this.#frames.get(flow)?.bytes ?? 0;
    this.#frames.delete(flow);
  }
}
