/**
 * `npm run task -- upgrade`: upgrades a cluster from the last release under load, downgrades it, upgrades it again and raises the
 * feature level. Every acknowledged record must be read back in order. `RELEASE` names a built directory of that release.
 */
import assert from 'node:assert/strict';
import { FLOOR_LEVEL, THIS_SOFTWARE } from '../../../src/platform/feature-level/index.ts';
import { until, within } from '../deadline.ts';
import { complaints, NumberedProducer } from '../numbered-producer.ts';
import { readAll } from '../stock-client.ts';
import { CURRENT_BUILD, lastRelease } from './builds.ts';
import { NODES, TIMEOUT_MS, withMixedCluster } from './mixed-cluster.ts';
import type { MixedCluster } from './mixed-cluster.ts';
import { QueueLoad } from './queue-load.ts';
import { verifyQueueSample, writeQueueSample } from './queue-sample.ts';
import { verifySample, writeSample } from './sample-data.ts';

const release = lastRelease();
const NEWEST = THIS_SOFTWARE.maxLevel;
const PARTITIONS = 3;

async function expectCli(
  cluster: MixedCluster,
  build: string,
  line: string,
  code: number,
  output = /./,
): Promise<void> {
  const result = await cluster.cli(build, line);
  assert.equal(result.code, code, `${line}: ${result.stdout}${result.stderr}`);
  assert.match(result.stdout + result.stderr, output);
}

async function startLoad(cluster: MixedCluster): Promise<Map<string, NumberedProducer>> {
  const load = new Map<string, NumberedProducer>();
  for (const replication of ['isr', 'quorum']) {
    const topic = `load-${replication}`;
    await expectCli(cluster, release, `topic create ${topic} -p ${PARTITIONS} -c replication=${replication}`, 0);
    const producer = new NumberedProducer(cluster.brokers, topic, PARTITIONS, false);
    await producer.start();
    load.set(topic, producer);
  }
  return load;
}

async function verifyLoad(cluster: MixedCluster, load: Map<string, NumberedProducer>): Promise<void> {
  for (const [topic, producer] of load) {
    await producer.stop();
    const records = await readAll(cluster.brokers, topic);
    for (const [partition, acknowledged] of producer.acknowledged.entries()) {
      const offsets = records.filter((record) => record.partition === partition).map(({ offset }) => offset);
      console.log(
        `${topic}-${partition}: ${acknowledged} acknowledged, ${offsets.length} read, the last at ${offsets.at(-1)}`,
      );
    }
    assert.deepEqual(complaints(records, producer.acknowledged, false), []);
    console.log(`${topic}: read back all ${producer.total} acknowledged records`);
  }
}

async function expectReleaseRefused(cluster: MixedCluster): Promise<void> {
  await cluster.nodes.node(3).stop('SIGTERM');
  const downgraded = cluster.start(3, release);
  assert.equal(await within('the old build exits', TIMEOUT_MS, downgraded.exited), 65);
  assert.match(downgraded.log, new RegExp(`has format ${NEWEST}`));
  const empty = cluster.start(3, release, { 'data.dir': `${cluster.nodes.dataDir}/empty` });
  await until('the handshake is refused', TIMEOUT_MS, () => empty.log.includes('install a newer Flotilla on node 3'));
  await cluster.nodes.node(3).stop('SIGKILL');
  cluster.start(3, CURRENT_BUILD);
  await cluster.healthy();
  console.log(`the old build is refused at level ${NEWEST}`);
}

await withMixedCluster(async (cluster) => {
  for (const id of NODES) cluster.start(id, id === 3 ? release : CURRENT_BUILD);
  await cluster.healthy();
  assert.equal((await cluster.status()).featureLevel, FLOOR_LEVEL);
  console.log(`a cluster with one old founder starts at level ${FLOOR_LEVEL}`);
});

await withMixedCluster(async (cluster) => {
  const oldLevels = `levels \\d+ to ${FLOOR_LEVEL}`;
  cluster.servesAllProtocols = true;
  await cluster.startAll(release);
  await writeSample(cluster.brokers);
  await writeQueueSample(cluster, release);
  const queueLoad = new QueueLoad(cluster);
  const load = await startLoad(cluster);
  const roll = async (ids: readonly number[], build: string, signal: NodeJS.Signals): Promise<void> => {
    for (const id of ids) {
      assert.equal(await cluster.nodes.node(id).stop(signal), signal === 'SIGTERM' ? 0 : null);
      cluster.start(id, build);
      await cluster.healthy();
      for (const producer of load.values()) await producer.progress(50, TIMEOUT_MS);
      await queueLoad.progress(100);
      console.log(`node ${id}: ${signal}, restarted on the ${build === release ? 'old' : 'new'} build`);
    }
  };
  for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
    await expectCli(cluster, CURRENT_BUILD, 'cluster upgrade', 65, new RegExp(`supports only ${oldLevels}`));
    await roll([1, 2], CURRENT_BUILD, signal);
    await expectCli(cluster, CURRENT_BUILD, 'cluster upgrade', 65, new RegExp(`node 3 supports only ${oldLevels}`));
    for (const build of [release, CURRENT_BUILD]) await expectCli(cluster, build, 'cluster status', 0);
    await roll([3], CURRENT_BUILD, signal);
    await expectCli(cluster, CURRENT_BUILD, 'cluster upgrade --dry-run', 0);
    await expectCli(cluster, CURRENT_BUILD, `topic create before-${signal}`, 0);
    await roll(NODES, release, signal);
    await expectCli(cluster, CURRENT_BUILD, 'cluster status', 0);
  }
  await roll(NODES, CURRENT_BUILD, 'SIGTERM');
  await expectCli(cluster, CURRENT_BUILD, 'cluster upgrade', 0, new RegExp(`from ${FLOOR_LEVEL} to ${NEWEST}`));
  await roll(NODES, CURRENT_BUILD, 'SIGKILL');
  await expectReleaseRefused(cluster);
  await verifyLoad(cluster, load);
  await queueLoad.verify();
  await verifySample(cluster.brokers);
  await verifyQueueSample(cluster, CURRENT_BUILD);
  const { featureLevel, uncleanElections } = await cluster.status();
  assert.deepEqual({ featureLevel, uncleanElections }, { featureLevel: NEWEST, uncleanElections: 0 });
  console.log((await cluster.cli(CURRENT_BUILD, 'cluster status')).stdout);
});
