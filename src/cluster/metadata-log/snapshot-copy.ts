/**
 * `metadata.snapshot`: a node's committed image, for a starting peer whose damage no batches can repair.
 */
import { byteCount, METADATA_GROUP, offset } from '../../../raft/index.ts';
import type { LogPosition, Offset, Term, Voter } from '../../../raft/index.ts';
import { failureOf, isWhole, LogFailed } from '../../../storage/index.ts';
import type { ReplicaLog, Store } from '../../../storage/index.ts';
import { hasFields } from '../../replication/rpc/index.ts';
import type { RpcResult, StreamMethod } from '../../replication/rpc/index.ts';
import { emptyImage, encodeImage, withVoters } from '../metadata/index.ts';
import type { MetadataImage } from '../metadata/index.ts';
import { damaged, readImage } from './metadata-group.ts';
import { MetadataMachine } from './metadata-machine.ts';

const READ_BYTES = byteCount(1 << 20);

export interface SnapshotRequest {
  /** The caller knows that this is committed. Without a leader, the donor may not. */
  readonly committed: LogPosition;
  /** A snapshot helps if it ends here or later, or has a term above `lastTerm`. */
  readonly endMin: Offset;
  readonly lastTerm: Term;
}

export interface SnapshotCopy {
  readonly voters: readonly Voter[];
  readonly state: Uint8Array;
}

export interface SnapshotResponse {
  /** `stuck`: the donor is damaged too, and all its peers have answered in vain. */
  readonly donor: 'running' | 'starting' | 'stuck';
  readonly snapshot: SnapshotCopy | null;
}

export const COPY_SNAPSHOT: StreamMethod<SnapshotRequest, RpcResult<SnapshotResponse>> = {
  name: 'metadata.snapshot',
  isRequest: hasFields({ committed: hasFields({ end: isWhole, term: isWhole }), endMin: isWhole, lastTerm: isWhole }),
};

export function isWanted({ endMin, lastTerm }: SnapshotRequest, { end, term }: LogPosition): boolean {
  return end >= endMin || term > lastTerm;
}

/** The image of the newest snapshot. Null if that cannot be read. */
export async function storedImage(store: Store): Promise<MetadataImage | null> {
  const meta = store.metadataSnapshots.newest();
  if (meta === null) return emptyImage();
  const image = await readImage(store, meta).catch(unlessBug);
  return image === null || 'failed' in image ? null : withVoters(image, meta.voters);
}

/** @param applied null while this node is starting */
export async function donateSnapshot(
  store: Store,
  applied: MetadataImage | null,
  request: SnapshotRequest,
): Promise<SnapshotCopy | null> {
  const base = applied ?? (await storedImage(store)) ?? emptyImage();
  const log = store.logOf(METADATA_GROUP);
  const image = log === null ? base : await replayCommitted(log, base, request.committed);
  if (image.mustSkipIds === true || !isWanted(request, image)) return null;
  return { voters: image.voters, state: encodeImage(image) };
}

/** Stops at the first batch that it cannot read. */
async function replayCommitted(log: ReplicaLog, image: MetadataImage, committed: LogPosition): Promise<MetadataImage> {
  const fatal = (reason: string): never => {
    throw new LogFailed(damaged(reason).failed);
  };
  const machine = new MetadataMachine({ log, image, voters: image.voters, onImage: () => undefined, fatal });
  const replay = async (): Promise<void> => {
    const isShared = committed.end > Math.max(image.end, log.logStart) && (await contains(log, committed));
    const end = offset(Math.max(log.recovered.highWatermark, isShared ? committed.end : 0));
    while (machine.image.end < end) {
      const run = await log.read(machine.image.end, { end, bytesMax: READ_BYTES, atLeastOne: true, failsAtHole: true });
      if (run.positions[0]?.base !== machine.image.end) return run.release();
      machine.apply(run);
    }
  };
  await replay().catch(unlessBug);
  return machine.image;
}

async function contains(log: ReplicaLog, { end, term }: LogPosition): Promise<boolean> {
  return (await log.integrity.copy({ base: offset(end - 1), end, term })).kind !== 'absent';
}

function unlessBug(error: unknown): null {
  if (failureOf(error) === null) throw error;
  return null;
}
