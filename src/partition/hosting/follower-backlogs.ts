/** Tells the controller how much this node's followers still have to copy. */
import type { NodeId } from '../../../raft/index.ts';
import { FOLLOWER_BACKLOGS } from '../../cluster/controller/index.ts';
import { addingReplicas, isOfflineReplica } from '../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import type { Rpc } from '../../replication/rpc/index.ts';
import { partitionGroup } from './hosting.ts';
import type { Hosting } from './hosting.ts';
import { replicationLimits } from './replication-limits.ts';

/** Moves and throttled copies are left out: they can take hours, and their rate is the operator's choice. */
export function serveFollowerBacklogs(
  self: NodeId,
  rpc: Pick<Rpc, 'serve'>,
  hosting: Pick<Hosting, 'all'>,
  image: () => MetadataImage,
): void {
  rpc.serve(FOLLOWER_BACKLOGS, () => {
    const limitsOf = replicationLimits(self, image);
    const backlogs = new Map<NodeId, number>();
    for (const { id, leading, replica } of hosting.all()) {
      const record = image().topicsById.get(id.topicId)?.partitions[id.index];
      if (leading === null || record === undefined || record.isr.length === record.replicas.length) continue;
      const { peers, logStart, logEnd } = replica.status();
      const bytesPerOffset = replica.log.sizeBytes / Math.max(1, logEnd - logStart);
      for (const { peer, connected, verified, matchOffset, nextOffset } of peers) {
        if (!connected || record.isr.includes(peer) || isOfflineReplica(record, peer)) continue;
        if (addingReplicas(record).includes(peer) || limitsOf(partitionGroup(id.topicId, id.index), peer)) continue;
        const lag = logEnd - Math.max(logStart, verified ? matchOffset : nextOffset);
        backlogs.set(peer, (backlogs.get(peer) ?? 0) + Math.round(lag * bytesPerOffset));
      }
    }
    return [...backlogs];
  });
}
