/**
 * Reads stored batches below a cut, from any replica.
 *
 * Two logs with the same term before an offset are equal below it. A replica that has the cut's last term before the cut's
 * end therefore has the cut's records, whatever its role and its own high watermark. Only the leader reads the store.
 */
import { byteCount, offset } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import { RangeDamaged } from '../../../storage/index.ts';
import type { BatchRun } from '../../../storage/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import type { Partition } from '../partition.ts';
import { isCompacted } from './cut-participant.ts';

export interface CutRead {
  readonly backupId: string;
  /** Of the cut's image. */
  readonly metadataEnd: number;
  readonly topicId: string;
  readonly index: number;
  /** The leader's term at the cut. */
  readonly term: number;
  readonly end: number;
  readonly lastTerm: number;
  readonly from: number;
  readonly bytesMax: number;
  /** The time since the backup began. */
  readonly ageMs: number;
}

export type CutReadRefusal =
  /** Another replica may be able to serve it, or this one later. */
  | { readonly kind: 'elsewhere'; readonly leader: NodeId | null; readonly reason?: string }
  | { readonly kind: 'deleted' }
  /** The cut can no longer be copied. */
  | { readonly kind: 'lost'; readonly reason: string };

export type CutReadResult = { readonly kind: 'read'; readonly run: BatchRun; readonly next: number } | CutReadRefusal;

export async function readCut(
  request: CutRead,
  image: () => MetadataImage,
  hosted: () => Partition | null,
): Promise<CutReadResult> {
  const { from, end, bytesMax } = request;
  const partition = hosted();
  const refusal = refusalOf(request, image(), partition);
  if (refusal !== null || partition === null) return refusal ?? elsewhere(request, image());
  const limit = { end: offset(end), bytesMax: byteCount(bytesMax), atLeastOne: true, failsAtHole: true };
  const readStore = async (): Promise<CutReadResult> => {
    const stored = await partition.readStore(from, limit, { name: readerOf(request), neverWaits: true });
    if (stored.kind !== 'run') return elsewhere(request, image(), 'reason' in stored ? stored.reason : undefined);
    return { kind: 'read', run: stored.run, next: stored.run.positions.at(-1)?.end ?? end };
  };
  if (from < partition.localStart) return readStore();
  const [read] = await Promise.allSettled([partition.replica.log.read(offset(from), limit)]);
  if (read.status === 'rejected' && read.reason instanceof RangeDamaged)
    return elsewhere(request, image(), describeHole(partition, read.reason));
  // The log reports its own failure, which takes the replica offline.
  if (read.status === 'rejected') return elsewhere(request, image());
  const run = read.value;
  // The log may have been truncated, trimmed or compacted during the read.
  const later = hosted() === partition ? refusalOf(request, image(), partition) : elsewhere(request, image());
  if (later === null && from >= partition.localStart)
    return { kind: 'read', run, next: run.positions.at(-1)?.end ?? end };
  run.release();
  return later ?? readStore();
}

export const readerOf = ({ backupId }: CutRead): string => `backup ${backupId}`;

export function elsewhere({ topicId, index }: CutRead, image: MetadataImage, reason?: string): CutReadRefusal {
  const leader = image.topicsById.get(topicId)?.partitions[index]?.leader ?? null;
  return { kind: 'elsewhere', leader, ...(reason !== undefined && { reason }) };
}

function describeHole({ id }: Partition, { hole }: RangeDamaged): string {
  const next = `see \`flotilla partition recover ${id.topic} ${id.index}\`, or leave the topic out with --exclude`;
  return `offsets ${hole.base} to ${hole.end - 1} are damaged and not yet repaired: ${next}`;
}

function refusalOf(request: CutRead, image: MetadataImage, partition: Partition | null): CutReadRefusal | null {
  if (image.end < request.metadataEnd) return elsewhere(request, image);
  if (!image.topicsById.has(request.topicId)) return { kind: 'deleted' };
  if (partition === null || partition.failed !== null) return elsewhere(request, image);
  const reason = lossOf(request, image, partition);
  if (reason === null) return null;
  const isCurrentLeader = (partition.leading?.term ?? -1) >= request.term;
  return isCurrentLeader ? { kind: 'lost', reason } : elsewhere(request, image);
}

/** Why this replica lacks some of the requested records; null if it has them all. */
function lossOf(request: CutRead, image: MetadataImage, partition: Partition): string | null {
  const { from, end, lastTerm, term } = request;
  const { firstOffset, logEnd, replica } = partition;
  const hold = image.backups.holds.find(({ id }) => id === request.backupId);
  const unheld = hold === undefined ? 'the hold of the backup expired' : hold.liftedBecause;
  const cause = unheld ?? 'a replica had not learned of the backup';
  if (from < firstOffset)
    return `offsets ${from} to ${firstOffset - 1} were removed before they were copied, because ${cause}`;
  if (end > logEnd || partition.termBefore(end) !== lastTerm)
    return `the log lost committed records below offset ${end} in an unclean election`;
  // A replica that was rebuilt from a compacted leader does not know how far that was compacted.
  const mayBeRebuilt = unheld !== null && replica.term !== term && isCompacted(partition);
  if (replica.log.compactedEnd > end || mayBeRebuilt)
    return `the log may have been compacted past the cut, because ${cause}`;
  // Earlier reads may have copied the value of a tombstone that is gone now. The margin is for a pass that began before the cut.
  const isSlow = 2 * request.ageMs >= partition.settings.log.deleteRetentionMs;
  if (unheld !== null && isSlow && from > firstOffset && isCompacted(partition))
    return `compaction may have removed tombstones or transaction markers before they were copied, because ${cause}`;
  return null;
}
