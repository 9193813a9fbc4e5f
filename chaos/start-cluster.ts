/** The one call for both kinds of cluster: simulated under virtual time, or real processes. */
import { startRealCluster } from './live/real-cluster.ts';
import type { RealCluster, StartRealClusterOptions } from './live/real-cluster.ts';
import { startTestCluster } from './cluster/test-cluster.ts';
import type { StartClusterOptions, TestCluster } from './cluster/test-cluster.ts';

/** Starts a cluster and answers when all nodes serve: with `clock: 'virtual'` a simulated one in this process, else real processes. */
export function startCluster(options: StartClusterOptions): Promise<TestCluster>;
export function startCluster(options?: StartRealClusterOptions): Promise<RealCluster>;
export function startCluster(
  options: StartClusterOptions | StartRealClusterOptions = {},
): Promise<TestCluster | RealCluster> {
  if (options.clock === 'virtual') return startTestCluster(options);
  const { racks, links } = options as Partial<Pick<StartClusterOptions, 'racks' | 'links'>>;
  if (racks === undefined && links === undefined) return startRealCluster(options);
  return Promise.reject(new TypeError("racks and links need a simulated cluster; add clock: 'virtual'"));
}
