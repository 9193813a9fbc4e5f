/** A client's connection to one server. It matches replies to requests, and gives a silent server up. */
import { millis } from '../../../raft/index.ts';
import type { Clock, CloseReason, Connection, Endpoint, Network, Timer } from '../../platform/ports/index.ts';
import { CLIENT_PREFACE } from '../admin/index.ts';
import type { RemoteMethod } from './methods.ts';
import { FrameReader, FrameWriter, isServerFrame, PING_MS, PROTOCOL_VERSION } from './wire.ts';
import type { ClientFrame, Reply, ServerFrame, ServerState } from './wire.ts';

/** Counted in pings and not in time, so that a pause of this process is not blamed on the server. */
const SILENT_PINGS_MAX = 6;
const NO_GREETING =
  'closed the connection without a response; check that both sides use TLS or neither, tls.clients, and the release of the server';

export type LinkReply<Value> = Reply<Value> | { readonly kind: 'lost'; readonly reason: string };

export interface LinkOwner {
  readonly clock: Clock;
  readonly network: Network;
  readonly name: string;
  onState(link: Link, state: ServerState): void;
  /** `isFinal`: another attempt would fail in the same way. */
  onClose(link: Link, reason: string, isFinal: boolean): void;
}

export class Link {
  readonly server: Endpoint;
  /** Null until the server has responded. */
  state: ServerState | null = null;
  isClosed = false;
  readonly #owner: LinkOwner;
  readonly #reader = new FrameReader<ServerFrame>(isServerFrame);
  readonly #waiting = new Map<number, (reply: LinkReply<never>) => void>();
  readonly #dial: { cancel(): void };
  #connection: Connection | null = null;
  #writer: FrameWriter<ClientFrame> | null = null;
  #timer: Timer;
  #silentPings = 0;
  #lastId = 0;

  constructor(owner: LinkOwner, server: Endpoint) {
    this.#owner = owner;
    this.server = server;
    this.#timer = owner.clock.setTimer(millis(PING_MS), () => this.#ping());
    const onClose = (reason: CloseReason, tlsFailure?: string): void => {
      if (tlsFailure !== undefined) this.close(`TLS failed: ${tlsFailure}`, this.state === null);
      else if (this.#connection === null) this.close(`cannot connect (${reason})`);
      else this.close(this.state === null ? NO_GREETING : `the connection was lost (${reason})`);
    };
    this.#dial = owner.network.connect(
      server.host,
      server.port,
      (connection) => {
        this.#connection = connection;
        this.#writer = new FrameWriter(connection, owner.clock);
        connection.write([Buffer.from(CLIENT_PREFACE)]);
        this.#writer.send({ kind: 'hello', version: PROTOCOL_VERSION, name: owner.name });
        return { onData: (chunk) => this.#onData(chunk), onDrain: () => undefined, onClose };
      },
      onClose,
    );
  }

  /** The link is open. `onReply` is called once, unless the returned id is cancelled. */
  call<Request, Response>(
    { name }: RemoteMethod<Request, Response>,
    request: Request,
    onReply: (reply: LinkReply<Response>) => void,
  ): number {
    const id = (this.#lastId += 1);
    this.#waiting.set(id, onReply);
    this.#writer?.send({ kind: 'call', id, method: name, request: request ?? null });
    return id;
  }

  next(id: number, onReply: (reply: LinkReply<never>) => void): void {
    this.#waiting.set(id, onReply);
    this.#writer?.send({ kind: 'next', id });
  }

  cancel(id: number): void {
    this.#waiting.delete(id);
    if (!this.isClosed) this.#writer?.send({ kind: 'cancel', id });
  }

  close(reason: string, isFinal = false): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#timer.cancel();
    if (this.#connection === null) this.#dial.cancel();
    else this.#connection.destroy();
    this.#owner.onClose(this, reason, isFinal);
    for (const onReply of this.#waiting.values()) onReply({ kind: 'lost', reason });
    this.#waiting.clear();
  }

  #ping(): void {
    // Connecting has the network's own timeout.
    if (this.#connection !== null) this.#silentPings += 1;
    if (this.#silentPings > SILENT_PINGS_MAX) return this.close(`no response for ${SILENT_PINGS_MAX * PING_MS} ms`);
    this.#writer?.send({ kind: 'ping' });
    this.#timer = this.#owner.clock.setTimer(millis(PING_MS), () => this.#ping());
  }

  #onData(chunk: Buffer): void {
    this.#silentPings = 0;
    this.#reader.push(chunk);
    while (!this.isClosed) {
      const frame = this.#reader.next();
      if (frame === null) return;
      if (typeof frame === 'string') this.close(`not a response of an embedded log (${frame})`, this.state === null);
      else if (frame.kind === 'refusal') this.close(frame.reason, frame.isFinal);
      else if (frame.kind === 'state') {
        this.state = frame.state;
        // The server's maxEntryBytes bounds each result.
        this.#reader.bytesMax = Infinity;
        this.#owner.onState(this, frame.state);
      } else {
        const onReply = this.#waiting.get(frame.id);
        this.#waiting.delete(frame.id);
        onReply?.(frame as Reply<never>);
      }
    }
  }
}
