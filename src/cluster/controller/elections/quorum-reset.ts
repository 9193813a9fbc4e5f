/**
 * The unclean election of a quorum partition (docs/internals/membership.md).
 *
 * It needs proof that the old quorum is over: so many voters are wiped or removed that the rest is no majority. The live replica
 * with the most complete log becomes the only voter, in a term far above any that the old quorum can have reached.
 * `src/partition/recovery/reset-quorum.ts` is the replicas' part.
 */
import { isUpToDate, offset, term } from '../../../../raft/index.ts';
import type { DirectoryId, LogPosition, NodeId, Voter } from '../../../../raft/index.ts';
import { defineMethod, hasFields } from '../../../replication/rpc/index.ts';
import type { RpcClient } from '../../../replication/rpc/index.ts';
import { availableVoters, isCordoned, isLive, majorityOf, partitionVoters } from '../../metadata/index.ts';
import type { MetadataImage, MetadataRecord, Partition } from '../../metadata/index.ts';
import { refusal } from '../commands/refusal.ts';
import type { Refusal } from '../commands/refusal.ts';
import { unchanged } from './partition-change.ts';

/** Nothing else raises a term this far, so a replica can tell a message that follows a reset which it has not applied. */
export const RESET_TERM_JUMP = 1_000_000;

type Place = Pick<Partition, 'topicId' | 'index'>;

interface PositionsResponse {
  readonly directory: DirectoryId;
  /** In the order of the request. Null: the log is not open, or has failed. */
  readonly positions: readonly (LogPosition | null)[];
}

/** By `positionKey`. */
type LogPositions = ReadonlyMap<string, LogPosition>;

const isPlace = hasFields({ topicId: (value) => typeof value === 'string', index: Number.isInteger });

export const LOG_POSITIONS = defineMethod<readonly Place[], PositionsResponse>('quorum.log-positions', {
  timeoutMs: 3000,
  isRequest: (request) => Array.isArray(request) && request.every(isPlace),
});

function positionKey({ topicId, index }: Place, { node, directory }: Voter): string {
  return `${topicId}/${index}/${node}/${directory}`;
}

/** The voters that are neither wiped nor removed. A node counts as removed once it is both drained and down. */
function remainingVoters(image: MetadataImage, partition: Partition): readonly NodeId[] {
  return partitionVoters(partition).flatMap(({ node, directory }) => {
    const broker = image.brokers.get(node);
    return broker?.directory === directory && !(broker.fenced && isCordoned(image, node)) ? [node] : [];
  });
}

function isLost(image: MetadataImage, partition: Partition): boolean {
  return remainingVoters(image, partition).length < majorityOf(partitionVoters(partition));
}

function liveReplicas({ brokers }: MetadataImage, { replicas }: Partition): readonly Voter[] {
  return replicas.flatMap((node) => {
    const broker = brokers.get(node);
    return isLive(broker) ? [{ node, directory: broker.directory }] : [];
  });
}

/** Asks the live replicas of those `partitions` that have lost their quorum. Null if none has. A node that fails to answer is left out. */
export function askPositions(
  rpc: RpcClient,
  image: MetadataImage,
  partitions: readonly Partition[],
): Promise<LogPositions> | null {
  const lost = partitions.filter((each) => each.replication === 'quorum' && isLost(image, each));
  if (lost.length === 0) return null;
  const found = new Map<string, LogPosition>();
  const ask = async (node: NodeId): Promise<void> => {
    const places = lost.flatMap(({ topicId, index, replicas }) => (replicas.includes(node) ? { topicId, index } : []));
    const response = await rpc.call(node, LOG_POSITIONS, places);
    if (response.kind === 'error') return;
    const { directory, positions } = response.value;
    for (const [at, place] of places.entries()) {
      const position = positions[at] ?? null;
      if (position !== null) found.set(positionKey(place, { node, directory }), position);
    }
  };
  const nodes = new Set(lost.flatMap((each) => liveReplicas(image, each).map(({ node }) => node)));
  return Promise.all([...nodes].map(ask)).then(() => found);
}

export interface ResetRequest {
  readonly topic: string;
  /** The operator asked for this partition, not for all. */
  readonly isNamed: boolean;
  readonly positions: LogPositions | undefined;
}

const unavailable = (message: string): Refusal => refusal('eligible-leaders-not-available', message);

export function resetQuorum(
  image: MetadataImage,
  partition: Partition,
  { topic, isNamed, positions }: ResetRequest,
): readonly MetadataRecord[] | Refusal {
  const refused = refuseReset(image, partition, isNamed);
  if (refused !== null) return refused;
  let best: { readonly voter: Voter; readonly position: LogPosition } | null = null;
  const live = liveReplicas(image, partition);
  for (const voter of live) {
    const position = positions?.get(positionKey(partition, voter));
    if (position === undefined)
      return unavailable(`node ${voter.node} has not reported its log: retry, or repair or wipe that replica`);
    if (best === null || !isUpToDate(best.position, position)) best = { voter, position };
  }
  if (best === null) return unavailable('no replica is live: start one of its nodes, if need be with an empty disk');
  if (!isNamed && (best.position.end > 0 || live.length < partition.replicas.length))
    return unavailable(
      `it has lost its majority, but not every copy: accept the loss with \`flotilla partition elect ${topic} ${partition.index} --unclean\``,
    );
  return resetRecords(partition, best.voter, best.position.term);
}

/** Makes `voter`, whose log ends in `lastTerm`, the only voter. */
export function resetRecords(partition: Partition, voter: Voter, lastTerm: number): readonly MetadataRecord[] {
  const { topicId, index } = partition;
  const leaderTerm = term(Math.max(partition.leaderTerm, lastTerm) + RESET_TERM_JUMP);
  const leadership = { leader: null, leaderIncarnation: null, leaderTerm, unclean: true };
  // The position is an election floor: no log from before the reset campaigns, or gets a vote.
  const reported = { voters: [voter], position: { end: offset(0), term: leaderTerm } };
  return [
    { ...unchanged(partition), leadership },
    { kind: 'quorum-voters-reported', topicId, partition: index, reported },
  ];
}

function refuseReset(image: MetadataImage, partition: Partition, isNamed: boolean): Refusal | null {
  const available = availableVoters(image, partition);
  const hasMajority = available.length >= majorityOf(partitionVoters(partition));
  const isOver = isLost(image, partition);
  if (!isOver && (hasMajority || !isNamed))
    return refusal('election-not-needed', 'it uses quorum replication and elects its own leader');
  const absent = remainingVoters(image, partition).find((node) => !available.includes(node));
  if (absent === undefined) return null;
  return unavailable(
    `node ${absent} may still have its copy: start or repair it. If its data is gone for good, start it with an empty disk or decommission it`,
  );
}
