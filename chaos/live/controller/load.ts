/**
 * A steady load that checks the cluster's promise: an idempotent producer with acks=all, and a consumer that follows it. Stopping
 * it reads the topic again from the start, which also finds a record that was lost after it had been read.
 */
import { ClientError, Consumer, Producer } from '../../../src/client/index.ts';
import type { ConsumedRecords, KafkaClient } from '../../../src/client/index.ts';
import { createTopic, openClient, readTopic } from './cluster-client.ts';
import type { FaultyCluster } from './faulty-cluster.ts';
import { Ledger } from './ledger.ts';
import type { LedgerCounts } from './ledger.ts';

export interface LoadCounts extends LedgerCounts {
  readonly running: boolean;
  readonly topic: string;
  readonly sent: number;
  /** Not acknowledged in time. They may or may not be in the log. */
  readonly failed: number;
  /** Why the consumer stopped following. */
  readonly error: string | null;
  /** Of the last reading of the whole topic. Until it is `done`, records may be unread without being lost. */
  readonly verification: 'none' | 'running' | 'done' | { readonly error: string };
}

export const LOAD_PARTITIONS = 3;
export const LOAD_TOPIC_PREFIX = 'chaos-load-';
const RECORDS_MAX = 200_000;
const UNSETTLED_MAX = 10_000;
const TICK_MS = 20;
const FLUSH_MS = 5000;

export class Load {
  readonly topic: string;
  readonly #cluster: FaultyCluster;
  readonly #clients: readonly KafkaClient[];
  readonly #producer: Producer;
  readonly #ledger = new Ledger();
  #timer: NodeJS.Timeout | null;
  #sent = 0;
  #failed = 0;
  #error: string | null = null;
  #verification: LoadCounts['verification'] = 'none';
  #stopping: Promise<void> | null = null;

  static async start(cluster: FaultyCluster, rate: number): Promise<Load> {
    const topic = `${LOAD_TOPIC_PREFIX}${Date.now().toString(36)}`;
    // Retention after advance-time must not look like a loss.
    await createTopic(cluster, topic, LOAD_PARTITIONS, { 'retention.ms': '-1', 'retention.bytes': '-1' });
    return new Load(cluster, topic, rate, [await openClient(cluster, 'proxied'), await openClient(cluster, 'proxied')]);
  }

  private constructor(
    cluster: FaultyCluster,
    topic: string,
    rate: number,
    clients: readonly [KafkaClient, KafkaClient],
  ) {
    this.topic = topic;
    this.#cluster = cluster;
    this.#clients = clients;
    this.#producer = new Producer(clients[0]);
    let due = 0;
    this.#timer = setInterval(() => {
      for (due += (rate * TICK_MS) / 1000; due >= 1; due -= 1) this.#send();
    }, TICK_MS);
    void this.#follow(clients[1]);
  }

  get running(): boolean {
    return this.#timer !== null;
  }

  counts(): LoadCounts {
    const { running, topic } = this;
    const outcome = { failed: this.#failed, error: this.#error, verification: this.#verification };
    return { running, topic, sent: this.#sent, ...this.#ledger.counts(), ...outcome };
  }

  /** Rejects if the topic cannot be read now; it may be called again. */
  stop(): Promise<void> {
    this.#verification = 'running';
    this.#stopping ??= this.#verify()
      .then(
        () => void (this.#verification = 'done'),
        (error: Error) => {
          this.#verification = { error: error.message };
          throw error;
        },
      )
      .finally(() => (this.#stopping = null));
    return this.#stopping;
  }

  async #verify(): Promise<void> {
    this.#stopSending();
    const giveUp = setTimeout(() => this.close(), FLUSH_MS);
    await this.#producer.flush();
    clearTimeout(giveUp);
    this.close();
    const reading = new Ledger();
    await readTopic(this.#cluster, this.topic, { partition: null, isolation: 'uncommitted' }, (chunk) =>
      enter(reading, chunk),
    );
    this.#ledger.complete(reading);
  }

  close(): void {
    this.#stopSending();
    for (const client of this.#clients) client.close();
  }

  #stopSending(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
  }

  #send(): void {
    if (this.#sent >= RECORDS_MAX) return this.#stopSending();
    if (this.#producer.unsettled >= UNSETTLED_MAX) return;
    const sequence = this.#sent;
    this.#sent += 1;
    const partition = sequence % LOAD_PARTITIONS;
    this.#producer.push({ topic: this.topic, partition, key: null, value: Buffer.from(String(sequence)) }, (result) => {
      if (result instanceof ClientError) this.#failed += 1;
      else this.#ledger.acknowledge({ sequence, partition, offset: result.offset });
    });
  }

  async #follow(client: KafkaClient): Promise<void> {
    const { topic } = this;
    const assignments = Array.from({ length: LOAD_PARTITIONS }, (_, partition) => ({
      topic,
      partition,
      from: 'earliest' as const,
    }));
    const consumer = new Consumer(client, { assignments });
    while (!client.closed) {
      try {
        for (const chunk of await consumer.poll()) enter(this.#ledger, chunk);
      } catch (error) {
        if (client.closed) return;
        // Retriable: the whole cluster was down for longer than the client's timeout.
        if (error instanceof ClientError && error.retriable) await client.sleep(100);
        else return void (this.#error = String(error));
      }
    }
  }
}

function enter(ledger: Ledger, { partition, records }: Pick<ConsumedRecords, 'partition' | 'records'>): void {
  for (const { offset, value } of records) ledger.read(partition, offset, Number(Buffer.from(value ?? []).toString()));
}
