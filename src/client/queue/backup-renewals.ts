/**
 * Keeps renewing a worker's locks while its requests get no response. Its node may be silent, so other nodes go first. Or one partition's
 * commits may stall: a leader then applies each renewal at once and responds late, so none waits for the one before.
 */
import type { KafkaClient } from '../kafka-client.ts';
import { settleMessages } from './queue-requests.ts';
import type { QueueSource, Receipt } from './queue-requests.ts';
import type { Overdue } from './settler.ts';

/** Enough for a lock of one second until the requests time out. */
const IN_FLIGHT_MAX = 100;

export class BackupRenewals {
  readonly #kafka: KafkaClient;
  readonly #source: QueueSource;
  /** Requests to each node since it last renewed a lock. */
  readonly #attempts = new Map<number, number>();
  #inFlight = 0;
  /** Has its own connections, where stalled renewals hold up no other request. */
  #sender: KafkaClient | null = null;

  constructor(kafka: KafkaClient, source: QueueSource) {
    this.#kafka = kafka;
    this.#source = source;
  }

  /** Resolves to the receipts that were renewed. The overdue requests stay responsible for reporting errors and lost locks. */
  async renew({ nodes, receipts }: Overdue): Promise<ReadonlySet<Receipt>> {
    const node = this.#choose(nodes);
    if (node === undefined || this.#inFlight >= IN_FLIGHT_MAX) return new Set();
    const renewals = receipts.map((receipt) => ({ receipt, action: 'renew' as const }));
    this.#attempts.set(node, (this.#attempts.get(node) ?? 0) + 1);
    this.#inFlight += 1;
    this.#sender ??= this.#kafka.fork();
    const [result] = await Promise.allSettled([settleMessages(this.#sender, node, this.#source, renewals)]);
    this.#inFlight -= 1;
    // The next one starts with the worker's current addresses.
    if (result.status === 'rejected' && this.#inFlight === 0) {
      this.#sender.close();
      this.#sender = null;
    }
    const renewed = receipts.filter((_receipt, at) => result.status === 'fulfilled' && result.value[at] === 'ok');
    if (renewed.length > 0) this.#attempts.delete(node);
    return new Set(renewed);
  }

  /** Nothing is overdue. */
  reset(): void {
    this.#attempts.clear();
  }

  /** The nodes of one host fall silent together. The metadata is not refreshed, because that might wait for the silent node. */
  #choose(silent: readonly number[]): number | undefined {
    const { brokers } = this.#kafka.metadata;
    const rank = (node: number): number =>
      (this.#attempts.get(node) ?? 0) +
      Number(silent.includes(node)) +
      Number(silent.some((other) => brokers.get(other)?.host === brokers.get(node)?.host));
    return [...brokers.keys()].sort((left, right) => rank(left) - rank(right))[0];
  }
}
