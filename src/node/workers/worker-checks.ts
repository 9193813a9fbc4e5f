/** The checks before a machine's worker count goes up or down. */
import { isCordoned, machineOf } from '../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { replayMetadata } from '../../cluster/metadata-log/index.ts';
import { CLUSTER_NODES_MAX, workerDirectory, workerNodeId } from '../../config/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import type { Ports } from '../../platform/ports/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import { METADATA_LOG } from '../node-groups.ts';
import { openDataDirectory } from '../start-node.ts';
import type { StartRefused } from '../start-node.ts';
import type { Admission } from './messages.ts';

/** The controller refuses these registrations too, but only after the worker has created its directory. */
export function admission(image: MetadataImage, machine: NodeId, newWorkers: readonly number[]): Admission {
  const ids = newWorkers.map((worker) => workerNodeId(machine, worker));
  const taken = ids.find((id) => image.brokers.has(id) && machineOf(image, id) !== machine);
  if (taken !== undefined)
    return {
      kind: 'not-admitted',
      message: `worker ${newWorkers[ids.indexOf(taken)]} would have node id ${taken}, which belongs to another machine`,
      next: `use fewer workers, or remove that node with \`flotilla node decommission ${taken}\``,
    };
  const nodes = new Set([...image.brokers.keys(), ...ids]).size;
  if (nodes <= CLUSTER_NODES_MAX) return { kind: 'admitted' };
  return {
    kind: 'not-admitted',
    message: `the cluster would have ${nodes} nodes, workers included; the limit is ${CLUSTER_NODES_MAX}`,
    next: 'use fewer workers, or unregister nodes that are gone',
  };
}

/** Null if `node` is drained, or was never part of the cluster. */
export function whyNotDrained(image: MetadataImage, node: NodeId): string | null {
  const partitions = [...image.topicsById.values()].flatMap((topic) => topic.partitions);
  const count = partitions.filter(({ replicas }) => replicas.includes(node)).length;
  if (count > 0) return `still holds ${count} ${count === 1 ? 'replica' : 'replicas'}`;
  return image.brokers.has(node) && !isCordoned(image, node) ? 'was not drained' : null;
}

/** Reads the worker's own copy of the metadata, which needs no quorum. `existing` is the count to go back to. */
export async function refuseRemoval(
  config: NodeConfig,
  ports: Ports,
  worker: number,
  existing: number,
): Promise<StartRefused | null> {
  const [node, dataDirectory] = [workerNodeId(config.node, worker), workerDirectory(config.dataDirectory, worker)];
  const store = await openDataDirectory({ ...config, node, dataDirectory }, ports);
  if ('kind' in store) return store;
  const { image } = await replayMetadata(store, METADATA_LOG, (reason) =>
    ports.host.exit(65, `${dataDirectory}: ${reason}`),
  );
  await store.close();
  const reason = whyNotDrained(image, node);
  if (reason === null) return null;
  return {
    kind: 'refused',
    exitCode: 78,
    message: `${config.dataDirectory} holds ${existing} workers, and worker ${worker} (node ${node}) ${reason}`,
    next:
      `start with --workers ${existing}; to lower the count, run \`flotilla node drain ${node}\` first. ` +
      `If it was decommissioned while it was down, delete ${dataDirectory}`,
  };
}
