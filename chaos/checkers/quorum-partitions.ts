/** P16 and L15: the in-sync list and the preferred leader of quorum partitions. */
import { lastPosition, millis } from '../../raft/index.ts';
import { isOfflineReplica, partitionVoters, preferredReplicas } from '../../src/cluster/metadata/index.ts';
import type { MetadataImage, Partition } from '../../src/cluster/metadata/index.ts';
import { checked } from '../activity.ts';
import type { SimCluster } from '../cluster/index.ts';
import { violated } from '../workload/history.ts';

const ELECTIONS_MAX = 3;

function* quorumPartitions(image: MetadataImage | null): Generator<[topic: string, record: Partition]> {
  if (image === null) return;
  for (const { name, partitions } of image.topicsById.values())
    for (const record of partitions) if (record.replication === 'quorum') yield [name, record];
}

/** P16 */
export function judgeQuorumIsrs(cluster: SimCluster, before: MetadataImage | null, image: MetadataImage): void {
  for (const [topic, record] of quorumPartitions(image)) {
    const { topicId, index, isr, leader, leaderTerm } = record;
    checked('P16');
    const fail = (text: string): void =>
      violated('P16', `${topic}-${index} lists ${isr.join()} as in sync, but ${text}`);
    if (leader !== null && image.brokers.get(leader)?.fenced === false && !isr.includes(leader))
      fail(`node ${leader} leads`);
    const old = before?.topicsById.get(topicId)?.partitions[index];
    for (const node of isr) {
      const broker = image.brokers.get(node);
      if (broker?.fenced !== false) fail(`node ${node} is fenced`);
      if (node === leader) continue;
      if (isOfflineReplica(record, node)) fail(`the replica of node ${node} is offline`);
      if (!partitionVoters(record).some((voter) => voter.node === node && voter.directory === broker?.directory))
        fail(`node ${node} has no vote`);
      const joins = old?.leaderTerm === leaderTerm && old.version === record.version - 1 && !old.isr.includes(node);
      const hosted = joins ? cluster.replica(node, topic, index) : null;
      if (hosted?.failed !== null || hosted.replica.log.rebuildTo !== undefined) continue;
      const { config, log } = hosted.replica.core;
      if (config.incarnation === broker?.incarnation && lastPosition(log).term < leaderTerm)
        fail(`node ${node} joined without a record of term ${leaderTerm}`);
    }
  }
}

/** L15, on a cluster that has recovered. It requests the elections, because the balancer avoids a faulty node for minutes. */
export async function preferredLeadersElected(cluster: SimCluster): Promise<void> {
  for (let attempt = 0; ; attempt += 1) {
    const image = cluster.image();
    const [running] = cluster.nodes();
    const isImpaired = [...(image?.brokers.values() ?? [])].some(({ demotion }) => demotion !== undefined);
    const partitions = [...quorumPartitions(image)].flatMap(([topic, record]) => {
      const isAway = image !== null && record.leader !== preferredReplicas(image, record)[0];
      return isAway && record.isr.length === record.replicas.length ? { topic, partition: record.index } : [];
    });
    const [first] = partitions;
    if (first === undefined && image !== null) checked('L15', [...quorumPartitions(image)].length);
    if (first === undefined || running === undefined || isImpaired) return;
    if (attempt === ELECTIONS_MAX)
      violated(
        'L15',
        `the preferred replica does not lead ${first.topic}-${first.partition} after ${attempt} elections`,
      );
    const command = { kind: 'elect-leaders', election: 'preferred', partitions } as const;
    await cluster.wait(running.node.commands().submit(command, millis(5000)));
    await cluster.run(attempt * 1000);
  }
}
