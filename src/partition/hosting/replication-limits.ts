/**
 * Derives the rate limits of this node's leaders from the throttle configs. Replicas that count for commits are never limited.
 * Leaders push, so a receiver's rate is split evenly among the nodes that send to it.
 */
import type { GroupId, NodeId } from '../../../raft/index.ts';
import {
  AUTOPILOT_RATE,
  brokerConfig,
  countReassignments,
  integerOf,
  isOnlyBalancing,
  listOf,
  REASSIGNMENT_RATE,
  reassigningPartitions,
  setBrokerConfig,
} from '../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../cluster/metadata/index.ts';
import type { RateLimit, SendThrottle } from '../../replication/replica/index.ts';
import { partitionGroup } from './hosting.ts';

/** A stream from a leader to a follower, and one rate config that applies to it. */
interface Transfer {
  readonly group: GroupId;
  /** As the metadata has it. */
  readonly leader: NodeId | null;
  /** A quorum partition elects its leader itself, so this node may send before the metadata says so. */
  readonly isQuorum: boolean;
  readonly follower: NodeId;
  readonly config: string;
  readonly isBalancing: boolean;
  /** Whose budget it uses. */
  readonly side: 'leader' | 'follower';
}

type Limits = Map<GroupId, Map<NodeId, readonly RateLimit[]>>;

export function replicationLimits(self: NodeId, image: () => MetadataImage): SendThrottle['limitsOf'] {
  let cached: { readonly image: MetadataImage; readonly limits: Limits } | null = null;
  return (group, peer) => {
    if (cached?.image !== image()) cached = { image: image(), limits: limitsOf(image(), self) };
    return cached.limits.get(group)?.get(peer);
  };
}

function limitsOf(image: MetadataImage, self: NodeId): Limits {
  const limits: Limits = new Map();
  const keys = [image.clusterConfigs, ...image.brokerConfigs.values()].flatMap((configs) => [...configs.keys()]);
  if (countReassignments(image) === 0 && !keys.some((key) => key.endsWith('.throttled.rate'))) return limits;
  const transfers = [...image.topicsById.values()].flatMap((topic) => [...transfersOf(image, topic)]);
  const keyOf = (transfer: Transfer): string => `${transfer.config} ${transfer.side} ${transfer[transfer.side]}`;
  const senders = new Map<string, Set<NodeId>>();
  for (const each of transfers)
    if (each.leader !== null)
      senders.set(keyOf(each), (senders.get(keyOf(each)) ?? new Set<NodeId>()).add(each.leader));
  for (const recorded of transfers) {
    if (recorded.leader !== self && !recorded.isQuorum) continue;
    const transfer = { ...recorded, leader: self };
    const { group, follower, config, side } = transfer;
    const rate = brokerConfig(image, transfer[side], config);
    if (rate === null) continue;
    const key = keyOf(transfer);
    const bytesPerSecond = integerOf(rate) / new Set(senders.get(key)).add(self).size;
    const limit = { key, bytesPerSecond, ...(config === AUTOPILOT_RATE && { exemptsWrites: true }) };
    // A rate that an operator has set holds whatever the load. The yielding budget is apart, so that it slows no repair.
    const yields =
      transfer.isBalancing &&
      side === 'leader' &&
      config === AUTOPILOT_RATE &&
      setBrokerConfig(image, self, config) === null;
    const added = yields ? [limit, { ...limit, key: `${key} balance`, yields }] : [limit];
    const peers = limits.get(group) ?? new Map<NodeId, readonly RateLimit[]>();
    limits.set(group, peers.set(follower, [...(peers.get(follower) ?? []), ...added]));
  }
  return limits;
}

function* transfersOf(image: MetadataImage, topic: Topic): Generator<Transfer> {
  for (const side of ['leader', 'follower'] as const) {
    const listed = new Set(listOf(topic.configs.get(`${side}.replication.throttled.replicas`) ?? ''));
    for (const partition of listed.size > 0 ? topic.partitions : reassigningPartitions(topic)) {
      const { leader, index, replicas, reassignment } = partition;
      const isQuorum = partition.replication === 'quorum';
      if (leader === null && !isQuorum) continue;
      const isBalancing = isOnlyBalancing(image, partition);
      const counting = partition.isr;
      for (const follower of replicas.filter((node) => !counting.includes(node))) {
        const stream = { group: partitionGroup(topic.id, index), leader, isQuorum, isBalancing, follower, side };
        const isNew = reassignment?.original.includes(follower) === false;
        if (isNew) yield { ...stream, config: REASSIGNMENT_RATE };
        if (isNew && reassignment.goal !== undefined) yield { ...stream, config: AUTOPILOT_RATE };
        if (listed.has('*') || listed.has(`${index}:${stream[side]}`))
          yield { ...stream, config: `${side}.replication.throttled.rate` };
      }
    }
  }
}
