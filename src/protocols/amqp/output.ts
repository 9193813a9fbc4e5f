/** The outgoing side of a connection. All frames of a turn leave in one write. */
import type { Clock, Connection } from '../../platform/ports/index.ts';
import type { AmqpError } from './codec/amqp-error.ts';
import { FrameType, FrameWriter } from './codec/frame-writer.ts';
import { writeMethod } from './codec/methods.ts';
import type { Fields, MethodName } from './codec/methods.ts';
import { writeContentHeader } from './codec/properties.ts';
import type { Properties } from './codec/properties.ts';
import { METHODS, REPLIES } from './codec/spec.ts';

/** Unsent bytes at which deliveries stop, and at which reading stops too. A client may need to write before it reads again. */
const DELIVERY_PAUSE_BYTES = 4 << 20;
const READ_PAUSE_BYTES = 64 << 20;

export class Output {
  frameBytesMax = 4096;
  /** Set by every write, and cleared by the heartbeat. */
  hasWritten = false;
  #congestion: 'none' | 'deliveries' | 'all' = 'none';
  readonly #socket: Connection;
  readonly #clock: Clock;
  readonly #onCongested: () => void;
  readonly #writer = new FrameWriter();
  #lastWriters: (() => void)[] = [];
  #isFlushDue = false;

  constructor(socket: Connection, clock: Clock, onCongested: () => void) {
    this.#socket = socket;
    this.#clock = clock;
    this.#onCongested = onCongested;
  }

  /** What must stop until the socket has drained. */
  get congestion(): 'none' | 'deliveries' | 'all' {
    return this.#congestion;
  }

  onDrain(): void {
    this.#congestion = 'none';
  }

  method<Name extends MethodName>(channel: number, name: Name, fields: Fields<Name>): void {
    writeMethod(this.#writer, channel, name, fields);
    this.#schedule();
  }

  /** Follows a method that carries content. */
  content(channel: number, properties: Properties | Buffer, body: Uint8Array): void {
    writeContentHeader(this.#writer, channel, body.length, properties);
    this.#writer.body(channel, body, this.frameBytesMax);
  }

  /** Closes the channel, or with 0 the connection. */
  close(channel: number, error: AmqpError, cause: MethodName | null): void {
    const { classId, methodId } = cause === null ? { classId: 0, methodId: 0 } : METHODS[cause];
    const fields = { replyCode: REPLIES[error.reply].code, replyText: error.message, classId, methodId };
    this.method(channel, channel === 0 ? 'connection.close' : 'channel.close', fields);
  }

  heartbeat(): void {
    this.#writer.beginFrame(FrameType.Heartbeat, 0);
    this.#writer.endFrame();
    this.#schedule();
  }

  reserve(bytes: number): void {
    this.#writer.reserve(bytes);
  }

  /** Calls `write` once, just before this turn's frames leave. */
  beforeFlush(write: () => void): void {
    this.#lastWriters.push(write);
    this.#schedule();
  }

  readonly flush = (): void => {
    const writers = this.#lastWriters;
    this.#lastWriters = [];
    for (const write of writers) write();
    this.#isFlushDue = false;
    const buffers = this.#writer.take();
    if (buffers.length === 0) return;
    this.hasWritten = true;
    if (this.#socket.write(buffers) || this.#socket.queuedBytes < DELIVERY_PAUSE_BYTES) return;
    this.#congestion = this.#socket.queuedBytes < READ_PAUSE_BYTES ? 'deliveries' : 'all';
    this.#onCongested();
  };

  #schedule(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#clock.defer(this.flush);
  }
}
