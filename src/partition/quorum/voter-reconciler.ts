/**
 * Moves the voters of every quorum group that this node leads towards what the metadata assigns: `assignedVoters` for the
 * metadata group, the replica set for a partition. It keeps no durable state, so a new leader resumes where the last one
 * stopped. See docs/internals/membership.md.
 */
import {
  committedVoters,
  currentRound,
  includesVoter,
  isCaughtUp,
  millis,
  nextVoters,
  sameVoters,
} from '../../../raft/index.ts';
import type { CatchUpRound, NodeId, Voter } from '../../../raft/index.ts';
import type { Clock } from '../../../storage/index.ts';
import type { BrokerLife, ControllerClient, ReportQuorumVoters } from '../../cluster/controller/index.ts';
import { machineOf, partitionVoters, reachesTarget, targetVoters } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Partition as PartitionRecord } from '../../cluster/metadata/index.ts';
import { Periodic } from '../../platform/ports/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import type { Replica } from '../../replication/replica/index.ts';
import { REQUEST_TIMEOUT } from '../hosting/controller-requests.ts';
import type { Hosting } from '../hosting/hosting.ts';
import type { QuorumHandover } from './quorum-handover.ts';

/** Interval between checks while any group differs from its target. */
const CHECK_INTERVAL = millis(50);
/** The fewest voters that survive a failure. Keeping more could keep dead ones, which raise the majority. */
const KEPT_WHILE_COPYING = 3;

export interface VoterReconcilerPorts {
  readonly self: BrokerLife;
  readonly client: Pick<ControllerClient, 'ask'>;
  readonly clock: Clock;
  readonly sink: LogSink;
  readonly hosting: Pick<Hosting, 'quorumPartitions'>;
  readonly handover: Pick<QuorumHandover, 'toPlanned'>;
  readonly image: () => MetadataImage;
  readonly metadata: () => Replica | null;
}

interface LedGroup {
  readonly name: string;
  readonly replica: Replica;
  readonly target: readonly Voter[];
  /** The voters that the metadata image shows. */
  readonly recorded: readonly Voter[];
  /** Null for the metadata group. */
  readonly record: PartitionRecord | null;
}

export class VoterReconciler {
  readonly #ports: VoterReconcilerPorts;
  #rounds = new Map<Replica, CatchUpRound>();
  readonly #checks: Periodic;
  /** The replica list for which each leader last reset its progress. */
  readonly #probed = new WeakMap<Replica, readonly NodeId[]>();
  #reporting = false;

  constructor(ports: VoterReconcilerPorts) {
    this.#ports = ports;
    this.#checks = new Periodic(ports.clock, CHECK_INTERVAL, () => this.#check());
  }

  /** Every new leadership and every new target shows in an image. */
  onImage(): void {
    if (!this.#checks.isRunning && !this.#ledGroups().every(isSettled)) this.#checks.start();
  }

  stop(): void {
    this.#checks.stop();
  }

  /** A leader waits until the image shows its own term. The image is then newer than any that its predecessors acted on. */
  #ledGroups(): readonly LedGroup[] {
    const image = this.#ports.image();
    const groups: LedGroup[] = [];
    const add = (name: string, replica: Replica, nodes: readonly NodeId[], record: PartitionRecord | null): void => {
      const recorded = record === null ? image.voters : partitionVoters(record);
      groups.push({ name, replica, record, recorded, target: targetVoters(image, nodes, recorded) });
    };
    const metadata = this.#ports.metadata();
    if (metadata?.leads === true && metadata.term === image.term) add('metadata', metadata, image.assignedVoters, null);
    for (const { leading, id, replica } of this.#ports.hosting.quorumPartitions()) {
      if (leading === null) continue;
      const record = image.topicsById.get(id.topicId)?.partitions[id.index];
      if (record?.leaderTerm === leading.term)
        add(`${id.topic}-${id.index}`, replica, record.reassignment?.target ?? record.replicas, record);
    }
    return groups;
  }

  #check(): void {
    const groups = this.#ledGroups().filter((group) => !isSettled(group));
    this.#report(groups.flatMap(reportOf));
    const rounds = new Map<Replica, CatchUpRound>();
    for (const group of groups) {
      this.#probeNewReplicas(group);
      const round = currentRound(group.replica.core, this.#rounds.get(group.replica), this.#ports.clock.now());
      rounds.set(group.replica, round);
      if (group.replica.log.failure === null) this.#step(group, round);
    }
    this.#rounds = rounds;
    if (groups.length === 0) this.#checks.pause();
  }

  /** A node that was a replica earlier in this term has deleted what it acknowledged. Its progress restarts as after a reconnect. */
  #probeNewReplicas({ replica, record }: LedGroup): void {
    if (record?.reassignment === undefined || this.#probed.get(replica) === record.replicas) return;
    this.#probed.set(replica, record.replicas);
    for (const { node, directory, incarnation, connected } of [...replica.core.peers.values()]) {
      if (connected && record.replicas.includes(node) && !replica.hasVoter(node))
        replica.input({ kind: 'peer-connected', peer: node, directory, incarnation });
    }
  }

  #step({ name, replica, target, record }: LedGroup, round: CatchUpRound): void {
    // A node of the target that is not a replica yet may still have the log that it is about to delete.
    const mayJoin = (node: NodeId): boolean => record?.replicas.includes(node) ?? true;
    const machine = (node: NodeId): NodeId => machineOf(this.#ports.image(), node);
    const voters = nextVoters(replica.core, target, round, machine, mayJoin, record === null ? 0 : KEPT_WHILE_COPYING);
    if (voters === null) return;
    if (record !== null && voters.every(({ node }) => node !== this.#ports.self.node)) {
      // A partition's leader hands over first, so that its pending writes complete. Its successor removes it.
      const ready = voters.filter((voter) => replica.hasVoter(voter.node) && isCaughtUp(replica.core, voter, round));
      const staying = target.filter((voter) => includesVoter(ready, voter));
      const choices = [staying, ready].map((candidates) => candidates.map(({ node }) => node));
      return this.#ports.handover.toPlanned(replica, record, choices);
    }
    const before = replica.log.logEnd;
    // The core refuses while the previous change is uncommitted; the next check retries.
    replica.input({ kind: 'change-voters', voters });
    if (replica.log.logEnd > before)
      this.#ports.sink.log('info', 'changing voters', { group: name, voters: voters.map(({ node }) => node).join() });
  }

  /** A report that fails is repeated by a later check, because the image still differs. */
  #report(reports: ReportQuorumVoters['reports']): void {
    if (this.#reporting || reports.length === 0) return;
    this.#reporting = true;
    const { client, self } = this.#ports;
    void client.ask({ kind: 'report-quorum-voters', ...self, reports }, REQUEST_TIMEOUT, 'repeatable').then(() => {
      this.#reporting = false;
    });
  }
}

function isSettled({ replica, target, recorded, record }: LedGroup): boolean {
  if (record?.reassignment !== undefined) return false;
  const voters = committedVoters(replica.core);
  return voters !== null && sameVoters(voters, target) && sameVoters(voters, recorded);
}

function reportOf({ replica, record, recorded }: LedGroup): ReportQuorumVoters['reports'] {
  const voters = committedVoters(replica.core);
  if (record === null || voters === null) return [];
  if (sameVoters(voters, recorded) && !reachesTarget(record, voters)) return [];
  const reported = { voters, position: { end: replica.highWatermark, term: replica.term } };
  return [{ topicId: record.topicId, partition: record.index, version: record.version, reported }];
}
