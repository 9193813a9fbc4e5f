/** Endpoints that list, describe, create, configure and delete topics. */
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { eachRow, inSlices, mapRows, sortRows } from '../../../../../storage/index.ts';
import type { Steps } from '../../../../../storage/index.ts';
import { AdminClient } from '../../../../client/index.ts';
import { assessHealth, HEALTH_STATES } from '../../../../cluster/health/index.ts';
import type { PartitionFacts } from '../../../../cluster/health/index.ts';
import {
  alteredConfigs,
  isMirroredConfig,
  queueMode,
  topicReplicationFactor,
} from '../../../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../../../cluster/metadata/index.ts';
import { byQueueName, configValue, matchesQueue, queueNames } from '../../../../operations/index.ts';
import { liveLeader, partitionFacts, stalenessOf } from '../../health-facts.ts';
import { onTopic } from '../../route.ts';
import { gather, silentNodes } from '../gather.ts';
import { refuseMirroredDeletion } from '../mirrored-changes.ts';
import type { SilentNode } from '../gather.ts';
import { REPORTS } from '../../peer-methods.ts';
import { ApiError } from '../api-error.ts';
import { endpoint, matchRank, pageOf } from '../endpoint.ts';
import type { ApiCall } from '../endpoint.ts';
import { topicInstance } from '../instances.ts';
import type { TopicUsage } from '../node-reports.ts';
import { caveatIf, caveats, changeResult, lossCaveat } from '../outcomes.ts';
import { excessiveMinimum } from '../previews/log-configs.ts';
import * as schemas from '../schemas/index.ts';
import { Changed, Count, Done, input, oneOf, Page, Search, Warning } from '../schemas/index.ts';
import { addRates, NO_RATE, UNMEASURED } from '../topic-rates.ts';
import { partitionTierRow, tierSummary } from '../topic-tiers.ts';

type Summary = Static<typeof schemas.TopicSummary>;
type NodeUsage = TopicUsage & { readonly node: number };

export const APPLY_TIMEOUT_MS = 2000;
const MINIMUM = 'min.insync.replicas';
const ORDERS = {
  name: () => 0,
  match: ({ topic, displayName }: Summary, search: string) =>
    -Math.min(matchRank(topic, search), matchRank(displayName, search)),
  bytes: ({ bytes }: Summary) => bytes,
  records: ({ records }: Summary) => records,
  rate: ({ rates }: Summary) => rates.bytesIn,
  partitions: ({ partitions }: Summary) => partitions,
  problems: ({ health, leaderless, underReplicated }: Summary) =>
    HEALTH_STATES.indexOf(health.state) * 1e13 + leaderless * 1e6 + underReplicated,
};

/** The topic in the path. */
export function topicOf(call: ApiCall): Topic {
  const name = call.param('topic');
  const topic = call.node.image().topicsByName.get(name);
  if (topic !== undefined) return topic;
  throw new ApiError(404, `unknown topic ${JSON.stringify(name)}`, { code: 'UNKNOWN_TOPIC_OR_PARTITION' });
}

export function withUnits(configs: Readonly<Record<string, string>> = {}): Record<string, string> {
  return Object.fromEntries(Object.entries(configs).map(([key, text]) => [key, configValue(key, text)]));
}

/** Resolves when the node has applied a change, so that the caller's next request sees it. */
export function untilTopic(
  { node }: ApiCall,
  name: string,
  applied: (topic: Topic | undefined) => boolean,
): Promise<boolean> {
  return node.untilApplied((image) => applied(image.topicsByName.get(name)), APPLY_TIMEOUT_MS);
}

/** A fenced node leads nothing, so no figure lacks its share. */
async function gatherUsage({ node }: ApiCall, topic: string | null) {
  const { reports, missingNodes } = await gather(node, REPORTS.topics, topic);
  const silent = silentNodes(node.image(), missingNodes);
  const rows = [...reports].flatMap(([id, report]) => report.map((row): NodeUsage => ({ ...row, node: id })));
  return { rows, silent, missingNodes: silent.map((each) => each.node) };
}

/** By partition index. */
function factsOf(image: MetadataImage, topic: Topic, usage: readonly NodeUsage[]): readonly PartitionFacts[] {
  const facts = topic.partitions.map((each): PartitionFacts => partitionFacts(image, topic, each));
  for (const { node, faults = [] } of usage) {
    for (const { partition, fault } of faults) {
      const known = facts[partition];
      if (known !== undefined) facts[partition] = { ...known, reported: [...(known.reported ?? []), { node, fault }] };
    }
  }
  return facts;
}

/** Those that hold a replica of one of the partitions. */
function holders(silent: readonly SilentNode[], partitions: Topic['partitions']): readonly SilentNode[] {
  return silent.filter(({ node }) => partitions.some(({ replicas }) => replicas.some((id) => id === node)));
}

interface Observation {
  readonly image: MetadataImage;
  readonly staleness: string | null;
  readonly silent: readonly SilentNode[];
}

function summarize({ image, staleness, silent }: Observation, topic: Topic, usage: readonly NodeUsage[]): Summary {
  const { name, internal, partitions } = topic;
  const nodes = holders(silent, partitions);
  const { health, faulty } = assessHealth({ staleness, partitions: factsOf(image, topic, usage), nodes });
  const unreported =
    faulty.leaderless.length + nodes.flatMap(({ node }) => partitions.filter(({ leader }) => leader === node)).length;
  const reason = `no leader responded for ${unreported} of ${partitions.length} partitions`;
  const incomplete = caveatIf(unreported > 0, 'incomplete', reason);
  const bytes = usage.reduce((sum, each) => sum + each.bytes, 0);
  const largest = Math.max(0, ...usage.map(({ largestBytes }) => largestBytes));
  return {
    topic: name,
    ...queueNames(name, image.routing),
    instance: topicInstance(topic),
    internal,
    importing: topic.importing ?? null,
    queueMode: queueMode(topic) ?? 'none',
    partitions: partitions.length,
    replicationFactor: topicReplicationFactor(topic),
    replication: partitions[0]?.replication ?? 'isr',
    underReplicated: faulty.underReplicated.length,
    leaderless: faulty.leaderless.length,
    health,
    records: usage.reduce((sum, { records }) => sum + records, 0),
    bytes,
    tier: tierSummary(image, topic, usage),
    skew: bytes === 0 ? null : Math.round((100 * largest * partitions.length) / bytes) / 100,
    rates: usage.map(({ rates }) => rates).reduce(addRates, NO_RATE),
    caveats: caveats({
      records: incomplete ?? lossCaveat(topic),
      bytes: incomplete,
      skew: incomplete,
      rates: incomplete ?? (usage.some(({ isUnmeasured }) => isUnmeasured) ? UNMEASURED : undefined),
    }),
  };
}

interface ListQuery {
  readonly search: string;
  readonly internal: boolean;
  readonly queues: boolean;
  readonly sort: keyof typeof ORDERS;
}

function* listTopics(
  call: ApiCall<ListQuery>,
  rows: readonly NodeUsage[],
  silent: readonly SilentNode[],
): Steps<{ topics: Summary[]; hiddenQueues: number }> {
  const { node, query, allows } = call;
  const [image, staleness] = [node.image(), stalenessOf(node)];
  const usage = new Map<string, NodeUsage[]>();
  yield* eachRow(rows, (row) => usage.get(row.topic)?.push(row) ?? usage.set(row.topic, [row]));
  let hiddenQueues = 0;
  const topics = yield* mapRows(image.topicsByName.values(), (topic) => {
    const { name, internal } = topic;
    if ((internal && !query.internal) || !matchesQueue(name, queueNames(name, image.routing), query)) return undefined;
    if (!allows('describe', 'topic', name)) return undefined;
    if (query.queues || queueMode(topic) !== 'queue')
      return summarize({ image, staleness, silent }, topic, usage.get(name) ?? []);
    hiddenQueues += 1;
    return undefined;
  });
  const weight = (topic: Summary): number => ORDERS[query.sort](topic, query.search);
  return {
    topics: yield* sortRows(topics, (left, right) => weight(right) - weight(left) || byQueueName(left, right)),
    hiddenQueues,
  };
}

const list = endpoint({
  method: 'GET',
  path: '/topics',
  summary: 'List topics with their size, rates and health',
  requires: 'filtered',
  needs: 'nothing; it lists the topics with describe',
  query: input({
    search: Search,
    internal: Type.Boolean({ default: false, description: 'Include internal topics.' }),
    queues: Type.Boolean({ default: true, description: 'Include the topics with queue.mode=queue.' }),
    sort: oneOf(Object.keys(ORDERS) as (keyof typeof ORDERS)[], { default: 'name' }),
    ...Page,
  }),
  returns: schemas.Topics,
  async handle(call) {
    const { rows, silent, missingNodes } = await gatherUsage(call, null);
    const { topics, hiddenQueues } = await inSlices(call.view.budget, listTopics(call, rows, silent));
    return { total: topics.length, hiddenQueues, topics: pageOf(topics, call.query), missingNodes };
  },
});

const describe = endpoint({
  method: 'GET',
  path: '/topics/:topic',
  summary: 'Size, rates and health of a topic',
  requires: onTopic('describe'),
  returns: schemas.Topic,
  async handle(call) {
    const { rows, silent, missingNodes } = await gatherUsage(call, topicOf(call).name);
    const observation = { image: call.node.image(), staleness: stalenessOf(call.node), silent };
    const heldBytes = rows.reduce((sum, row) => sum + (row.heldBytes ?? 0), 0);
    return { ...summarize(observation, topicOf(call), rows), heldBytes, missingNodes };
  },
});

const partitions = endpoint({
  method: 'GET',
  path: '/topics/:topic/partitions',
  summary: 'Leaders, ISRs and the log of each replica',
  requires: onTopic('describe'),
  query: input({
    problems: Type.Boolean({
      default: false,
      description: 'Only those that are degraded or unavailable, as last known.',
    }),
    ...Page,
  }),
  returns: schemas.Partitions,
  async handle(call) {
    const { node: self, query } = call;
    const usage = gatherUsage(call, topicOf(call).name);
    // Only the filter has to wait for it. Otherwise a silent node would be waited for twice.
    const reported = query.problems ? await usage : { rows: [], silent: [] };
    const asked = topicOf(call);
    const all = factsOf(self.image(), asked, reported.rows).flatMap((partition, index) => {
      const nodes = holders(reported.silent, asked.partitions.slice(index, index + 1));
      return query.problems && assessHealth({ partition, nodes }).verdict === 'healthy' ? [] : index;
    });
    const wanted = pageOf(all, query);
    const { reports } = await gather(self, REPORTS.replicas, { topic: call.param('topic'), partitions: wanted });
    const { rows: used, silent } = await usage;
    const [image, topic, staleness] = [self.image(), topicOf(call), stalenessOf(self)];
    const facts = factsOf(image, topic, used);
    const rows = wanted
      .flatMap((index) => topic.partitions[index] ?? [])
      .map((record) => {
        const { index: partition, leaderTerm: term } = record;
        const isr = record.isr;
        const reportOf = (node: number | null) => reports.get(node ?? -1)?.find((each) => each.partition === partition);
        const leader = liveLeader(image, record);
        const replicas = record.replicas.map((node) => ({
          node,
          inSync: isr.includes(node),
          whyNot: reportOf(leader)?.followers.find((each) => each.node === node)?.whyNot ?? null,
          log: reportOf(node)?.log ?? null,
        }));
        const { health, faulty } = assessHealth({
          staleness,
          partition: facts[partition],
          nodes: holders(silent, [record]),
        });
        const [underReplicated, tier] = [
          faulty.underReplicated.length > 0,
          partitionTierRow(image, record, reportOf(leader)),
        ];
        return { partition, leader, term, isr, underReplicated, health, tier, replicas };
      });
    return { total: all.length, partitions: rows };
  },
});

export const CreatedTopic = Type.Object({
  topicId: Type.String(),
  partitions: Type.Integer(),
  replicationFactor: Type.Integer(),
  warning: Warning,
});

export async function createTopic(
  call: ApiCall,
  wanted: Static<typeof schemas.NewTopic>,
): Promise<Static<typeof CreatedTopic>> {
  const { name, partitions = null, replicationFactor = null, configs } = wanted;
  const created = await new AdminClient(call.kafka()).createTopic({
    name,
    partitions,
    replicationFactor,
    configs: withUnits(configs),
  });
  await untilTopic(call, name, (topic) => topic !== undefined);
  const warning = excessiveMinimum(Number(configs?.[MINIMUM]), created.replicationFactor);
  return { ...created, ...(warning !== null && { warning }) };
}

const create = endpoint({
  method: 'POST',
  path: '/topics',
  summary: 'Create a topic',
  requires: 'filtered',
  needs: 'create on the topic or the cluster',
  body: schemas.NewTopic,
  returns: CreatedTopic,
  handle: (call) => createTopic(call, call.body),
});

const remove = endpoint({
  method: 'DELETE',
  path: '/topics/:topic',
  summary: 'Delete a topic or queue and its records',
  requires: onTopic('delete'),
  returns: Type.Object({ ...Done.properties, warning: Warning }),
  async handle(call) {
    const deleted = topicOf(call);
    const warning = await refuseMirroredDeletion(call, deleted);
    await new AdminClient(call.kafka()).deleteTopic(deleted.name);
    await untilTopic(call, deleted.name, (topic) => topic?.id !== deleted.id);
    return { ok: true, ...(warning !== null && { warning }) } as const;
  },
});

const grow = endpoint({
  method: 'POST',
  path: '/topics/:topic/partitions',
  summary: 'Increase the partition count',
  requires: onTopic('alter'),
  body: input({ partitions: schemas.PartitionCount }),
  returns: Type.Object({ partitions: Count, warning: Warning }),
  async handle(call) {
    const { name } = topicOf(call);
    const result: { partitions: number; warning?: string } = { ...call.body };
    await new AdminClient(call.kafka()).createPartitions(name, result.partitions, (text) => (result.warning = text));
    await untilTopic(call, name, (topic) => (topic?.partitions.length ?? Infinity) >= call.body.partitions);
    return result;
  },
});

const configs = endpoint({
  method: 'GET',
  path: '/topics/:topic/configs',
  summary: 'Configs of a topic, with their sources',
  requires: onTopic('describe-configs'),
  returns: schemas.TopicConfigs,
  async handle(call) {
    const { name, importing } = topicOf(call);
    const mirror = importing?.kind === 'mirror' ? call.node.image().mirrors.get(importing.name) : undefined;
    const all = await new AdminClient(call.kafka()).describeConfigs(
      { kind: 'topic', name },
      { documentation: true, layers: true },
    );
    const isMirrored = (key: string): boolean => mirror !== undefined && isMirroredConfig(mirror.settings, key);
    return { configs: all.map((each) => (isMirrored(each.key) ? { ...each, readOnly: true } : each)) };
  },
});

const configure = endpoint({
  method: 'PATCH',
  path: '/topics/:topic/configs',
  summary: 'Change configs of a topic',
  requires: onTopic('alter-configs'),
  body: schemas.ConfigChanges,
  returns: Changed,
  async handle(call) {
    const before = topicOf(call);
    const { name } = before;
    const changes = Object.entries(call.body).map(([key, text]) => ({
      key,
      value: text === null ? null : configValue(key, text),
    }));
    await new AdminClient(call.kafka()).alterConfigs({ kind: 'topic', name }, changes);
    const named = new Map(changes.map(({ key, value }) => [key, value]));
    await untilTopic(call, name, (topic) => {
      const expected = topic && alteredConfigs(call.node.image(), topic, named, false).configs;
      return changes.every(({ key }) => topic?.configs.get(key) === expected?.get(key));
    });
    const altered = alteredConfigs(call.node.image(), before, named, false);
    const differs = (key: string): boolean =>
      altered.configs.get(key) !== before.configs.get(key) ||
      (altered.overridden?.has(key) === true) !== (before.overridden?.has(key) === true);
    const warning = excessiveMinimum(Number(named.get(MINIMUM)), topicReplicationFactor(before));
    return changeResult([...named.keys()].some(differs), `${name} already has these configs`, warning);
  },
});

export const TOPIC_ENDPOINTS = [list, create, describe, remove, partitions, grow, configs, configure];
