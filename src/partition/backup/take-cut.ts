/**
 * One attempt at a consistent cut: the committed state of all partitions and of the metadata at one instant.
 *
 * ```
 *  prepare ─▶ pause commits on every node ─▶ read the metadata (read index) ─▶ resume ─▶ check
 * ```
 *
 * Whatever one log records about another follows a commit there, so an instant at which nothing commits is consistent.
 * Preparing finds dead nodes and leaderless partitions before anything is paused. See docs/internals/backup.md.
 */
import type { NodeId } from '../../../raft/index.ts';
import type { MetadataImage, Partition as PartitionRecord, Topic } from '../../cluster/metadata/index.ts';
import type { Ports } from '../../platform/ports/index.ts';
import type { Rpc, RpcResult } from '../../replication/rpc/index.ts';
import { LEASE_MS_MAX, leaseAllowance, PAUSE, PREPARE, RESUME } from './cut-participant.ts';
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

interface Assembled {
  readonly topics: readonly TopicCut[];
  /** The partitions that `topics` lacks. */
  readonly skipped: readonly { readonly topic: string; readonly index: number; readonly reason: string }[];
}

export interface ClusterCut extends Assembled {
  readonly kind: 'cut';
  readonly time: number;
  readonly image: MetadataImage;
}

/** A later attempt may succeed. */
export interface NoCut {
  readonly kind: 'unavailable';
  readonly reason: string;
}

export interface CutOptions {
  readonly ports: Pick<Ports, 'clock' | 'log'>;
  readonly rpc: Pick<Rpc, 'call' | 'allowanceMs'>;
  /** Has the backup's hold. */
  readonly held: MetadataImage;
  /** Unique to this attempt. */
  readonly token: string;
  /** Resolves to an image with everything that was committed before the call, or to null. */
  readonly readImage: (timeoutMs: number) => Promise<MetadataImage | null>;
  /** Leaves out the partitions that no leader reports, instead of failing. */
  readonly skipUnavailable?: boolean;
}

interface NodeReport {
  readonly incarnation: string;
  readonly led: ReadonlyMap<string, LedPartition>;
  readonly unready: ReadonlySet<string>;
}

type Reports = ReadonlyMap<NodeId, NodeReport>;

const keyOf = ([topicId, index]: readonly [string, number, ...unknown[]]): string => `${topicId}:${index}`;
const unavailable = (reason: string): NoCut => ({ kind: 'unavailable', reason });

export async function takeCut({
  ports,
  rpc,
  held,
  token,
  readImage,
  skipUnavailable,
}: CutOptions): Promise<ClusterCut | NoCut> {
  const refusalOf = ({ skipped: [first] }: Assembled): NoCut | null =>
    first === undefined || skipUnavailable === true
      ? null
      : unavailable(`${first.topic}-${first.index} ${first.reason}`);
  const live = [...held.brokers.values()].filter(({ fenced }) => !fenced).map(({ node }) => node);
  const prepared = indexed(await callAll(live, (node) => rpc.call(node, PREPARE, { metadataEnd: held.end })));
  const rehearsal = assemble(held, prepared);
  const early = refusalOf(rehearsal);
  if (early !== null) return early;
  const count = rehearsal.topics.reduce((sum, { partitions }) => sum + partitions.length, 0);
  const leaseMs = Math.min(LEASE_MS_MAX, Math.ceil(LEASE_MS + count * LEASE_MS_PER_PARTITION)) + leaseAllowance(rpc);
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
  const cut = assemble(image, reports, deposedQuorumLeaders(image, reports, resumed));
  const refusal = refusalOf(cut);
  if (refusal !== null) return refusal;
  ports.log.log('info', 'backup cut taken', { partitions: count, pausedMs });
  return { kind: 'cut', time, image, ...cut };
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

function assemble(image: MetadataImage, reports: Reports, deposed?: ReadonlySet<string>): Assembled {
  const skipped: Assembled['skipped'][number][] = [];
  const topics: TopicCut[] = [];
  for (const topic of image.topicsById.values()) {
    const partitions: PartitionCut[] = [];
    for (const record of topic.partitions) {
      const isDeposed = deposed?.has(keyOf([topic.id, record.index])) === true;
      const cut = isDeposed ? 'has no majority behind its leader' : partitionCut(topic, record, reports);
      if (typeof cut === 'string') skipped.push({ topic: topic.name, index: record.index, reason: cut });
      else partitions.push(cut);
    }
    topics.push({ topicId: topic.id, name: topic.name, partitions });
  }
  return { topics, skipped };
}

/** A string is the reason why the partition is missing. */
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
function deposedQuorumLeaders(
  image: MetadataImage,
  reports: Reports,
  resumed: ReadonlyMap<NodeId, Resumed>,
): ReadonlySet<string> {
  const deposed = new Set<string>();
  const terms = new Map<string, number>();
  for (const [node, { quorumTerms }] of resumed)
    for (const row of quorumTerms) terms.set(`${node} ${keyOf(row)}`, row[2]);
  for (const [leader, { led }] of reports) {
    for (const [key, [topicId, index, term, , , , , , voters]] of led) {
      const topic = voters.length === 0 ? undefined : image.topicsById.get(topicId);
      if (topic?.partitions[index]?.leader !== leader) continue;
      const agreeing = voters.filter((node) => terms.get(`${node} ${key}`) === term);
      if (2 * agreeing.length <= voters.length) deposed.add(key);
    }
  }
  return deposed;
}
