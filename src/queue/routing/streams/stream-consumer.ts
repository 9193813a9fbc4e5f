/**
 * A consumer of a stream, on the node that its client is connected to. It owns its position, so it continues at a new leader without
 * a gap or a repeat. It buffers nothing: records that arrive after its room has shrunk are asked for again.
 */
import { millis } from '../../../../raft/index.ts';
import { DEFAULT_PRIORITY, DURATION_MAX_MS } from '../../../message/index.ts';
import type { Timer } from '../../../platform/ports/index.ts';
import { Phase } from '../../../replication/rpc/index.ts';
import type { QueueEngine } from '../../engine/index.ts';
import { Attachment, OK, payloadBytes, REQUEST_TIMEOUT_MS, timedOut } from '../../service/index.ts';
import type {
  Congestion,
  Delivery,
  QueueError,
  Result,
  Router,
  Settlement,
  Source,
  SourcedReceipt,
} from '../../service/index.ts';
import type { ConsumeOptions, QueueConsumer, StreamOptions } from '../api.ts';
import { READ_STREAM } from './stream-reader.ts';
import type { Acknowledged, Chunk, Demand } from './stream-reader.ts';

const SETTLED = Promise.resolve(OK);
const DEMAND_MAX = 4096;
const DRAIN_TIMEOUT_MS = millis(3000);

interface Drain {
  /** The end of the stream when the drain began. Infinity until the leader has told it. */
  end: number;
  readonly result: Promise<boolean>;
  readonly finish: (isComplete: boolean) => void;
}

export interface StreamConsumerOptions extends Pick<ConsumeOptions, 'prefetch' | 'credit' | 'onDeliveries'> {
  readonly stream: StreamOptions;
  /** Called whenever the ACLs change. An error ends the consumer. */
  readonly authorize: () => QueueError | null;
  /** Not called before it has started, or after `cancel`. */
  readonly onEnd: (error: QueueError) => void;
  readonly onClosed: () => void;
}

export class StreamConsumer implements QueueConsumer {
  readonly sources: readonly [Source];
  /** Resolves once the leader has turned its start into an offset, or it is closed. */
  readonly started: Promise<void>;
  prefetch: number;
  unacknowledged = 0;
  /** What ended it. That may happen between its start and the code that awaits `started`. */
  failure: QueueError | null = null;
  readonly #router: Router;
  readonly #memory: QueueEngine['memory'];
  readonly #options: StreamConsumerOptions;
  readonly #attachment: Attachment<Demand | Acknowledged, Chunk>;
  readonly #topicId: string;
  readonly #timer: Timer;
  #drain: Drain | null = null;
  #onStarted: () => void = () => undefined;
  /** Null until it has started. */
  #position: number | null = null;
  #credit: number;
  /** The average size of the records that arrived last. */
  #recordBytes = Number.MAX_SAFE_INTEGER;
  /** Not yet reported. */
  #acknowledged = 0;
  /** `waiting`: for a chunk. `due`: the last chunk has not been confirmed. `idle`: it was, without a demand for more. */
  #state: 'opening' | 'waiting' | 'due' | 'idle' | 'closed' = 'opening';

  constructor(
    router: Router,
    memory: QueueEngine['memory'],
    topic: { readonly id: string; readonly name: string },
    options: StreamConsumerOptions,
  ) {
    const { clock } = router.context;
    const { start, filter } = options.stream;
    this.sources = [{ topic: topic.name }];
    this.prefetch = options.prefetch;
    this.#router = router;
    this.#topicId = topic.id;
    this.#memory = memory;
    this.#options = options;
    this.#credit = options.credit ?? Infinity;
    this.started = new Promise((resolve) => {
      this.#onStarted = resolve;
    });
    this.#timer = clock.setTimer(millis(REQUEST_TIMEOUT_MS), () =>
      this.#end(timedOut(REQUEST_TIMEOUT_MS, 'the leader did not respond')),
    );
    this.#attachment = new Attachment(
      router,
      READ_STREAM,
      { topicId: topic.id, partition: 0 },
      {
        request: () => ({ start: this.#position === null || typeof start === 'number' ? start : 'next', filter }),
        onMessage: (chunk) => this.#onChunk(chunk),
        onInterrupted: () => {
          this.#state = 'opening';
        },
        onEnd: (result) => (result.kind === 'error' ? this.#end(result) : this.close()),
      },
    );
  }

  /** Nothing is stored or redelivered. Every kind of settlement only frees a place in the prefetch. */
  settle(_receipt: SourcedReceipt, settlement: Settlement): Promise<Result> {
    if (settlement.kind !== 'renew') this.unacknowledged -= 1;
    if (settlement.kind === 'ack') this.#acknowledged += 1;
    this.#schedule();
    return SETTLED;
  }

  setPrefetch(prefetch: number): void {
    this.prefetch = prefetch;
    this.#schedule();
  }

  setCredit(credit: number, congestion: Congestion = 'none'): void {
    this.#credit = congestion === 'none' ? credit : 0;
    this.#schedule();
  }

  /** A leader is silent while there is nothing to read, so a second reader that starts at the end learns where that is. */
  drain(): Promise<boolean> {
    if (this.#state === 'closed') return Promise.resolve(true);
    if (this.#drain !== null) return this.#drain.result;
    const { promise: result, resolve } = Promise.withResolvers<boolean>();
    const finish = (isComplete: boolean): void => {
      timer.cancel();
      probe.stop();
      this.#drain = null;
      this.#credit = 0;
      resolve(isComplete);
    };
    const drain = (this.#drain = { end: Infinity, result, finish });
    const timer = this.#router.context.clock.setTimer(DRAIN_TIMEOUT_MS, () => finish(false));
    const probe: Attachment<Demand | Acknowledged, Chunk> = new Attachment(
      this.#router,
      READ_STREAM,
      { topicId: this.#topicId, partition: 0 },
      {
        request: () => ({ start: 'next' as const, filter: null }),
        onMessage: ({ next }) => {
          probe.stop();
          drain.end = next;
          this.#schedule();
        },
        onInterrupted: () => undefined,
        onEnd: () => this.#drain === drain && finish(false),
      },
    );
    this.#schedule();
    return result;
  }

  cancel(): Promise<void> {
    this.close();
    return Promise.resolve();
  }

  close(): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    this.#timer.cancel();
    this.#attachment.stop();
    this.#drain?.finish(true);
    this.#onStarted();
    this.#options.onClosed();
  }

  onAcls(): void {
    const denial = this.#options.authorize();
    if (denial !== null) this.#end(denial);
  }

  #end(error: QueueError): void {
    this.failure = error;
    this.close();
    if (this.#position !== null) this.#options.onEnd(error);
  }

  #room(): number {
    return Math.max(0, Math.min(this.#credit, this.prefetch - this.unacknowledged, DEMAND_MAX));
  }

  /** Only the first leader decides where it starts. */
  #onOpened(start: number): void {
    this.#position ??= start;
    this.#state = 'due';
    this.#timer.cancel();
    this.#onStarted();
    this.#schedule();
  }

  #onChunk({ records, next }: Chunk): void {
    if (this.#state === 'opening') return this.#onOpened(next);
    const [source] = this.sources;
    const deliveries = records.slice(0, this.#room()).map(({ offset, timestamp, key, value, headers }): Delivery => ({
      partition: 0,
      offset,
      timestamp,
      key,
      value,
      headers,
      token: 0,
      attempts: 1,
      priority: DEFAULT_PRIORITY,
      lockMs: DURATION_MAX_MS,
      source,
    }));
    this.#position = records[deliveries.length]?.offset ?? next;
    if (records.length > 0)
      this.#recordBytes = 1 + records.reduce((sum, each) => sum + payloadBytes(each), 0) / records.length;
    this.#credit -= deliveries.length;
    this.unacknowledged += deliveries.length;
    this.#state = 'due';
    this.#schedule();
    if (deliveries.length > 0) this.#options.onDeliveries(deliveries);
  }

  #schedule(): void {
    this.#router.context.streams.turn.add(Phase.Consumers, this.#demand);
  }

  readonly #demand = (): void => {
    if (this.#acknowledged > 0) this.#attachment.send({ acknowledged: this.#acknowledged });
    this.#acknowledged = 0;
    if (this.#drain !== null && (this.#room() === 0 || (this.#position ?? -1) >= this.#drain.end))
      this.#drain.finish(true);
    const max = Math.min(this.#room(), Math.max(1, Math.floor(this.#memory.consumerBytesMax / this.#recordBytes)));
    if (this.#position === null || !(this.#state === 'due' || (this.#state === 'idle' && max > 0))) return;
    this.#state = max > 0 ? 'waiting' : 'idle';
    this.#attachment.send({ from: this.#position, max });
  };
}
