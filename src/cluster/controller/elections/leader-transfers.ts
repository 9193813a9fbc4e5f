/**
 * Preferred leaders of quorum partitions. The controller cannot appoint them. It chooses by the same rules as for
 * ISR partitions, and asks each leader for a Raft leadership transfer.
 */
import type { NodeId, Term } from '../../../../raft/index.ts';
import { defineMethod, hasFields } from '../../../replication/rpc/index.ts';
import type { RpcClient } from '../../../replication/rpc/index.ts';
import type { MetadataRecord, Partition } from '../../metadata/index.ts';
import type { DecisionContext } from '../commands/decision.ts';
import type { ElectLeaders } from './decide-partition.ts';
import { BALANCE_MOVES_MAX } from './partition-change.ts';
import type { Facts } from './partition-change.ts';
import { quorumPartitions } from './quorum-isr.ts';
import { askPositions } from './quorum-reset.ts';
import { preferredSuccessor, requestedSuccessor } from './preferred-successor.ts';

export type PreparedElection = Pick<DecisionContext, 'transferred' | 'positions'>;

export interface LeaderTransfer {
  readonly topicId: string;
  readonly index: number;
  /** A leader of another term ignores the request. */
  readonly term: Term;
  readonly to: NodeId;
}

export interface TransferRequest {
  readonly reason: 'leader-rebalance' | 'preferred-election-requested';
  readonly transfers: readonly LeaderTransfer[];
}

const isTransfer = hasFields({
  topicId: (value) => typeof value === 'string',
  index: Number.isInteger,
  term: Number.isInteger,
  to: Number.isInteger,
});

/** The leader responds when its metadata shows the successors, or it has stopped waiting for that. */
export const TRANSFER_LEADERS = defineMethod<TransferRequest, null>('quorum.transfer-leaders', {
  timeoutMs: 4000,
  isRequest: hasFields({ transfers: (value) => Array.isArray(value) && value.every(isTransfer) }),
});

export class LeaderTransfers {
  readonly #rpc: RpcClient;
  /** The requests under way, by `topicId/index`. */
  readonly #pending = new Map<string, { readonly reason: TransferRequest['reason']; readonly to: NodeId }>();

  constructor(rpc: RpcClient) {
    this.#rpc = rpc;
  }

  balance(facts: Facts, excluded: readonly NodeId[]): void {
    const moves = movesAmong(quorumPartitions(facts.image), (each) => preferredSuccessor(facts, each, excluded));
    void this.#request('leader-rebalance', moves.slice(0, BALANCE_MOVES_MAX));
  }

  /** Does what must precede the decision. Null if no quorum partition is concerned. */
  elect(facts: Facts, { election, partitions }: ElectLeaders): Promise<PreparedElection> | null {
    const { topicsByName, topicsById } = facts.image;
    const named = partitions?.flatMap(({ topic, partition }) => topicsByName.get(topic)?.partitions[partition] ?? []);
    const wanted = [...new Set(named ?? quorumPartitions(facts.image))];
    if (election === 'unclean')
      return askPositions(this.#rpc, facts.image, wanted)?.then((positions) => ({ positions })) ?? null;
    const moves = movesAmong(wanted, (each) => requestedSuccessor(facts, each));
    if (moves.length === 0) return null;
    const names = new Set(moves.map(({ topicId, index }) => `${topicsById.get(topicId)?.name}/${index}`));
    return this.#request('preferred-election-requested', moves).then(() => ({ transferred: names }));
  }

  /** Names the cause of each reported election that a leader started by handing over. */
  withCauses(facts: Facts, records: readonly MetadataRecord[]): readonly MetadataRecord[] {
    return records.map((record) => {
      if (record.kind !== 'quorum-leader-reported' || record.cause === undefined) return record;
      const before = facts.image.topicsById.get(record.topicId)?.partitions[record.partition];
      if (before?.leader == null || before.leader === record.leader) return record;
      const requested = this.#pending.get(`${before.topicId}/${before.index}`);
      if (requested?.to === record.leader)
        return { ...record, cause: { ...record.cause, reason: requested.reason, nodes: [] } };
      const reason = handoverReason(facts, before, before.leader);
      return reason === null ? record : { ...record, cause: { ...record.cause, reason, nodes: [before.leader] } };
    });
  }

  /** The metadata shows the outcome, so a failed call needs no handling. */
  async #request(reason: TransferRequest['reason'], moves: readonly Move[]): Promise<void> {
    for (const { topicId, index, to } of moves) this.#pending.set(`${topicId}/${index}`, { reason, to });
    await Promise.all(
      [...new Set(moves.map(({ from }) => from))].map((leader) => {
        const transfers = moves.flatMap(({ from, ...transfer }) => (from === leader ? transfer : []));
        return this.#rpc.call(leader, TRANSFER_LEADERS, { reason, transfers });
      }),
    );
    for (const { topicId, index } of moves) this.#pending.delete(`${topicId}/${index}`);
  }
}

interface Move extends LeaderTransfer {
  readonly from: NodeId;
}

function movesAmong(
  partitions: readonly Partition[],
  successorOf: (partition: Partition) => NodeId | undefined,
): readonly Move[] {
  return partitions.flatMap((partition) => {
    const { replication, topicId, index, leader: from, leaderTerm: term } = partition;
    const to = replication === 'quorum' ? successorOf(partition) : undefined;
    return from === null || to === undefined ? [] : { topicId, index, term, from, to };
  });
}

function handoverReason({ image, lowOnSpace }: Facts, partition: Partition, leader: NodeId): string | null {
  const broker = image.brokers.get(leader);
  if (broker?.leaving === true) return 'controlled-shutdown';
  if (broker?.demotion !== undefined) return broker.demotion.reason;
  if (lowOnSpace?.includes(leader) === true) return 'disk-full';
  return partition.reassignment?.target.includes(leader) === false ? 'reassignment' : null;
}
