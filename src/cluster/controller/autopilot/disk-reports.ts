/** What the controller asks each node before it plans: the space on its disk, and the sizes of its replicas. */
import type { NodeId } from '../../../../raft/index.ts';
import { defineMethod } from '../../../replication/rpc/index.ts';
import type { RpcClient } from '../../../replication/rpc/index.ts';
import { machineOf } from '../../metadata/index.ts';
import type { MetadataImage, Partition } from '../../metadata/index.ts';
import type { PlanDisk } from '../placement/index.ts';

export interface DiskReport {
  /** Null if the file system does not say. */
  readonly disk: PlanDisk | null;
  /** `reserveBytes` as in `PlanPartition`. */
  readonly replicas: readonly (readonly [topicId: string, index: number, bytes: number, reserveBytes: number])[];
}

export const REPORT_DISK = defineMethod<null, DiskReport>('autopilot.report-disk', { timeoutMs: 5000 });

export class DiskReports {
  readonly #disks = new Map<NodeId, PlanDisk>();
  readonly #sizes = new Map<NodeId, ReadonlyMap<string, number>>();
  readonly #reserves = new Map<string, number>();

  /** A node that does not respond has no disk and no sizes in the result. */
  static async gather(rpc: RpcClient, image: MetadataImage): Promise<DiskReports> {
    const reports = new DiskReports();
    const asked = [...image.brokers.values()].filter(({ fenced }) => !fenced);
    await Promise.all(
      asked.map(async ({ node }) => {
        const result = await rpc.call(node, REPORT_DISK, null);
        if (result.kind === 'ok') reports.add(node, result.value);
      }),
    );
    reports.#divideSharedDisk(image);
    return reports;
  }

  add(node: NodeId, { disk, replicas }: DiskReport): void {
    if (disk !== null) this.#disks.set(node, disk);
    this.#sizes.set(node, new Map(replicas.map(([topicId, index, bytes]) => [`${topicId}/${index}`, bytes])));
    for (const [topicId, , , reserveBytes] of replicas)
      if (reserveBytes > this.reserveOf(topicId)) this.#reserves.set(topicId, reserveBytes);
  }

  diskOf(node: NodeId): PlanDisk | undefined {
    return this.#disks.get(node);
  }

  reserveOf(topicId: string): number {
    return this.#reserves.get(topicId) ?? 0;
  }

  sizeOn(node: NodeId, { topicId, index }: Partition): number {
    return this.#sizes.get(node)?.get(`${topicId}/${index}`) ?? 0;
  }

  /**
   * The nodes of a local cluster share one disk, which no move makes fuller or emptier for long. Each then counts only its own
   * replicas as used, and may fill an equal part of the free space.
   */
  #divideSharedDisk(image: MetadataImage): void {
    const places = [...this.#disks].map(
      ([node, disk]) => `${image.brokers.get(node)?.peer.host} ${disk.capacityBytes}`,
    );
    const owned = new Map<NodeId, number>();
    for (const [node, sizes] of this.#sizes) {
      const machine = machineOf(image, node);
      owned.set(
        machine,
        [...sizes.values()].reduce((sum, bytes) => sum + bytes, owned.get(machine) ?? 0),
      );
    }
    if (new Set(places).size !== 1 || owned.size === 1) return;
    for (const [node, { capacityBytes, usedBytes, reservedBytes }] of this.#disks) {
      const own = owned.get(machineOf(image, node)) ?? 0;
      const room = Math.floor((capacityBytes - usedBytes - reservedBytes) / owned.size);
      this.#disks.set(node, { capacityBytes, usedBytes: own, reservedBytes: capacityBytes - own - room });
    }
  }
}
