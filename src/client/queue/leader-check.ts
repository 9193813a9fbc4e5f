/** Reports partitions that stay without a leader. To a worker's polls they look empty. */
import { ClientError } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';

const INTERVAL_MS = 30_000;

export class LeaderCheck {
  readonly #kafka: KafkaClient;
  readonly #topic: string;
  readonly #onOutage: (error: ClientError) => void;
  #checkedAt: number;
  /** The term of each partition that had no leader at the last check. */
  #offline: ReadonlyMap<number, number> = new Map();

  constructor(kafka: KafkaClient, topic: string, onOutage: (error: ClientError) => void) {
    this.#kafka = kafka;
    this.#topic = topic;
    this.#onOutage = onOutage;
    this.#checkedAt = kafka.ports.clock.now();
  }

  runIfDue(now: number): void {
    if (now - this.#checkedAt < INTERVAL_MS) return;
    this.#checkedAt = now;
    // The polls report a cluster that cannot be reached.
    void Promise.allSettled([this.#check()]);
  }

  async #check(): Promise<void> {
    const { topics } = await this.#kafka.refresh([this.#topic]);
    const offline = topics.get(this.#topic)?.partitions.filter(({ leader }) => leader === null) ?? [];
    const lasting = offline.find(({ index, term }) => this.#offline.get(index) === term);
    this.#offline = new Map(offline.map(({ index, term }) => [index, term]));
    if (lasting === undefined) return;
    const message = `${this.#topic}-${lasting.index} has had no leader for ${INTERVAL_MS} ms, so its jobs wait`;
    this.#onOutage(new ClientError('timeout', message));
  }
}
