import type { SimCluster } from '../../chaos/cluster/index.ts';

/** Leaves in the metadata of a single node what a raise from below level 5 does: offsets committed so far may lack their mark. */
export async function recordUpgradeTime(cluster: SimCluster): Promise<void> {
  const { metadata, options } = cluster.node(1).node;
  const { term, featureLevel: level } = cluster.image();
  const upgradedAt = Math.floor(options.ports.clock.wallNow());
  metadata.append(term, [{ kind: 'feature-level-set', level, upgradedAt }]);
  await cluster.until(() => cluster.image().upgradedAt === upgradedAt, 5000, 'the upgrade time');
}
