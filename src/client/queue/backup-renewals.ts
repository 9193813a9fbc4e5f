/** Renews locks at other nodes while a worker's own node does not respond. Giving that node up can take longer than a lock lasts. */
import type { KafkaClient } from '../kafka-client.ts';
import { settleMessages } from './queue-requests.ts';
import type { QueueSource, Receipt } from './queue-requests.ts';
import type { Overdue } from './settler.ts';

export class BackupRenewals {
  readonly #kafka: KafkaClient;
  readonly #source: QueueSource;
  /** Each node gets one request at a time. */
  readonly #busy = new Set<number>();
  /** The latest is last. */
  #failed: readonly number[] = [];

  constructor(kafka: KafkaClient, source: QueueSource) {
    this.#kafka = kafka;
    this.#source = source;
  }

  /** Resolves to the receipts that were renewed. The overdue requests stay responsible for reporting errors and lost locks. */
  async renew({ nodes, receipts }: Overdue): Promise<ReadonlySet<Receipt>> {
    const node = this.#choose(nodes);
    if (node === undefined) return new Set();
    const renewals = receipts.map((receipt) => ({ receipt, action: 'renew' as const }));
    this.#busy.add(node);
    const [result] = await Promise.allSettled([settleMessages(this.#kafka, node, this.#source, renewals)]);
    this.#busy.delete(node);
    const renewed = receipts.filter((_receipt, at) => result.status === 'fulfilled' && result.value[at] === 'ok');
    if (renewed.length === 0) this.#failed = [...this.#failed.filter((each) => each !== node), node];
    return new Set(renewed);
  }

  /** Prefers other hosts, because the nodes of one host fall silent together. A refresh might wait for the silent node. */
  #choose(silent: readonly number[]): number | undefined {
    const { brokers } = this.#kafka.metadata;
    const waiting = [...silent, ...this.#busy];
    const sharesHost = (node: number): number =>
      Number(waiting.some((other) => brokers.get(other)?.host === brokers.get(node)?.host));
    const rank = (node: number): number => 2 * this.#failed.indexOf(node) + sharesHost(node);
    return [...brokers.keys()].filter((node) => !waiting.includes(node)).sort((a, b) => rank(a) - rank(b))[0];
  }
}
