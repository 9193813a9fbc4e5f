/** Endpoints for consumer groups: lag, members, rebalances, offset resets and deletion. */
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { ClientError, GroupAdmin, groupLag, partitionName, refuseUnlessOk } from '../../../../client/index.ts';
import type { CommittedOffset, KafkaClient, PartitionLag } from '../../../../client/index.ts';
import { endBeforeGaps, gapsOf } from '../../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../../cluster/metadata/index.ts';
import type { Topic } from '../../../../cluster/metadata/index.ts';
import { OFFSETS_TOPIC } from '../../../../coordinators/groups/index.ts';
import { API_TABLE } from '../../../../kafka-wire/index.ts';
import { GROUP_REASONS, planOffsets, planSeek } from '../../../../operations/index.ts';
import type { SoughtOffset } from '../../../../operations/index.ts';
import type { Operation } from '../../../../security/index.ts';
import { liveLeader } from '../../health-facts.ts';
import type { Permission } from '../../route.ts';
import { gather } from '../gather.ts';
import { REPORTS } from '../../peer-methods.ts';
import { ApiError, orClientError } from '../api-error.ts';
import { endpoint, matchRank, pageOf } from '../endpoint.ts';
import type { ApiCall } from '../endpoint.ts';
import { groupInstance } from '../instances.ts';
import { MERGED_MAX } from '../merging-client.ts';
import { refuseMirroredGroup } from '../mirrored-changes.ts';
import { caveatIf, caveats } from '../outcomes.ts';
import type { Caveat } from '../outcomes.ts';
import { namesOf } from '../queue-calls.ts';
import { Done, Group, Groups, input, Name, oneOf, Page, Rebalances, Search, Seek, Sought } from '../schemas/index.ts';
import { parsePosition, selectPartitions } from './records.ts';

const FEW = 8;
/** Finding the groups of a topic asks the coordinator of every group. */
const PROBED_MAX = 5000;

export function onGroup(operation: Operation): Permission {
  return { operation, type: 'group', resource: (call) => call.param('group') };
}

export function activeMembers(group: string, count: number): string {
  return `group ${group} has ${count} active member${count === 1 ? '' : 's'}; stop its consumers first`;
}

/** The nodes that hold a partition of the groups' log which has no leader. No node lists those groups. */
function lostCoordinators(image: MetadataImage): readonly number[] {
  const partitions = image.topicsByName.get(OFFSETS_TOPIC)?.partitions ?? [];
  return partitions.flatMap((each) =>
    liveLeader(image, each) === null ? each.replicas.filter((node) => image.brokers.get(node)?.fenced !== false) : [],
  );
}

function totalLag(lags: readonly PartitionLag[]): number {
  return lags.reduce((sum, { lag }) => sum + (lag ?? 0), 0);
}

function leaderlessReason(lags: readonly PartitionLag[]): string | null {
  const { length } = lags.filter(({ end }) => end === null);
  return length === 0 ? null : `no leader responded for ${length} of ${lags.length} partitions`;
}

function lagCaveat({ topicsByName }: MetadataImage, lags: readonly PartitionLag[]): Caveat | undefined {
  const leaderless = leaderlessReason(lags);
  const unknown = lags.filter(({ lag }) => lag === null).length;
  const uncommitted = lags.filter(({ offset, lag }) => offset === null && lag !== 0).length;
  const missesRecords = ({ topic, partition, offset }: PartitionLag): boolean =>
    gapsOf(topicsByName.get(topic), partition).some(({ end }) => end > (offset ?? 0));
  const of = `of ${lags.length} partitions`;
  return (
    caveatIf(unknown > 0, 'incomplete', leaderless ?? `no commit for ${unknown} ${of}, whose records are left out`) ??
    caveatIf(lags.some(missesRecords), 'loss', 'an accepted loss removed records that the group had not read') ??
    caveatIf(uncommitted > 0, 'upper-bound', `no commit for ${uncommitted} ${of}, which count from their beginning`)
  );
}

function withNames<Row extends { readonly topic: string }>(call: ApiCall, rows: readonly Row[]) {
  return rows.map((row) => ({ ...row, ...namesOf(call, row.topic) }));
}

async function groupsOn(kafka: KafkaClient, coordinator: number) {
  const { errorCode, groups } = await kafka.on(coordinator, API_TABLE.listGroups.schema, {
    statesFilter: [],
    typesFilter: [],
  });
  refuseUnlessOk(errorCode, 'list groups');
  return groups.map(({ groupId, groupState, groupType }) => ({
    group: groupId,
    state: groupState,
    type: groupType,
    coordinator,
  }));
}

/** Whether the group has an assignment or a commit in the topic. */
async function reads(kafka: KafkaClient, group: string, topic: string): Promise<boolean> {
  const admin = new GroupAdmin(kafka);
  const { members, protocolType } = await admin.describe(group);
  if (members.some(({ assignment }) => assignment.some((each) => each.topic === topic))) return true;
  const offsets = await (protocolType === 'share' ? admin.shareOffsets(group) : admin.offsets(group));
  return offsets.some((each) => each.topic === topic);
}

/** A group that does not respond is kept, and its row will have the error. */
async function readersOf<Row extends { readonly group: string }>(
  call: ApiCall,
  rows: readonly Row[],
  topic: string,
): Promise<readonly Row[]> {
  describableTopic(call, topic);
  if (rows.length > PROBED_MAX)
    throw new ApiError(
      400,
      `topic: ${rows.length} groups match, and at most ${PROBED_MAX} can be checked; narrow the search`,
    );
  const found = await mapFew(
    rows,
    async ({ group }) => call.request.isGone?.() !== true && orClientError(reads(call.kafka(), group, topic)),
    MERGED_MAX,
  );
  return rows.filter((_, at) => {
    const result = found[at];
    return result instanceof ClientError ? result.code !== 'GROUP_ID_NOT_FOUND' : result;
  });
}

async function progressOf(kafka: KafkaClient, image: MetadataImage, group: string, only: string | undefined) {
  const described = await new GroupAdmin(kafka).describe(group);
  const lags = (await groupLag(kafka, described, { seconds: false, others: true }))
    .filter(({ topic }) => topic === (only ?? topic))
    .map((row) => {
      const { topic, partition, offset, end, lag } = row;
      const isAtGap =
        lag !== null &&
        offset !== null &&
        end !== null &&
        offset >= endBeforeGaps(image.topicsByName.get(topic) ?? {}, partition, end);
      return isAtGap ? { ...row, lag: 0 } : row;
    });
  return {
    members: described.members.length,
    topics: [...new Set(lags.map(({ topic }) => topic))],
    lag: totalLag(lags),
    error: leaderlessReason(lags),
    caveats: caveats({ lag: lagCaveat(image, lags) }),
  };
}

/** In the order of `items`. */
export async function mapFew<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
  atOnce = FEW,
): Promise<Result[]> {
  const results: Result[] = [];
  const queue = items.entries();
  const worker = async (): Promise<void> => {
    for (const [at, item] of queue) results[at] = await work(item);
  };
  await Promise.all(Array.from({ length: atOnce }, worker));
  return results;
}

const list = endpoint({
  method: 'GET',
  path: '/groups',
  summary: 'List groups with their lag',
  requires: 'filtered',
  needs: 'nothing; it lists the groups with describe',
  query: input({
    search: Search,
    topic: Type.Optional({ ...Name, description: 'Only the groups that read this topic, with their lag on it.' }),
    sort: oneOf(['name', 'match'], { default: 'name', description: 'match: an equal name first, then prefixes.' }),
    lag: Type.Boolean({ default: true, description: 'False leaves out members, topics and lag, which is faster.' }),
    ...Page,
  }),
  returns: Groups,
  mergesLookups: true,
  async handle(call) {
    const kafka = call.kafka();
    const nodes = [...(await kafka.refresh([])).brokers.keys()];
    const listed = await Promise.all(nodes.map((node) => orClientError(groupsOn(kafka, node))));
    const { search, topic: only, sort } = call.query;
    const rank = (group: string): number => (sort === 'match' ? matchRank(group, search) : 0);
    const named = listed
      .flatMap((each) => (each instanceof ClientError ? [] : each))
      .filter(({ group }) => group.toLowerCase().includes(search.toLowerCase()))
      .sort((left, right) => rank(left.group) - rank(right.group) || (left.group < right.group ? -1 : 1));
    const all = only === undefined ? named : await readersOf(call, named, only);
    const groups = await mapFew(
      pageOf(all, call.query),
      async (row) => {
        const unknown = (error: string | null) => ({
          ...{ ...row, members: null, topics: [], lag: null, error },
          caveats: caveats({ lag: caveatIf(error !== null, 'incomplete', error ?? '') }),
        });
        if (!call.query.lag) return unknown(null);
        if (call.request.isGone?.() === true) return unknown('the client has gone');
        const progress = await orClientError(progressOf(kafka, call.node.image(), row.group, only));
        return progress instanceof ClientError ? unknown(progress.message) : { ...row, ...progress };
      },
      MERGED_MAX,
    );
    return {
      total: all.length,
      groups: groups.map((row) => ({ ...row, topicNames: row.topics.map((topic) => namesOf(call, topic)) })),
      missingNodes: [
        ...new Set([
          ...nodes.filter((_, at) => listed[at] instanceof ClientError),
          ...lostCoordinators(call.node.image()),
        ]),
      ],
    };
  },
});

const describe = endpoint({
  method: 'GET',
  path: '/groups/:group',
  summary: 'Members of a group, and its lag in records and seconds',
  requires: onGroup('describe'),
  returns: Group,
  async handle(call) {
    const { group, state, protocolType, assignor, coordinator, members } = await new GroupAdmin(call.kafka()).describe(
      call.param('group'),
    );
    const instance = await groupInstance(call.node, coordinator, group);
    const partitions = await groupLag(call.kafka(), { group, members, protocolType }, { others: true });
    return {
      group,
      instance,
      state,
      protocolType,
      assignor,
      coordinator,
      members: members.map((each) => ({ ...each, assignment: withNames(call, each.assignment) })),
      lag: totalLag(partitions),
      caveats: caveats({ lag: lagCaveat(call.node.image(), partitions) }),
      partitions: withNames(call, partitions),
    };
  },
});

const rebalances = endpoint({
  method: 'GET',
  path: '/groups/:group/rebalances',
  summary: 'Recent rebalances with their causes, newest first',
  requires: onGroup('describe'),
  returns: Rebalances,
  async handle({ node, param }) {
    const { reports, missingNodes } = await gather(node, REPORTS.rebalances, param('group'));
    const all = [...reports.values()].flat().map(({ time, generation, durationMs, members, causes }) => ({
      ...{ time, generation, durationMs, members },
      causes: causes.map(({ reason, member }) => ({ reason, explanation: GROUP_REASONS[reason], member })),
    }));
    return { rebalances: all.sort((left, right) => right.time - left.time), missingNodes };
  },
});

function describableTopic({ node, allows }: ApiCall, name: string): Topic {
  if (!allows('describe', 'topic', name))
    throw new ApiError(403, `access denied: needs describe on topic ${JSON.stringify(name)}`);
  const topic = node.image().topicsByName.get(name);
  if (topic === undefined) throw new ApiError(404, `unknown topic ${JSON.stringify(name)}`);
  return topic;
}

type SeekCall = ApiCall<unknown, Static<typeof Seek>>;

/** Refuses the request unless each offset can be committed as it is given, over the commit that it names. */
async function givenOffsets(
  call: SeekCall,
  given: NonNullable<SeekCall['body']['offsets']>,
  commits: readonly CommittedOffset[],
): Promise<readonly SoughtOffset[]> {
  if (call.body.topic !== undefined || call.body.partitions !== undefined)
    throw new ApiError(400, 'topic and partitions do not apply to offsets; leave them out');
  if (new Set(given.map(partitionName)).size < given.length)
    throw new ApiError(400, 'offsets: a partition is listed twice');
  for (const { topic, partition } of given) selectPartitions(describableTopic(call, topic), [partition]);
  const planned = await planOffsets(seekContext(call), given, commits);
  for (const [at, each] of planned.entries()) {
    const { offset, previous = each.previous } = given[at] ?? each;
    const refuse = (why: string): ApiError => new ApiError(409, `nothing was changed: ${why}; preview the reset again`);
    if (each.clamped) throw refuse(`offset ${offset} is outside the log of ${partitionName(each)}`);
    if (previous !== each.previous && offset !== each.previous)
      throw refuse(`the commit of ${partitionName(each)} is ${each.previous ?? 'gone'}, not ${previous ?? 'missing'}`);
  }
  return planned;
}

const seekContext = (call: SeekCall) => ({ access: { kafka: call.kafka(), leaderTimeoutMs: 2500 } });

async function soughtOffsets(call: SeekCall, groups: GroupAdmin): Promise<readonly SoughtOffset[]> {
  const { to, shift, topic, partitions, offsets } = call.body;
  if ([to, shift, offsets].filter((each) => each !== undefined).length !== 1)
    throw new ApiError(400, 'specify either to or shift, or else offsets');
  const target = to === undefined ? { shift: shift ?? 0 } : parsePosition(call, 'to', to);
  const commits = await groups.offsets(call.param('group'), true);
  if (offsets !== undefined) return givenOffsets(call, offsets, commits);
  const topics = new Set(topic === undefined ? commits.map((commit) => commit.topic) : [topic]);
  const candidates = [...topics].flatMap((name) => selectPartitions(describableTopic(call, name), partitions));
  return planSeek(seekContext(call), candidates, commits, target);
}

const seek = endpoint({
  method: 'POST',
  path: '/groups/:group/offsets',
  summary: 'Reset the offsets of a group that has no members',
  requires: onGroup('read'),
  needs: 'read on the group and its topics',
  audited: true,
  body: Seek,
  returns: Sought,
  async handle(call) {
    const [{ dryRun = false }, group, groups] = [call.body, call.param('group'), new GroupAdmin(call.kafka())];
    const offsets = await soughtOffsets(call, groups);
    if (offsets.length === 0)
      throw new ApiError(404, `group ${group} has no committed offsets to move; set them with topic and to`);
    await refuseMirroredGroup(
      call,
      group,
      offsets.map(({ topic }) => topic),
    );
    const described = dryRun ? await orClientError(groups.describe(group)) : null;
    if (described !== null && !(described instanceof ClientError) && described.members.length > 0)
      return { dryRun, refusal: activeMembers(group, described.members.length), offsets: withNames(call, offsets) };
    const failed = dryRun ? undefined : await orClientError(groups.commit(group, offsets));
    if (failed === undefined) return { dryRun, offsets: withNames(call, offsets) };
    throw failed.code === 'UNKNOWN_MEMBER_ID'
      ? new ApiError(409, `group ${group} has active members; stop its consumers first`)
      : failed;
  },
});

const remove = endpoint({
  method: 'DELETE',
  path: '/groups/:group',
  summary: 'Delete a group that has no members',
  requires: onGroup('delete'),
  returns: Done,
  async handle(call) {
    const [group, groups] = [call.param('group'), new GroupAdmin(call.kafka())];
    const commits = call.node.image().mirrors.size === 0 ? [] : await orClientError(groups.offsets(group));
    // A share group has no such commits, and any other failure is also that of the deletion.
    if (!(commits instanceof ClientError))
      await refuseMirroredGroup(
        call,
        group,
        commits.map(({ topic }) => topic),
      );
    await groups.delete(group);
    return { ok: true } as const;
  },
});

export const GROUP_ENDPOINTS = [list, describe, remove, seek, rebalances];
