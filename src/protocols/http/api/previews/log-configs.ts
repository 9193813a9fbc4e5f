/** What new configs do to the log of a topic: retention, compaction, tiering and the rules for writes. */
import type { NodeId } from '../../../../../raft/index.ts';
import { partitionTier, queueMode, setTopicConfig } from '../../../../cluster/metadata/index.ts';
import {
  topicConfigFlag,
  topicConfigList,
  topicConfigNumber,
  topicReplicationFactor,
} from '../../../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../../../cluster/metadata/index.ts';
import { retentionInForce } from '../../../../config/index.ts';
import { liveLeader } from '../../health-facts.ts';
import { REPORTS } from '../../peer-methods.ts';
import { ApiError } from '../api-error.ts';
import { gather } from '../gather.ts';
import { offsetsBefore, sum } from './contents.ts';
import { counted } from './effects.ts';
import type { Effects } from './effects.ts';

/** A topic, and the metadata that gives its defaults. */
export interface Configured {
  readonly image: MetadataImage;
  readonly topic: Topic;
}

/** The partitions in which a change deletes more than before, and the lowest limit that one of their replicas then has. */
interface Tightened {
  readonly topic: Topic;
  readonly limit: number;
}

/** A node's own configs apply to its replicas, any of which may come to lead. Null if no limit gets lower. */
function tightened(
  before: Configured,
  after: Configured,
  limitOf: (of: Configured, node: NodeId) => number,
): Tightened | null {
  const nodes = [...new Set(after.topic.partitions.flatMap(({ replicas }) => replicas))].filter(
    (node) => limitOf(after, node) < limitOf(before, node),
  );
  if (nodes.length === 0) return null;
  const partitions = after.topic.partitions.filter(({ replicas }) => replicas.some((node) => nodes.includes(node)));
  return { topic: { ...after.topic, partitions }, limit: Math.min(...nodes.map((node) => limitOf(after, node))) };
}

/** Infinity if nothing is deleted. */
function retention({ call }: Effects, { image, topic }: Configured, node: NodeId, unit: 'ms' | 'bytes'): number {
  if (queueMode(topic) === 'queue' || !topicConfigList(image, topic, 'cleanup.policy', node).includes('delete'))
    return Infinity;
  const { retentionMs, retentionBytes } = call.node.options.config.topics;
  const fallback = retentionInForce(image, `log.retention.${unit}`, unit === 'ms' ? retentionMs : retentionBytes);
  const value = Number(setTopicConfig(image, topic, `retention.${unit}`, node) ?? fallback);
  return value < 0 ? Infinity : value;
}

function isCompacted({ image, topic }: Configured, node: NodeId | null): boolean {
  return topicConfigList(image, topic, 'cleanup.policy', node).includes('compact');
}

/** Infinity if nothing is compacted. */
function compactionLimit(of: Configured, node: NodeId, key: string): number {
  return isCompacted(of, node) ? topicConfigNumber(of.image, of.topic, key, node) : Infinity;
}

function placeOf(effects: Effects, topic: Topic): string {
  return `${effects.label(topic.name)}${queueMode(topic) === null ? '' : ', finished or not'}`;
}

async function byAge(effects: Effects, { topic, limit: retentionMs }: Tightened): Promise<void> {
  const time = Math.max(0, Math.floor(effects.call.node.options.ports.clock.wallNow()) - retentionMs);
  const all = await offsetsBefore(effects, topic, 'latest');
  // A search by time takes a request of its own.
  if (sum(all) === 0) return;
  const old = await offsetsBefore(effects, topic, { time });
  const [count, rest, place] = [sum(old), sum(all) - sum(old), placeOf(effects, topic)];
  if (count > 0) {
    const text = `deletes the records at up to ${counted(count, 'offset')} of ${place}: they are older than the new retention`;
    effects.indirect('deletes', topic.name, count, text);
  }
  if (rest > 0) {
    const text = `deletes the records at ${counted(rest, count > 0 ? 'more offset' : 'offset')} of ${place}`;
    effects.direct('deletes', topic.name, rest, `${text} as they reach the new retention`);
  }
}

async function bySize(effects: Effects, { topic, limit: retentionBytes }: Tightened): Promise<void> {
  const { node } = effects.call;
  const wanted = { topic: topic.name, partitions: topic.partitions.map(({ index }) => index) };
  const [{ reports }, offsets] = await Promise.all([
    gather(node, REPORTS.replicas, wanted),
    offsetsBefore(effects, topic, 'latest'),
  ]);
  const shares = topic.partitions.map(({ index, leader }, at) => {
    const report = reports.get(leader ?? -1)?.find(({ partition }) => partition === index);
    if (report === undefined) throw new ApiError(503, `the leader of partition ${index} did not respond`);
    const stored = partitionTier(node.image(), topic.id, index)?.bytes ?? 0;
    const bytes = stored === 0 ? report.log.bytes : stored + (report.upload?.lag.bytes ?? 0);
    const excess = Math.max(0, bytes - retentionBytes);
    return { excess, count: excess === 0 ? 0 : Math.ceil(((offsets[at] ?? 0) * excess) / bytes) };
  });
  const [excess, count] = [sum(shares.map((each) => each.excess)), sum(shares.map((each) => each.count))];
  if (count === 0) return;
  const amount = `up to ${counted(excess, 'byte')}, or about ${counted(count, 'offset')}`;
  effects.indirect('deletes', topic.name, count, `deletes the oldest records of ${placeOf(effects, topic)}: ${amount}`);
}

async function byCompaction(effects: Effects, topic: Topic, what: string): Promise<void> {
  const count = sum(await offsetsBefore(effects, topic, 'latest'));
  const among = `among ${counted(count, 'offset')} of ${effects.label(topic.name)}`;
  if (count > 0) effects.indirect('deletes', topic.name, count, `deletes ${what}, ${among}`);
}

async function byUntiering(effects: Effects, topic: Topic): Promise<void> {
  const count = sum(await offsetsBefore(effects, topic, 'earliest-local'));
  const text = `deletes the records at ${counted(count, 'offset')} of ${effects.label(topic.name)}, which are only in the store`;
  if (count > 0) effects.indirect('deletes', topic.name, count, text);
}

/** Null unless the minimum exceeds the replicas. */
export function excessiveMinimum(minimum: number, replicas: number): string | null {
  if (!(minimum > replicas)) return null;
  const effect = `so it acts as ${replicas}, and writes with acks=all stop whenever one replica is out of sync`;
  return `min.insync.replicas=${minimum} exceeds the ${counted(replicas, 'replica')}, ${effect}`;
}

function noteWrites(effects: Effects, before: Configured, { image, topic }: Configured): void {
  const [label, key] = [effects.label(topic.name), 'min.insync.replicas'];
  const minimum = setTopicConfig(image, topic, key);
  if (minimum !== null && minimum !== setTopicConfig(before.image, before.topic, key)) {
    const excess = excessiveMinimum(Number(minimum), topicReplicationFactor(topic));
    if (excess !== null) effects.indirect('warning', topic.name, null, `makes ${label} fragile: ${excess}`);
    const { length } = topic.partitions.filter(
      ({ isr, replicas, replication }) =>
        replication === 'isr' && isr.length < Math.min(Number(minimum), replicas.length),
    );
    const text = `stops writes with acks=all to ${counted(length, 'partition')} of ${label}: too few replicas are in sync`;
    if (length > 0) effects.indirect('stops', topic.name, length, text);
  }
  const unclean = 'unclean.leader.election.enable';
  if (!topicConfigFlag(image, topic, unclean) || topicConfigFlag(before.image, before.topic, unclean)) return;
  const { length } = topic.partitions.filter((each) => liveLeader(image, each) === null);
  const text = `may lose acknowledged records of ${counted(length, 'leaderless partition')} of ${label} at once`;
  if (length > 0) effects.indirect('deletes', topic.name, length, text);
}

export async function logEffects(effects: Effects, before: Configured, after: Configured): Promise<void> {
  const { topic } = after;
  const part = (work: () => Promise<void>): Promise<void> =>
    effects.part(`what this deletes from ${effects.label(topic.name)}`, topic.name, work);
  const ms = tightened(before, after, (of, node) => retention(effects, of, node, 'ms'));
  const bytes = tightened(before, after, (of, node) => retention(effects, of, node, 'bytes'));
  const lag = tightened(before, after, (of, node) => compactionLimit(of, node, 'min.compaction.lag.ms'));
  const tombstones = tightened(before, after, (of, node) => compactionLimit(of, node, 'delete.retention.ms'));
  const isUntiered = topic.tier !== undefined && !topicConfigFlag(after.image, topic, 'remote.storage.enable');
  noteWrites(effects, before, after);
  await Promise.all([
    ms && part(() => byAge(effects, ms)),
    bytes && part(() => bySize(effects, bytes)),
    lag && part(() => byCompaction(effects, lag.topic, 'all but the last record of each key')),
    // A topic that begins to be compacted has that one effect.
    tombstones && isCompacted(before, null) && part(() => byCompaction(effects, tombstones.topic, 'tombstones sooner')),
    isUntiered && part(() => byUntiering(effects, topic)),
  ]);
}
