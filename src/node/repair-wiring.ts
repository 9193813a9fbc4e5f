/** Connects the repair of damaged logs to a node's store, metadata and partitions. */
import { METADATA_GROUP } from '../../raft/index.ts';
import type { GroupId, NodeId } from '../../raft/index.ts';
import { StartupRepair } from '../cluster/metadata-log/index.ts';
import type { MetadataGroup } from '../cluster/metadata-log/index.ts';
import { hasReachedFloor } from '../cluster/metadata/index.ts';
import { workerNodeId } from '../config/index.ts';
import {
  deletedElsewhere,
  electorsOf,
  hasShorterSuccessor,
  isServedElsewhere,
  majorityOf,
  partitionOf,
} from '../partition/index.ts';
import type { Partition } from '../partition/index.ts';
import { FLOOR_LEVEL } from '../platform/feature-level/index.ts';
import { LogRepairs } from '../replication/repair/index.ts';
import type { RepairOutcome } from '../replication/repair/index.ts';
import type { Needs } from './builder-context.ts';
import { metadataLogSettings } from './node-groups.ts';

/** The next leader may have the same trouble. */
const GIVE_WAY_INTERVAL_MS = 60_000;
const UNCOMMITTED = 'an uncommitted batch is damaged, and no other replica has it';

type RepairingNode = Needs<'rpc' | 'transport' | 'hosting'>;

export function makeStartupRepair(node: RepairingNode, repairs: LogRepairs, onBrokers: () => void): StartupRepair {
  const { config, ports, store } = node.options;
  const workers = Number(config.settings.find(({ key }) => key === 'workers')?.value);
  return new StartupRepair({
    self: config.node,
    store,
    settings: metadataLogSettings(config),
    clock: ports.clock,
    sink: ports.log,
    streams: node.rpc.streams,
    transport: node.transport,
    repairs,
    configuredVoters: config.voters.map((voter) => voter.node),
    workers: Array.from({ length: workers > 1 ? workers : 0 }, (_, worker) => workerNodeId(config.machine, worker)),
    joins: config.join.length > 0,
    applied: () => node.metadata?.image ?? null,
    onBrokers,
  });
}

export function makeRepairs(node: RepairingNode): LogRepairs {
  const { config, ports, store } = node.options;
  const giveWay = givingWay(node);
  const peersOf = (group: GroupId): readonly NodeId[] => replicasOf(node, group).filter((peer) => peer !== config.node);
  const repairs: LogRepairs = new LogRepairs({
    streams: node.rpc.streams,
    clock: ports.clock,
    sink: ports.log,
    logOf: (group) => store.logOf(group),
    peersOf,
    mayAsk: (peer) => node.transport.status(peer)?.connected === true && !isOlder(node, peer),
    unprovenAdvice: '`flotilla partition recover --accept-loss` restores those that it can',
    onUnfilled: (group, outcome) => {
      if (group === METADATA_GROUP && node.metadata !== null) {
        void node.later.startupRepair.skipHole(node.metadata, peersOf(group));
        return resignIfUncommitted(node, node.metadata, outcome);
      }
      const partition = node.hosting.partition(...partitionOf(group));
      partition?.queueHooks?.onHoles();
      const { holes, isLost } = repairs.lasting(group);
      if (partition !== null && holes.length > 0) void node.later.queueHoles.handOver(partition);
      if (partition !== null && isLost) void node.later.queueHoles.expire(partition, ports.clock.wallNow());
      if (partition !== null) trimTieredHoles(partition);
      giveWay(group, outcome);
    },
  });
  // A partition's replica reports its holes when it starts.
  store.onHoles((group) =>
    group === METADATA_GROUP || hasReachedFloor(node.image()) ? repairs.onHoles(group) : undefined,
  );
  store.onHoles((group) => ports.clock.defer(() => node.hosting.partition(...partitionOf(group))?.producers.onHoles()));
  store.onHoles((group) => node.hosting.partition(...partitionOf(group))?.queueHooks?.onHoles());
  store.onRewritten((group, from) => {
    const partition = node.hosting.partition(...partitionOf(group));
    if (partition?.failed === null) partition.producers.rebuild();
    partition?.queueHooks?.onRewritten(from);
  });
  return repairs;
}

/** The store has these records. The trim waits until the digests of their chunks have been checked. */
function trimTieredHoles({ tier, leading, replica, starts }: Partition): void {
  if (tier === null || leading === null) return;
  const hole = replica.log.integrity.holes.findLast(({ base }) => base < tier.tieredEnd);
  if (hole !== undefined) starts.advanceLocal(Math.min(hole.end, tier.tieredEnd));
}

function isOlder({ transport }: RepairingNode, peer: NodeId): boolean {
  return (transport.status(peer)?.identity?.software.maxLevel ?? Infinity) < FLOOR_LEVEL;
}

function resignIfUncommitted({ options }: RepairingNode, { replica }: MetadataGroup, outcome: RepairOutcome): void {
  const status = replica.status();
  if (!replica.leads || !hasShorterSuccessor(majorityOf(status.voters ?? []), status, outcome)) return;
  options.ports.log.log('error', 'controller resigning: the metadata log is damaged', { reason: UNCOMMITTED });
  replica.input({ kind: 'resign' });
}

function givingWay(node: RepairingNode): (group: GroupId, outcome: RepairOutcome) => void {
  const { config, ports } = node.options;
  const recent = new Map<GroupId, number>();
  return (group, outcome) => {
    const [topicId, index] = partitionOf(group);
    const record = node.image().topicsById.get(topicId)?.partitions[index];
    const partition = node.hosting.partition(topicId, index);
    if (record === undefined || partition?.leading == null) return;
    const status = partition.replica.status();
    if (hasShorterSuccessor(electorsOf(record), status, outcome)) return node.hosting.stepAside(group, UNCOMMITTED);
    const others = record.isr.filter((peer) => peer !== config.node);
    const now = ports.clock.now();
    for (const [each, at] of recent) if (now - at > GIVE_WAY_INTERVAL_MS) recent.delete(each);
    const peerStart = deletedElsewhere(others, outcome, status.peers);
    const isDeleted = peerStart !== undefined;
    if (recent.has(group) || !(isDeleted || isServedElsewhere(others, outcome))) return;
    recent.set(group, now);
    // The next leader may not be that peer. After an unclean election, a peer may report the start of a log that it has given up.
    const { role } = partition.replica.core;
    if (isDeleted && role.kind === 'leader')
      partition.starts.advanceLocal(Math.min(peerStart, role.termStart, partition.highWatermark));
    const cause = isDeleted ? 'its peers have deleted those records' : 'one of its segments begins inside a batch';
    node.hosting.stepAside(group, `its damage cannot be repaired: ${outcome.error ?? cause}`);
  };
}

function replicasOf(node: RepairingNode, group: GroupId): readonly NodeId[] {
  const image = node.image();
  if (group === METADATA_GROUP) {
    if (node.metadata === null) return node.later.startupRepair.peers;
    const { knownBrokers, replica } = node.metadata;
    // An image that waits at a hole may name no other node yet.
    const unnamed = replica.log.integrity.holes.some(({ end }) => end > image.end)
      ? node.later.startupRepair.connected
      : [];
    return [...new Set([...image.voters.map((voter) => voter.node), ...knownBrokers.keys(), ...unnamed])];
  }
  const [topicId, index] = partitionOf(group);
  return image.topicsById.get(topicId)?.partitions[index]?.replicas ?? [];
}
