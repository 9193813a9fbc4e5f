/**
 * Serves Autopilot's calls: every node reports its disk, replica sizes, queue indexes and followers' backlogs, and the controller
 * describes its plan.
 */
import { DiskError } from '../../storage/index.ts';
import { DESCRIBE_AUTOPILOT, REPORT_DISK } from '../cluster/controller/index.ts';
import type { Controller, DiskReport } from '../cluster/controller/index.ts';
import type { MetadataImage } from '../cluster/metadata/index.ts';
import { queueReserveBytes, serveFollowerBacklogs, serveIndexProgress } from '../partition/index.ts';
import type { Hosting } from '../partition/index.ts';
import type { Rpc } from '../replication/rpc/index.ts';
import type { ClusterNodeOptions } from './node-options.ts';

interface Served {
  readonly options: ClusterNodeOptions;
  readonly rpc: Rpc;
  readonly controller: Controller;
  readonly hosting: Hosting;
  image(): MetadataImage;
}

export function serveAutopilot(node: Served): void {
  const { options, rpc, controller, hosting } = node;
  rpc.serve(DESCRIBE_AUTOPILOT, ({ mode }) => controller.autopilot?.describe(mode) ?? null);
  serveIndexProgress(rpc, hosting, options.ports.clock);
  serveFollowerBacklogs(options.config.node, rpc, hosting, () => node.image());
  rpc.serve(REPORT_DISK, async () => ({
    disk: await diskSpace(options),
    replicas: hosting
      .all()
      .filter(({ failed }) => failed === null)
      .map((partition) => {
        const { id, replica, settings } = partition;
        return [
          id.topicId,
          id.index,
          replica.log.sizeBytes,
          settings.queue === undefined ? 0 : queueReserveBytes(partition),
        ] as const;
      }),
  }));
}

async function diskSpace({ config, ports: { disk } }: ClusterNodeOptions): Promise<DiskReport['disk']> {
  try {
    const [total, free, device] = await Promise.all([
      disk.totalBytes(config.dataDirectory),
      disk.freeBytes(config.dataDirectory),
      disk.deviceOf?.(config.dataDirectory),
    ]);
    if (!(total > 0 && Number.isFinite(total))) return null;
    return {
      capacityBytes: total,
      usedBytes: total - free,
      reservedBytes: config.limits.freeBytesMin,
      ...(device !== undefined && { device }),
    };
  } catch (error) {
    if (error instanceof DiskError) return null;
    throw error;
  }
}
