/**
 * Streams between nodes. All streams that one node opens to another share a {@link Session}, and end as `unavailable` when it breaks.
 *
 * If a value from another node makes a handler or a listener throw, only its stream ends. A failed assertion ends the process, and
 * so does any error on a stream of the own node, where the input cannot be to blame.
 */
import { AssertionError, millis } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import { limitedLog } from '../../platform/ports/index.ts';
import type { LogSink, Ports } from '../../platform/ports/index.ts';
import type { PeerIdentity, PeerTransport } from '../peer/index.ts';
import { EndOfTurn } from './end-of-turn.ts';
import { decodeEnvelope, RESET } from './envelope.ts';
import type { EnvelopeHeader, Item, Role, WireItem } from './envelope.ts';
import { decoded } from './method.ts';
import { messageOf, rpcError } from './result.ts';
import { channelOf, headerOf, Session } from './session.ts';
import type { SessionContext } from './session.ts';
import type {
  CallerListener,
  CallerStream,
  Served,
  ServerStream,
  StreamError,
  StreamMethod,
  StreamResult,
} from './stream.ts';
import { encodeValue } from './value-codec.ts';

export interface RpcOptions {
  readonly self: Pick<PeerIdentity, 'node' | 'incarnation'>;
  readonly ports: Pick<Ports, 'clock' | 'log'>;
  readonly transport: PeerTransport;
  /** Added to the timeouts of methods and of calls on streams: see `linkAllowance`. Default: 0. */
  readonly allowanceMs?: number;
  /** See `SessionContext`. Default: no limit. */
  readonly largeItemBytes?: number | undefined;
  /** Why this node does not serve the method at present; null if it does. */
  readonly refusalOf?: (method: string) => string | null;
}

/** A request has the type that its method declares. */
interface Handler<Request = unknown> {
  serve(request: Request, stream: ServerStream, target: unknown): Served<StreamResult, never>;
  isUnawaited(request: Request): boolean;
}

const ABORTED = rpcError('unavailable', 'the stream was aborted');
const ROLES = ['caller', 'leader'] as const;
/** What released nodes send for a method that has no target. */
const NO_TARGET = { topicId: '', partition: 0 };
/** No release serves it, so each refuses it at once, behind all that it has queued for the caller. */
const PING: StreamMethod<null, StreamResult> = { name: 'stream.ping' };

export class Streams {
  readonly turn: EndOfTurn;
  readonly allowanceMs: number;
  readonly #options: RpcOptions;
  readonly #context: SessionContext;
  readonly #log: Pick<LogSink, 'log'>;
  readonly #handlers: Map<string, Handler>;
  /** Transfers have sessions of their own, so that relayed messages do not wait for them. Null in that instance. */
  readonly #copies: Streams | null;
  /** By the role of this node. */
  readonly #sessions = { caller: new Map<NodeId, Session>(), leader: new Map<NodeId, Session>() };
  /** The id of the last session that ended with each node. */
  readonly #ended = { caller: new Map<NodeId, string>(), leader: new Map<NodeId, string>() };
  #lastId = 0;

  /** @param main set for the instance that carries its transfers */
  constructor(options: RpcOptions, main?: Streams) {
    const { self, ports, transport } = options;
    this.#options = options;
    this.allowanceMs = options.allowanceMs ?? 0;
    this.#log = limitedLog(ports.log, ports.clock);
    this.turn = main?.turn ?? new EndOfTurn(ports.clock);
    this.#handlers = main === undefined ? new Map<string, Handler>() : main.#handlers;
    this.#copies = main === undefined ? new Streams(options, this) : null;
    this.#context = {
      self: self.node,
      transport,
      turn: this.turn,
      isCopy: main !== undefined,
      largeItemBytes: options.largeItemBytes ?? Infinity,
      loopback: (header, items) => this.#receive(self.node, header, items),
      onBroken: ({ node, role }) => this.#end(node, role),
    };
    transport.onRoom((node) => {
      for (const role of ROLES) this.#sessions[role].get(node)?.resume();
    });
  }

  serve<Request, End extends StreamResult, Command, Event>(
    { name, isRequest, isUnawaited }: StreamMethod<Request, End, Command, Event>,
    handler: (request: Request, stream: ServerStream<Event, End>, target: unknown) => Served<NoInfer<End>, Command>,
  ): void {
    const typed: Handler<Request> = {
      serve: (request, stream, target) =>
        isRequest?.(request) === false
          ? rpcError('invalid', `malformed ${name} request`)
          : handler(request, stream, target),
      isUnawaited: (request) => isUnawaited?.(request) === true,
    };
    this.#handlers.set(name, typed);
  }

  /** The listener is never called before this returns. `target` tells the handler what on its node the stream is for. */
  open<Request, End extends StreamResult, Command, Event>(
    node: NodeId,
    { name, isUnawaited }: StreamMethod<Request, End, Command, Event>,
    request: Request,
    listener: CallerListener<Event, End>,
    target: unknown = NO_TARGET,
  ): CallerStream<Command> {
    const session =
      this.#sessions.caller.get(node) ??
      this.#begin(node, 'caller', `${this.#options.self.incarnation}.${this.#lastId}`);
    const stream = (this.#lastId += 1);
    session.streams.set(stream, listener);
    session.send({ kind: 'open', stream, method: name, target, body: request }, isUnawaited?.(request));
    return {
      send: (body, isLate) => session.send({ kind: 'data', stream, body }, isLate),
      flush: () => session.resume(),
      abort: () => {
        if (session.streams.delete(stream)) session.send({ kind: 'abort', stream });
      },
    };
  }

  /** A stream without messages: a call that cannot delay the control lane. A timeout ends it as `unavailable`. */
  call<Request, End extends StreamResult>(
    node: NodeId,
    method: StreamMethod<Request, End>,
    request: Request,
    nearbyMs: number,
  ): Promise<End | StreamError> {
    const timeoutMs = nearbyMs + this.allowanceMs;
    return new Promise((resolve) => {
      const timer = this.#options.ports.clock.setTimer(millis(timeoutMs), () => {
        stream.abort();
        resolve(rpcError('unavailable', `timed out after ${timeoutMs} ms: node ${node} did not respond`));
      });
      const stream = this.open(node, method, request, {
        onEnd: (result) => {
          timer.cancel();
          resolve(result);
        },
      });
    });
  }

  /**
   * A {@link call} with a large response. The timeout does not count the time that request and response spend on a slow link: a
   * retry would only queue a second copy. A ping follows the request after half of it, and another follows the response at its end.
   */
  transfer<Request, End extends StreamResult>(
    node: NodeId,
    method: StreamMethod<Request, End>,
    request: Request,
    nearbyMs: number,
  ): Promise<End | StreamError> {
    const timeoutMs = nearbyMs + this.allowanceMs;
    const { ports, transport } = this.#options;
    if (this.#copies !== null) return this.#copies.transfer(node, method, request, nearbyMs);
    const half = millis(timeoutMs / 2);
    return new Promise((resolve) => {
      let ping: CallerStream<never> | null = null;
      let hasArrived = false;
      const finish = (result: End | StreamError): void => {
        timer.cancel();
        ping?.abort();
        stream.abort();
        resolve(result);
      };
      const timeOut = (): void =>
        finish(rpcError('unavailable', `timed out after ${timeoutMs} ms: node ${node} did not respond`));
      const onPong = (): void => {
        if (hasArrived) return timeOut();
        hasArrived = true;
        ping = null;
        timer.cancel();
        timer = ports.clock.setTimer(half, onLate);
      };
      const onLate = (): void => {
        if (ping !== null && (transport.status(node)?.dataSilentMs ?? half) >= half) return timeOut();
        ping ??= this.open(node, PING, null, { onEnd: onPong });
        timer = ports.clock.setTimer(half, onLate);
      };
      let timer = ports.clock.setTimer(half, onLate);
      const stream = this.open(node, method, request, { onEnd: finish });
    });
  }

  onPost(from: NodeId, body: Uint8Array): void {
    const envelope = decoded('envelope', () => decodeEnvelope(body));
    if (envelope.kind === 'ok') {
      const { header, items } = envelope.value;
      return ((header.isCopy === true ? this.#copies : null) ?? this).#receive(from, header, items);
    }
    this.#options.ports.log.log('error', 'malformed queue relay envelope', { peer: from, reason: envelope.message });
    this.onDisconnected(from);
  }

  onConnected(node: NodeId): void {
    this.#copies?.onConnected(node);
    for (const role of ROLES) {
      const session = this.#ended[role].get(node);
      if (session !== undefined) this.#postReset(node, role, session);
    }
  }

  onDisconnected(node: NodeId): void {
    for (const role of ROLES) this.#end(node, role);
    this.#copies?.onDisconnected(node);
  }

  close(): void {
    for (const node of [...this.#sessions.caller.keys(), ...this.#sessions.leader.keys()]) this.onDisconnected(node);
    this.#copies?.close();
  }

  #begin(node: NodeId, role: Role, id: string): Session {
    this.#end(node, role);
    const session = new Session(this.#context, node, role, id);
    this.#sessions[role].set(node, session);
    return session;
  }

  #end(node: NodeId, role: Role): void {
    const session = this.#sessions[role].get(node);
    if (session === undefined) return;
    this.#sessions[role].delete(node);
    this.#ended[role].set(node, session.id);
    this.#postReset(node, role, session.id);
    session.close();
  }

  #postReset(node: NodeId, from: Role, session: string): void {
    const header = headerOf(this.#context, from, session, RESET);
    this.#options.transport.post(node, encodeValue(header), channelOf(this.#context, from));
  }

  #receive(node: NodeId, { from, session: id, sequence }: EnvelopeHeader, received: readonly WireItem[]): void {
    const role = from === 'caller' ? 'leader' : 'caller';
    const session = role === 'leader' && sequence === 0 ? this.#begin(node, role, id) : this.#sessions[role].get(node);
    if (session?.id !== id) return sequence === RESET ? undefined : this.#postReset(node, role, id);
    const items = session.receive(sequence, received);
    if (items === null) return this.#end(node, role);
    for (const item of items) {
      try {
        if (item.kind === 'data') session.streams.get(item.stream)?.onMessage?.(item.body);
        else if (item.kind === 'open') this.#accept(session, item);
        else session.finish(item.stream, item.kind === 'end' ? item.result : ABORTED);
      } catch (error) {
        this.#onThrow(session, item.stream, error);
      }
    }
  }

  #accept(session: Session, { stream: id, method, target, body }: Extract<Item, { kind: 'open' }>): void {
    const { streams } = session;
    const handler = this.#handlers.get(method);
    const stream: ServerStream = {
      send: (event) => {
        if (streams.has(id)) session.send({ kind: 'data', stream: id, body: event });
      },
      end: (result) => {
        const isUnawaited = result.kind === 'ok' && handler?.isUnawaited(body);
        if (streams.delete(id)) session.send({ kind: 'end', stream: id, result }, isUnawaited);
      },
      isClogged: (isSmall) => session.isClogged(isSmall === true ? id : null),
      afterSent: (callback, isSmall) => session.afterSent(isSmall === true ? id : null, callback),
      onThrow: (error) => this.#onThrow(session, id, error),
    };
    streams.set(id, null);
    const refusal = handler === undefined ? null : (this.#options.refusalOf?.(method) ?? null);
    if (refusal !== null) return stream.end(rpcError('unavailable', refusal));
    const served =
      handler?.serve(body, stream, target) ??
      rpcError('unsupported', `node ${this.#context.self} does not support ${method}`);
    if (served instanceof Promise) void served.then(stream.end, stream.onThrow);
    else if (!('onAbort' in served)) stream.end(served);
    else if (streams.has(id)) streams.set(id, served);
  }

  #onThrow(session: Session, stream: number, error: unknown): void {
    const { self } = this.#context;
    if (error instanceof AssertionError || session.node === self) throw error;
    const reason = error instanceof Error ? (error.stack ?? error.message) : String(error);
    this.#log.log('error', 'cannot process a stream message', { peer: session.node, reason });
    session.fail(stream, rpcError('unavailable', `node ${self} cannot process a message: ${messageOf(error)}`));
  }
}
