/** The table of `mqadmin brokerStatus` and `clusterList`. Clients see one broker, so it adds up the remoting ports of all nodes. */
import { RollingCount } from '../../../queue/rocketmq/pull/index.ts';
import { defineMethod } from '../../../replication/rpc/index.ts';
import { VERSION as FLOTILLA_VERSION } from '../../../version.ts';
import type { NodeServices } from '../../index.ts';
import { VERSION } from './frame.ts';

const RATE_WINDOWS_MS = [10_000, 60_000, 600_000];
const DAY_MS = 86_400_000;
/** Requests wait for no thread and no lock. Tools print `null` for a missing value. */
const NO_WAITING = [
  'pageCacheLockTimeMills',
  ...['send', 'pull', 'ack'].flatMap((pool) => [
    `${pool}ThreadPoolQueueSize`,
    `${pool}ThreadPoolQueueHeadWaitTimeMills`,
  ]),
].map((key) => [key, '0'] as const);

interface Counts {
  /** For each of `RATE_WINDOWS_MS`. */
  readonly rates: readonly number[];
  /** Since the node started: now, and at the last two midnights in UTC. */
  readonly totals: readonly number[];
}

interface NodeStatus {
  readonly sent: Counts;
  readonly pulled: Counts;
  readonly diskRatio: number | null;
}

/** `mqadmin` waits 3 s. */
const NODE_STATUS = defineMethod<null, NodeStatus>('rocketmq.status', { timeoutMs: 1500 });

class MessageCount {
  readonly #seconds = new RollingCount(1000, Math.max(...RATE_WINDOWS_MS));
  readonly #days = new RollingCount(DAY_MS, DAY_MS);

  add(now: number, count: number): void {
    this.#seconds.add(now, count);
    this.#days.add(now, count);
  }

  counts(now: number): Counts {
    const { total } = this.#days;
    return {
      rates: RATE_WINDOWS_MS.map((windowMs) => this.#seconds.over(now, windowMs).perSecond),
      totals: [total, total - this.#days.over(now, 0).count, total - this.#days.over(now, DAY_MS).count],
    };
  }
}

function sumAt(nodes: readonly Counts[], field: keyof Counts, index: number): number {
  return nodes.reduce((sum, counts) => sum + (counts[field][index] ?? 0), 0);
}

function ratesOf(nodes: readonly Counts[]): string {
  return RATE_WINDOWS_MS.map((_, index) => sumAt(nodes, 'rates', index).toFixed(2)).join(' ');
}

function totalsOf(prefix: string, nodes: readonly Counts[]): Record<string, string> {
  const names = ['TodayNow', 'TodayMorning', 'YesterdayMorning'];
  return Object.fromEntries(names.map((name, index) => [prefix + name, String(sumAt(nodes, 'totals', index))]));
}

export class BrokerStatus {
  readonly sent = new MessageCount();
  readonly pulled = new MessageCount();
  readonly #node: NodeServices;
  readonly #startedAt: number;

  constructor(node: NodeServices) {
    this.#node = node;
    this.#startedAt = Math.floor(node.options.ports.clock.wallNow());
    node.rpc.serve(NODE_STATUS, () => this.#own());
  }

  /** Nodes that do not respond are named and left out, because operators need the rest most during a failure. */
  async table(): Promise<Record<string, string>> {
    const self = this.#node.options.config.node;
    const { brokers } = this.#node.image();
    const nodes = [...new Set([self, ...brokers.keys()])].sort((left, right) => left - right);
    const statuses = await Promise.all(
      nodes.map(async (node) => {
        if (node === self) return this.#own();
        return (await this.#node.rpc.call(node, NODE_STATUS, null)).value;
      }),
    );
    const known = statuses.filter((status) => status !== undefined);
    const [sent, pulled] = [known.map((status) => status.sent), known.map((status) => status.pulled)];
    const diskRatios = known.flatMap(({ diskRatio }) => diskRatio ?? []);
    return {
      brokerActive: String(this.#node.serving.queueRefusal === null),
      brokerVersion: String(VERSION),
      brokerVersionDesc: 'V5_0_0',
      flotillaVersion: FLOTILLA_VERSION,
      flotillaNode: String(self),
      flotillaNodes: nodes.filter((_, index) => statuses[index] !== undefined).join(','),
      flotillaNodesMissing: nodes.filter((_, index) => statuses[index] === undefined).join(','),
      bootTimestamp: String(this.#startedAt),
      putTps: ratesOf(sent),
      getTransferredTps: ratesOf(pulled),
      // As RocketMQ 4 spells it.
      getTransferedTps: ratesOf(pulled),
      ...totalsOf('msgPutTotal', sent),
      ...totalsOf('msgGetTotal', pulled),
      ...(diskRatios.length > 0 && { commitLogDiskRatio: Math.max(...diskRatios).toFixed(4) }),
      ...Object.fromEntries(NO_WAITING),
    };
  }

  async #own(): Promise<NodeStatus> {
    const { config, ports } = this.#node.options;
    const [free, total] = await Promise.allSettled([
      ports.disk.freeBytes(config.dataDirectory),
      ports.disk.totalBytes(config.dataDirectory),
    ]);
    const isDiskKnown = free.status === 'fulfilled' && total.status === 'fulfilled' && total.value > 0;
    const now = ports.clock.wallNow();
    const diskRatio = isDiskKnown ? 1 - free.value / total.value : null;
    return { sent: this.sent.counts(now), pulled: this.pulled.counts(now), diskRatio };
  }
}
