/**
 * An AMQP 1.0 client for simulated clusters, on the product's codec. It asserts that the node keeps to its credit,
 * window and frame size.
 */
import { assert, millis, present } from '../../raft/index.ts';
import { ChunkBuffer } from '../../src/platform/bytes/index.ts';
import type { Clock } from '../../src/platform/ports/index.ts';
import { writeComposite } from '../../src/protocols/amqp/v1/codec/composites.ts';
import type { AnyComposite, Composite, Draft, DraftOf } from '../../src/protocols/amqp/v1/codec/composites.ts';
import { Encoder } from '../../src/protocols/amqp/v1/codec/encoder.ts';
import { AMQP_HEADER, FrameWriter, readFrame, SASL_HEADER } from '../../src/protocols/amqp/v1/codec/frames.ts';
import type { Frame } from '../../src/protocols/amqp/v1/codec/frames.ts';
import { readSections } from '../../src/protocols/amqp/v1/codec/sections.ts';
import type { Sections } from '../../src/protocols/amqp/v1/codec/sections.ts';
import { Section } from '../../src/protocols/amqp/v1/codec/spec.ts';
import { mapOf, symbol } from '../../src/protocols/amqp/v1/codec/values.ts';
import type { Value } from '../../src/protocols/amqp/v1/codec/values.ts';
import { WireClient } from './wire-client.ts';

const FRAME_BYTES_MAX = 8192;
const IDLE_TIMEOUT_MS = 4000;
const SILENT_TICKS_MAX = 4;
const TRANSFER_BYTES = 128;

type Given<K extends Draft['kind']> = Omit<DraftOf<K>, 'kind'>;
export type Amqp1Error = Composite<'error'> | null;

export interface Amqp1Message {
  readonly header?: Given<'header'>;
  readonly annotations?: Readonly<Record<string, Value>>;
  readonly properties?: Given<'properties'>;
  readonly application?: Readonly<Record<string, Value>>;
  /** The body is the first of these that is set. */
  readonly data?: Buffer;
  readonly command?: Draft;
  readonly value?: Value;
}

export interface Amqp1Delivery extends Sections {
  readonly deliveryId: number;
  readonly isSettled: boolean;
  readonly bytes: Buffer;
  /** The content of the body. */
  readonly body: Buffer;
}

export function encodeMessage({
  header,
  annotations,
  properties,
  application,
  data,
  command,
  value,
}: Amqp1Message): Buffer {
  const encoder = new Encoder();
  const section = (code: number, content: Value): void => {
    encoder.descriptor(code);
    encoder.value(content);
  };
  if (header !== undefined) writeComposite(encoder, { kind: 'header', ...header });
  if (annotations !== undefined) section(Section.messageAnnotations, mapOf(Object.entries(annotations), symbol));
  if (properties !== undefined) writeComposite(encoder, { kind: 'properties', ...properties });
  if (application !== undefined) section(Section.applicationProperties, mapOf(Object.entries(application)));
  if (data !== undefined) section(Section.data, { type: 'binary', value: data });
  else if (command === undefined) section(Section.value, value ?? null);
  else {
    encoder.descriptor(Section.value);
    writeComposite(encoder, command);
  }
  return encoder.take();
}

const errorIn = ({ error }: { readonly error: AnyComposite | null }): Amqp1Error =>
  error?.kind === 'error' ? error : null;

interface Unsent {
  readonly bytes: Buffer;
  readonly transfer: Given<'transfer'>;
  readonly resolve: (outcome: AnyComposite | null) => void;
}

export class Amqp1Link {
  /** The node's attach. Its own terminus is null if it refuses the link. */
  reply: Composite<'attach'> | null = null;
  /** Set once the node has detached it. */
  detached: { readonly error: Amqp1Error } | null = null;
  /** Of a sender: what the node has granted. Of a receiver: what is left of the last `flow`. */
  credit = 0;
  deliveryCount: number;
  /** Without `onDelivery`, deliveries collect here. */
  readonly deliveries: Amqp1Delivery[] = [];
  onDelivery: (delivery: Amqp1Delivery) => void = (delivery) => void this.deliveries.push(delivery);
  onDetached: () => void = () => undefined;
  readonly session: Amqp1Session;
  readonly handle: number;
  readonly #isReceiver: boolean;
  readonly #unsent: Unsent[] = [];
  readonly #waiting = { attach: [], flow: [], detach: [] } as Record<'attach' | 'flow' | 'detach', (() => void)[]>;
  #incoming: { readonly first: Composite<'transfer'>; readonly parts: Buffer[] } | null = null;
  /** The highest delivery count that any flow since the node's last one has allowed. */
  #limit = 0;
  #hasDetached = false;

  constructor(session: Amqp1Session, handle: number, attach: Given<'attach'>) {
    this.session = session;
    this.handle = handle;
    this.#isReceiver = attach.isReceiver === true;
    this.deliveryCount = attach.initialDeliveryCount ?? 0;
  }

  /** Waits for credit. Resolves to the outcome; to null if it is pre-settled, or if the link ends first. */
  send(message: Amqp1Message | Buffer, transfer: Given<'transfer'> = {}): Promise<AnyComposite | null> {
    return this.session.client.wait((resolve) => {
      if (this.detached !== null) return resolve(null);
      this.#unsent.push({ bytes: Buffer.isBuffer(message) ? message : encodeMessage(message), transfer, resolve });
      this.#sendUnsent();
    });
  }

  /** Replaces a receiver's credit. With `drain` or `echo`, it resolves when the node has answered. */
  flow(linkCredit: number, flags: Pick<Given<'flow'>, 'drain' | 'echo'> = {}): Promise<void> {
    const limit = (this.deliveryCount + linkCredit) >>> 0;
    if (((limit - this.#limit) | 0) > 0) this.#limit = limit;
    this.credit = linkCredit;
    this.session.flow({ handle: this.handle, deliveryCount: this.deliveryCount, linkCredit, ...flags });
    return flags.drain === true || flags.echo === true ? this.until('flow') : Promise.resolve();
  }

  async detach(closed = true): Promise<Amqp1Error> {
    if (!this.#hasDetached && this.detached === null)
      this.session.send({ kind: 'detach', handle: this.handle, closed });
    this.#hasDetached = true;
    await this.until('detach');
    return this.detached?.error ?? null;
  }

  /** The next such frame from the node, or the end of the link. */
  until(kind: 'attach' | 'flow' | 'detach'): Promise<void> {
    return this.session.client.wait((resolve) =>
      this.detached === null ? void this.#waiting[kind].push(resolve) : resolve(),
    );
  }

  receive(
    body: Composite<'attach'> | Composite<'flow'> | Composite<'transfer'> | Composite<'detach'>,
    payload: Buffer,
  ): void {
    if (body.kind === 'transfer') return this.#onTransfer(body, payload);
    if (body.kind === 'attach') this.reply = body;
    else if (body.kind === 'flow') this.#onFlow(body);
    else {
      if (!this.#hasDetached) this.session.send({ kind: 'detach', handle: this.handle, closed: true });
      this.end(errorIn(body));
    }
    for (const resolve of this.#waiting[body.kind].splice(0)) resolve();
  }

  end(error: Amqp1Error): void {
    if (this.detached !== null) return;
    this.detached = { error };
    this.session.forget(this);
    for (const { resolve } of this.#unsent.splice(0)) resolve(null);
    for (const waiting of Object.values(this.#waiting)) for (const resolve of waiting.splice(0)) resolve();
    this.onDetached();
  }

  #onFlow({ deliveryCount, linkCredit }: Composite<'flow'>): void {
    const limit = ((deliveryCount ?? this.deliveryCount) + (linkCredit ?? 0)) >>> 0;
    if (this.#isReceiver) {
      assert(this.#incoming === null, () => 'a flow interrupts a message of its link');
      this.credit = Math.max(0, this.credit - (((deliveryCount ?? 0) - this.deliveryCount) | 0));
      this.deliveryCount = deliveryCount ?? 0;
    } else this.credit = Math.max(0, (limit - this.deliveryCount) | 0);
    this.#sendUnsent();
  }

  #sendUnsent(): void {
    for (const { bytes, transfer, resolve } of this.#unsent.splice(0, this.credit)) {
      this.credit -= 1;
      this.deliveryCount = (this.deliveryCount + 1) >>> 0;
      this.session.transfer(this, bytes, transfer, resolve);
    }
  }

  #onTransfer(transfer: Composite<'transfer'>, payload: Buffer): void {
    const { first, parts } = (this.#incoming ??= { first: transfer, parts: [] });
    parts.push(payload);
    if (transfer.more === true) return;
    assert(((this.#limit - this.deliveryCount) | 0) > 0, () => `delivery ${first.deliveryId} exceeds the link credit`);
    this.#incoming = null;
    this.credit = Math.max(0, this.credit - 1);
    this.deliveryCount = (this.deliveryCount + 1) >>> 0;
    const bytes = Buffer.concat(parts);
    const sections = readSections(bytes);
    const body = bytes.subarray(sections.contentStart, sections.contentEnd);
    const deliveryId = present(first.deliveryId, 'a delivery id');
    this.onDelivery({ ...sections, deliveryId, isSettled: first.settled === true, bytes, body });
  }
}

export interface Amqp1SessionOptions {
  /** In frames. It is opened again when half is used, unless `keepsWindow` is false. */
  readonly incomingWindow?: number;
  readonly keepsWindow?: boolean;
  /** Of its transfers and deliveries. Start near 2^32 to make them wrap. */
  readonly firstId?: number;
  /** A larger message is split into several transfers. */
  readonly payloadBytesMax?: number;
}

export class Amqp1Session {
  /** Set once the node has ended it. */
  ended: { readonly error: Amqp1Error } | null = null;
  readonly client: Amqp1Client;
  readonly #channel: number;
  readonly #options: Required<Amqp1SessionOptions>;
  readonly #attaching: { readonly attach: Given<'attach'>; readonly link: Amqp1Link }[] = [];
  /** By the node's handle. */
  readonly #links = new Map<number, Amqp1Link>();
  readonly #unsettled = new Map<number, { readonly link: Amqp1Link; readonly resolve: Unsent['resolve'] }>();
  #nextOutgoingId: number;
  #nextDeliveryId: number;
  #nextIncomingId = 0;
  #windowLeft: number;
  #handles = 0;
  #onEnded: (() => void) | null = null;

  constructor(client: Amqp1Client, channel: number, options: Amqp1SessionOptions) {
    this.client = client;
    this.#channel = channel;
    this.#options = {
      incomingWindow: 2048,
      keepsWindow: true,
      firstId: 0,
      payloadBytesMax: FRAME_BYTES_MAX - TRANSFER_BYTES,
      ...options,
    };
    const { incomingWindow, firstId } = this.#options;
    this.#nextOutgoingId = this.#nextDeliveryId = firstId;
    this.#windowLeft = incomingWindow;
    this.send({ kind: 'begin', nextOutgoingId: firstId, incomingWindow, outgoingWindow: 2 ** 31 - 1 });
  }

  send(body: Draft, payload?: Buffer): void {
    if (this.ended === null) this.client.send(this.#channel, body, payload);
  }

  /** Resolves once the node has attached it. If that is a refusal, it also waits for the detach. */
  async attach(given: Given<'attach'>): Promise<Amqp1Link> {
    const handle = this.#handles++;
    const attach = { name: `link-${this.#channel}-${handle}`, ...given, handle };
    const link = new Amqp1Link(this, handle, attach);
    if (this.ended !== null) link.end(this.ended.error);
    this.#attaching.push({ attach, link });
    this.send({ kind: 'attach', ...attach });
    await link.until('attach');
    if ((given.isReceiver === true ? link.reply?.source : link.reply?.target) === null) await link.until('detach');
    return link;
  }

  sender(target: string | null | Given<'target'>, attach: Given<'attach'> = {}): Promise<Amqp1Link> {
    const fields = typeof target === 'string' ? { address: target } : target;
    const ends = { source: { kind: 'source' }, target: { kind: 'target', ...fields } } as const;
    return this.attach({ isReceiver: false, initialDeliveryCount: this.#options.firstId, ...ends, ...attach });
  }

  /** It has no credit yet. */
  receiver(source: string | Given<'source'>, attach: Given<'attach'> = {}): Promise<Amqp1Link> {
    const fields = typeof source === 'string' ? { address: source } : source;
    return this.attach({
      isReceiver: true,
      source: { kind: 'source', ...fields },
      target: { kind: 'target' },
      ...attach,
    });
  }

  settle(first: number, state: Draft | null, last = first): void {
    this.send({ kind: 'disposition', isReceiver: true, first, last, settled: true, state });
  }

  /** Without `keepsWindow`, only a flow without a link opens the window again. */
  flow(link: Given<'flow'> = {}): void {
    if (this.#options.keepsWindow || link.handle === undefined) this.#windowLeft = this.#options.incomingWindow;
    const ids = { nextIncomingId: this.#nextIncomingId, nextOutgoingId: this.#nextOutgoingId };
    this.send({ kind: 'flow', ...ids, incomingWindow: this.#windowLeft, outgoingWindow: 2 ** 31 - 1, ...link });
  }

  end(): Promise<void> {
    return this.client.wait((resolve) => {
      if (this.ended !== null) return resolve();
      this.#onEnded = resolve;
      this.send({ kind: 'end' });
    });
  }

  transfer(link: Amqp1Link, bytes: Buffer, given: Given<'transfer'>, resolve: Unsent['resolve']): void {
    const deliveryId = this.#nextDeliveryId;
    const most = this.#options.payloadBytesMax;
    const first = { deliveryId, deliveryTag: Buffer.from(String(deliveryId)), messageFormat: 0, ...given };
    this.#nextDeliveryId = (deliveryId + 1) >>> 0;
    for (let at = 0; at === 0 || at < bytes.length; at += most) {
      const more = at + most < bytes.length || given.more === true;
      this.send({ kind: 'transfer', ...(at === 0 && first), handle: link.handle, more }, bytes.subarray(at, at + most));
      this.#nextOutgoingId = (this.#nextOutgoingId + 1) >>> 0;
    }
    if (given.settled === true) resolve(null);
    else this.#unsettled.set(deliveryId, { link, resolve });
  }

  forget(link: Amqp1Link): void {
    for (const [id, each] of this.#unsettled) if (each.link === link && this.#unsettled.delete(id)) each.resolve(null);
  }

  receive({ body, payload }: Frame): void {
    if (body.kind === 'attach') {
      const at = this.#attaching.findIndex(
        ({ attach }) => attach.name === body.name && attach.isReceiver !== body.isReceiver,
      );
      this.#links.set(body.handle, present(this.#attaching.splice(at, 1)[0], 'the link of an attach').link);
    }
    if (body.kind === 'transfer') {
      assert((this.#windowLeft -= 1) >= 0, () => 'a transfer exceeds the session window');
      this.#nextIncomingId = (this.#nextIncomingId + 1) >>> 0;
      if (this.#options.keepsWindow && this.#windowLeft <= this.#options.incomingWindow / 2) this.flow();
    }
    if (body.kind === 'attach' || body.kind === 'flow' || body.kind === 'transfer' || body.kind === 'detach') {
      if (body.handle !== null)
        present(this.#links.get(body.handle), `the link of a ${body.kind}`).receive(body, payload);
    } else if (body.kind === 'disposition' && body.isReceiver) this.#onOutcome(body);
    else if (body.kind === 'end') this.#onEnd(errorIn(body));
  }

  #onOutcome({ first, last, state }: Composite<'disposition'>): void {
    for (let id = first; id <= (last ?? first); id += 1) {
      present(this.#unsettled.get(id), `the unsettled delivery ${id}`).resolve(state);
      this.#unsettled.delete(id);
    }
  }

  #onEnd(error: Amqp1Error): void {
    if (this.#onEnded === null) this.send({ kind: 'end' });
    this.ended = { error };
    for (const link of [...this.#links.values(), ...this.#attaching.map((each) => each.link)]) link.end(error);
    this.#onEnded?.();
  }
}

export interface Amqp1Login {
  /** Null: no SASL. */
  readonly mechanism?: string | null;
  readonly user?: string;
  readonly password?: string;
  readonly open?: Given<'open'>;
}

export class Amqp1Client extends WireClient {
  /** Set if the node closed the connection with one. */
  error: Amqp1Error = null;
  saslCode: number | null = null;
  /** The node's `open`. */
  opened: Composite<'open'> | null = null;
  lastSent = 'the protocol header';
  readonly #clock: Clock;
  readonly #input = new ChunkBuffer();
  readonly #writer = new FrameWriter();
  readonly #begun: Amqp1Session[] = [];
  /** By the node's channel. */
  readonly #sessions = new Map<number, Amqp1Session>();
  #login: Amqp1Login = {};
  #expectsHeader = true;
  #silentTicks = 0;
  #onOpen: () => void = () => undefined;
  #onClosed: (() => void) | null = null;

  constructor(clock: Clock) {
    super();
    this.#clock = clock;
  }

  /** Logs in and opens, by default as guest, and starts the heartbeats. A refusal closes the connection. */
  login(login: Amqp1Login = {}): Promise<void> {
    this.#login = login;
    return this.pending((resolve) => {
      this.#onOpen = resolve;
      if (login.mechanism === null) this.#open();
      else this.write(SASL_HEADER);
      this.#beat();
    });
  }

  /** It can be used at once. */
  begin(options: Amqp1SessionOptions = {}): Amqp1Session {
    const session = new Amqp1Session(this, this.#begun.length, options);
    this.#begun.push(session);
    return session;
  }

  close(): Promise<void> {
    return this.pending((resolve) => {
      this.#onClosed = resolve;
      this.expectsClose = true;
      this.send(0, { kind: 'close' });
    });
  }

  /** What is sent in one turn leaves in one write. */
  send(channel: number, body: Draft, payload?: Buffer): void {
    this.lastSent = `${body.kind} on channel ${channel}`;
    this.#writer.frame(channel, body, payload);
    void Promise.resolve().then(() => this.#flush());
  }

  /** Rejects with `ConnectionClosed` if the connection ends first. */
  wait<T = void>(start: (resolve: (value: T) => void) => void): Promise<T> {
    return this.pending(start);
  }

  protected read(chunk: Buffer): void {
    const input = this.#input;
    this.#silentTicks = 0;
    for (input.push(chunk); !this.closed;) {
      if (this.#expectsHeader && input.length < AMQP_HEADER.length) return;
      if (this.#expectsHeader) input.skip(AMQP_HEADER.length);
      this.#expectsHeader = false;
      const frame = readFrame(input, this.#login.open?.maxFrameSize ?? FRAME_BYTES_MAX);
      if (frame === null) return;
      this.#onFrame(frame);
    }
  }

  #flush(): void {
    const buffers = this.#writer.take();
    if (buffers.length > 0) this.write(...buffers);
  }

  #beat(): void {
    this.#clock.setTimer(millis(IDLE_TIMEOUT_MS / 2), () => {
      if (this.closed) return;
      if (this.isReading && ++this.#silentTicks > SILENT_TICKS_MAX) return this.destroy();
      if (this.opened !== null) this.#writer.heartbeat();
      this.#flush();
      this.#beat();
    });
  }

  #open(): void {
    this.#writer.bytes(AMQP_HEADER);
    const defaults = { containerId: 'client', maxFrameSize: FRAME_BYTES_MAX, idleTimeOut: IDLE_TIMEOUT_MS };
    this.send(0, { kind: 'open', ...defaults, ...this.#login.open });
  }

  #onFrame(frame: Frame): void {
    const { channel, body } = frame;
    if (body.kind === 'sasl-mechanisms') {
      const { mechanism, user = 'guest', password = 'guest' } = this.#login;
      this.send(0, {
        kind: 'sasl-init',
        mechanism: mechanism ?? 'PLAIN',
        initialResponse: Buffer.from(`\0${user}\0${password}`),
      });
    } else if (body.kind === 'sasl-outcome') {
      this.saslCode = body.code;
      this.#expectsHeader = true;
      if (body.code === 0) this.#open();
    } else if (body.kind === 'open') {
      this.opened = body;
      if (body.properties?.has('amqp:connection-establishment-failed') !== true) this.#onOpen();
    } else if (body.kind === 'close') {
      this.error = errorIn(body);
      this.expectsClose = true;
      if (this.#onClosed === null) this.send(0, { kind: 'close' });
      this.#flush();
      this.#onClosed?.();
      this.end();
    } else if (body.kind === 'begin')
      this.#sessions.set(channel, present(this.#begun[body.remoteChannel ?? -1], 'a session'));
    else present(this.#sessions.get(channel), `the session of a ${body.kind}`).receive(frame);
  }
}
