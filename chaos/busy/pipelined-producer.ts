/**
 * A Kafka producer that works as kafkajs does: it keeps several requests in flight, and retries each batch by itself. A request's
 * timeout is only the wait for replicas. The producer itself waits 30 s, and then drops the connection.
 */
import { millis } from '../../raft/index.ts';
import { API_TABLE, errorCode } from '../../src/kafka-wire/index.ts';
import type { Ports } from '../../src/platform/ports/index.ts';
import { buildBatch } from '../../storage/batch/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { produceRequest } from '../workload/produce-request.ts';
import { RawLink } from '../workload/raw-link.ts';

export interface ProducerPlan {
  /** One word, unique in the run. The first record of a batch has the value `NAME NUMBER`. */
  readonly name: string;
  readonly topic: string;
  readonly partition: number;
  readonly isIdempotent: boolean;
  readonly timeoutMs: number;
  /** An idempotent producer uses at most five. */
  readonly inFlight: number;
  /** In each batch. */
  readonly records: number;
}

const PATIENCE_MS = 30_000;
const BACKOFF_MS = 300;
const IDEMPOTENT_IN_FLIGHT_MAX = 5;
const PRODUCE_VERSION = 7;
export const KAFKA_PORT = 9092;

export class PipelinedProducer {
  stored = 0;
  /** Why requests were retried, once for each. */
  readonly failures: string[] = [];
  readonly #cluster: SimCluster;
  readonly #ports: Ports;
  readonly #plan: ProducerPlan;
  #link: Promise<RawLink | null> | null = null;
  #identity: { readonly id: number; readonly epoch: number } | null = null;
  #storedAt = 0;
  #stallMs = 0;
  #isStopped = false;

  constructor(cluster: SimCluster, ports: Ports, plan: ProducerPlan) {
    [this.#cluster, this.#ports, this.#plan] = [cluster, ports, plan];
  }

  /** Resolves when all are stored, or after `stop`. */
  async send(batches: number, batchOf = (number: number): Uint8Array => this.batch(number)): Promise<void> {
    const { isIdempotent, inFlight } = this.#plan;
    const limit = isIdempotent ? Math.min(inFlight, IDEMPOTENT_IN_FLIGHT_MAX) : inFlight;
    const window: Promise<void>[] = [];
    this.#storedAt = this.#cluster.world.now();
    if (isIdempotent) await this.#identify();
    for (let number = 0; number < batches && !this.#isStopped; number += 1)
      if (window.push(this.#deliver(batchOf(number))) === limit) await window.shift();
    await Promise.all(window);
  }

  batch(number: number): Uint8Array {
    const { name, records } = this.#plan;
    const record = { key: null, value: null, timestamp: this.#ports.clock.wallNow() };
    const first = { ...record, value: Buffer.from(`${name} ${number}`) };
    return buildBatch({
      records: Array.from({ length: records }, (_, at) => (at === 0 ? first : record)),
      ...(this.#identity !== null && { producer: { ...this.#identity, baseSequence: number * records } }),
    });
  }

  /** The longest time without a stored batch, from the last call up to now. */
  takeStallMs(): number {
    const longest = Math.max(this.#stallMs, this.#cluster.world.now() - this.#storedAt);
    this.#stallMs = 0;
    return longest;
  }

  /** The requests in flight still get their responses. */
  stop(): void {
    this.#isStopped = true;
  }

  async #identify(): Promise<void> {
    const request = { transactionalId: null, transactionTimeoutMs: 60_000 };
    while (!this.#isStopped) {
      const response = await (await this.#connect())?.request(API_TABLE.initProducerId.schema, 1, request, PATIENCE_MS);
      if (response?.errorCode === 0) {
        this.#identity = { id: response.producerId, epoch: response.producerEpoch };
        return;
      }
      await this.#backOff();
    }
  }

  async #deliver(batch: Uint8Array): Promise<void> {
    const request = produceRequest(this.#plan, batch, this.#plan.timeoutMs);
    while (!this.#isStopped) {
      const link = await this.#connect();
      const response = await link?.request(API_TABLE.produce.schema, PRODUCE_VERSION, request, PATIENCE_MS);
      const code = response?.responses[0]?.partitionResponses[0]?.errorCode;
      if (code === 0) return this.#onStored();
      this.failures.push(code === undefined ? 'no response' : `error ${code}`);
      if (code === errorCode('NOT_LEADER_OR_FOLLOWER')) link?.destroy();
      await this.#backOff();
    }
  }

  #onStored(): void {
    const now = this.#cluster.world.now();
    this.stored += 1;
    this.#stallMs = Math.max(this.#stallMs, now - this.#storedAt);
    this.#storedAt = now;
  }

  #connect(): Promise<RawLink | null> {
    return (this.#link ??= this.#open());
  }

  async #open(): Promise<RawLink | null> {
    const { name, topic, partition } = this.#plan;
    const host = this.#cluster.host(this.#cluster.leader(topic, partition) ?? 1);
    const link = await RawLink.open(this.#ports, { host, port: KAFKA_PORT }, name);
    if (link === null) this.#link = null;
    else link.onEnd = (): void => void (this.#link = null);
    return link;
  }

  #backOff(): Promise<void> {
    const { clock, random } = this.#ports;
    const delay = millis(BACKOFF_MS * (0.8 + 0.4 * random.fraction()));
    return new Promise((resolve) => void clock.setTimer(delay, resolve));
  }
}

/** Takes values of the form `NAME NUMBER` as they are read. Each name's numbers were sent in increasing order. */
export class BatchOrder {
  /** Copies after the first. They say nothing about order. */
  repeats = 0;
  /** Those whose first copy follows a later one. */
  readonly overtaken: string[] = [];
  readonly #seen = new Set<string>();
  readonly #highest = new Map<string, number>();

  get distinct(): number {
    return this.#seen.size;
  }

  add(value: string): void {
    if (this.#seen.has(value)) return void (this.repeats += 1);
    this.#seen.add(value);
    const [name = '', number] = value.split(' ');
    if (Number(number) < (this.#highest.get(name) ?? 0)) this.overtaken.push(value);
    else this.#highest.set(name, Number(number));
  }
}
