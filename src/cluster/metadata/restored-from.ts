/** The cluster config that names the clusters which this one succeeds. Their clients read it from Metadata responses. */
import type { ConfigDefinition } from './config-definition.ts';
import type { MetadataImage } from './image.ts';

export const RESTORED_FROM = 'cluster.restored.from';
/** The oldest are dropped. */
const CLUSTERS_MAX = 16;

export const RESTORED_FROM_CONFIG: ConfigDefinition = {
  key: RESTORED_FROM,
  type: { kind: 'text' },
  default: null,
  clusterKey: null,
  dynamic: true,
  doc: 'Comma-separated ids of the clusters whose clients may move to this one. A whole restore sets it when it ends.',
};

/** The value for a cluster into which all of `source` was restored. */
export function restoredFromAfter({ clusterId, clusterConfigs }: MetadataImage): string {
  const earlier = clusterConfigs.get(RESTORED_FROM)?.split(',') ?? [];
  return [...new Set([clusterId, ...earlier])].slice(0, CLUSTERS_MAX).join(',');
}
