/** The group coordinator's side of copying commits: decides which of the source's offsets replace those stored here. */
import { offsetCommit, ROCKETMQ_MARK } from '../../coordinators/groups/index.ts';
import { errorCode, errorName, ERROR_CODES, ZERO_UUID } from '../../kafka-wire/index.ts';
import { defineMethod, hasFields } from '../../replication/rpc/index.ts';
import type { MirrorHost } from '../service.ts';

export interface CopiedOffset {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly offset: number;
  readonly metadata: string | null;
}

export interface CommitsRequest {
  readonly mirror: string;
  readonly version: number;
  /** Of the controller that sends it. */
  readonly term: number;
  /** Before a promotion: unchanged offsets are written too, so that they are durable and their retention starts anew. */
  readonly isFinal: boolean;
  readonly groups: readonly { readonly group: string; readonly offsets: readonly CopiedOffset[] }[];
}

export type CommitResult =
  | { readonly kind: 'copied' }
  | { readonly kind: 'retry'; readonly reason: string }
  /** `isSafe`: the group has its own position in every partition, so a promotion cannot make it skip. */
  | { readonly kind: 'skipped'; readonly reason: string; readonly isSafe: boolean };

export const COPY_COMMITS = defineMethod<CommitsRequest, readonly CommitResult[]>('mirror.commits', {
  timeoutMs: 3000,
  isRequest: hasFields({ mirror: (name) => typeof name === 'string', groups: Array.isArray }),
});

const COMMIT_VERSION = 9;

export function writeCommits(host: MirrorHost, request: CommitsRequest): Promise<readonly CommitResult[]> {
  const image = host.image();
  // A deposed controller's offsets could replace newer ones.
  const isCurrent = request.term >= image.term && image.mirrors.get(request.mirror)?.version === request.version;
  return Promise.all(
    request.groups.map(async ({ group, offsets }): Promise<CommitResult> => {
      if (isCurrent && offsets.every(({ topicId }) => image.topicsById.has(topicId)))
        return writeGroup(host, group, offsets, request.isFinal);
      return { kind: 'retry', reason: 'the metadata has changed' };
    }),
  );
}

async function writeGroup(
  host: MirrorHost,
  groupId: string,
  offsets: readonly CopiedOffset[],
  isFinal: boolean,
): Promise<CommitResult> {
  const { groups } = host.coordinators;
  const found = groups.find(groupId, true);
  if (found.kind === 'refused') return resultOf(found.error);
  const { image, consumers, shares } = found.partition;
  if (shares.group(groupId) !== null)
    return { kind: 'skipped', reason: 'it is a share group in this cluster', isSafe: false };
  const [classic, modern] = [found.partition.group(groupId), consumers.group(groupId)];
  const storedOf = ({ topic, topicId, partition }: CopiedOffset): ReturnType<typeof image.offset> => {
    const stored = image.offset(groupId, topic, partition);
    return stored?.topicId === topicId ? stored : null;
  };
  if ((classic?.members.size ?? 0) + (modern?.members.size ?? 0) > 0) {
    const missing = offsets.find((each) => storedOf(each) === null);
    const detail = missing === undefined ? '' : `, and no commit for ${missing.topic}-${missing.partition}`;
    return { kind: 'skipped', reason: `it has members in this cluster${detail}`, isSafe: missing === undefined };
  }
  const hasRunHere = modern !== null || (classic?.protocolType ?? null) !== null;
  const renewBefore = isFinal
    ? Infinity
    : host.options.ports.clock.wallNow() - groups.options.settings.offsetsRetentionMs / 2;
  const due = offsets.filter((each) => {
    const stored = storedOf(each);
    if (stored === null || each.offset > stored.offset) return true;
    // A consumer that has moved here keeps its progress while it restarts. Only its own commits carry an epoch.
    if (stored.leaderTerm !== null || (hasRunHere && each.offset < stored.offset)) return false;
    // A commit without metadata would keep the mark.
    const metadata = each.metadata || (stored.metadata === ROCKETMQ_MARK ? ROCKETMQ_MARK : '');
    return each.offset < stored.offset || metadata !== stored.metadata || stored.committedAt < renewBefore;
  });
  if (due.length === 0) return { kind: 'copied' };
  const topics = due.map(({ topic, partition, offset, metadata }) => ({
    name: topic,
    topicId: ZERO_UUID,
    // The source's epoch means nothing here, and a higher one would make consumers wait for ever (KIP-1279).
    partitions: [
      { partitionIndex: partition, committedOffset: offset, committedLeaderEpoch: -1, committedMetadata: metadata },
    ],
  }));
  const request = {
    groupId,
    generationIdOrMemberEpoch: -1,
    memberId: '',
    groupInstanceId: null,
    retentionTimeMs: -1,
    topics,
  };
  const response = await offsetCommit(groups, request, { version: COMMIT_VERSION, clientId: null, clientHost: '' });
  return resultOf(
    response.topics.flatMap(({ partitions }) => partitions).find((each) => each.errorCode !== 0)?.errorCode ?? 0,
  );
}

function resultOf(code: number): CommitResult {
  if (code === 0) return { kind: 'copied' };
  const name = errorName(code) ?? 'UNKNOWN_SERVER_ERROR';
  const isTransient = ERROR_CODES[name].retriable || code === errorCode('UNKNOWN_MEMBER_ID');
  return isTransient
    ? { kind: 'retry', reason: name }
    : { kind: 'skipped', reason: `this cluster refuses its commits: ${name}`, isSafe: false };
}
