/** Records the elections, demotions, fencings and ISR shrinks of a simulated cluster, from the newest metadata of any node. */
import type { MetadataImage, Partition } from '../../src/cluster/metadata/index.ts';
import type { SimCluster } from '../cluster/index.ts';

export interface Disruption {
  readonly kind: 'election' | 'demotion' | 'fencing' | 'isr-shrink';
  /** Null for the controller's election, and for what happens to a node. */
  readonly topic: string | null;
  /** Who lost the leadership, left the ISR, or was demoted or fenced. */
  readonly node: number | null;
  /** As it is afterwards. */
  readonly partition: Partition | null;
  readonly text: string;
}

/** A change that is undone within this time may be missed. An election is not, because terms only rise. */
const POLL_MS = 20;

/** Reports each disruption from now on. */
export function watchDisruptions(cluster: SimCluster, report: (disruption: Disruption) => void): void {
  let before = cluster.image();
  const poll = (): void => {
    const image = cluster.image();
    if (image !== null && image.end > (before?.end ?? -1)) {
      if (before !== null) for (const disruption of disruptions(before, image)) report(disruption);
      before = image;
    }
    cluster.world.after(POLL_MS, poll);
  };
  poll();
}

function* disruptions(before: MetadataImage, after: MetadataImage): Generator<Disruption> {
  const ofCluster = { topic: null, partition: null };
  if (after.term > before.term)
    yield { ...ofCluster, kind: 'election', node: null, text: `a controller was elected for term ${after.term}` };
  for (const [node, { fenced, demotion }] of after.brokers) {
    const was = before.brokers.get(node);
    if (fenced && was?.fenced === false) yield { ...ofCluster, kind: 'fencing', node, text: `node ${node} was fenced` };
    if (demotion !== undefined && was?.demotion === undefined)
      yield { ...ofCluster, kind: 'demotion', node, text: `node ${node} was demoted (${demotion.reason})` };
  }
  for (const { id, name, partitions } of after.topicsById.values()) {
    for (const partition of partitions) {
      const was = before.topicsById.get(id)?.partitions[partition.index];
      if (was !== undefined) yield* partitionDisruptions(name, was, partition);
    }
  }
}

function* partitionDisruptions(topic: string, was: Partition, now: Partition): Generator<Disruption> {
  const { leader, leaderTerm, index } = now;
  if (was.leader !== null && (leaderTerm > was.leaderTerm || leader !== was.leader)) {
    const text = `the leadership of ${topic}-${index} went from node ${was.leader} to ${leader ?? 'none'} in term ${leaderTerm}`;
    yield { kind: 'election', topic, node: was.leader, partition: now, text };
  }
  const staying = now.reassignment?.target ?? now.replicas;
  for (const node of was.isr) {
    if (!now.isr.includes(node) && staying.includes(node))
      yield { kind: 'isr-shrink', topic, node, partition: now, text: `node ${node} left the ISR of ${topic}-${index}` };
  }
}
