/** Encodes the outgoing frames of a connection. All frames of a turn leave in one write. */
import type { ClientConnection } from '../../server/index.ts';
import type { AmqpError } from './codec/amqp-error.ts';
import { FrameType, FrameWriter } from './codec/frame-writer.ts';
import { writeMethod } from './codec/methods.ts';
import type { Fields, MethodName } from './codec/methods.ts';
import { writeContentHeader } from './codec/properties.ts';
import type { Properties } from './codec/properties.ts';
import { METHODS, REPLIES } from './codec/spec.ts';

export class Output {
  frameBytesMax = 4096;
  readonly writer = new FrameWriter();
  readonly #connection: ClientConnection;
  readonly #lastWriters: (() => void)[] = [];

  constructor(connection: ClientConnection) {
    this.#connection = connection;
  }

  method<Name extends MethodName>(channel: number, name: Name, fields: Fields<Name>): void {
    writeMethod(this.writer, channel, name, fields);
    this.#connection.flushSoon();
  }

  /** Follows a method that carries content. */
  content(channel: number, properties: Properties | Buffer, body: Uint8Array): void {
    writeContentHeader(this.writer, channel, body.length, properties);
    this.writer.body(channel, body, this.frameBytesMax);
  }

  /** Closes the channel, or with 0 the connection. */
  close(channel: number, error: AmqpError, cause: MethodName | null): void {
    const { classId, methodId } = cause === null ? { classId: 0, methodId: 0 } : METHODS[cause];
    const fields = { replyCode: REPLIES[error.reply].code, replyText: error.message, classId, methodId };
    this.method(channel, channel === 0 ? 'connection.close' : 'channel.close', fields);
  }

  heartbeat(): void {
    this.writer.beginFrame(FrameType.Heartbeat, 0);
    this.writer.endFrame();
    this.flush();
  }

  /** Calls `write` once, just before this turn's frames leave. */
  beforeFlush(write: () => void): void {
    this.#lastWriters.push(write);
    this.#connection.flushSoon();
  }

  flush(): void {
    for (const write of this.#lastWriters.splice(0)) write();
    const buffers = this.writer.take();
    if (buffers.length > 0) this.#connection.write(buffers);
  }
}
