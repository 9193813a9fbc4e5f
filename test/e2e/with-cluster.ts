/** `flotilla/testing`'s cluster with production nodes, for the length of one test. */
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { startCluster } from '../../chaos/testing.ts';
import type { RealCluster, StartRealClusterOptions } from '../../chaos/testing.ts';

/** Stops the cluster afterwards, and shows its log if `body` fails. */
export async function withCluster(
  options: StartRealClusterOptions,
  body: (cluster: RealCluster) => Promise<void>,
): Promise<void> {
  const cluster = await startCluster({ faults: false, ...options });
  try {
    await body(cluster);
  } catch (error) {
    console.error(`stderr of up:\n${cluster.log.slice(-4000)}`);
    throw error;
  } finally {
    await cluster.stop();
  }
}

/** A working directory in which commands take this cluster for the local one. Call it once. */
export function localDirectory({ dataDir }: RealCluster): string {
  symlinkSync(dataDir, join(dataDir, 'flotilla-data'));
  return dataDir;
}
