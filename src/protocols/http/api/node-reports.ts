/** What only a node itself knows, as it tells the node that serves an HTTP request. That node has authorized the request. */
import type { Static } from 'typebox';
import { eachRow, inSlices } from '../../../../storage/index.ts';
import type { Steps } from '../../../../storage/index.ts';
import type { ReplicaFault } from '../../../cluster/health/index.ts';
import type { Rebalance } from '../../../coordinators/groups/index.ts';
import type { Finding } from '../../../operations/index.ts';
import type { Partition } from '../../../partition/index.ts';
import type { Principal } from '../../../security/index.ts';
import { followerLags } from '../activity-view.ts';
import { LIST_MAX } from '../admin-view.ts';
import type { AdminView, UploadView } from '../admin-view.ts';
import { replicaFaults } from '../health-facts.ts';
import { nodeIntegrity } from '../integrity-view.ts';
import { linkViews } from '../link-view.ts';
import type { ObservedNode } from '../observed-node.ts';
import { NodeTiers, tierWarningLines } from '../tier-view.ts';
import { NodeConnections } from './node-connections.ts';
import { nodeFacts, sessionPage } from './node-sessions.ts';
import type { NodeFacts, SessionPage, SessionQuery } from './node-sessions.ts';
import type { NodeSummary, ReplicaLog } from './schemas/index.ts';
import { addRates, NO_RATE, TopicRates, UNMEASURED } from './topic-rates.ts';
import type { Rate } from './topic-rates.ts';
import { withReplica } from './topic-tiers.ts';
import type { TierUsage } from './topic-tiers.ts';

/** Over the partitions of a topic that the node leads. */
export interface TopicUsage {
  readonly topic: string;
  records: number;
  bytes: number;
  largestBytes: number;
  readonly rates: Rate;
  /** The rates are 0 because the node has only one sample. */
  readonly isUnmeasured?: true;
  /** Of all the node's replicas of the topic. Absent if there are none. */
  faults?: { readonly partition: number; readonly fault: ReplicaFault }[];
  tier?: TierUsage;
  /** Kept beyond the retention. Only in the report on one topic. */
  heldBytes?: number;
}

/** The jobs of one led partition that belong to a tree, by offset. */
interface LinkedJobs {
  readonly partition: number;
  readonly waiting: readonly number[];
  /** One of each batch of children. */
  readonly children: readonly number[];
  readonly isComplete: boolean;
}

/** Of each kind, in one partition. */
const LINKED_MAX = 2000;

interface ReplicaReport {
  readonly partition: number;
  readonly log: Static<typeof ReplicaLog>;
  /** From the leader. */
  readonly followers: readonly { readonly node: number; readonly whyNot: string | null }[];
  /** From the leader of a tiered partition. */
  readonly upload?: UploadView | null;
}

export interface NodeReports {
  readonly summary: (_: null) => Promise<Static<typeof NodeSummary>>;
  /** Of one topic, or (null) of all. */
  readonly topics: (topic: string | null) => Promise<readonly TopicUsage[]>;
  readonly replicas: (wanted: {
    readonly topic: string;
    readonly partitions: readonly number[];
  }) => readonly ReplicaReport[];
  readonly rebalances: (group: string) => readonly Rebalance[];
  readonly groupInstance: (group: string) => string | null;
  /** Needs feature level 10. */
  readonly linkedJobs: (topic: string) => readonly LinkedJobs[];
  readonly findings: (_: null) => Promise<readonly Finding[]>;
  readonly clock: (_: null) => number;
  readonly connections: NodeConnections['list'];
  readonly closeConnections: NodeConnections['close'];
  readonly holdings: NodeConnections['holdings'];
  readonly sessions: (query: SessionQuery & { readonly after: number }) => Promise<SessionPage>;
  readonly facts: (principal: Principal | null) => NodeFacts;
}

function leads(partition: Partition): boolean {
  return partition.failed === null && partition.replica.core.role.kind === 'leader';
}

export function nodeReports(
  node: ObservedNode,
  view: AdminView,
  findings: () => Promise<readonly Finding[]>,
): NodeReports {
  const rates = new TopicRates(node);
  const connections = new NodeConnections(node);
  return {
    summary: () => inSlices(view.budget, summary(node, view, rates)),
    topics: (topic) => inSlices(view.budget, usage(node, topic, rates)),
    replicas({ topic, partitions }) {
      const tiers = new NodeTiers(node);
      return partitions.flatMap((partition) => replicaReport(view, tiers, topic, partition));
    },
    rebalances: (group) => node.coordinators.groups.rebalances.of(group),
    groupInstance: groupInstances(node),
    linkedJobs: (topic) => linkedJobs(node, topic),
    findings,
    clock: () => node.options.ports.clock.local.wallNow(),
    connections: (query) => connections.list(query),
    closeConnections: (request) => connections.close(request),
    holdings: (choice) => connections.holdings(choice),
    sessions: (query) => sessionPage(node, connections, query),
    facts: (principal) => nodeFacts(node, principal),
  };
}

function linkedJobs(node: ObservedNode, topic: string): readonly LinkedJobs[] {
  return [...node.queueEngine.subscriptions()].flatMap(({ partition: { id }, waits }) => {
    if (id.topic !== topic) return [];
    const waiting = waits.waiting([0, 0], LINKED_MAX + 1);
    const claims = waits.claims(0, LINKED_MAX + 1);
    return {
      partition: id.index,
      waiting: waiting.slice(0, LINKED_MAX).map(([, offset]) => offset),
      children: claims.slice(0, LINKED_MAX).map(({ last }) => last),
      isComplete: Math.max(waiting.length, claims.length) <= LINKED_MAX,
    };
  });
}

/** A group has no stored id, so its coordinator numbers the groups in its memory. A change of coordinator gives a new instance. */
function groupInstances(node: ObservedNode): (group: string) => string | null {
  const numbers = new WeakMap<object, number>();
  let next = 0;
  return (name) => {
    const found = node.coordinators.groups.find(name, true);
    if (found.kind === 'refused') return null;
    const { partition } = found;
    const group = partition.consumers.group(name) ?? partition.shares.group(name) ?? partition.group(name);
    if (group === null) return null;
    if (!numbers.has(group)) numbers.set(group, next++);
    return `group:${node.options.config.node}:${node.options.incarnation}:${numbers.get(group)}`;
  };
}

function* summary(node: ObservedNode, view: AdminView, topicRates: TopicRates): Steps<Static<typeof NodeSummary>> {
  const rates = [...(yield* topicRates.current()).values()].reduce(addRates, NO_RATE);
  const caveats = topicRates.areKnown ? {} : { rates: UNMEASURED };
  const { role, term, failure, refusedSends = null, waitingForSpace = null, memoryWarnings = [] } = view.quorum();
  const lags = new Map<number, number>();
  let bytes = 0;
  yield* eachRow(node.hosting.all(), (partition) => {
    bytes += partition.replica.log.sizeBytes;
    for (const [peer, lag] of followerLags(partition)) lags.set(peer, (lags.get(peer) ?? 0) + lag);
  });
  const links = linkViews(node);
  const peers = [...node.image().brokers.keys()]
    .filter((peer) => peer !== node.options.config.node)
    .map((peer) => ({
      node: peer,
      connected: node.transport.status(peer)?.connected === true,
      lag: lags.get(peer) ?? 0,
      link: links.find((link) => link.peer === peer) ?? null,
    }));
  const { damaged, mismatches, repairedRanges, scrubAgeMs, problems } = nodeIntegrity(node);
  const { freeBytes } = node.options.store.status();
  return {
    role,
    term,
    metadataEnd: node.image().end,
    failure,
    refusedSends,
    waitingForSpace,
    memoryWarnings: [...memoryWarnings],
    tierWarnings: [...tierWarningLines(node)],
    bytes,
    freeBytes,
    connections: node.server.connections,
    integrity: {
      damagedRanges: damaged.count,
      mismatchedRanges: mismatches.count,
      repairedRanges,
      scrubAgeMs,
      problems: [...problems],
    },
    waitingMoves: node.controller.waitingMoves().slice(0, LIST_MAX),
    rates,
    caveats,
    load: node.load.latest(),
    peers,
  };
}

function* usage(node: ObservedNode, only: string | null, topicRates: TopicRates): Steps<readonly TopicUsage[]> {
  const rates = yield* topicRates.current();
  const mark = topicRates.areKnown ? {} : ({ isUnmeasured: true } as const);
  const topics = new Map<string, TopicUsage>();
  const rowOf = (topic: string): TopicUsage => {
    return topics.getOrInsertComputed(topic, () => ({
      topic,
      records: 0,
      bytes: 0,
      largestBytes: 0,
      rates: rates.get(topic) ?? NO_RATE,
      ...mark,
    }));
  };
  for (const { topic, partition, fault } of replicaFaults(node))
    if (topic === (only ?? topic)) (rowOf(topic).faults ??= []).push({ partition, fault });
  for (const { partition, bytes } of only === null ? [] : node.queueEngine.retention.holds())
    if (partition.id.topic === only) rowOf(only).heldBytes = (rowOf(only).heldBytes ?? 0) + bytes;
  const tiers = new NodeTiers(node);
  yield* eachRow(node.hosting.all(), (partition) => {
    const { topic, index } = partition.id;
    if (topic !== (only ?? topic)) return;
    if (partition.settings.tier !== undefined) rowOf(topic).tier = withReplica(rowOf(topic).tier, tiers, topic, index);
    if (partition.logEnd === 0) return;
    const row = rowOf(topic);
    if (!leads(partition) && !node.hosting.willLead(partition)) return;
    const { sizeBytes } = partition.replica.log;
    row.records += Math.max(0, partition.highWatermark - partition.firstOffset);
    row.bytes += sizeBytes;
    row.largestBytes = Math.max(row.largestBytes, sizeBytes);
  });
  return [...topics.values()];
}

function replicaReport(view: AdminView, tiers: NodeTiers, topic: string, partition: number): readonly ReplicaReport[] {
  const found = view.partition(topic, partition);
  if (found?.local == null) return [];
  const { logStart, logEnd, highWatermark, bytes, failure } = found.local;
  const followers = found.progress.map(({ node, whyNot }) => ({ node, whyNot }));
  return [
    {
      partition,
      log: { logStart, logEnd, highWatermark, bytes, failure },
      followers,
      upload: tiers.upload(topic, partition),
    },
  ];
}
