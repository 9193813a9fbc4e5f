/** Nodes on file systems of a fixed, small size. They are mounted in a private namespace, which ends with the program. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RealCluster, StartRealClusterOptions } from '../../../chaos/live/real-cluster.ts';
import { withCluster } from '../with-cluster.ts';

/** Runs this program again in a mount namespace of its own, and returns only there. */
export function isolateMounts(): void {
  if (process.env['TIER_DRILL_ISOLATED'] !== undefined) return;
  const flags = ['--mount', ...(process.getuid?.() === 0 ? [] : ['--map-root-user'])];
  const env = { ...process.env, TIER_DRILL_ISOLATED: '1' };
  const program = [process.execPath, '--enable-source-maps', ...process.argv.slice(1)];
  const ran = spawnSync('unshare', [...flags, ...program], { stdio: 'inherit', env });
  assert.ifError(ran.error);
  process.exit(ran.status ?? 1);
}

/** The disks are destroyed afterwards. */
export async function withSmallDisks(
  diskBytes: number,
  options: StartRealClusterOptions & { readonly nodes: number },
  body: (cluster: RealCluster) => Promise<void>,
): Promise<void> {
  const dataDir = mkdtempSync(join(tmpdir(), 'flotilla-disks-'));
  const disks = Array.from({ length: options.nodes }, (_, at) => join(dataDir, `node-${at + 1}`));
  for (const disk of disks) {
    mkdirSync(disk);
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${diskBytes}`, 'none', disk]);
  }
  try {
    await withCluster({ ...options, dataDir }, body);
  } catch (error) {
    console.error(`the nodes' logs are in ${dataDir}`);
    throw error;
  } finally {
    execFileSync('umount', disks);
  }
  rmSync(dataDir, { recursive: true });
}
