/** The outgoing frames of a connection. All frames of a turn leave in one write. */
import type { ClientConnection } from '../../../server/index.ts';
import { errorOf } from './codec/composites.ts';
import type { Draft, DraftOf } from './codec/composites.ts';
import { Encoder } from './codec/encoder.ts';
import { FRAME_BYTES_MIN, FrameWriter } from './codec/frames.ts';
import type { Fault } from './codec/values.ts';

export class Output {
  /** The largest frame that the client takes. */
  frameBytesMax = FRAME_BYTES_MIN;
  readonly writer = new FrameWriter();
  /** For the sections in front of a body, until they are copied into frames. */
  readonly scratch = new Encoder();
  readonly #connection: ClientConnection;
  readonly #lastWriters: (() => void)[] = [];

  constructor(connection: ClientConnection) {
    this.#connection = connection;
  }

  /** Returns the size of the frame. */
  send(channel: number, body: Draft): number {
    this.#connection.flushSoon();
    return this.writer.frame(channel, body);
  }

  protocolHeader(header: Buffer): void {
    this.writer.bytes(header);
    this.#connection.flushSoon();
  }

  error(fault: Fault | null): DraftOf<'error'> | null {
    return errorOf(fault, this.frameBytesMax);
  }

  heartbeat(): void {
    this.writer.heartbeat();
    this.flush();
  }

  /** Calls `write` once, just before this turn's frames leave. */
  beforeFlush(write: () => void): void {
    this.#lastWriters.push(write);
    this.#connection.flushSoon();
  }

  flush(): void {
    for (const write of this.#lastWriters.splice(0)) write();
    this.scratch.release();
    const buffers = this.writer.take();
    if (buffers.length > 0) this.#connection.write(buffers);
  }
}
