/**
 * `npm run task -- upgrade:releases [COMMIT...]`: each release (default: all) writes the sample on three nodes and stops. This build
 * then starts on those directories. The cluster must reach the floor by itself, be healthy, and have all the data.
 */
import assert from 'node:assert/strict';
import { FLOOR_LEVEL } from '../../../src/platform/feature-level/index.ts';
import { CURRENT_BUILD, RELEASES, resolveBuild } from './builds.ts';
import { withMixedCluster } from './mixed-cluster.ts';
import { verifySample, writeSample } from './sample-data.ts';

const commits = process.argv.length > 2 ? process.argv.slice(2) : RELEASES;

for (const commit of commits) {
  const release = resolveBuild(commit);
  await withMixedCluster(async (cluster) => {
    await cluster.startAll(release);
    await writeSample(cluster.brokers);
    await cluster.nodes.stopNodes('SIGTERM');
    await cluster.startAll(CURRENT_BUILD);
    // kafkajs fails a transaction whose coordinator moves before the commit.
    await cluster.succeeding(CURRENT_BUILD)('config set cluster auto.leader.rebalance.enable=false');
    await verifySample(cluster.brokers);
    await cluster.healthy();
    const { featureLevel, uncleanElections } = await cluster.status();
    assert.deepEqual({ featureLevel, uncleanElections }, { featureLevel: FLOOR_LEVEL, uncleanElections: 0 });
    console.log(`${commit}: healthy at level ${featureLevel}, with all its data`);
  });
}
