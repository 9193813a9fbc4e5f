/** Reports a queue that stays without a leader, a majority or enough in-sync replicas. To a worker's polls it looks empty. */
import { API_TABLE } from '../../kafka-wire/index.ts';
import { ClientError } from '../client-error.ts';
import { DESCRIBE_NODE } from '../first-node.ts';
import type { KafkaClient } from '../kafka-client.ts';
import { QueueAdmin } from './queue-admin.ts';

const INTERVAL_MS = 30_000;

export class LeaderCheck {
  /** What the node gave as the reason for the last empty poll, since the last check. */
  shortage: string | null = null;
  readonly #kafka: KafkaClient;
  readonly #topic: string;
  readonly #onOutage: (error: ClientError) => void;
  #checkedAt: number;
  #lastProblem: string | null = null;

  constructor(kafka: KafkaClient, topic: string, onOutage: (error: ClientError) => void) {
    this.#kafka = kafka;
    this.#topic = topic;
    this.#onOutage = onOutage;
    this.#checkedAt = kafka.ports.clock.now();
  }

  /** `node` is the one that the worker polls. */
  runIfDue(node: number): void {
    if (this.#kafka.ports.clock.now() - this.#checkedAt >= INTERVAL_MS) void this.#check(node);
  }

  /** Reports what two checks in a row have found, and so no ordinary failover. */
  async #check(node: number): Promise<void> {
    this.#checkedAt = Infinity;
    const [found] = await Promise.allSettled([this.#problem(node)]);
    this.#checkedAt = this.#kafka.ports.clock.now();
    // The polls report a node that cannot be reached.
    const problem = found.status === 'fulfilled' ? found.value : null;
    if (problem !== null && problem === this.#lastProblem)
      this.#onOutage(new ClientError('timeout', `jobs of ${this.#topic} may be waiting: ${problem}`));
    this.#lastProblem = problem;
    this.shortage = null;
  }

  async #problem(node: number): Promise<string | null> {
    const [kafka, topic] = [this.#kafka, this.#topic];
    const { impairedNodeId } = await kafka.on(node, API_TABLE.describeCluster.schema, DESCRIBE_NODE);
    if (impairedNodeId >= 0) return `node ${node} is out of touch with the controller`;
    const partitions = (await kafka.refresh([topic])).topics.get(topic)?.partitions ?? [];
    const offline = partitions.find(({ leader }) => leader === null);
    if (offline !== undefined) return `partition ${offline.index} has no leader`;
    if (this.shortage !== null) return this.shortage;
    // The metadata keeps naming the last leader of a quorum partition.
    const weak = partitions.find(({ isr, replicas }) => 2 * isr.length <= replicas.length);
    return weak !== undefined && (await this.#isUnresponsive()) ? `partition ${weak.index} has no majority` : null;
  }

  /** Uses its own connection, so that no settlement waits behind it. */
  async #isUnresponsive(): Promise<boolean> {
    const prober = this.#kafka.fork();
    const [described] = await Promise.allSettled([new QueueAdmin(prober).describe(this.#topic)]);
    prober.close();
    return described.status === 'rejected' && described.reason instanceof ClientError && described.reason.retriable;
  }
}
