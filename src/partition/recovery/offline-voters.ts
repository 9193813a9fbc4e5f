/** Answers pre-votes for quorum replicas that are offline, so that a restarted voter need not wait for them. It never grants one. */
import { offlinePosition } from '../../../raft/index.ts';
import type { GroupId, NodeId, PreVote } from '../../../raft/index.ts';
import type { Clock } from '../../../storage/index.ts';
import type { PeerTransport } from '../../replication/peer/index.ts';
import type { Hosting } from '../hosting.ts';
import type { Partition } from '../partition.ts';

export interface OfflineVotersPorts {
  readonly clock: Clock;
  readonly hosting: Pick<Hosting, 'recoveringReplica'>;
  readonly transport: Pick<PeerTransport, 'send'>;
}

export class OfflineVoters {
  readonly #ports: OfflineVotersPorts;
  /** A report is itself a pre-vote, so two offline voters would answer each other without a pause. */
  readonly #reportedAt = new WeakMap<Partition, number>();

  constructor(ports: OfflineVotersPorts) {
    this.#ports = ports;
  }

  onPreVote(from: NodeId, group: GroupId, asked: PreVote): void {
    const { clock, hosting, transport } = this.#ports;
    const replica = hosting.recoveringReplica(group);
    if (replica?.state.outage == null || replica.record.replication !== 'quorum') return;
    const { record, partition, state } = replica;
    const { core } = partition.replica;
    const isIntact = state.stage === 'blocked';
    // It was blocked before its log could be read.
    if (isIntact && replica.state.outage.term === null) return;
    // The candidate must campaign above every term in which this voter may have led.
    transport.send(from, group, { kind: 'pre-vote-reply', term: core.term, granted: false });
    const report = offlinePosition(core, asked, isIntact);
    if (report === null || clock.now() < (this.#reportedAt.get(partition) ?? -Infinity) + core.config.heartbeat) return;
    this.#reportedAt.set(partition, clock.now());
    for (const node of record.replicas) if (node !== core.config.self.node) transport.send(node, group, report);
  }
}
