/** The table of `mqadmin brokerStatus` and `clusterList`. Its figures are those of this node's remoting port. */
import { RollingCount } from '../../../queue/pull/index.ts';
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

class MessageCount {
  readonly #seconds = new RollingCount(1000, Math.max(...RATE_WINDOWS_MS));
  readonly #days = new RollingCount(DAY_MS, DAY_MS);

  add(now: number, count: number): void {
    this.#seconds.add(now, count);
    this.#days.add(now, count);
  }

  rates(now: number): string {
    return RATE_WINDOWS_MS.map((windowMs) => this.#seconds.over(now, windowMs).perSecond.toFixed(2)).join(' ');
  }

  /** The total since the node started: now, and at the last two midnights in UTC. */
  totals(prefix: string, now: number): Record<string, string> {
    const { total } = this.#days;
    return {
      [`${prefix}TodayNow`]: String(total),
      [`${prefix}TodayMorning`]: String(total - this.#days.over(now, 0).count),
      [`${prefix}YesterdayMorning`]: String(total - this.#days.over(now, DAY_MS).count),
    };
  }
}

export class BrokerStatus {
  readonly sent = new MessageCount();
  readonly pulled = new MessageCount();
  readonly #node: NodeServices;
  readonly #startedAt: number;

  constructor(node: NodeServices) {
    this.#node = node;
    this.#startedAt = Math.floor(node.options.ports.clock.wallNow());
  }

  async table(): Promise<Record<string, string>> {
    const { config, ports } = this.#node.options;
    const [free, total] = await Promise.allSettled([
      ports.disk.freeBytes(config.dataDirectory),
      ports.disk.totalBytes(config.dataDirectory),
    ]);
    const isDiskKnown = free.status === 'fulfilled' && total.status === 'fulfilled' && total.value > 0;
    const now = ports.clock.wallNow();
    return {
      brokerActive: String(this.#node.fencedError === null),
      brokerVersion: String(VERSION),
      brokerVersionDesc: 'V5_0_0',
      flotillaVersion: FLOTILLA_VERSION,
      flotillaNode: String(config.node),
      bootTimestamp: String(this.#startedAt),
      putTps: this.sent.rates(now),
      getTransferredTps: this.pulled.rates(now),
      // As RocketMQ 4 spells it.
      getTransferedTps: this.pulled.rates(now),
      ...this.sent.totals('msgPutTotal', now),
      ...this.pulled.totals('msgGetTotal', now),
      ...(isDiskKnown && { commitLogDiskRatio: (1 - free.value / total.value).toFixed(4) }),
      ...Object.fromEntries(NO_WAITING),
    };
  }
}
