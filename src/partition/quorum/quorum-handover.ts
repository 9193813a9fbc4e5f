/** Hands over the quorum groups that this node leads: when it stops, lacks space or is sidelined, and when the controller asks. */
import { timeBehind } from '../../../raft/index.ts';
import type { Millis, NodeId } from '../../../raft/index.ts';
import type { Clock } from '../../../storage/index.ts';
import { buildingIndexes, isQueuePartition, TRANSFER_LEADERS } from '../../cluster/controller/index.ts';
import type { BrokerLife, LeaderTransfer, TransferRequest } from '../../cluster/controller/index.ts';
import { isInRacks, isOfflineReplica, preferredRacks } from '../../cluster/metadata/index.ts';
import type { ImageWaiters, MetadataImage, Partition as PartitionRecord } from '../../cluster/metadata/index.ts';
import { betterSuccessor, rankSuccessors } from '../../cluster/serving/index.ts';
import type { SuccessorFacts } from '../../cluster/serving/index.ts';
import type { Replica } from '../../replication/replica/index.ts';
import type { Rpc } from '../../replication/rpc/index.ts';
import type { Hosting } from '../hosting/hosting.ts';
import { RetryDelay } from '../../platform/ports/index.ts';

/** Below the timeout of `TRANSFER_LEADERS`. */
const SUCCESSOR_WAIT_MS = 3000;
/** A transfer that fails holds up writes for an election timeout. Rebalancing then pauses, twice as long each time. */
const BACKOFF_MS = { first: 15_000, most: 600_000 };

export interface QuorumHandoverPorts {
  readonly self: BrokerLife;
  readonly clock: Clock;
  readonly rpc: Pick<Rpc, 'serve' | 'call' | 'allowanceMs'>;
  readonly waiters: Pick<ImageWaiters, 'until'>;
  readonly hosting: Pick<Hosting, 'quorumPartitions' | 'partition'>;
  readonly image: () => MetadataImage;
  readonly metadata: () => Replica | null;
}

interface Led {
  readonly replica: Replica;
  /** Null for the metadata group. */
  readonly record: PartitionRecord | null;
}

export class QuorumHandover {
  readonly #ports: QuorumHandoverPorts;
  readonly #backoffs = new WeakMap<Replica, { readonly until: number; readonly delay: RetryDelay }>();
  readonly #asking = new WeakSet<Replica>();
  #lowOnSpace: readonly NodeId[] = [];
  #givesWayAt = 0;
  #stopped = false;

  constructor(ports: QuorumHandoverPorts) {
    this.#ports = ports;
    ports.rpc.serve(TRANSFER_LEADERS, (request) => this.#transferAll(request));
  }

  stop(): void {
    this.#stopped = true;
  }

  onImage(): void {
    const { self, image, clock } = this.#ports;
    if (image().brokers.get(self.node)?.leaving !== true) return;
    clock.defer(() => {
      for (const led of this.#led()) if (led.record !== null) this.#toBest(led, candidatesOf(led));
    });
  }

  /** `nodes` have as little space as this one, or less. The metadata group may use the reserve first. */
  onLowSpace(nodes: readonly NodeId[]): void {
    this.#lowOnSpace = nodes;
    if (!nodes.includes(this.#ports.self.node)) return;
    for (const led of this.#led()) if (needsSpace(led)) this.#toBetter(led, this.#facts(led));
  }

  /** This node is demoted or cut off from the controller. */
  giveWay(): void {
    const { clock, self } = this.#ports;
    if (clock.now() < this.#givesWayAt) return;
    for (const led of this.#led()) {
      this.#toBetter(led, { ...this.#facts(led), sidelined: self.node });
      // A transfer that fails holds up writes for an election timeout.
      this.#givesWayAt = clock.now() + 2 * led.replica.core.config.electionTimeoutMax;
    }
  }

  /** For a leader that a move removes. It tries each list in turn. A queue waits for the candidates' indexes, so call it again. */
  toPlanned(replica: Replica, record: PartitionRecord, choices: readonly (readonly NodeId[])[]): void {
    const handOver = (): void => void choices.some((candidates) => this.#toBest({ replica, record }, candidates));
    if (!isQueuePartition(this.#ports.image(), record)) return handOver();
    if (this.#asking.has(replica)) return;
    this.#asking.add(replica);
    void buildingIndexes(this.#ports.rpc, [...new Set(choices.flat())], () => [record]).then((nodes) => {
      this.#asking.delete(replica);
      if (nodes.length === 0 && !this.#stopped && replica.leads && replica.term === record.leaderTerm) handOver();
    });
  }

  /** For a leader that must go. False if no candidate is live. */
  #toBest(led: Led, candidates: readonly NodeId[]): boolean {
    const [to] = rankSuccessors(this.#facts(led), candidates);
    if (to !== undefined) led.replica.input({ kind: 'transfer', to });
    return to !== undefined;
  }

  #toBetter(led: Led, facts: SuccessorFacts): void {
    const to = betterSuccessor(facts, this.#ports.self.node, candidatesOf(led));
    if (to !== undefined) led.replica.input({ kind: 'transfer', to });
  }

  /** The metadata may be too old to show that this node leads. */
  #led(): readonly Led[] {
    if (this.#stopped) return [];
    const { hosting, image, metadata } = this.#ports;
    const partitions = hosting.quorumPartitions().flatMap(({ id, replica, leading }) => {
      const record = image().topicsById.get(id.topicId)?.partitions[id.index];
      return leading === null || record === undefined ? [] : { replica, record };
    });
    const replica = metadata();
    return replica?.leads === true ? [{ replica, record: null }, ...partitions] : partitions;
  }

  #facts(led: Led): SuccessorFacts {
    const { peers, logEnd } = led.replica.status();
    const heardSince = this.#ports.clock.now() - led.replica.core.config.electionTimeoutMin;
    const image = this.#ports.image();
    const racks = led.record === null ? [] : preferredRacks(image, image.topicsById.get(led.record.topicId));
    return {
      image,
      // Writes would wait while a voter that is behind catches up.
      isPreferred: (node) => isInRacks(image, racks, node) && isReady(led.replica, node, this.#ports.clock.now()),
      lowOnSpace: needsSpace(led) ? this.#lowOnSpace : [],
      isReachable: (node) => peers.some(({ peer, lastContact }) => peer === node && lastContact >= heardSince),
      lagOf: (node) => logEnd - (peers.find(({ peer }) => peer === node)?.matchOffset ?? 0),
    };
  }

  async #transferAll({ reason, transfers }: TransferRequest): Promise<null> {
    const { hosting, clock, waiters, image, rpc } = this.#ports;
    const started = transfers.flatMap((transfer) => {
      const partition = hosting.partition(transfer.topicId, transfer.index);
      if (partition?.leading?.term !== transfer.term || !isReady(partition.replica, transfer.to, clock.now()))
        return [];
      const { replica } = partition;
      if (reason === 'leader-rebalance' && clock.now() < (this.#backoffs.get(replica)?.until ?? 0)) return [];
      replica.input({ kind: 'transfer', to: transfer.to });
      return { replica, transfer };
    });
    await waiters.until(
      (latest) => started.every(({ transfer }) => isDone(latest, transfer)),
      SUCCESSOR_WAIT_MS + rpc.allowanceMs,
    );
    for (const { replica, transfer } of started) {
      const delay = this.#backoffs.get(replica)?.delay ?? new RetryDelay(BACKOFF_MS.first, BACKOFF_MS.most);
      if (isDone(image(), transfer)) this.#backoffs.delete(replica);
      else this.#backoffs.set(replica, { until: clock.now() + delay.nextMs(), delay });
    }
    return null;
  }
}

function needsSpace({ replica, record }: Led): boolean {
  return record !== null || replica.log.failure !== null;
}

/** The connected voters that are not offline, in assignment order. */
function candidatesOf({ replica, record }: Led): readonly NodeId[] {
  const voters = replica.status().peers.flatMap(({ peer, connected, isVoter }) => (connected && isVoter ? peer : []));
  return record?.replicas.filter((node) => voters.includes(node) && !isOfflineReplica(record, node)) ?? voters;
}

/** Whether the voter is close enough to take over before the transfer expires. */
function isReady(replica: Replica, node: NodeId, now: Millis): boolean {
  const { role, config } = replica.core;
  const peer = replica.status().peers.find((each) => each.peer === node);
  if (peer === undefined || !peer.connected || !peer.isVoter || role.kind !== 'leader') return false;
  const progress = role.progress.get(node);
  const behind = Math.min(now - peer.lastCaughtUp, progress === undefined ? Infinity : timeBehind(progress, now));
  return peer.matchOffset > role.termStart && behind < config.electionTimeoutMin;
}

function isDone(image: MetadataImage, { topicId, index, to }: LeaderTransfer): boolean {
  return image.topicsById.get(topicId)?.partitions[index]?.leader === to;
}
