/** What the metadata tells a quorum replica when its log is opened. `created`: the partition began while this process watched. */
import type { NodeId, RecoveredLog } from '../../../raft/index.ts';
import type { ReplicaLog } from '../../../storage/index.ts';
import { preferredRacks, preferredReplicas } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Partition as PartitionRecord } from '../../cluster/metadata/index.ts';
import { preferring, rankSuccessors } from '../../cluster/serving/index.ts';

type QuorumStart = Pick<RecoveredLog, 'initialVoters' | 'termFloor' | 'firstLeader'>;

/**
 * The first voters are the same for every replica at any time: one whose disk was replaced before the first election is another
 * voter. An empty replica of a partition that has had a leader may have forgotten its vote, so it waits until the log names the
 * voters.
 */
export function quorumStart(
  image: MetadataImage,
  record: PartitionRecord,
  log: ReplicaLog,
  created: boolean,
): QuorumStart {
  if (record.replication !== 'quorum') return { initialVoters: null };
  const empty = log.recovered.hardState.term === 0 && log.recovered.logEnd === 0;
  const hasElected = record.leaderTerm > (record.importedTerm ?? 0);
  if (empty && !created && hasElected) return { initialVoters: null };
  const firstLeader = created && !hasElected ? fitPreferred(image, record) : undefined;
  return { initialVoters: record.voters, termFloor: record.importedTerm, firstLeader };
}

function fitPreferred(image: MetadataImage, record: PartitionRecord): NodeId | undefined {
  const racks = preferredRacks(image, image.topicsById.get(record.topicId));
  const [best] = rankSuccessors(preferring({ image }, racks), record.isr);
  return preferredReplicas(image, record).find((node) => node === best);
}
