/** What brokers say about themselves and their replicas, in more than one command. */
import type { Incarnation, Member, NodeId, Offset, Term } from '../../../../raft/index.ts';
import type { MatchedTerm } from '../../metadata/index.ts';
import type { Fields } from './entry.ts';
import * as is from './shapes.ts';

/** One life of a broker. */
export interface BrokerLife {
  readonly node: NodeId;
  readonly incarnation: Incarnation;
}

export function lifeFields(): Fields<BrokerLife> {
  return { node: is.natural, incarnation: is.name };
}

/** What a broker found on its disk of one isr replica. */
export interface FoundReplica extends LogReport {
  readonly topicId: string;
  readonly partition: number;
}

export interface LogReport extends MatchedTerm {
  /** The newest term of the log, with or without a batch. 0 when empty. */
  readonly lastTerm: Term;
  readonly end: Offset;
  /** Acknowledged records may have been lost since it was last open (docs/internals/controller.md). */
  readonly lossy: boolean;
  /** It cannot be used. Unless it is lossy too, it is only blocked. */
  readonly failed: boolean;
  /** A rebuild has shortened it, and it does not know that it has caught up. */
  readonly rebuilding?: true;
}

export interface IsrProposal {
  readonly topicId: string;
  readonly partition: number;
  readonly leaderTerm: Term;
  /** The partition version that the proposal changes; any other is refused. */
  readonly version: number;
  /** The new ISR with the incarnations that the leader saw. */
  readonly isr: readonly Member[];
  /** Members left out because their log was seen to end below the high watermark: these do not get into the ELR. */
  readonly expelled: readonly NodeId[];
}
