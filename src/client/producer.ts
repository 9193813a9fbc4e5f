/**
 * A producer: records in, acknowledgements out; batching, retries, and no duplicates when idempotent.
 *
 * ```
 *  send ─▶ partition queues ──pump (once a turn, or after linger)──▶ one request per leader ─▶ answers per partition
 *              ▲                                                                                │ retriable
 *              └── recover: wait, refresh metadata, send again in order ◀───────────────────────┘
 * ```
 *
 * An idempotent producer numbers its records; the brokers recognize repetitions and gaps. When a batch that may have been
 * written is given up, its numbers are lost: all that was sent after it fails too (nobody knows what became of it; answers
 * that still come say nothing any more), and the rest goes on under a new identity. When the log has lost acknowledged batches, the
 * leader refuses the next one for its numbers. That batch and those behind it are sent again under a new identity.
 *
 * With strict timeouts, a record whose acknowledgement would come too late is withheld. It has no number yet, so it leaves no gap.
 */
import { millis } from '../../raft/index.ts';
import type { Timer } from '../platform/ports/index.ts';
import { API_TABLE, errorCode } from '../kafka-wire/index.ts';
import { KeyPlacement, lacksEarlierBatch, partitionKey, readBatchFit } from '../message/index.ts';
import type { BatchFit, Placement } from '../message/index.ts';
import { ClientError, lacksMemory, refusal } from './client-error.ts';
import { Deadlines } from './deadlines.ts';
import type { KafkaClient } from './kafka-client.ts';
import { Partitioner } from './partitioner.ts';
import { answersTo, produceRequest, remainingMs, silenceMax } from './produce-request.ts';
import type { PartitionAnswer, Sent } from './produce-request.ts';
import { PartitionQueue, recordBytes, recordSize } from './producer-batch.ts';
import type { Delivered, Delivery, ProducerBatch, ProducerIdentity } from './producer-batch.ts';
import type { Codec } from './producer-codecs.ts';
import { SendWindow } from './send-window.ts';
import { TopicSearch } from './topic-search.ts';

export interface ProducerOptions {
  /** 0: nobody answers; 1: the leader has it; 'all': every in-sync replica has it. Default 'all'. */
  readonly acks?: 0 | 1 | 'all';
  /** Default: true with acks 'all'. */
  readonly idempotent?: boolean;
  /** Wait for more records before sending; default 0: what comes in one turn goes together. */
  readonly lingerMs?: number;
  readonly batchBytesMax?: number;
  /** When a batch is too large, exceeds a queue's limit or has an invalid record, fail only the records at fault. Needs `idempotent`. */
  readonly splitsBatches?: boolean;
  /** Batches per partition on the way; at most 5 when idempotent. */
  readonly inflightMax?: number;
  /** A record fails when it is not acknowledged after this; default 120,000. */
  readonly deliveryTimeoutMs?: number;
  /** How long brokers may wait for replicas, and the client for the answer; default: the client's request timeout. */
  readonly requestTimeoutMs?: number;
  /** Bytes held before {@link Producer.room} makes wait. */
  readonly bufferBytesMax?: number;
  /** Let an unknown topic be created by asking for it; default false. */
  readonly createTopics?: boolean;
}

export interface OutgoingRecord {
  readonly topic: string;
  /** Absent: by key, or sticky without one. */
  readonly partition?: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers?: readonly { readonly key: string; readonly value: Uint8Array | null }[];
  /** Milliseconds since 1970; default: now. */
  readonly timestamp?: number;
  /** Only {@link Producer} compresses. */
  readonly compression?: Codec;
}

const WINDOW = 5;
/** How long an acknowledgement shows that the leader knows this producer. A client is not told when producers expire. */
const KNOWN_MS = 1000;
/**
 * While later records wait, one needs so many times its partition's latency, and so many times an overloaded node's wait, which varies
 * more. Nothing needs more than a share of the timeout.
 */
const NEEDED = { latencies: 1.5, waits: 3, shareMax: 0.9 };
const NO_HEADERS: NonNullable<OutgoingRecord['headers']> = [];
const DUPLICATE = errorCode('DUPLICATE_SEQUENCE_NUMBER');
const QUEUE_FULL = errorCode('POLICY_VIOLATION');
const TOO_LARGE: readonly number[] = [errorCode('MESSAGE_TOO_LARGE'), errorCode('RECORD_LIST_TOO_LARGE')];
const SEQUENCE_FAULTS: readonly number[] = [
  errorCode('OUT_OF_ORDER_SEQUENCE_NUMBER'),
  errorCode('UNKNOWN_PRODUCER_ID'),
];

/** An ordered queue has more partitions than a record's key was placed among. The record is placed again, and no caller sees this. */
class StaleCount extends ClientError {
  readonly count: number;

  constructor(count: number, { message }: ClientError) {
    super('refused', message);
    this.count = count;
  }
}

/** A record on its way into a partition's queue. */
interface Unplaced {
  readonly record: OutgoingRecord;
  readonly size: number;
  readonly deadline: number;
  readonly delivered: Delivered;
  /** Null until it is placed. */
  queue: PartitionQueue | null;
}

interface Refused {
  readonly answer: PartitionAnswer;
  readonly fit: BatchFit | null;
  readonly error: ClientError;
}

/** A batch can lose its numbers after an attempt, for example when the client moves to another cluster. */
const wasSent = ({ leader }: ProducerBatch): boolean => leader !== null;

/** Fails the records at fault, or divides the batch to find them. False if the refusal is not about single records. */
function split(queue: PartitionQueue, batch: ProducerBatch, { answer, fit, error }: Refused): boolean {
  const { length } = batch.records;
  const isTooLarge = TOO_LARGE.includes(answer.errorCode);
  if (length > 1 && (isTooLarge || (fit?.fits === true && fit.count < length))) {
    queue.fail(batch, error);
    if (fit === null) queue.halve(batch);
    else queue.split(batch, fit.count);
    return true;
  }
  const listed = new Set(answer.recordErrors.map(({ batchIndex }) => batchIndex).filter((index) => index < length));
  // A batch with an invalid record was never appended; any other refusal can follow an attempt that succeeded.
  if (listed.size === 0 && (batch.inDoubt || !(isTooLarge || answer.errorCode === QUEUE_FULL))) return false;
  queue.refuse(batch, (index) => (listed.size > 0 ? listed.has(index) : index < (fit?.count ?? length)), error);
  return true;
}

/** Hands back the records that were placed by key. The leader checks for duplicates first, so no batch from this one on is stored. */
function withdraw(queue: PartitionQueue, batch: ProducerBatch, error: StaleCount): void {
  queue.renumber(batch, error, true);
  queue.refuse(batch, (index) => (batch.records[index]?.record.placedAmong ?? 0) > 0, error);
}

export class Producer {
  readonly #client: KafkaClient;
  readonly #options: Required<ProducerOptions>;
  readonly #partitioner: Partitioner;
  readonly #placement = new KeyPlacement<Unplaced>((placement, count) => this.#placeByKey(placement, count));
  readonly #queues = new Set<PartitionQueue>();
  readonly #search: TopicSearch;
  readonly #deadlines: Deadlines;
  readonly #isStrict: boolean;
  readonly #waiters: (() => void)[] = [];
  /** Nodes that were sent records since the last flush and answer nothing (acks=0). */
  readonly #told = new Set<number>();
  /** The same queues by topic and partition, so that a record's lookup builds no name. */
  readonly #byTopic = new Map<string, PartitionQueue[]>();
  /** By node. Only strict timeouts close them. */
  readonly #windows = new Map<number, SendWindow>();
  /** How many partitions with records each node leads. Counted once for each pump, if a window is closed. */
  #busyPartitions: ReadonlyMap<number | undefined, readonly PartitionQueue[]> | null = null;
  /** Topics with records from before a move, which the new cluster may have to create. */
  readonly #movedTopics = new Set<string>();
  #identity: ProducerIdentity | null = null;
  #identifying = false;
  /** The client's moves when the batches were numbered. */
  #moves: number;
  #bufferedBytes = 0;
  #unsettled = 0;
  #pumping = false;
  #linger: Timer | null = null;
  #closed: ClientError | null = null;
  #aborted: ClientError | null = null;
  readonly #forget: () => void;

  constructor(client: KafkaClient, options: ProducerOptions = {}) {
    const acks = options.acks ?? 'all';
    const idempotent = options.idempotent ?? acks === 'all';
    this.#client = client;
    this.#moves = client.moves;
    this.#partitioner = new Partitioner(client.ports.random.fork('partitioner'));
    this.#options = {
      acks,
      idempotent,
      lingerMs: options.lingerMs ?? 0,
      batchBytesMax: options.batchBytesMax ?? 1 << 18,
      splitsBatches: idempotent && options.splitsBatches === true,
      inflightMax: Math.min(options.inflightMax ?? WINDOW, idempotent ? WINDOW : 1000),
      deliveryTimeoutMs: options.deliveryTimeoutMs ?? 120_000,
      requestTimeoutMs: options.requestTimeoutMs ?? client.requestTimeoutMs,
      bufferBytesMax: options.bufferBytesMax ?? 32 << 20,
      createTopics: options.createTopics ?? false,
    };
    this.#search = new TopicSearch(client, this.#options.createTopics);
    this.#isStrict = client.strictTimeoutMs !== Infinity;
    this.#deadlines = new Deadlines(client.ports.clock, this.#isStrict ? this.#options.deliveryTimeoutMs : Infinity);
    this.#forget = client.onClose(() => this.#end(new ClientError('closed', 'the client was closed')));
  }

  /** Records that are neither acknowledged nor failed. */
  get unsettled(): number {
    return this.#unsettled;
  }

  /** Rejects with {@link ClientError} when the record is given up; then nobody knows whether it was written unless `refused`. */
  send(record: OutgoingRecord): Promise<Delivery> {
    return new Promise((resolve, reject) => {
      this.push(record, (result) => (result instanceof ClientError ? reject(result) : resolve(result)));
    });
  }

  /** As {@link send}, with a callback: for streams of many records. */
  push(record: OutgoingRecord, delivered: Delivered): void {
    if (this.#closed !== null) return delivered(this.#closed);
    this.#unsettled += 1;
    const size = recordSize(record);
    this.#bufferedBytes += size;
    const settled: Delivered = (result) => {
      if (!this.#deadlines.end(pending)) return;
      this.#unsettled -= 1;
      this.#bufferedBytes -= size;
      delivered(result);
      this.#wake();
    };
    const { topic } = record;
    const now = this.#client.ports.clock.now();
    const deadline = now + this.#options.deliveryTimeoutMs;
    const unplaced: Unplaced = { record, size, deadline, delivered: settled, queue: null };
    const pending = this.#deadlines.start(() => {
      const error = this.#search.lastError(topic);
      if (error === undefined && unplaced.queue !== null) this.#expireUnsent(unplaced.queue, deadline);
      settled(error ?? this.#timedOut(unplaced.queue));
    }, now);
    if (this.#search.isOver(topic, record.partition ?? 0)) this.#place(unplaced);
    else this.#search.wait(topic, { deadline, place: () => this.#place(unplaced), failed: settled });
  }

  /** Resolves when fewer bytes than the buffer's bound wait. */
  async room(): Promise<void> {
    while (this.#bufferedBytes >= this.#options.bufferBytesMax) await this.#change();
  }

  /** Resolves when every record given so far is acknowledged or failed; with acks=0, when the brokers have read them. */
  async flush(): Promise<void> {
    this.#schedule(true);
    while (this.#unsettled > 0) await this.#change();
    const told = [...this.#told];
    this.#told.clear();
    // A broker answers one connection in order: this answer comes behind all that gets none.
    const api = API_TABLE.apiVersions.schema;
    const body = { clientSoftwareName: '', clientSoftwareVersion: '' };
    await Promise.allSettled(told.map((node) => this.#client.on(node, api, body, this.#options.requestTimeoutMs)));
  }

  /** Flushes, then refuses further records. */
  async close(): Promise<void> {
    await this.flush();
    this.#end(new ClientError('closed', 'the producer was closed'));
  }

  /** Sends nothing more. Requests in flight still complete; all other records fail with `error`. */
  abort(error: ClientError): void {
    this.#aborted ??= error;
    this.#schedule(true);
  }

  #failUnsent(error: ClientError): void {
    for (const queue of this.#queues.values())
      if (queue.inflight === 0) for (const batch of queue.drop(true)) queue.settle(batch, error);
  }

  #change(): Promise<void> {
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  #wake(): void {
    if (this.#waiters.length > 0) for (const waiter of this.#waiters.splice(0)) waiter();
  }

  #end(error: ClientError): void {
    if (this.#closed !== null) return;
    this.#closed = error;
    this.#linger?.cancel();
    this.#forget();
    for (const queue of this.#queues.values()) for (const batch of queue.drop(true)) queue.settle(batch, error);
    this.#wake();
  }

  /**
   * A record is placed again only if an ordered queue has grown. If its topic is recreated without that partition, it times out: a
   * lagging node can report the old topic, so sending it elsewhere could store it twice.
   */
  #place(unplaced: Unplaced): void {
    const { record, size, delivered } = unplaced;
    const { topic } = record;
    const known = this.#client.metadata.topics.get(topic);
    const count = known?.partitions.length ?? 0;
    if (known === undefined || (record.partition ?? 0) >= count)
      return delivered(
        this.#closed ?? refusal(3, `partition ${record.partition ?? 0} of topic ${topic}, which has ${count}`),
      );
    const key = record.partition === undefined ? partitionKey(record) : null;
    // With acks=0, no refusal would arrive.
    if (key === null || this.#options.acks === 0)
      return this.#enqueue(
        unplaced,
        record.partition ?? this.#partitioner.choose(topic, count, key, size),
        0,
        delivered,
      );
    // A restored topic has its former id, but may have fewer partitions.
    this.#placement.send(`${topic} ${known.id} ${this.#client.moves}`, count, unplaced);
  }

  #placeByKey(placement: Placement<Unplaced>, count: number): void {
    const unplaced = placement.message;
    const { record, size, deadline } = unplaced;
    const settled: Delivered = (result) => {
      if (result instanceof StaleCount) return this.#placement.settle(placement, result.count);
      this.#placement.settle(placement, null);
      placement.message.delivered(result);
    };
    if (this.#isStrict && deadline <= this.#client.ports.clock.now()) return settled(this.#timedOut(unplaced.queue));
    this.#enqueue(unplaced, this.#partitioner.choose(record.topic, count, partitionKey(record), size), count, settled);
  }

  #enqueue(unplaced: Unplaced, index: number, placedAmong: number, delivered: Delivered): void {
    if (this.#closed !== null) return delivered(this.#closed);
    const { record, size, deadline } = unplaced;
    const queue = (unplaced.queue = this.#queueOf(record.topic, index));
    const { key, value, headers = NO_HEADERS, timestamp = this.#client.ports.clock.wallNow() } = record;
    const stamped = { key, value, headers, timestamp, placedAmong };
    queue.compressWith(record.compression ?? 'none');
    this.#schedule(queue.push(stamped, size, deadline, this.#options.batchBytesMax, delivered));
  }

  #queueOf(topic: string, index: number): PartitionQueue {
    const queues = this.#byTopic.get(topic) ?? [];
    const known = queues[index];
    if (known !== undefined) return known;
    const queue = new PartitionQueue(topic, index);
    queues[index] = queue;
    this.#byTopic.set(topic, queues);
    this.#queues.add(queue);
    return queue;
  }

  /** Sends at the end of this turn, or after the linger. */
  #schedule(now: boolean): void {
    const { clock } = this.#client.ports;
    if (this.#pumping) return;
    if (now || this.#options.lingerMs === 0) {
      this.#linger?.cancel();
      this.#linger = null;
      this.#pumping = true;
      clock.defer(() => {
        this.#pumping = false;
        this.#pump();
      });
    } else
      this.#linger ??= clock.setTimer(millis(this.#options.lingerMs), () => {
        this.#linger = null;
        this.#schedule(true);
      });
  }

  #pump(): void {
    if (this.#closed !== null) return;
    if (this.#aborted !== null) return this.#failUnsent(this.#aborted);
    const now = this.#client.ports.clock.now();
    // A record that has timed out must not be sent for the first time.
    if (this.#isStrict) for (const queue of this.#queues.values()) this.#expireUnsent(queue, now);
    if (this.#moves !== this.#client.moves && !this.#forgetCluster()) return;
    if (this.#options.idempotent && this.#identity === null) return this.#identify();
    this.#busyPartitions = null;
    for (const window of this.#windows.values()) window.isLimiting = false;
    for (;;) {
      const byLeader = new Map<number, Sent[]>();
      for (const queue of this.#queues.values()) {
        if (queue.recovering) continue;
        if (queue.drained) {
          // The last one in flight may have been acknowledged while one before it waits to be sent again.
          this.#recover(queue);
          continue;
        }
        if (!queue.ready) continue;
        const known = this.#client.leaderOf(queue.topic, queue.index);
        if (known === null) {
          if (queue.inflight === 0) this.#recover(queue);
          continue;
        }
        const batch = this.#take(queue, known.leader, now);
        if (batch === null) continue;
        byLeader.getOrInsert(known.leader, []).push({ queue, batch });
      }
      if (byLeader.size === 0) return;
      for (const [node, sent] of byLeader) this.#send(node, sent, now);
    }
  }

  #take(queue: PartitionQueue, leader: number, now: number): ProducerBatch | null {
    const { splitsBatches } = this.#options;
    // A leader takes any sequence number from a producer that it does not know, so a later batch could overtake a refused one.
    const isKnown = queue.acknowledgedAs === this.#identity && now - queue.acknowledgedAt < KNOWN_MS;
    const inflightMax = splitsBatches && !isKnown ? 1 : this.#options.inflightMax;
    const window = this.#windowOf(leader);
    const room = window.isOpen ? Infinity : window.room(queue.inflightBytes, this.#busyPartitionsOf(leader));
    if (room <= 0 || !queue.hasRoom(inflightMax)) {
      window.isLimiting ||= queue.deadlineBehindNext(room) > -Infinity && !window.isOpen;
      return null;
    }
    if (this.#isStrict) this.#withhold(queue, room, window.expectedMs, now);
    if (!window.isOpen && queue.limitNext(room)) window.isLimiting = true;
    const batch = queue.take(leader, inflightMax, this.#identity);
    if (batch === null) return null;
    batch.sentAt = Math.min(batch.sentAt, now);
    window.add(recordBytes(batch));
    return batch;
  }

  #windowOf(node: number): SendWindow {
    const { deliveryTimeoutMs, requestTimeoutMs } = this.#options;
    return (
      this.#windows.get(node) ?? this.#windows.getOrInsert(node, new SendWindow(deliveryTimeoutMs, requestTimeoutMs))
    );
  }

  #busyPartitionsOf(node: number): number {
    this.#busyPartitions ??= Map.groupBy(
      this.#queues.values().filter(({ idle }) => !idle),
      ({ topic, index }) => this.#client.leaderOf(topic, index)?.leader,
    );
    return this.#busyPartitions.get(node)?.length ?? 1;
  }

  /** The new cluster may have given this producer id to another client. False while requests to the former one have yet to fail. */
  #forgetCluster(): boolean {
    if ([...this.#queues].some(({ inflight }) => inflight > 0)) return false;
    this.#moves = this.#client.moves;
    this.#identity = null;
    for (const queue of this.#queues) {
      queue.unnumberAll();
      queue.lastError = null;
      if (this.#options.createTopics && !queue.idle) this.#movedTopics.add(queue.topic);
    }
    return true;
  }

  #identify(): void {
    if (this.#identifying || this.#unsettled === 0) return;
    this.#identifying = true;
    const ask = (): Promise<ProducerIdentity> =>
      this.#client.retry(async () => {
        const answer = await this.#client.any(API_TABLE.initProducerId.schema, {
          transactionalId: null,
          transactionTimeoutMs: 60_000,
        });
        // Kafka's protocol reports a user who may write to no topic as a denial on the cluster.
        if (answer.errorCode === errorCode('CLUSTER_AUTHORIZATION_FAILED'))
          throw refusal(answer.errorCode, 'send', 'this needs the write permission on the topic');
        if (answer.errorCode !== 0) throw refusal(answer.errorCode, 'producer id');
        return { id: answer.producerId, epoch: answer.producerEpoch };
      }, this.#options.deliveryTimeoutMs);
    void ask().then(
      (identity) => {
        this.#identifying = false;
        this.#identity = identity;
        this.#pump();
      },
      (error: unknown) => {
        this.#identifying = false;
        if (!(error instanceof ClientError)) throw error;
        for (const queue of this.#queues.values()) {
          queue.lastError = error;
          if (error.retriable && !lacksMemory(error)) this.#expire(queue, error);
          else for (const batch of queue.drop(true)) queue.settle(batch, error);
        }
        if (error.retriable) this.#schedule(true);
      },
    );
  }

  #send(node: number, sent: readonly Sent[], now: number): void {
    this.#client.keepFresh(sent.map(({ queue }) => queue.topic));
    const { acks, requestTimeoutMs } = this.#options;
    const api = API_TABLE.produce.schema;
    const timeoutMs = this.#isStrict ? Math.min(requestTimeoutMs, remainingMs(sent, now)) : requestTimeoutMs;
    const body = produceRequest(sent, acks, timeoutMs, this.#isStrict);
    const silenceMs = silenceMax(sent, timeoutMs);
    const window = this.#windowOf(node);
    const [bytes, inflightBytes] = [sent.reduce((sum, { batch }) => sum + recordBytes(batch), 0), window.add(0)];
    const failed = (error: unknown): void => {
      if (!(error instanceof ClientError)) throw error;
      window.add(-bytes);
      if (this.#isStrict && error.kind === 'timeout')
        window.onTimeout(this.#client.ports.clock.now() - now, inflightBytes);
      for (const { queue, batch } of sent) this.#onError(queue, batch, error);
      this.#schedule(true);
    };
    if (acks === 0) {
      const tell = async (): Promise<void> => (await this.#client.link(node)).tell(api, body, silenceMs);
      void tell().then(() => {
        this.#told.add(node);
        window.add(-bytes);
        for (const { queue, batch } of sent) if (queue.isInFlight(batch)) queue.settle(batch, { baseOffset: null });
        this.#schedule(true);
      }, failed);
      return;
    }
    void this.#client.on(node, api, body, silenceMs).then((response) => {
      window.add(-bytes);
      if (this.#isStrict) window.onWait(response.waitMs, inflightBytes);
      for (const { queue, batch, answer } of answersTo(sent, response)) this.#onAnswer(queue, batch, answer);
      this.#schedule(true);
    }, failed);
  }

  #onAnswer(queue: PartitionQueue, batch: ProducerBatch, answer: PartitionAnswer | undefined): void {
    if (this.#closed !== null || !queue.isInFlight(batch)) return;
    if (answer === undefined)
      return this.#onError(queue, batch, new ClientError('protocol', 'the response omits this partition'));
    if (answer.errorCode === 0) {
      queue.acknowledgedAt = this.#client.ports.clock.now();
      queue.latency.onAcknowledged(batch.sentAt, queue.acknowledgedAt);
      return queue.settle(batch, { baseOffset: answer.baseOffset });
    }
    if (answer.errorCode === DUPLICATE) return queue.settle(batch, { baseOffset: null });
    const { reason, fit } = readBatchFit(answer.errorMessage ?? '');
    const error = refusal(answer.errorCode, `produce to ${queue.topic}-${queue.index}`, reason);
    const followsAnother = queue.hasGap || !queue.isOldest(batch);
    const isOutOfSequence = SEQUENCE_FAULTS.includes(answer.errorCode);
    if (answer.partitionCount > 0 && followsAnother) queue.fail(batch, error);
    else if (answer.partitionCount > 0) withdraw(queue, batch, new StaleCount(answer.partitionCount, error));
    else if (isOutOfSequence && (followsAnother || batch.wasPipelined === true)) queue.fail(batch, error);
    else if (isOutOfSequence && (!batch.inDoubt || lacksEarlierBatch(reason)))
      queue.renumber(batch, error, lacksEarlierBatch(reason));
    else if (error.retriable || !this.#options.splitsBatches) return this.#onError(queue, batch, error);
    else if (followsAnother) queue.fail(batch, error);
    else if (!split(queue, batch, { answer, fit, error })) return this.#onError(queue, batch, error);
    if (queue.drained) this.#recover(queue);
  }

  #onError(queue: PartitionQueue, batch: ProducerBatch, error: ClientError): void {
    if (this.#closed !== null || !queue.isInFlight(batch)) return;
    // A batch that an earlier attempt may have stored goes on, to learn its outcome.
    if (error.retriable && (batch.inDoubt || !lacksMemory(error))) {
      batch.inDoubt = true;
      queue.fail(batch, error);
      if (queue.drained) this.#recover(queue);
      return;
    }
    queue.settle(batch, error);
    this.#numbersLost(queue, error);
    if (queue.drained) this.#recover(queue);
  }

  /** Sequence numbers that will never be written: what was sent behind them fails, the rest gets a new identity. */
  #numbersLost(queue: PartitionQueue, error: ClientError): void {
    if (!this.#options.idempotent) return;
    // Not `refused`: it was sent, and may have been written.
    const after = new ClientError('timeout', `not acknowledged: a record before it failed: ${error.message}`, {
      cause: error,
    });
    for (const batch of queue.drop(false)) queue.settle(batch, after);
    this.#identity = null;
    for (const each of this.#queues.values()) each.restartSequences();
  }

  /** Waits a little, learns who leads, and goes on. */
  #recover(queue: PartitionQueue): void {
    if (queue.recovering) return;
    queue.recovering = true;
    const attempt = queue.failures;
    queue.failures += 1;
    const waited = attempt === 0 ? Promise.resolve() : this.#client.sleep(this.#client.backoffMs(attempt - 1));
    // The first failure is mostly a change of leaders, which that node knows best; after the second its word is doubted.
    const avoid = attempt === 0 ? null : (this.#client.leaderOf(queue.topic, queue.index)?.leader ?? null);
    void waited
      .then(() => this.#refresh(queue, avoid))
      .then(
        () => this.#resume(queue, null),
        (error: unknown) => {
          if (!(error instanceof ClientError)) throw error;
          this.#resume(queue, error);
        },
      );
  }

  async #refresh({ topic, index }: PartitionQueue, avoid: number | null): Promise<void> {
    await this.#client.refresh([topic], { avoid });
    if (this.#movedTopics.has(topic)) await this.#client.topic(topic, { create: true });
    this.#movedTopics.delete(topic);
    if (this.#client.metadata.topics.get(topic)?.partitions[index] === undefined)
      throw refusal(errorCode('UNKNOWN_TOPIC_OR_PARTITION'), `produce to ${topic}-${index}`);
  }

  #resume(queue: PartitionQueue, error: ClientError | null): void {
    if (this.#closed !== null) return;
    queue.recovered();
    if (queue.hasGap) {
      queue.unnumber();
      this.#numbersLost(queue, new ClientError('refused', `produce to ${queue.topic}-${queue.index} was refused`));
    }
    queue.lastError ??= error;
    this.#expire(queue);
    this.#pump();
  }

  #expire(queue: PartitionQueue, reason?: ClientError): void {
    const now = this.#client.ports.clock.now();
    const sent = queue.inflight === 0 ? queue.expireSent(now) : [];
    if (sent.length > 0) {
      const error = this.#timedOut(queue);
      for (const batch of sent) queue.settle(batch, error);
      this.#numbersLost(queue, error);
    }
    this.#expireUnsent(queue, now, reason);
  }

  #expireUnsent(queue: PartitionQueue, time: number, reason?: ClientError): void {
    if (!queue.ready) return;
    for (const batch of queue.expireUnsent(time)) {
      const error = reason ?? this.#timedOut(queue, wasSent(batch) ? undefined : 'not stored: could not be sent');
      for (const { delivered } of batch.records) delivered(error);
    }
  }

  /** These records would be stored after their callers have timed out, and make all later ones late as well. */
  #withhold(queue: PartitionQueue, room: number, waitMs: number, now: number): void {
    const { deliveryTimeoutMs } = this.#options;
    const mostMs = NEEDED.shareMax * deliveryTimeoutMs;
    const likelyMs = Math.min(Math.max(queue.latency.ms, (NEEDED.waits / 2) * waitMs), mostMs);
    const safeMs = Math.min(Math.max(NEEDED.latencies * queue.latency.ms, NEEDED.waits * waitMs), mostMs);
    // A record that may just make it is sent, unless that takes the place of one that is sure to.
    const neededMs = queue.deadlineBehindNext(room) > now + safeMs ? safeMs : likelyMs;
    for (const batch of queue.expireUnsent(now + neededMs)) {
      const message =
        `not stored: ${queue.topic}-${queue.index} is slow to acknowledge, and the record had less than ${Math.round(neededMs)} ms ` +
        `of its timeout of ${deliveryTimeoutMs} ms left; send less, or raise the timeout`;
      const error = wasSent(batch) ? this.#timedOut(queue) : new ClientError('timeout', message);
      for (const { delivered } of batch.records) delivered(error);
    }
  }

  #timedOut(queue: PartitionQueue | null, outcome = 'not acknowledged'): ClientError {
    const last = queue?.lastError ?? null;
    return new ClientError(
      'timeout',
      `${outcome} within ${this.#options.deliveryTimeoutMs} ms${last === null ? '' : `: ${last.message}`}`,
      { addresses: last?.addresses ?? [], cause: last },
    );
  }
}
