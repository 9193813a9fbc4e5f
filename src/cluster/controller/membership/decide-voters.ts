/** Decides which nodes should vote in the metadata group, and records the voters of quorum partitions. */
import type { NodeId } from '../../../../raft/index.ts';
import {
  autopilotSet,
  autopilotState,
  hasVote,
  isCordoned,
  wantedVoters,
  isLive,
  liveVoters,
  machineOf,
  majorityOf,
  siblingIn,
  targetVoters,
} from '../../metadata/index.ts';
import type { MetadataImage, MetadataRecord, ReportedVoters } from '../../metadata/index.ts';
import { bestVoter, openNodes } from '../autopilot/voter-choice.ts';
import type { VoterChange } from '../autopilot/voter-choice.ts';
import { lifeFields } from '../commands/broker-reports.ts';
import type { BrokerLife } from '../commands/broker-reports.ts';
import { decideReports, reportedPartition } from '../commands/decide-reports.ts';
import type { Decision } from '../commands/decision.ts';
import type { AdminEntry, BrokerEntry, InternalEntry } from '../commands/entry.ts';
import { votingNodes } from './machine-rules.ts';
import { done, refusal } from '../commands/refusal.ts';
import type { ItemResult, Refusal } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';
import { withQuorumCompletions } from '../reassignment/decide-reassignment.ts';

/** Assigns or withdraws a vote in the metadata group. The change itself follows once it is safe. */
export interface ChangeVoter {
  readonly kind: 'change-voter';
  readonly change: 'add' | 'remove';
  readonly node: NodeId;
  /** Must match the node's directory id. Null matches any. */
  readonly directory: string | null;
}

export const CHANGE_VOTER: AdminEntry<ChangeVoter, ItemResult> = {
  sender: 'admin',
  fields: () => ({ change: is.oneOf('add', 'remove'), node: is.natural, directory: is.nullable(is.text) }),
  decide: decideChangeVoter,
};

export function decideChangeVoter(image: MetadataImage, command: ChangeVoter): Decision<ItemResult> {
  const { change, node } = command;
  const others = image.assignedVoters.filter((each) => each !== node);
  const refused = change === 'add' ? refuseAdd(image, command) : refuseRemove(image, command, others);
  if (refused !== null) return { records: [], answer: { kind: 'refused', refusal: refused } };
  if (change === 'add') return { records: assigned(image, [...others, node], [], node), answer: done(null) };
  const successor = successorOf(image, node, others);
  // A decommission asks for one node less, and not for fewer voters.
  const wanted = successor !== undefined || isCordoned(image, node) ? wantedVoters(image) : others.length;
  const added = successor === undefined ? [] : [successor];
  return { records: assigned(image, [...others, ...added], added, node, wanted), answer: done(null) };
}

/** A step of Autopilot. */
export interface AssignVoters extends VoterChange {
  readonly kind: 'assign-voters';
}

export const ASSIGN_VOTERS: InternalEntry<AssignVoters> = {
  sender: 'controller',
  decide: decideAssignVoters,
};

export function decideAssignVoters(image: MetadataImage, { nodes }: VoterChange): Decision<null> {
  const added = nodes.filter((node) => !image.assignedVoters.includes(node));
  return { records: assigned(image, nodes, added), answer: null };
}

/** The controller chose the nodes in `added`, and an operator named `named`. */
function assigned(
  image: MetadataImage,
  nodes: readonly NodeId[],
  added: readonly NodeId[],
  named?: NodeId,
  wanted = autopilotState(image).wantedVoters,
): readonly MetadataRecord[] {
  const record: MetadataRecord = { kind: 'voters-assigned', nodes };
  const before = autopilotState(image);
  const promoted = [...before.promoted.filter((node) => node !== named && nodes.includes(node)), ...added];
  const isSame = wanted === before.wantedVoters && promoted.join() === before.promoted.join();
  if (isSame) return [record];
  return [record, autopilotSet(image, { wantedVoters: wanted, promoted })];
}

/**
 * The node that is assigned in place of a removed one. If the removed node has no vote, this is a node that votes without being
 * assigned, as the survivor of a forced quorum does: it would otherwise lose its vote. The vote of a drained node goes to an observer.
 */
function successorOf(image: MetadataImage, node: NodeId, others: readonly NodeId[]): NodeId | undefined {
  const voting = image.voters.map((voter) => voter.node);
  const survivor = voting.includes(node) ? undefined : bestVoter(image, others, liveVoters(image, image.voters));
  if (survivor !== undefined || !isCordoned(image, node)) return survivor;
  return bestVoter(image, others, openNodes(image));
}

function refuseAdd(image: MetadataImage, { node, directory }: ChangeVoter): Refusal | null {
  const broker = image.brokers.get(node);
  if (broker === undefined)
    return refusal('unknown-broker', `node ${node} is not registered; start it with the join setting first`);
  if (directory !== null && directory !== broker.directory)
    return refusal('invalid-voter-key', `node ${node} has directory id ${broker.directory}, not ${directory}`);
  // Adding a voter that the controller chose succeeds, so that a script does not fail because Autopilot was faster.
  const isPromoted = autopilotState(image).promoted.includes(node);
  if (image.assignedVoters.includes(node) && hasVote(image, image.voters, node) && !isPromoted)
    return refusal('duplicate-voter', `node ${node} is already a voter`);
  const sibling = siblingIn(image, votingNodes(image), node);
  if (sibling !== undefined)
    return refusal(
      'unsafe-change',
      `node ${sibling} already votes for machine ${machineOf(image, node)}; choose a node of another machine`,
    );
  return isLive(broker)
    ? null
    : refusal('unsafe-change', `node ${node} is not serving; start it and retry, or choose another node`);
}

function refuseRemove(
  image: MetadataImage,
  { node, directory }: ChangeVoter,
  others: readonly NodeId[],
): Refusal | null {
  const voter = image.voters.find((each) => each.node === node);
  if (voter === undefined && !image.assignedVoters.includes(node))
    return refusal('voter-not-found', `node ${node} is not a voter; the voters are ${others.join(', ')}`);
  if (others.length === 0) return refusal('unsafe-change', `node ${node} is the last voter; add another one first`);
  // Cancelling a pending addition leaves the quorum as it is.
  if (voter === undefined) return null;
  if (directory !== null && directory !== voter.directory)
    return refusal('voter-not-found', `voter ${node} has directory id ${voter.directory}, not ${directory}`);
  const pending = others.find((each) => !hasVote(image, image.voters, each));
  if (pending !== undefined)
    return refusal('unsafe-change', `node ${pending} is still becoming a voter; wait for it, or remove it first`);
  const live = liveVoters(image, targetVoters(image, others, image.voters));
  if (live.length >= majorityOf(others)) return null;
  const down = others.filter((each) => !live.includes(each)).join(', ');
  return refusal(
    'unsafe-change',
    `removing node ${node} would lose the quorum: ${live.length} of the remaining ${others.length} voters would be up; start or remove node ${down} first`,
  );
}

/** The sender leads these quorum partitions, and their voters have changed. */
export interface ReportQuorumVoters extends BrokerLife {
  readonly kind: 'report-quorum-voters';
  readonly reports: readonly {
    readonly topicId: string;
    readonly partition: number;
    /** The partition version that the sender has applied. Any other is refused. */
    readonly version: number;
    readonly reported: ReportedVoters;
  }[];
}

export const REPORT_QUORUM_VOTERS: BrokerEntry<ReportQuorumVoters, readonly ItemResult[]> = {
  sender: 'broker',
  fields() {
    const reportedVoters = is.object({
      voters: is.list(is.object({ node: is.natural, directory: is.name })),
      position: is.object({ end: is.natural, term: is.natural }),
    });
    return {
      ...lifeFields(),
      reports: is.list(
        is.object({ topicId: is.text, partition: is.natural, version: is.natural, reported: reportedVoters }),
      ),
    };
  },
  decide: (image, command, context) => withQuorumCompletions(image, decideReportQuorumVoters(image, command), context),
};

export function decideReportQuorumVoters(
  image: MetadataImage,
  command: ReportQuorumVoters,
): Decision<readonly ItemResult[]> {
  return decideReports(image, command, command.reports, (after, report) => {
    const place = reportedPartition(after, report);
    if ('reason' in place) return place;
    const { topicId, index, replication, leader, leaderTerm, version } = place.partition;
    const { reported } = report;
    if (replication !== 'quorum' || leader !== command.node || leaderTerm !== reported.position.term)
      return refusal('not-leader', `node ${command.node} is not the quorum leader in term ${reported.position.term}`);
    if (report.version !== version)
      return refusal('stale-version', `the partition has version ${version}, not ${report.version}`);
    return { kind: 'quorum-voters-reported', topicId, partition: index, reported };
  });
}
