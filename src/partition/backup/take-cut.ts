/**
 * One attempt at a consistent cut: the committed state of all partitions and of the metadata at one instant.
 *
 * ```
 *  prepare ─▶ pause commits on every node ─▶ read the metadata (read index) ─▶ resume ─▶ check
 * ```
 *
 * Whatever one log records about another follows a commit there, so an instant at which nothing commits is consistent.
 * Preparing finds dead nodes and leaderless partitions before anything is paused. See docs/internals/backup-cut.md.
 */
import type { NodeId } from '../../../raft/index.ts';
import type { MetadataImage, Partition as PartitionRecord, Topic } from '../../cluster/metadata/index.ts';
import type { Ports } from '../../platform/ports/index.ts';
import type { Rpc, RpcResult } from '../../replication/rpc/index.ts';
import { LEASE_MS_MAX, PAUSE, PREPARE, RESUME } from './cut-participant.ts';
import type { LedPartition, Report, Resumed } from './cut-participant.ts';

const LEASE_MS = 500;
/** Reports take time to encode and decode. */
const LEASE_MS_PER_PARTITION = 0.05;

export interface PartitionCut {
  readonly index: number;
  readonly leader: NodeId;
  readonly term: number;
  readonly logStart: number;
  readonly end: number;
  readonly lastTerm: number;
  readonly compacted: boolean;
  readonly sizeBytes: number;
}

export interface TopicCut {
  readonly topicId: string;
  readonly name: string;
  readonly partitions: readonly PartitionCut[];
}

export interface ClusterCut {
  readonly kind: 'cut';
  readonly time: number;
  readonly image: MetadataImage;
  readonly topics: readonly TopicCut[];
}

/** A later attempt may succeed. */
export interface NoCut {
  readonly kind: 'unavailable';
  readonly reason: string;
}

export interface CutOptions {
  readonly ports: Pick<Ports, 'clock' | 'log'>;
  readonly rpc: Pick<Rpc, 'call'>;
  /** Has the backup's hold. */
  readonly held: MetadataImage;
  /** Unique to this attempt. */
  readonly token: string;
  /** Resolves to an image with everything that was committed before the call, or to null. */
  readonly readImage: (timeoutMs: number) => Promise<MetadataImage | null>;
}

interface NodeReport {
  readonly incarnation: string;
  readonly led: ReadonlyMap<string, LedPartition>;
  readonly unready: ReadonlySet<string>;
}

type Reports = ReadonlyMap<NodeId, NodeReport>;

const keyOf = ([topicId, index]: readonly [string, number, ...unknown[]]): string => `${topicId}:${index}`;
const unavailable = (reason: string): NoCut => ({ kind: 'unavailable', reason });

export async function takeCut({ ports, rpc, held, token, readImage }: CutOptions): Promise<ClusterCut | NoCut> {
  const live = [...held.brokers.values()].filter(({ fenced }) => !fenced).map(({ node }) => node);
  const prepared = indexed(await callAll(live, (node) => rpc.call(node, PREPARE, { metadataEnd: held.end })));
  const rehearsal = assemble(held, prepared);
  if (typeof rehearsal === 'string') return unavailable(rehearsal);
  const count = rehearsal.reduce((sum, { partitions }) => sum + partitions.length, 0);
  const leaseMs = Math.min(LEASE_MS_MAX, Math.ceil(LEASE_MS + count * LEASE_MS_PER_PARTITION));
  const nodes = [...prepared.keys()];

  const began = ports.clock.now();
  const paused = await callAll(nodes, (node) => rpc.call(node, PAUSE, { token, leaseMs }, leaseMs));
  const time = ports.clock.wallNow();
  const image = paused.size === nodes.length ? await readImage(leaseMs) : null;
  const resumed = await callAll(nodes, (node) => rpc.call(node, RESUME, { token }, leaseMs));
  const pausedMs = Math.ceil(ports.clock.now() - began);

  const late = nodes.find((node) => !paused.has(node)) ?? nodes.find((node) => resumed.get(node)?.wasPaused !== true);
  if (image === null && paused.size === nodes.length) return unavailable('the controller did not respond in time');
  if (image === null || late !== undefined) return unavailable(`node ${late} did not respond within ${leaseMs} ms`);
  const reports = indexed(paused);
  const topics = deposedQuorumLeader(image, reports, resumed) ?? assemble(image, reports);
  if (typeof topics === 'string') return unavailable(topics);
  ports.log.log('info', 'backup cut taken', { partitions: count, pausedMs });
  return { kind: 'cut', time, image, topics };
}

/** The responses of the nodes that gave one. */
async function callAll<Value>(
  nodes: readonly NodeId[],
  call: (node: NodeId) => Promise<RpcResult<Value | null>>,
): Promise<ReadonlyMap<NodeId, Value>> {
  const results = await Promise.all(nodes.map(async (node) => [node, await call(node)] as const));
  const values = new Map<NodeId, Value>();
  for (const [node, result] of results)
    if (result.kind === 'ok' && result.value !== null) values.set(node, result.value);
  return values;
}

function indexed(reports: ReadonlyMap<NodeId, Report>): Reports {
  return new Map(
    [...reports].map(([node, { incarnation, led, unready }]) => [
      node,
      { incarnation, led: new Map(led.map((row) => [keyOf(row), row])), unready: new Set(unready.map(keyOf)) },
    ]),
  );
}

/** A string is the reason why a partition is missing. */
function assemble(image: MetadataImage, reports: Reports): readonly TopicCut[] | string {
  const topics: TopicCut[] = [];
  for (const topic of image.topicsById.values()) {
    const partitions: PartitionCut[] = [];
    for (const record of topic.partitions) {
      const cut = partitionCut(topic, record, reports);
      if (typeof cut === 'string') return `${topic.name}-${record.index} ${cut}`;
      partitions.push(cut);
    }
    topics.push({ topicId: topic.id, name: topic.name, partitions });
  }
  return topics;
}

function partitionCut(topic: Topic, record: PartitionRecord, reports: Reports): PartitionCut | string {
  const { index, leader, leaderTerm, leaderIncarnation } = record;
  if (leader === null) return 'has no leader';
  const report = reports.get(leader);
  if (report?.incarnation !== leaderIncarnation) return `is led by node ${leader}, which does not respond`;
  const key = keyOf([topic.id, index]);
  const row = report.led.get(key);
  if (row === undefined) {
    // Its first leader had not opened it, so nothing is committed. Waiting could starve where temporary queues come and go.
    if (record.replication === 'isr' && record.version === 0 && !report.unready.has(key))
      return { index, leader, term: leaderTerm, logStart: 0, end: 0, lastTerm: 0, compacted: false, sizeBytes: 0 };
    return `has a new leader, node ${leader}, that has not caught up or has too few in-sync replicas`;
  }
  const [, , term, logStart, end, lastTerm, compacted, sizeBytes] = row;
  return term === leaderTerm
    ? { index, leader, term, logStart, end, lastTerm, compacted, sizeBytes }
    : 'changed its leader';
}

/** The metadata learns of a quorum partition's elections late. No successor exists while a majority is still in the leader's term. */
function deposedQuorumLeader(
  image: MetadataImage,
  reports: Reports,
  resumed: ReadonlyMap<NodeId, Resumed>,
): string | null {
  const terms = new Map<string, number>();
  for (const [node, { quorumTerms }] of resumed)
    for (const row of quorumTerms) terms.set(`${node} ${keyOf(row)}`, row[2]);
  for (const [leader, { led }] of reports) {
    for (const [key, [topicId, index, term, , , , , , voters]] of led) {
      const topic = voters.length === 0 ? undefined : image.topicsById.get(topicId);
      if (topic?.partitions[index]?.leader !== leader) continue;
      const agreeing = voters.filter((node) => terms.get(`${node} ${key}`) === term);
      if (2 * agreeing.length <= voters.length) return `${topic.name}-${index} has no majority behind its leader`;
    }
  }
  return null;
}
