/**
 * `npm run task -- mirror:speed [--megabytes 1000 --partitions 3 --rounds 3]`: how fast a mirror catches up, against a producer's
 * stream of 1-KiB records into the same three nodes. The two take turns, so a change in the machine's load affects both.
 *
 * The source has three nodes on the same machine. The mirror's time includes its creation and that of its topic.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { AdminClient, MirrorAdmin } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { batchOf, leaderOf, makeTopic, produceTo, startBenchCluster } from './bench-cluster.ts';
import { Stretch } from './node-processes.ts';

const VALUE_BYTES = 1024;
const BATCH_RECORDS = 967;
const IN_FLIGHT = 5;
const POLL_MS = 50;

const { values } = parseArgs({
  options: {
    megabytes: { type: 'string', default: '1000' },
    partitions: { type: 'string', default: '3' },
    rounds: { type: 'string', default: '3' },
  },
});
const partitions = Number(values.partitions);
const batches = Math.ceil((Number(values.megabytes) * 1e6) / (BATCH_RECORDS * VALUE_BYTES));
const megabytes = (batches * BATCH_RECORDS * VALUE_BYTES) / 1e6;
const records = batchOf(BATCH_RECORDS, VALUE_BYTES);

async function stream(client: KafkaClient, topic: string): Promise<void> {
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < batches) {
      const partition = (next += 1) % partitions;
      await produceTo(client, leaderOf(client, topic, partition), topic, [{ partition, records }]);
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT * Math.min(partitions, 3) }, lane));
}

async function catchUp(mirrors: MirrorAdmin, bootstrap: readonly string[]): Promise<void> {
  await mirrors.create({ name: 'bench', bootstrap, topics: 'copied' });
  for (let copied = 0; copied < batches * BATCH_RECORDS; await sleep(POLL_MS)) {
    const { topics, failedTopics } = await mirrors.status('bench');
    if (failedTopics.length > 0) throw new Error(JSON.stringify(failedTopics));
    copied = topics.flatMap((topic) => topic.partitions).reduce((sum, { end }) => sum + (end ?? 0), 0);
  }
}

const source = await startBenchCluster('always');
const target = await startBenchCluster('always');

async function timed(label: string, work: () => Promise<void>): Promise<number> {
  const stretches = [target, source].map((cluster) => new Stretch(cluster.pids()));
  await work();
  const [here, there] = stretches.map((stretch) => stretch.end());
  const rate = megabytes / (here?.seconds ?? Number.NaN);
  const cpu = (seconds = 0): string => ((1000 * seconds) / megabytes).toFixed(2);
  const costs = `target ${cpu(here?.nodesCpu)}, source ${cpu(there?.nodesCpu)}, client ${cpu(here?.ownCpu)}`;
  console.log(`${label}: ${rate.toFixed(0)} MB/s (CPU s/GB: ${costs})`);
  return rate;
}

try {
  const [from, to] = [source.client(), target.client()];
  const mirrors = new MirrorAdmin(to);
  await makeTopic(from, 'copied', partitions);
  await stream(from, 'copied');
  const ratios: number[] = [];
  // Round 0 warms up both paths.
  for (let round = 0; round <= Number(values.rounds); round += 1) {
    await makeTopic(to, `plain-${round}`, partitions);
    const plain = await timed(`round ${round}, producer`, () => stream(to, `plain-${round}`));
    await new AdminClient(to).deleteTopic(`plain-${round}`);
    const mirrored = await timed(`round ${round}, mirror`, () => catchUp(mirrors, source.cluster.bootstrap));
    await mirrors.delete('bench', { deleteTopics: true });
    if (round > 0) ratios.push(mirrored / plain);
  }
  const median = ratios.toSorted((a, b) => a - b)[Math.floor(ratios.length / 2)];
  console.log(`the mirror runs at ${median?.toFixed(2)} times the producer's rate (median of ${ratios.length})`);
} finally {
  await target.close();
  await source.close();
}
