/** Takes added nodes that were unregistered out of a local cluster, so that `up` does not bring them back. Their data stays. */
import { isAlive } from '../../platform/runtime/index.ts';
import type { ClusterStatusView } from '../../protocols/http/index.ts';
import { readLocalCluster, updateLocalCluster } from '../local-cluster.ts';
import type { FoundCluster, LocalNode } from '../local-cluster.ts';
import { askNodes } from './node-roles.ts';

const isStoppedAddition = (node: LocalNode): boolean => node.added === true && !isAlive(node.process);

/** Sends no request unless an added node is stopped. Only a current controller's word counts. */
export async function forgetUnregistered(dataDir: string, note: (line: string) => void): Promise<void> {
  const cluster = readLocalCluster(dataDir);
  const stopped = cluster?.nodes.filter(isStoppedAddition) ?? [];
  if (cluster === null || stopped.length === 0) return;
  const found: FoundCluster = { dataDir, cluster };
  const status = (await askNodes<ClusterStatusView>(found, '/v1/status'))
    .toSorted((left, right) => right.metadataTerm - left.metadataTerm)
    .find(({ node, controller, clusterId }) => node === controller && clusterId === cluster.clusterId);
  if (status === undefined || status.health.state === 'unknown') return;
  const ids = stopped
    .map(({ id }) => id)
    .filter((id) => !status.brokers.some(({ node, machine }) => node === id || machine === id));
  // A node may have been started meanwhile.
  const gone =
    readLocalCluster(dataDir)?.nodes.filter((node) => ids.includes(node.id) && isStoppedAddition(node)) ?? [];
  if (gone.length === 0) return;
  updateLocalCluster(dataDir, (now) => ({
    ...now,
    nodes: now.nodes.filter(({ id }) => !gone.some((node) => node.id === id)),
  }));
  for (const node of gone)
    note(`node ${node.id} is not registered and will not be started again; its data is kept in ${node.dataDir}`);
}
