/**
 * Keeps leadership from returning to a node while it copies much data for other partitions. Its new followers' replies would share
 * the links with that copy.
 *
 * Only the leaders know how much a follower lacks, so they are asked. A hold lasts only while the backlog shrinks.
 */
import type { Incarnation, NodeId } from '../../../../raft/index.ts';
import type { Clock } from '../../../../storage/index.ts';
import { defineMethod } from '../../../replication/rpc/index.ts';
import type { RpcClient } from '../../../replication/rpc/index.ts';
import { preferredRacks } from '../../metadata/index.ts';
import type { MetadataImage } from '../../metadata/index.ts';
import { returningReplicas } from './preferred-successor.ts';

/** For each follower, about how many bytes it lacks of the partitions that the node leads. */
export const FOLLOWER_BACKLOGS = defineMethod<null, readonly (readonly [node: NodeId, bytes: number])[]>(
  'replica.follower-backlogs',
  { timeoutMs: 2000 },
);

/** Less than this crosses a link of 50 Mbit/s within a second. */
const BACKLOG_MIN = 4 * 2 ** 20;
/** A backlog must shrink by this much in each period. */
const GAIN_MIN = 2 ** 20;
const PERIOD_MS = 15_000;

interface Backlog {
  readonly incarnation: Incarnation | undefined;
  readonly bytes: number;
  readonly at: number;
  readonly isShrinking: boolean;
}

export class CatchUpHolds {
  readonly #rpc: RpcClient;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #backlogs = new Map<NodeId, Backlog>();

  constructor(rpc: RpcClient, clock: Pick<Clock, 'now'>) {
    this.#rpc = rpc;
    this.#clock = clock;
  }

  /** The nodes that must wait. Null if nobody has to be asked. A leader that does not respond holds nothing up. */
  held(image: MetadataImage): Promise<readonly NodeId[]> | null {
    const leaders = leadersByReturningNode(image);
    for (const node of this.#backlogs.keys()) if (!leaders.has(node)) this.#backlogs.delete(node);
    if (leaders.size === 0) return null;
    const asked = [...new Set([...leaders.values()].flatMap((each) => [...each]))];
    return Promise.all(asked.map((leader) => this.#rpc.call(leader, FOLLOWER_BACKLOGS, null))).then((results) => {
      const reported = results.flatMap(({ value }) => value ?? []);
      const bytesOf = (node: NodeId): number =>
        reported.reduce((sum, [of, bytes]) => sum + (of === node ? bytes : 0), 0);
      return [...leaders.keys()].filter((node) => this.#observe(image, node, bytesOf(node)));
    });
  }

  #observe({ brokers }: MetadataImage, node: NodeId, bytes: number): boolean {
    if (bytes < BACKLOG_MIN) {
      this.#backlogs.delete(node);
      return false;
    }
    const [at, incarnation] = [this.#clock.now(), brokers.get(node)?.incarnation];
    const known = this.#backlogs.get(node);
    const last = known?.incarnation === incarnation ? known : undefined;
    if (last !== undefined && at - last.at < PERIOD_MS) return last.isShrinking;
    const isShrinking = last === undefined || bytes <= last.bytes - GAIN_MIN;
    this.#backlogs.set(node, { incarnation, bytes, at, isShrinking });
    return isShrinking;
  }
}

/** For each node that is due a leadership and has replicas out of sync, the leaders of those. */
function leadersByReturningNode(image: MetadataImage): ReadonlyMap<NodeId, ReadonlySet<NodeId>> {
  const returning = new Set<NodeId>();
  const leaders = new Map<NodeId, Set<NodeId>>();
  for (const topic of image.topicsById.values()) {
    const racks = preferredRacks(image, topic);
    for (const partition of topic.partitions) {
      const { leader, replicas, isr } = partition;
      for (const node of returningReplicas(image, partition, racks)) returning.add(node);
      if (leader === null || isr.length === replicas.length) continue;
      for (const node of replicas)
        if (!isr.includes(node)) leaders.set(node, (leaders.get(node) ?? new Set<NodeId>()).add(leader));
    }
  }
  return new Map([...leaders].filter(([node]) => returning.has(node)));
}
