/**
 * Keeps streams attached to the current leader of their partition. A stream that ends as `unavailable`, or whose leader changes in
 * the metadata, is opened again: at once at a new leader, with a backoff at the same one.
 */
import { millis } from '../../../../raft/index.ts';
import type { NodeId } from '../../../../raft/index.ts';
import type { MetadataImage } from '../../../cluster/metadata/index.ts';
import type { Hosting, Partition } from '../../../partition/index.ts';
import { retryDelayMs } from '../../../platform/ports/index.ts';
import type { Clock, Timer } from '../../../platform/ports/index.ts';
import type {
  CallerListener,
  CallerStream,
  RequestCheck,
  Served,
  ServerStream,
  StreamMethod,
  Streams,
} from '../../../replication/rpc/index.ts';
import { SetMap } from '../../engine/index.ts';
import type { LeaderCall, LeaderCalls, LeaderHandler, PartitionRef } from '../queue-service.ts';
import { queueError } from '../result.ts';
import type { QueueError, Result } from '../result.ts';
import { Timeouts } from './timeouts.ts';

export const REQUEST_TIMEOUT_MS = 30_000;
const BACKOFF_MIN_MS = 5;
const BACKOFF_MAX_MS = 200;

export const SHUTTING_DOWN = queueError('unavailable', 'the node is shutting down');

export type LeaderMethod<Request, Command = never, Event = never> = StreamMethod<
  Request,
  Result<unknown>,
  Command,
  Event
>;

/** Runs only while this node leads the partition. */
export type StreamHandler<Request, Command, Event> = (
  partition: Partition,
  request: Request,
  stream: ServerStream<Event, Result<unknown>>,
) => Served<Result<unknown>, Command>;

/** None of these is called before `attach` returns. */
export interface AttachmentOwner<Received> {
  /** The opening request of each attempt. It may be asked for before `attach` returns. */
  request(): unknown;
  /** A later attempt has been opened. */
  onReopened?(): void;
  onMessage?(message: Received): void;
  /** The attempt failed, and another will follow. */
  onInterrupted?(error: QueueError): void;
  /** Final. */
  onEnd(result: Result<unknown>): void;
}

interface RouterContext {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly streams: Streams;
  readonly hosting: Pick<Hosting, 'use'>;
  readonly image: () => MetadataImage;
}

export class Attachment<Sent = unknown, Received = unknown> {
  readonly #router: Router;
  readonly #method: LeaderMethod<unknown, Sent, Received>;
  readonly #target: PartitionRef;
  readonly #owner: AttachmentOwner<Received>;
  #stream: CallerStream<Sent> | null = null;
  #retry: Timer | null = null;
  #leader: NodeId | QueueError;
  #failures = 0;

  constructor(
    router: Router,
    method: LeaderMethod<unknown, Sent, Received>,
    target: PartitionRef,
    owner: AttachmentOwner<Received>,
  ) {
    this.#router = router;
    this.#method = method;
    this.#target = target;
    this.#owner = owner;
    this.#leader = router.leaderOf(target);
    router.attachments.add(target.topicId, this);
    if (typeof this.#leader === 'number') this.#open(this.#leader);
    else this.#retryLater(0);
  }

  get isOpen(): boolean {
    return this.#stream !== null;
  }

  /** Dropped unless it is open. */
  send(message: Sent, isUnawaited?: boolean): void {
    this.#stream?.send(message, isUnawaited);
  }

  flush(): void {
    this.#stream?.flush();
  }

  /** The owner hears nothing more. */
  stop(): void {
    this.#router.attachments.delete(this.#target.topicId, this);
    this.#retry?.cancel();
    this.#stream?.abort();
    this.#stream = null;
  }

  finish(result: Result<unknown>): void {
    this.stop();
    this.#owner.onEnd(result);
  }

  onImage(): void {
    const leader = this.#router.leaderOf(this.#target);
    const wasLed = typeof this.#leader === 'number';
    if (leader === this.#leader || (!wasLed && typeof leader !== 'number')) return;
    this.#leader = leader;
    this.#failures = 0;
    this.#interrupt(queueError('unavailable', 'the leader changed'), 0);
  }

  #open(leader: NodeId): void {
    const listener: CallerListener<Received, Result<unknown>> = {
      onMessage: (message) => {
        this.#failures = 0;
        this.#owner.onMessage?.(message);
      },
      onEnd: (result) => this.#onEnd(result),
    };
    this.#stream = this.#router.context.streams.open(
      leader,
      this.#method,
      this.#owner.request(),
      listener,
      this.#target,
    );
  }

  #onEnd(result: Result<unknown>): void {
    if (result.kind === 'ok' || result.code !== 'unavailable' || this.#router.closed) return this.finish(result);
    this.#failures += 1;
    this.#interrupt(result, retryDelayMs(BACKOFF_MIN_MS, BACKOFF_MAX_MS, this.#failures - 1));
  }

  #interrupt(error: QueueError, delayMs: number): void {
    this.#stream?.abort();
    this.#stream = null;
    this.#retryLater(delayMs);
    this.#owner.onInterrupted?.(error);
  }

  #retryLater(delayMs: number): void {
    this.#retry?.cancel();
    this.#retry = this.#router.context.clock.setTimer(millis(delayMs), () => {
      this.#leader = this.#router.leaderOf(this.#target);
      if (typeof this.#leader !== 'number') return this.#onEnd(this.#leader);
      this.#open(this.#leader);
      this.#owner.onReopened?.();
    });
  }
}

export class Router implements LeaderCalls {
  readonly context: RouterContext;
  /** By topic id. */
  readonly attachments = new SetMap<string, Pick<Attachment, 'onImage' | 'finish'>>();
  /** Of {@link REQUEST_TIMEOUT_MS}. */
  readonly timeouts: Timeouts;
  #closed = false;

  constructor(context: RouterContext) {
    this.context = context;
    this.timeouts = new Timeouts(context.clock, REQUEST_TIMEOUT_MS);
  }

  get closed(): boolean {
    return this.#closed;
  }

  leaderOf({ topicId, partition }: PartitionRef): NodeId | QueueError {
    if (this.#closed) return SHUTTING_DOWN;
    const image = this.context.image();
    const topic = image.topicsById.get(topicId);
    if (topic === undefined) return queueError('not-found', 'the topic has been deleted');
    const leader = topic.partitions[partition]?.leader;
    if (leader === undefined) return queueError('not-found', `topic ${topic.name} has no partition ${partition}`);
    if (leader === null) return queueError('unavailable', `partition ${topic.name}-${partition} has no leader`);
    return leader;
  }

  serve<Request, Command, Event>(
    method: LeaderMethod<Request, Command, Event>,
    handler: StreamHandler<Request, Command, Event>,
  ): void {
    const { self, streams, hosting } = this.context;
    streams.serve(method, (request, stream, target) => {
      const { topicId, partition: index } = target as PartitionRef;
      const partition = hosting.use(topicId, index);
      if (partition === null || partition.leading === null)
        return queueError('unavailable', `node ${self} is not the leader`);
      return handler(partition, request, stream);
    });
  }

  define<Request, Response>(
    name: string,
    handler: LeaderHandler<Request, Response>,
    isRequest?: RequestCheck,
    isUnawaited: (request: Request) => boolean = () => false,
  ): LeaderCall<Request, Response> {
    const method: LeaderMethod<Request> = { name, isRequest, isUnawaited };
    this.serve(method, (partition, request) => handler(partition, request));
    return (target, request, timeoutMs, onRepeat) =>
      this.#call(method, target, request, timeoutMs ?? REQUEST_TIMEOUT_MS, onRepeat) as Promise<Result<Response>>;
  }

  onImage(changedTopicIds: readonly string[]): void {
    for (const id of changedTopicIds) for (const attachment of this.attachments.get(id)) attachment.onImage();
  }

  close(): void {
    this.#closed = true;
    for (const id of this.attachments.keys())
      for (const attachment of this.attachments.get(id)) attachment.finish(SHUTTING_DOWN);
    this.context.streams.close();
  }

  #call(
    method: LeaderMethod<unknown>,
    target: PartitionRef,
    request: unknown,
    timeoutMs: number,
    onRepeat: (() => void) | undefined,
  ): Promise<Result<unknown>> {
    return new Promise((resolve) => {
      let reason = 'the leader did not respond';
      const timeOut = (): void => attachment.finish(timedOut(timeoutMs, reason));
      const timer =
        timeoutMs === REQUEST_TIMEOUT_MS
          ? this.timeouts.add(timeOut)
          : this.context.clock.setTimer(millis(timeoutMs), timeOut);
      const attachment = new Attachment(this, method, target, {
        request: () => request,
        onInterrupted: (error) => {
          reason = error.message;
          onRepeat?.();
        },
        onEnd: (result) => {
          timer.cancel();
          resolve(result);
        },
      });
    });
  }
}

export function timedOut(timeoutMs: number, reason: string): QueueError {
  return queueError('unavailable', `timed out after ${timeoutMs} ms: ${reason}`);
}
