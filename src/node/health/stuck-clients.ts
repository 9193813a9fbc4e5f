/**
 * Closes the connections whose work an impaired node cannot do. Clients of every protocol then look for another node.
 * The rest stay, because the node may be the last one that serves them: it cannot tell dead peers from unreachable ones.
 */
import type { NodeId } from '../../../raft/index.ts';
import type { MetadataImage, Partition } from '../../cluster/metadata/index.ts';
import type { CloseCause, ConnectionInfo, ConsumerInfo } from '../../server/index.ts';

const STUCK: CloseCause = { kind: 'shutdown', message: 'this node cannot reach its peers: use another node' };
/** One session timeout. */
const STUCK_TICKS = 4;
/** Fewer, so that they have passed when the peer sends the client back. */
const MISLED_TICKS = 2;

export interface Reach {
  readonly self: NodeId;
  readonly image: MetadataImage;
  readonly silent: readonly NodeId[];
  /** `frozen`: no controller is reachable. `outdated`: and the others have gone on without this node. */
  readonly metadata: 'current' | 'frozen' | 'outdated';
}

interface Watched {
  /** The requests that had started, and for how many ticks fewer than that have finished. */
  started: number;
  unfinishedTicks: number;
  delivered: number;
  idleTicks: number;
  refusedTicks: number;
  misledTicks: number;
}

/** Nothing new can be committed or delivered through this node. */
function isBlocked({ self, silent, metadata }: Reach, { leader, replication, replicas, isr }: Partition): boolean {
  if (metadata === 'outdated') return replicas.length > 1 || leader !== self;
  if (leader === null) return metadata === 'frozen';
  if (silent.includes(leader)) return true;
  // Without a controller, a leader that this node reaches is cut off with it, as in one machine or zone.
  if (leader !== self && metadata === 'current') return false;
  if (replication === 'quorum') return 2 * replicas.filter((node) => silent.includes(node)).length >= replicas.length;
  // A controller that this node cannot reach may have appointed any of them.
  return metadata === 'frozen' && isr.some((node) => silent.includes(node));
}

function readsBlocked(reach: Reach, connection: ConnectionInfo): boolean {
  const { topicsByName, topicsById } = reach.image;
  const fetches = connection.work.reads.some(({ name, topicId, index }) => {
    const partition = (name == null ? topicsById.get(topicId ?? '') : topicsByName.get(name))?.partitions[index];
    return partition !== undefined && isBlocked(reach, partition);
  });
  return fetches || connection.consumers().some((consumer) => isStarved(reach, consumer));
}

function isStarved(reach: Reach, { topic, unacknowledged }: ConsumerInfo): boolean {
  const blocked = reach.image.topicsByName.get(topic)?.partitions.map((partition) => isBlocked(reach, partition));
  // A temporary queue has no topic, and nothing is routed to it without a controller.
  if (blocked === undefined) return reach.metadata !== 'current' && unacknowledged === 0;
  // It may be busy with a long job from a partition that works.
  return unacknowledged > 0 ? !blocked.includes(false) : blocked.includes(true);
}

/** The topics for which this node sends clients to a peer that is as stuck as itself. */
function misleadingTopics(reach: Reach): ReadonlySet<string> {
  const { self, silent, image } = reach;
  const misleads = (partition: Partition): boolean =>
    partition.leader !== null &&
    partition.leader !== self &&
    !silent.includes(partition.leader) &&
    isBlocked(reach, partition);
  return new Set([...image.topicsById].flatMap(([id, { partitions }]) => (partitions.some(misleads) ? [id] : [])));
}

/** That peer closes its own connection, but a client then asks on any open one where to go. */
function isMisled({ work: { lookedUp, reads } }: ConnectionInfo, misleading: ReadonlySet<string>): boolean {
  if (lookedUp === null || reads.length > 0) return false;
  return lookedUp === 'all' ? misleading.size > 0 : lookedUp.some((id) => misleading.has(id));
}

/** One for each period of trouble. */
export class StuckClients {
  /** Null: it has been closed. */
  readonly #watched = new WeakMap<ConnectionInfo, Watched | null>();

  /** Returns how many it closed. */
  tick(reach: Reach, connections: readonly ConnectionInfo[]): number {
    const misleading = misleadingTopics(reach);
    const stuck = connections.filter((connection) => this.#isStuck(reach, misleading, connection));
    for (const connection of stuck) {
      this.#watched.set(connection, null);
      connection.close(STUCK);
    }
    return stuck.length;
  }

  end(connections: readonly ConnectionInfo[]): void {
    for (const { work } of connections) [work.isRefused, work.isMisled] = [null, false];
  }

  #isStuck(reach: Reach, misleading: ReadonlySet<string>, connection: ConnectionInfo): boolean {
    const { work, delivered } = connection;
    const seen = this.#watched.get(connection);
    if (seen === undefined)
      this.#watched.set(connection, {
        started: work.started,
        unfinishedTicks: 0,
        delivered,
        idleTicks: 0,
        refusedTicks: 0,
        misledTicks: 0,
      });
    work.isRefused = reach.metadata === 'current' ? null : (work.isRefused ?? false);
    if (seen == null) return false;
    seen.misledTicks = work.started === seen.started && isMisled(connection, misleading) ? seen.misledTicks + 1 : 0;
    work.isMisled = seen.misledTicks >= MISLED_TICKS;
    if (work.finished < seen.started) seen.unfinishedTicks += 1;
    else [seen.started, seen.unfinishedTicks] = [work.started, 0];
    seen.idleTicks = delivered === seen.delivered && readsBlocked(reach, connection) ? seen.idleTicks + 1 : 0;
    seen.delivered = delivered;
    seen.refusedTicks = work.isRefused === true ? seen.refusedTicks + 1 : 0;
    return Math.max(seen.unfinishedTicks, seen.idleTicks, seen.refusedTicks) >= STUCK_TICKS;
  }
}
