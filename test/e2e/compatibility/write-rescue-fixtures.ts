/**
 * `npm run task -- rescue:fixtures COMMIT [built directory]`: archives a release's directories after a rescue's plan,
 * and after its end.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { resolveBuild } from './builds.ts';
import { withMixedCluster } from './mixed-cluster.ts';
import { finishRescue, planRescue, RESCUE_FIXTURES } from './rescue-sample.ts';

const [commit, directory = commit] = process.argv.slice(2);
assert.ok(commit !== undefined, 'name the commit of a release');
const build = resolveBuild(directory);
mkdirSync(RESCUE_FIXTURES, { recursive: true });

await withMixedCluster(async (cluster) => {
  const archive = (stage: string): void => {
    const path = `${RESCUE_FIXTURES}/${commit}-${stage}.tar.gz`;
    execFileSync('tar', ['--numeric-owner', '-czf', path, '-C', cluster.nodes.dataDir, '.']);
    console.log(`wrote ${path}`);
  };
  await planRescue(cluster, build);
  archive('planned');
  await finishRescue(cluster, build);
  // Enough metadata for a snapshot, which then holds the rescue too.
  await cluster.succeeding(build)('topic create deleted -p 60 -r 1');
  await cluster.succeeding(build)('topic delete deleted');
  await cluster.nodes.stopNodes('SIGTERM');
  archive('finished');
});
