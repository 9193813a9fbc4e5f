/** A member's side of one client connection. While the client does not take its responses, its requests are not read. */
import { millis } from '../../../raft/index.ts';
import type { Connection, ConnectionHandler, Timer } from '../../platform/ports/index.ts';
import type { Host } from '../contract.ts';
import { LogError } from '../errors.ts';
import { describeValue, invalid } from '../options.ts';
import { ClientService, SERVICE_STREAMS_MAX } from './service.ts';
import type { Handler, ServedClient } from './service.ts';
import {
  BATCHES_MAX,
  CALLS_MAX,
  FrameReader,
  FrameWriter,
  isClientFrame,
  PING_MS,
  PROTOCOL_VERSION,
  REQUEST_BYTES_MAX,
  STREAMS_MAX,
  toWire,
} from './wire.ts';
import type { ClientFrame, ServerFrame } from './wire.ts';

const REQUESTS_MAX = CALLS_MAX + BATCHES_MAX + STREAMS_MAX;
/** A connection is closed after one to two times this much silence. */
const IDLE = millis(30_000);

interface Request {
  readonly id: number;
  readonly abort: AbortController;
  items: AsyncIterator<unknown> | null;
  isRunning: boolean;
}

export class ServedConnection implements ConnectionHandler, ServedClient {
  readonly #host: Host;
  readonly #connection: Connection;
  readonly #onAdmitted: () => void;
  readonly #reader = new FrameReader<ClientFrame>(isClientFrame);
  readonly #writer: FrameWriter<ServerFrame>;
  readonly #requests = new Map<number, Request>();
  #service: ClientService | null = null;
  #stateSentAt = 0;
  #isActive = true;
  #isClosed = false;
  #idleTimer: Timer | null = null;

  constructor(host: Host, connection: Connection, onAdmitted: () => void) {
    this.#host = host;
    this.#connection = connection;
    this.#onAdmitted = onAdmitted;
    this.#writer = new FrameWriter(connection, host.ports.clock, () => connection.pause());
  }

  onData(chunk: Buffer): void {
    this.#isActive = true;
    this.#reader.push(chunk);
    while (!this.#isClosed) {
      const frame = this.#reader.next();
      if (frame === null) break;
      if (typeof frame === 'string') this.refuse(frame);
      else if (this.#service === null) this.#greet(frame);
      else this.#onFrame(this.#service, frame);
    }
    // Any bytes count as a ping, because a real one may be queued behind a large request.
    if (this.#host.ports.clock.now() - this.#stateSentAt >= PING_MS / 2) this.sendState();
  }

  onDrain(): void {
    this.#isActive = true;
    this.#connection.resume();
  }

  onClose(): void {
    this.#isClosed = true;
    this.#idleTimer?.cancel();
    this.#service?.clients.delete(this);
    for (const request of this.#requests.values()) this.#cancel(request);
  }

  sendState(): void {
    if (this.#service === null || this.#isClosed) return;
    this.#stateSentAt = this.#host.ports.clock.now();
    this.#send({ kind: 'state', state: this.#service.state() });
  }

  refuse(reason: string, isFinal = false): void {
    this.#writer.send({ kind: 'refusal', reason, isFinal });
    this.#writer.flush();
    this.#connection.end();
    this.onClose();
  }

  /** Checked for each response, because the replica may learn that its state is wrong while a request waits. */
  #send(frame: ServerFrame): void {
    const refusal = this.#service?.refusal() ?? null;
    if (refusal === null) this.#writer.send(frame);
    else this.refuse(refusal);
  }

  #greet(hello: ClientFrame): void {
    if (hello.kind !== 'hello') return this.refuse('the first frame must be a hello');
    if (hello.version !== PROTOCOL_VERSION)
      return this.refuse(`it supports client protocol ${PROTOCOL_VERSION}, not ${hello.version}`, true);
    const service = ClientService.of(this.#host.groups.get(hello.name));
    if (service === undefined) return this.refuse(`no log ${describeValue(hello.name)} is open`);
    const { maxClients } = service.group.settings;
    if (service.clients.size >= maxClients)
      return this.refuse(`too many clients: maxClients is ${maxClients}`, maxClients === 0);
    this.#service = service;
    this.#reader.bytesMax = REQUEST_BYTES_MAX;
    service.clients.add(this);
    this.#onAdmitted();
    this.#checkIdle();
    this.sendState();
  }

  #checkIdle(): void {
    if (!this.#isActive) return this.#connection.destroy();
    this.#isActive = false;
    this.#idleTimer = this.#host.ports.clock.setTimer(IDLE, () => this.#checkIdle());
  }

  #onFrame(service: ClientService, frame: ClientFrame): void {
    if (frame.kind === 'ping') return;
    if (frame.kind === 'hello') return this.refuse('unexpected second hello');
    const known = this.#requests.get(frame.id);
    if (frame.kind !== 'call') {
      if (known !== undefined && frame.kind === 'cancel') this.#cancel(known);
      else if (known?.isRunning === false) void this.#respond(known, null);
      return;
    }
    if (known !== undefined) return this.refuse(`request ${frame.id} is already pending`);
    if (this.#requests.size >= REQUESTS_MAX) return this.refuse(`more than ${REQUESTS_MAX} requests are pending`);
    // oxlint-disable-next-line no-restricted-globals -- only the client's frames and its connection abort it
    const request: Request = { id: frame.id, abort: new AbortController(), items: null, isRunning: true };
    this.#requests.set(request.id, request);
    void this.#respond(request, () => {
      const { run, isStream } = this.#handlerOf(service, frame.method, frame.request);
      const result = run(frame.request as never, request.abort.signal);
      if (!isStream) return result;
      request.items = (result as AsyncIterable<unknown>)[Symbol.asyncIterator]();
      service.streams += 1;
      return null;
    });
  }

  #handlerOf(service: ClientService, name: string, request: unknown): Handler {
    const handler = service.handlers.get(name);
    if (handler === undefined)
      throw new LogError('unsupported-version', `the server does not know the request ${describeValue(name)}`);
    if (handler.method.role === 'member' && this.#connection.isClientOnly === true)
      throw new LogError('refused', `${name} needs a member's certificate, and this is a client's`);
    if (!handler.method.isRequest(request)) throw invalid(`malformed ${name} request`);
    if (handler.isStream && service.streams >= SERVICE_STREAMS_MAX)
      throw new LogError('overloaded', `the server already has ${SERVICE_STREAMS_MAX} watches and reads`);
    return handler;
  }

  /** Sends the result of `start`, or the next item of the request's stream. */
  async #respond(request: Request, start: (() => unknown) | null): Promise<void> {
    const { id } = request;
    request.isRunning = true;
    try {
      const result = start?.();
      const next = request.items === null ? { done: false, value: await result } : await request.items.next();
      if (this.#requests.get(id) !== request) return;
      request.isRunning = false;
      this.#send(next.done === true ? { kind: 'end', id } : { kind: 'value', id, value: next.value ?? null });
      if (request.items === null || next.done === true) this.#forget(request);
    } catch (error) {
      if (this.#requests.get(id) !== request) return;
      this.#send({ kind: 'error', id, error: toWire(error) });
      this.#cancel(request);
    }
  }

  #forget({ id, items }: Request): void {
    if (this.#requests.delete(id) && items !== null && this.#service !== null) this.#service.streams -= 1;
  }

  #cancel(request: Request): void {
    this.#forget(request);
    request.abort.abort();
    request.items?.return?.().then(undefined, (error: unknown) => {
      this.#host.ports.log.log('warn', "cannot end a client's stream", { reason: String(error) });
    });
  }
}
