/** `flotilla/testing`'s cluster with production nodes, for the length of one test. */
import { existsSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { startRealCluster } from '../../chaos/live/real-cluster.ts';
import type { RealCluster, StartRealClusterOptions } from '../../chaos/live/real-cluster.ts';

/** Stops the cluster afterwards, and shows its log if `body` fails. */
export async function withCluster(
  options: StartRealClusterOptions,
  body: (cluster: RealCluster) => Promise<void>,
): Promise<void> {
  const cluster = await startRealCluster({ faults: false, ...options });
  try {
    await body(cluster);
  } catch (error) {
    console.error(`stderr of up:\n${cluster.log.slice(-4000)}`);
    throw error;
  } finally {
    await cluster.stop();
  }
}

/** A working directory in which commands take this cluster for the local one. */
export function localDirectory({ dataDir }: RealCluster): string {
  const link = join(dataDir, 'flotilla-data');
  if (!existsSync(link)) symlinkSync(dataDir, link);
  return dataDir;
}
