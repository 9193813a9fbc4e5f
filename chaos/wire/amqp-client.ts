/** An AMQP 0-9-1 client for simulated clusters, on the product's codec. */
import { assert, millis, present } from '../../raft/index.ts';
import { ChunkBuffer } from '../../src/platform/bytes/index.ts';
import type { Clock } from '../../src/platform/ports/index.ts';
import { PROTOCOL_HEADER } from '../../src/protocols/amqp/codec/command-reader.ts';
import { tableOf } from '../../src/protocols/amqp/codec/field-table.ts';
import { FrameReader } from '../../src/protocols/amqp/codec/frame-reader.ts';
import { FrameType, FrameWriter } from '../../src/protocols/amqp/codec/frame-writer.ts';
import { readMethod, writeMethod } from '../../src/protocols/amqp/codec/methods.ts';
import type { Fields, Method, MethodName } from '../../src/protocols/amqp/codec/methods.ts';
import { readProperties, writeContentHeader } from '../../src/protocols/amqp/codec/properties.ts';
import type { Properties } from '../../src/protocols/amqp/codec/properties.ts';
import { WireReader } from '../../src/protocols/amqp/codec/wire-reader.ts';
import { WireClient } from './wire-client.ts';

export interface AmqpContent {
  readonly properties: Properties;
  readonly body: Buffer;
}

export type AmqpListener = (method: Method, content: AmqpContent | null) => void;

const FRAME_BYTES_MAX = 8192;
const HEARTBEAT_SECONDS = 4;
const SILENT_TICKS_MAX = 4;
const WITH_CONTENT: readonly MethodName[] = ['basic.deliver', 'basic.get-ok', 'basic.return'];
const CAPABILITIES = tableOf({ consumer_cancel_notify: { type: 't', value: true } });

export class AmqpClient extends WireClient {
  /** By channel number. */
  readonly listeners = new Map<number, AmqpListener>();
  /** Set if the server closed the connection. */
  error: Fields<'connection.close'> | null = null;
  lastSent = 'the protocol header';
  readonly #clock: Clock;
  readonly #frames = new FrameReader(new ChunkBuffer());
  readonly #writer = new FrameWriter();
  #incoming: { method: Method; properties: Properties; missing: number; readonly parts: Buffer[] } | null = null;
  #silentTicks = 0;
  #response = Buffer.alloc(0);
  #onOpen: () => void = () => undefined;

  constructor(clock: Clock) {
    super();
    this.#clock = clock;
  }

  /** Logs in, and starts the heartbeats. */
  login(user = 'guest', password = 'guest'): Promise<void> {
    this.#response = Buffer.from(`\0${user}\0${password}`);
    return this.pending((resolve) => {
      this.#onOpen = resolve;
      this.write(PROTOCOL_HEADER);
      this.#beat();
    });
  }

  /** Fields that are left out are zero or empty. What is sent in one turn leaves in one write. */
  send<Name extends MethodName>(
    channel: number,
    name: Name,
    fields: Partial<Fields<Name>> = {},
    content?: AmqpContent,
  ): void {
    this.lastSent = `${name} on channel ${channel}`;
    writeMethod(this.#writer, channel, name, fields as never);
    if (content !== undefined) {
      writeContentHeader(this.#writer, channel, content.body.length, content.properties);
      this.#writer.body(channel, content.body, FRAME_BYTES_MAX);
    }
    void Promise.resolve().then(() => this.#flush());
  }

  protected read(chunk: Buffer): void {
    const frames = this.#frames;
    this.#silentTicks = 0;
    for (frames.input.push(chunk); !this.closed && frames.next(FRAME_BYTES_MAX);) {
      const reader = new WireReader(frames.buffer, frames.start, frames.end);
      if (frames.type === FrameType.Method) this.#onMethod(frames.channel, readMethod(reader));
      else if (frames.type !== FrameType.Heartbeat)
        this.#onContent(frames.channel, frames.type, reader, frames.end - frames.start);
    }
  }

  #flush(): void {
    const buffers = this.#writer.take();
    if (buffers.length > 0) this.write(...buffers);
  }

  #beat(): void {
    this.#clock.setTimer(millis(HEARTBEAT_SECONDS * 500), () => {
      if (this.closed) return;
      if (this.isReading && ++this.#silentTicks > SILENT_TICKS_MAX) return this.destroy();
      this.#writer.beginFrame(FrameType.Heartbeat, 0);
      this.#writer.endFrame();
      this.#flush();
      this.#beat();
    });
  }

  #onMethod(channel: number, method: Method): void {
    assert(this.#incoming === null, () => `${method.name} interrupts a message`);
    if (WITH_CONTENT.includes(method.name)) this.#incoming = { method, properties: {}, missing: 0, parts: [] };
    else if (channel > 0) this.listeners.get(channel)?.(method, null);
    else if (method.name === 'connection.start') {
      const clientProperties = tableOf({ capabilities: { type: 'F', value: CAPABILITIES } });
      this.send(0, 'connection.start-ok', {
        clientProperties,
        mechanism: 'PLAIN',
        response: this.#response,
      });
    } else if (method.name === 'connection.tune') {
      this.send(0, 'connection.tune-ok', {
        channelMax: method.channelMax,
        frameMax: FRAME_BYTES_MAX,
        heartbeat: HEARTBEAT_SECONDS,
      });
      this.send(0, 'connection.open', { virtualHost: '/' });
    } else if (method.name === 'connection.open-ok') this.#onOpen();
    else if (method.name === 'connection.close-ok') this.end();
    else if (method.name === 'connection.close') {
      this.error = method;
      this.send(0, 'connection.close-ok');
      this.#flush();
      this.end();
    }
  }

  #onContent(channel: number, type: number, reader: WireReader, bytes: number): void {
    const incoming = present(this.#incoming, 'the method of a content frame');
    if (type === FrameType.Header) {
      reader.long();
      incoming.missing = reader.longlong();
      incoming.properties = readProperties(reader);
    } else {
      incoming.parts.push(reader.bytes(bytes));
      incoming.missing -= bytes;
    }
    if (incoming.missing > 0) return;
    this.#incoming = null;
    this.listeners.get(channel)?.(incoming.method, {
      properties: incoming.properties,
      body: Buffer.concat(incoming.parts),
    });
  }
}
