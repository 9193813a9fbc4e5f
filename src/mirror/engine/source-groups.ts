/** Reads the commits of the source's groups, with one request for many groups where the source allows it. */
import { AdminClient, ClientError, findCoordinator, GroupAdmin, refuseUnlessOk } from '../../client/index.ts';
import type { CommittedOffset } from '../../client/index.ts';
import { enabledProtocols } from '../../config/index.ts';
import { OFFSETS_TOPIC, ROCKETMQ_MARK } from '../../coordinators/groups/index.ts';
import { API_TABLE, errorCode } from '../../kafka-wire/index.ts';
import type { Decoded } from '../../kafka-wire/index.ts';
import { chunks, isMetadataCurrent } from './source.ts';
import type { Source } from './source.ts';

const GROUPS_PER_REQUEST = 100;
const BATCHED_VERSION = 8;
const UNSTABLE = errorCode('UNSTABLE_OFFSET_COMMIT');

export interface SourceGroups {
  readonly commits: ReadonlyMap<string, readonly CommittedOffset[]>;
  readonly shareGroups: readonly string[];
  /** The source user may not read their commits. */
  readonly denied: readonly string[];
}

type FetchedGroup = Pick<Decoded<typeof API_TABLE.offsetFetch.schema.response>, 'errorCode' | 'topics'>;

/**
 * Rejects with `ClientError`.
 *
 * @param known groups that had commits before. A listing leaves out, without an error, those whose coordinator is moving.
 * @param isFinal also rejects while a transaction may replace a commit, or while the listing may be incomplete
 * @param marksRocketMq whether to mark that node's offsets that a RocketMQ group may have committed below feature level 5
 */
export async function readGroups(
  source: Source,
  known: Iterable<string>,
  isFinal: boolean,
  marksRocketMq: (node: number) => Promise<boolean>,
): Promise<SourceGroups> {
  const { client } = source;
  const listed = (await new GroupAdmin(client).list()).filter(({ group }) => source.selectsGroup(group));
  if (isFinal) await checkCoordinators(source);
  const shareGroups = listed.filter(({ protocolType }) => protocolType === 'share').map(({ group }) => group);
  const neverJoined = new Set(listed.filter(({ protocolType }) => protocolType === '').map(({ group }) => group));
  const coordinators = new Map(listed.map(({ group, coordinator }) => [group, coordinator]));
  for (const group of known)
    if (!coordinators.has(group)) coordinators.set(group, await findCoordinator(client, 'group', group));
  for (const group of shareGroups) coordinators.delete(group);
  const commits = new Map<string, readonly CommittedOffset[]>();
  const denied: string[] = [];
  for (const node of new Set(coordinators.values())) {
    const groups = [...coordinators].filter(([, coordinator]) => coordinator === node).map(([group]) => group);
    const link = await client.link(node);
    const isFlotilla = link.version(API_TABLE.queueReceive.schema) !== null;
    const marks = isFlotilla && groups.some((group) => neverJoined.has(group)) && (await marksRocketMq(node));
    const isBatched = (link.version(API_TABLE.offsetFetch.schema) ?? 0) >= BATCHED_VERSION;
    for (const some of chunks(groups, isBatched ? GROUPS_PER_REQUEST : 1)) {
      const request = {
        groupId: some[0],
        topics: null,
        groups: some.map((groupId) => ({ groupId, topics: null })),
        requireStable: isFinal,
      };
      const response = await client.on(node, API_TABLE.offsetFetch.schema, request);
      for (const group of some) {
        const fetched = isBatched ? response.groups.find(({ groupId }) => groupId === group) : response;
        if (fetched === undefined) throw new ClientError('protocol', `the OffsetFetch response omits group ${group}`);
        if (fetched.errorCode === errorCode('GROUP_AUTHORIZATION_FAILED')) denied.push(group);
        else if (fetched.errorCode !== errorCode('GROUP_ID_NOT_FOUND'))
          commits.set(group, commitsOf(source, group, fetched, marks && neverJoined.has(group)));
      }
    }
  }
  return { commits, shareGroups, denied };
}

/** True also if the source user may not read the node's settings: an offset that is kept too long loses nothing. */
export async function mayServeRocketMq({ client }: Source, node: number): Promise<boolean> {
  const [read] = await Promise.allSettled([
    new AdminClient(client).describeConfigs({ kind: 'broker', node }, { keys: ['protocols'] }),
  ]);
  if (read.status === 'fulfilled')
    return enabledProtocols((read.value[0]?.value ?? '').split(/[\s,]+/), []).includes('rocketmq');
  const error: unknown = read.reason;
  if (error instanceof ClientError && error.code === 'CLUSTER_AUTHORIZATION_FAILED') return true;
  throw error;
}

/** Every partition of the offsets topic must have had the same leader since the metadata was read, before the listing. */
async function checkCoordinators(source: Source): Promise<void> {
  const partitions = source.client.metadata.topics.get(OFFSETS_TOPIC)?.partitions ?? [];
  if (
    partitions.some(({ leader }) => leader === null) ||
    !(await isMetadataCurrent(source, ({ name }) => name === OFFSETS_TOPIC))
  )
    throw new ClientError('unreachable', 'a group coordinator is moving or unavailable');
}

function commitsOf(
  source: Source,
  group: string,
  { errorCode: code, topics }: FetchedGroup,
  mayBeRocketMq: boolean,
): readonly CommittedOffset[] {
  refuseUnlessOk(code, `offsets of group ${group}`);
  return topics.flatMap(({ name: topic, partitions }) =>
    partitions.flatMap((fetched) => {
      const { partitionIndex: partition, committedOffset: offset, errorCode: own } = fetched;
      const needsMark = mayBeRocketMq && !fetched.metadata && fetched.committedLeaderEpoch < 0;
      const metadata = needsMark ? ROCKETMQ_MARK : fetched.metadata;
      if (own !== UNSTABLE || source.selectsTopic({ name: topic, internal: false }))
        refuseUnlessOk(own, `offset of group ${group} in ${topic}-${partition}`);
      return own === 0 && offset >= 0 ? [{ topic, partition, offset, metadata }] : [];
    }),
  );
}
