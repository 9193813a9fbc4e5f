/**
 * Changes to the source while it is mirrored.
 *
 *   new    is created late, gains partitions and changes a config; the broker compresses and stamps its records
 *   again  is deleted and created again; its values name the incarnation
 */
import { AdminClient, ClientError, Producer } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import type { SimCluster } from '../cluster/index.ts';

export const NEW_TOPIC = 'new';
export const RECREATED_TOPIC = 'again';
/** Counted in writes. */
const STEPS = { create: 2, alter: 5, recreate: 12, grow: 13 } as const;
const WRITE_EVERY_MS = 200;

/** Resolves to null if the cluster refused or did not answer. */
export async function attempt<T>(request: Promise<T>): Promise<T | null> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof ClientError) return null;
    throw error;
  }
}

export class SourceChanges {
  readonly name = 'changer';
  pending = 1;
  readonly #client: KafkaClient;
  readonly #admin: AdminClient;
  readonly #producer: Producer;
  readonly #recreates: boolean;
  #isDeleted = false;
  #isStopped = false;

  constructor(source: SimCluster, recreates: boolean) {
    this.#client = source.client(this.name, { callTimeoutMs: 3000 });
    this.#admin = new AdminClient(this.#client);
    this.#producer = new Producer(this.#client, { deliveryTimeoutMs: 3000 });
    this.#recreates = recreates;
  }

  /** Before the mirror is created. */
  async prepare(): Promise<void> {
    if (this.#recreates) await this.#create(RECREATED_TOPIC, {});
  }

  async run(): Promise<void> {
    for (let step = 0; !this.#isStopped; step += 1) {
      await this.#change(step);
      const partition = step > STEPS.grow ? step % 3 : 0;
      if (step >= STEPS.create) await this.#write(NEW_TOPIC, partition, `value ${step}`);
      if (this.#recreates) await this.#writeIncarnation(step);
      await this.#client.sleep(WRITE_EVERY_MS);
    }
    this.pending = 0;
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #change(step: number): Promise<void> {
    const admin = this.#admin;
    if (step === STEPS.create)
      await this.#create(NEW_TOPIC, { 'message.timestamp.type': 'LogAppendTime', 'compression.type': 'lz4' });
    if (step === STEPS.grow) await attempt(admin.createPartitions(NEW_TOPIC, 3));
    if (step === STEPS.alter)
      await attempt(
        admin.alterConfigs({ kind: 'topic', name: NEW_TOPIC }, [{ key: 'retention.ms', value: '86400000' }]),
      );
    if (step === STEPS.recreate && this.#recreates) {
      this.#isDeleted = (await attempt(admin.deleteTopic(RECREATED_TOPIC))) !== null;
      await this.#create(RECREATED_TOPIC, {});
    }
  }

  async #create(name: string, configs: Readonly<Record<string, string>>): Promise<void> {
    await attempt(this.#admin.createTopic({ name, partitions: 1, replicationFactor: null, configs }));
  }

  /** The new log soon outgrows the old one, so that a fetch at the old end succeeds. */
  async #writeIncarnation(step: number): Promise<void> {
    // After a delete that failed, nobody knows which incarnation would get the record.
    if (step >= STEPS.recreate && !this.#isDeleted) return;
    const count = step === STEPS.recreate ? 2 * STEPS.recreate : 1;
    const value = step < STEPS.recreate ? 'first' : 'second';
    await Promise.all(Array.from({ length: count }, () => this.#write(RECREATED_TOPIC, 0, value)));
  }

  async #write(topic: string, partition: number, text: string): Promise<void> {
    const headers = [
      { key: 'text', value: Buffer.from(text) },
      { key: 'text', value: null },
    ];
    await attempt(this.#producer.send({ topic, partition, key: Buffer.from(text), value: Buffer.from(text), headers }));
  }
}
