/** Answers pre-votes for quorum replicas that are offline, so that nobody waits for one that has nothing more. It never grants one. */
import { isUpToDate, offlinePosition, term as toTerm } from '../../../raft/index.ts';
import type { GroupId, NodeId, PreVote } from '../../../raft/index.ts';
import type { Clock } from '../../../storage/index.ts';
import type { PeerTransport } from '../../replication/peer/index.ts';
import type { Hosting } from '../hosting/hosting.ts';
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
    const { core, log } = partition.replica;
    const term = toTerm(Math.max(core.term, log.reached?.hardState.term ?? 0));
    // The candidate must campaign above every term in which this voter may have led.
    transport.send(from, group, { kind: 'pre-vote-reply', term, granted: false });
    const isGone = state.outage?.cause === 'conflict';
    const position = offlinePosition(core, log.reached && log.reached.position, isGone);
    if (position === null || !isUpToDate(asked.log, position)) return;
    if (clock.now() < (this.#reportedAt.get(partition) ?? -Infinity) + core.config.heartbeat) return;
    const report: PreVote = { kind: 'pre-vote', term: toTerm(term + 1), candidate: core.config.self, log: position };
    this.#reportedAt.set(partition, clock.now());
    for (const node of record.replicas) if (node !== core.config.self.node) transport.send(node, group, report);
  }
}
