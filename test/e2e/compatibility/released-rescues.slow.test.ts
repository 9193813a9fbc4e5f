/** A rescue that a release has planned or finished is honoured by this build. */
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { CURRENT_BUILD } from './builds.ts';
import { withMixedCluster } from './mixed-cluster.ts';
import { RESCUE_FIXTURES, verifyRescue } from './rescue-sample.ts';

it.concurrent.each(readdirSync(RESCUE_FIXTURES))('%s opens with the saved records and the lowered commit', (archive) =>
  withMixedCluster(async (cluster) => {
    execFileSync('tar', ['-xzf', join(RESCUE_FIXTURES, archive), '-C', cluster.nodes.dataDir]);
    await expect(verifyRescue(cluster, CURRENT_BUILD)).resolves.toBeUndefined();
  }),
);
