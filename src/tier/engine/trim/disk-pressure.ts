/** How full the disks of a partition's replicas are. A leader polls the nodes that hold its tiered partitions. */
import type { NodeId } from '../../../../raft/index.ts';
import { defineMethod } from '../../../replication/rpc/index.ts';
import type { TierHost } from '../../service.ts';

export const Pressure = {
  NONE: 0,
  /** All closed segments are trimmed. */
  HIGH: 1,
  /** The active segment is trimmed too, and imports wait. */
  CRITICAL: 2,
  FULL: 3,
} as const;

const HIGH_USED_SHARE = 0.8;
/** Of the space above the reserve. A large disk that others have nearly filled still has room for an import. */
const CRITICAL_SPARE = { share: 0.15, bytesMax: 2 ** 31 };

const DISK_PRESSURE = defineMethod<null, number>('tier.disk-pressure', { timeoutMs: 2000, requestBytesMax: 64 });

export function pressureOf(totalBytes: number, freeBytes: number, spareBytes: number): number {
  if (spareBytes <= 0) return Pressure.FULL;
  if (spareBytes < Math.min(totalBytes * CRITICAL_SPARE.share, CRITICAL_SPARE.bytesMax)) return Pressure.CRITICAL;
  return totalBytes - freeBytes >= totalBytes * HIGH_USED_SHARE ? Pressure.HIGH : Pressure.NONE;
}

export class DiskPressures {
  readonly #host: TierHost;
  readonly #known = new Map<NodeId, number>();
  readonly #wanted = new Set<NodeId>();
  readonly #asking = new Set<NodeId>();

  constructor(host: TierHost) {
    this.#host = host;
    host.rpc.serve(DISK_PRESSURE, () => this.#measure());
  }

  /** The highest, as of the last poll. A node that does not answer has none. */
  of(nodes: readonly NodeId[]): number {
    for (const node of nodes) this.#wanted.add(node);
    return Math.max(Pressure.NONE, ...nodes.map((node) => this.#known.get(node) ?? Pressure.NONE));
  }

  /** Asks the nodes that were of interest since the last poll. */
  poll(): void {
    for (const node of this.#known.keys()) if (!this.#wanted.has(node)) this.#known.delete(node);
    for (const node of this.#wanted) if (!this.#asking.has(node)) void this.#ask(node);
    this.#wanted.clear();
  }

  async #ask(node: NodeId): Promise<void> {
    this.#asking.add(node);
    const { value } = await this.#host.rpc.call(node, DISK_PRESSURE, null);
    this.#asking.delete(node);
    this.#known.set(node, value ?? Pressure.NONE);
  }

  async #measure(): Promise<number> {
    const { config, ports, store } = this.#host.options;
    if (store.status().isFull) return Pressure.FULL;
    const [total] = await Promise.allSettled([ports.disk.totalBytes(config.dataDirectory), store.space.measure()]);
    const { freeBytes, spareBytes } = store.space;
    // Some file systems do not tell their size.
    return total.status === 'fulfilled' ? pressureOf(total.value, freeBytes, spareBytes) : Pressure.NONE;
  }
}
