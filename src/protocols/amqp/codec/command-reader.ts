/**
 * Turns a client's bytes into commands: a method, or a publish with its content. Frames of different channels may interleave.
 * It throws `AmqpError` on malformed input, and cannot be used afterwards.
 */
import { keptCopy } from '../../../../storage/batch/index.ts';
import type { ChunkBuffer } from '../../../platform/bytes/index.ts';
import { AmqpError } from './amqp-error.ts';
import { FrameReader } from './frame-reader.ts';
import { FrameType } from './frame-writer.ts';
import { readMethod } from './methods.ts';
import type { Method, MethodName } from './methods.ts';
import { BASIC_CLASS } from './properties.ts';
import { METHODS } from './spec.ts';
import { WireReader } from './wire-reader.ts';

export const PROTOCOL_HEADER = Buffer.from('AMQP\x00\x00\x09\x01', 'latin1');

/** Consecutive messages with equal bytes share one `method` and one `properties` object. */
export interface Publish {
  readonly name: 'basic.publish';
  readonly method: Method<'basic.publish'>;
  /** Encoded, because a table can take forty times as much memory when it is decoded. */
  properties: Buffer;
  body: Buffer;
  /** Of the body and the properties. */
  bytes: number;
}

export type Command =
  | Method<Exclude<MethodName, 'basic.publish'>>
  | Publish
  /** Its body is skipped. */
  | { readonly name: 'oversized'; readonly bodyBytes: number }
  | { readonly name: 'protocol-header'; readonly header: Buffer };

export interface ReaderLimits {
  readonly channelMax: number;
  readonly frameBytesMax: number;
  readonly bodyBytesMax: number;
}

interface Incomplete {
  /** Null: the body is skipped. */
  publish: Publish | null;
  /** -1 until the content header has arrived. */
  bodyBytes: number;
  received: number;
  /** Its share of `heldBytes`. */
  held: number;
}

const HELD_BYTES_MAX = 128 << 20;
const PUBLISH_ID = (BASIC_CLASS << 16) | METHODS['basic.publish'].methodId;
const CONTENT_HEAD_BYTES = 12;
export const MEMO_BYTES_MAX = 512;
const EMPTY = Buffer.alloc(0);

/** Decodes a copy of a payload unless it equals the previous one. Most publishers repeat their exchange, key and properties. */
class LastDecoded<Value> {
  readonly #decode: (payload: Buffer) => Value;
  #bytes: Buffer = EMPTY;
  #value: Value | null = null;

  constructor(decode: (payload: Buffer) => Value) {
    this.#decode = decode;
  }

  read(buffer: Buffer, start: number, end: number): Value {
    if (end - start > MEMO_BYTES_MAX) return this.#decode(keptCopy(buffer.subarray(start, end)));
    if (this.#value !== null && this.#matches(buffer, start, end)) return this.#value;
    this.#bytes = keptCopy(buffer.subarray(start, end));
    this.#value = this.#decode(this.#bytes);
    return this.#value;
  }

  #matches(buffer: Buffer, start: number, end: number): boolean {
    const bytes = this.#bytes;
    if (bytes.length !== end - start) return false;
    for (let at = bytes.length - 1; at >= 0; at -= 1) if (bytes[at] !== buffer[start + at]) return false;
    return true;
  }
}

export class CommandReader {
  limits: ReaderLimits;
  /** The memory of the unfinished messages of all channels. */
  heldBytes = 0;
  readonly #frames: FrameReader;
  readonly #lastPublish = new LastDecoded((payload) => readMethod(new WireReader(payload)));
  readonly #lastProperties = new LastDecoded((payload) => payload);
  /** The unfinished message on the channel of the last frame. Those of other channels wait in `#parked`. */
  #current: Incomplete | null = null;
  #channel = 0;
  readonly #parked = new Map<number, Incomplete>();
  #hasHeader = false;

  constructor(input: ChunkBuffer, limits: ReaderLimits) {
    this.#frames = new FrameReader(input);
    this.limits = limits;
  }

  /** Of the command that `next` returned last. */
  get channel(): number {
    return this.#channel;
  }

  /** The declared size of the body that is arriving. */
  get expectedBytes(): number {
    return this.#current?.publish?.bytes ?? 0;
  }

  /** Null: more bytes are needed. */
  next(): Command | null {
    if (!this.#hasHeader) return this.#readProtocolHeader();
    // RabbitMQ tolerates clients that apply the frame limit to the payload alone.
    while (this.#frames.next(this.limits.frameBytesMax)) {
      if (this.#frames.channel !== this.#channel) this.#switchTo(this.#frames.channel);
      const command = this.#onFrame(this.#frames.type, this.#current);
      if (command !== null) return command;
    }
    return null;
  }

  #readProtocolHeader(): Command | null {
    const { input } = this.#frames;
    if (input.length < PROTOCOL_HEADER.length) return null;
    this.#hasHeader = true;
    return { name: 'protocol-header', header: input.take(PROTOCOL_HEADER.length) };
  }

  #switchTo(channel: number): void {
    if (channel > this.limits.channelMax)
      throw new AmqpError(
        'NOT_ALLOWED',
        `channel ${channel} exceeds the negotiated channel_max (${this.limits.channelMax})`,
      );
    if (this.#current !== null) this.#parked.set(this.#channel, this.#current);
    this.#current = this.#parked.get(channel) ?? null;
    this.#parked.delete(channel);
    this.#channel = channel;
  }

  #onFrame(type: number, current: Incomplete | null): Command | null {
    if (type === FrameType.Heartbeat) {
      if (this.#channel !== 0) throw new AmqpError('UNEXPECTED_FRAME', `heartbeat frame on channel ${this.#channel}`);
      return null;
    }
    if (current === null && type === FrameType.Method) return this.#onMethod();
    if (current?.bodyBytes === -1 && type === FrameType.Header) return this.#onContentHeader(current);
    if (current !== null && current.bodyBytes >= 0 && type === FrameType.Body) return this.#onBody(current);
    const expected = current === null ? 'method' : current.bodyBytes < 0 ? 'content header' : 'content body';
    throw new AmqpError(
      'UNEXPECTED_FRAME',
      `expected a ${expected} frame on channel ${this.#channel}, got type ${type}`,
    );
  }

  #onMethod(): Command | null {
    const { buffer, start, end } = this.#frames;
    const isPublish = end - start >= 4 && buffer.readUInt32BE(start) === PUBLISH_ID;
    const method = isPublish
      ? this.#lastPublish.read(buffer, start, end)
      : readMethod(new WireReader(buffer, start, end));
    if (method.name !== 'basic.publish') return method;
    const publish: Publish = { name: method.name, method, properties: EMPTY, body: EMPTY, bytes: 0 };
    this.#current = { publish, bodyBytes: -1, received: 0, held: 0 };
    return null;
  }

  #onContentHeader(current: Incomplete): Command | null {
    const { buffer, start, end } = this.#frames;
    const head = new WireReader(buffer, start, end);
    if (head.long() >>> 16 !== BASIC_CLASS)
      throw new AmqpError('UNEXPECTED_FRAME', `expected a content header of class ${BASIC_CLASS}`);
    const bodyBytes = head.longlong();
    current.bodyBytes = bodyBytes;
    if (current.publish === null || bodyBytes > this.limits.bodyBytesMax) {
      current.publish = null;
      return { name: 'oversized', bodyBytes };
    }
    current.publish.properties = this.#lastProperties.read(buffer, start + CONTENT_HEAD_BYTES, end);
    current.publish.bytes = bodyBytes + end - start;
    this.#hold(current, end - start);
    return bodyBytes === 0 ? this.#finish(current) : null;
  }

  #onBody(current: Incomplete): Command | null {
    const { buffer, start, end } = this.#frames;
    const { publish, bodyBytes, received } = current;
    current.received += end - start;
    if (current.received > bodyBytes)
      throw new AmqpError('FRAME_ERROR', `the body exceeds the ${bodyBytes} bytes that its content header declared`);
    if (publish !== null && end - start === bodyBytes) publish.body = buffer.subarray(start, end);
    else if (publish !== null) {
      if (current.received > publish.body.length) this.#grow(current, publish);
      buffer.copy(publish.body, received, start, end);
    }
    return current.received === bodyBytes ? this.#finish(current) : null;
  }

  /** Memory follows the bytes that arrive, not the declared size. */
  #grow(current: Incomplete, publish: Publish): void {
    const size = Math.min(current.received * 2, current.bodyBytes);
    this.#hold(current, size - publish.body.length);
    const body = Buffer.allocUnsafe(size);
    publish.body.copy(body);
    publish.body = body;
  }

  #hold(current: Incomplete, bytes: number): void {
    current.held += bytes;
    this.heldBytes += bytes;
    if (this.heldBytes > HELD_BYTES_MAX)
      throw new AmqpError(
        'RESOURCE_ERROR',
        `the unfinished messages of this connection exceed ${HELD_BYTES_MAX} bytes`,
      );
  }

  #finish({ publish, held }: Incomplete): Publish | null {
    this.heldBytes -= held;
    this.#current = null;
    return publish;
  }
}
