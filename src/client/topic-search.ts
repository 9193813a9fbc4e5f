/**
 * Records whose topic is not known yet. It is looked for once for all who wait; they stay in order, and each has its own time.
 *
 * ```
 *  wait ─▶ in line ──found──▶ placed, all of them
 *             └── in vain ──▶ whose time is over fails, the rest goes on waiting
 * ```
 */
import { ClientError, lacksMemory } from './client-error.ts';
import type { KafkaClient } from './kafka-client.ts';

export interface WaitingForTopic {
  /** Clock time after which it is given up. */
  readonly deadline: number;
  readonly place: () => void;
  readonly failed: (error: ClientError) => void;
}

export class TopicSearch {
  readonly #client: KafkaClient;
  readonly #create: boolean;
  /** By topic, in order. */
  readonly #lines = new Map<string, WaitingForTopic[]>();
  readonly #errors = new Map<string, ClientError>();

  /** @param create let an unknown topic be created by asking for it */
  constructor(client: KafkaClient, create: boolean) {
    this.#client = client;
    this.#create = create;
  }

  /** The topic and that partition are known, and nobody waits for it any more. */
  isOver(topic: string, partition: number): boolean {
    return !this.#lines.has(topic) && partition < (this.#client.metadata.topics.get(topic)?.partitions.length ?? 0);
  }

  /** Why a topic that is being looked for was not found so far. */
  lastError(topic: string): ClientError | undefined {
    return this.#errors.get(topic);
  }

  /** Calls `place` or `failed`, later. */
  wait(topic: string, waiting: WaitingForTopic): void {
    const line = this.#lines.get(topic);
    if (line === undefined) void this.#search(topic, [waiting]);
    else line.push(waiting);
  }

  /** A known topic is searched for when a record names a partition that may have been added since. */
  async #find(topic: string): Promise<void> {
    if (this.#client.metadata.topics.has(topic)) await this.#client.refresh([topic]);
    await this.#client.topic(topic, { create: this.#create });
  }

  async #search(topic: string, line: WaitingForTopic[]): Promise<void> {
    const { clock } = this.#client.ports;
    this.#lines.set(topic, line);
    const note = (error: unknown): never => {
      if (error instanceof ClientError) this.#errors.set(topic, error);
      throw error;
    };
    for (let [first] = line; first !== undefined; [first] = line) {
      try {
        await this.#client.retry(() => this.#find(topic).catch(note), first.deadline - clock.now());
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        const mayPass = error.retriable && !lacksMemory(error) && !this.#client.closed;
        const alive = mayPass ? line.findIndex(({ deadline }) => deadline > clock.now()) : -1;
        for (const { failed } of line.splice(0, alive < 0 ? line.length : alive)) failed(error);
        continue;
      }
      // A later response may have said meanwhile that it is deleted.
      if (this.#client.metadata.topics.has(topic)) for (const { place } of line.splice(0)) place();
    }
    this.#lines.delete(topic);
    this.#errors.delete(topic);
  }
}
