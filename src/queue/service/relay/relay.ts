/**
 * Streams from any node to the leader of a partition. A stream opens with a request, carries messages both ways, and ends with a
 * result. All streams between two nodes share one {@link Link} per direction of calling, and end as `unavailable` when it breaks.
 */
import type { NodeId } from '../../../../raft/index.ts';
import type { Partition } from '../../../partition/index.ts';
import type { LogSink } from '../../../platform/ports/index.ts';
import type { PartitionRef } from '../queue-service.ts';
import { queueError } from '../result.ts';
import type { QueueError, Result } from '../result.ts';
import { Link, postReset, RESET } from './link.ts';
import type { EnvelopeHeader, Item, LinkContext, WireItem } from './link.ts';
import { readValues } from '../../../replication/rpc/index.ts';

export interface CallerListener {
  onMessage(message: unknown): void;
  onEnd(result: Result<unknown>): void;
}

export interface CallerStream {
  send(message: unknown): void;
  /** The listener hears nothing more. */
  abort(): void;
}

/** The leader's side. After the stream has ended, both calls do nothing. */
export interface LeaderStream<Sent = unknown> {
  send(message: Sent): void;
  end(result: Result<unknown>): void;
}

export interface LeaderListener<Received = unknown> {
  onMessage(message: Received): void;
  /** The caller gave up or is unreachable. */
  onAbort(): void;
}

export type StreamHandler<Request = never, Received = never, Sent = unknown> = (
  partition: Partition,
  request: Request,
  stream: LeaderStream<Sent>,
) => LeaderListener<Received> | null;

export interface RelayOptions extends Omit<LinkContext, 'loopback'> {
  readonly incarnation: string;
  readonly sink: LogSink;
  readonly partition: (target: PartitionRef) => Partition | null;
}

interface Session<Listener> {
  readonly link: Link;
  readonly streams: Map<number, Listener>;
}

function tooLarge(bytes: number): QueueError {
  const remedy = "connect to the partition's leader, or run `flotilla cluster upgrade`";
  return queueError('too-large', `a message of ${bytes} bytes cannot be relayed below feature level 3: ${remedy}`);
}

export class Relay {
  readonly #options: RelayOptions;
  readonly #context: LinkContext;
  readonly #handlers = new Map<string, StreamHandler>();
  readonly #nodeHandlers = new Map<string, (request: never, stream: LeaderStream) => void>();
  readonly #calling = new Map<NodeId, Session<CallerListener>>();
  readonly #serving = new Map<NodeId, Session<LeaderListener<never> | null>>();
  /** The last session that ended with each node, per role. */
  readonly #ended = { caller: new Map<NodeId, string>(), leader: new Map<NodeId, string>() };
  #nextId = 0;

  constructor(options: RelayOptions) {
    this.#options = options;
    this.#context = { ...options, loopback: (header, items) => this.#receive(options.self, header, items) };
  }

  serve<Request, Received, Sent>(method: string, handler: StreamHandler<Request, Received, Sent>): void {
    this.#handlers.set(method, handler);
  }

  /** A method of the node itself, which ignores the target. */
  serveNode<Request>(method: string, handler: (request: Request, stream: LeaderStream) => void): void {
    this.#nodeHandlers.set(method, handler);
  }

  /** The listener is never called before this returns. */
  open(node: NodeId, method: string, target: PartitionRef, body: unknown, listener: CallerListener): CallerStream {
    const { link, streams } = this.#calling.get(node) ?? this.#call(node);
    const stream = (this.#nextId += 1);
    streams.set(stream, listener);
    link.send({ kind: 'open', stream, method, target, body });
    return {
      send: (message) => link.send({ kind: 'data', stream, body: message }),
      abort: () => {
        if (streams.delete(stream)) link.send({ kind: 'abort', stream });
      },
    };
  }

  onPost(from: NodeId, body: Uint8Array): void {
    const [header, ...items] = readValues(body) ?? [];
    if (typeof header === 'object' && header !== null)
      return this.#receive(from, header as EnvelopeHeader, items as WireItem[]);
    this.#options.sink.log('error', 'malformed queue relay envelope', { peer: from });
    this.onDisconnected(from);
  }

  onConnected(node: NodeId): void {
    for (const role of ['caller', 'leader'] as const) {
      const session = this.#ended[role].get(node);
      if (session !== undefined) postReset(this.#context, node, role, session);
    }
  }

  onDisconnected(node: NodeId): void {
    this.#endCalling(node);
    this.#endServing(node);
  }

  onRoom(node: NodeId): void {
    this.#calling.get(node)?.link.resume();
    this.#serving.get(node)?.link.resume();
  }

  close(): void {
    for (const node of [...this.#calling.keys(), ...this.#serving.keys()]) this.onDisconnected(node);
  }

  #call(node: NodeId): Session<CallerListener> {
    const id = { from: 'caller', session: `${this.#options.incarnation}.${this.#nextId}` } as const;
    const streams = new Map<number, CallerListener>();
    const link: Link = new Link(this.#context, node, id, {
      onBroken: () => this.#endCalling(node),
      onOversized: (stream, bytes) => {
        const listener = streams.get(stream);
        streams.delete(stream);
        link.forget(stream);
        link.send({ kind: 'abort', stream });
        listener?.onEnd(tooLarge(bytes));
      },
    });
    const session = { link, streams };
    this.#calling.set(node, session);
    return session;
  }

  #answer(node: NodeId, session: string): void {
    const streams = new Map<number, LeaderListener<never> | null>();
    const link: Link = new Link(
      this.#context,
      node,
      { from: 'leader', session },
      {
        onBroken: () => this.#endServing(node),
        onOversized: (stream, bytes) => {
          const listener = streams.get(stream);
          streams.delete(stream);
          link.forget(stream);
          link.send({ kind: 'end', stream, result: tooLarge(bytes) });
          listener?.onAbort();
        },
      },
    );
    this.#serving.set(node, { link, streams });
  }

  #endCalling(node: NodeId): void {
    const error = queueError('unavailable', `lost the connection to node ${node}`);
    for (const listener of this.#end(this.#calling, node, 'caller')) listener.onEnd(error);
  }

  #endServing(node: NodeId): void {
    for (const listener of this.#end(this.#serving, node, 'leader')) listener?.onAbort();
  }

  *#end<Listener>(
    sessions: Map<NodeId, Session<Listener>>,
    node: NodeId,
    role: EnvelopeHeader['from'],
  ): Generator<Listener> {
    const session = sessions.get(node);
    if (session === undefined) return;
    sessions.delete(node);
    session.link.close();
    this.#ended[role].set(node, session.link.session);
    postReset(this.#context, node, role, session.link.session);
    // One by one, because a listener may abort another stream.
    for (const [stream, listener] of session.streams) {
      session.streams.delete(stream);
      yield listener;
    }
  }

  #receive(node: NodeId, header: EnvelopeHeader, received: readonly WireItem[]): void {
    if (header.from === 'caller') return this.#receiveFromCaller(node, header, received);
    const session = this.#calling.get(node);
    if (session?.link.session !== header.session) return this.#refuse(node, 'caller', header);
    const items = session.link.accepts(header.sequence) ? session.link.assemble(received) : null;
    if (items === null) return this.#endCalling(node);
    for (const item of items) {
      const listener = session.streams.get(item.stream);
      if (item.kind === 'data') listener?.onMessage(item.body);
      if (item.kind !== 'end') continue;
      session.streams.delete(item.stream);
      listener?.onEnd(item.result);
    }
  }

  #receiveFromCaller(node: NodeId, header: EnvelopeHeader, received: readonly WireItem[]): void {
    if (header.sequence === 0) {
      this.#endServing(node);
      this.#answer(node, header.session);
    }
    const session = this.#serving.get(node);
    if (session?.link.session !== header.session) return this.#refuse(node, 'leader', header);
    const items = session.link.accepts(header.sequence) ? session.link.assemble(received) : null;
    if (items === null) return this.#endServing(node);
    for (const item of items) {
      const listener = session.streams.get(item.stream);
      if (item.kind === 'open') this.#accept(session, item);
      else if (item.kind === 'data') listener?.onMessage(item.body as never);
      else if (session.streams.delete(item.stream)) listener?.onAbort();
    }
  }

  #refuse(node: NodeId, role: EnvelopeHeader['from'], header: EnvelopeHeader): void {
    if (header.sequence !== RESET) postReset(this.#context, node, role, header.session);
  }

  #accept({ link, streams }: Session<LeaderListener<never> | null>, item: Extract<Item, { kind: 'open' }>): void {
    const { stream: id, method, target } = item;
    const { self } = this.#options;
    const stream: LeaderStream = {
      send: (body) => {
        if (streams.has(id)) link.send({ kind: 'data', stream: id, body });
      },
      end: (result) => {
        if (streams.delete(id)) link.send({ kind: 'end', stream: id, result });
      },
    };
    streams.set(id, null);
    const nodeHandler = this.#nodeHandlers.get(method);
    if (nodeHandler !== undefined) return nodeHandler(item.body as never, stream);
    const handler = this.#handlers.get(method);
    if (handler === undefined) return stream.end(queueError('unsupported', `node ${self} does not support ${method}`));
    const partition = this.#options.partition(target);
    if (partition === null || partition.leading === null)
      return stream.end(queueError('unavailable', `node ${self} is not the leader`));
    const listener = handler(partition, item.body as never, stream);
    if (streams.has(id)) streams.set(id, listener);
  }
}
