/**
 * Replicas that go offline under a running broker, and their return. A blocked one has lost nothing, so it enters the ELR like a
 * fenced one. A failed one may have:
 *
 * ```
 *  report ─▶ out of ISR and ELR, marked failed ─▶ another leader, or none ─▶ new term, always
 *                                                                 └─ none, and an operator accepts the loss ─▶ it leads, counted
 * ```
 *
 * Why a new term even where the leader stays: its progress for the failed replica names what the *old* log held, on a
 * connection that stands. It would call the rebuilt, empty log in sync at once. A new term begins with fresh progress.
 * Why the version: a copy of the report that arrives late must not take the rebuilt replica out again.
 */
import { offset, term } from '../../../../raft/index.ts';
import type { NodeId, Offset, Term } from '../../../../raft/index.ts';
import { isOfflineReplica } from '../../metadata/index.ts';
import type { MetadataImage, MetadataRecord, Partition } from '../../metadata/index.ts';
import { lifeFields } from '../commands/broker-reports.ts';
import type { BrokerLife, LogReport } from '../commands/broker-reports.ts';
import { eligibilityOf, livingBroker } from '../membership/decide-broker.ts';
import { decideReports, reportedPartition } from '../commands/decide-reports.ts';
import type { ReportedPartition } from '../commands/decide-reports.ts';
import type { Decision, DecisionContext } from '../commands/decision.ts';
import type { BrokerEntry } from '../commands/entry.ts';
import { factsOf, partitionChange } from './partition-change.ts';
import { done, refusal } from '../commands/refusal.ts';
import type { ItemResult, Refusal } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';

type Reported = ReportFailedReplicas['replicas'][number];

const FAILED_LOG: LogReport = { lastTerm: term(0), end: offset(0), lossy: true, failed: true };

/**
 * Replicas of the sender that went offline while it runs, or came back. One that is offline leaves the ISR and the partition gets a
 * new term, so that nothing that its log has acknowledged counts for anybody any more.
 */
export interface ReportFailedReplicas extends BrokerLife {
  readonly kind: 'report-failed-replicas';
  readonly replicas: readonly {
    readonly topicId: string;
    readonly partition: number;
    /** The partition version that the sender has applied; a report that was overtaken (a late copy, too) is refused. */
    readonly version: number;
    /** Absent: failed and lossy. */
    readonly log?: LogReport;
  }[];
}

/** One result per replica. After `stale-version`, look at newer metadata, and report again if it is still needed. */
export const REPORT_FAILED_REPLICAS: BrokerEntry<ReportFailedReplicas, readonly ItemResult[]> = {
  sender: 'broker',
  fields() {
    const logReport = is.object({
      lastTerm: is.natural,
      end: is.natural,
      lossy: is.flag,
      failed: is.flag,
      rebuilding: is.optional(is.flag),
      matchedTerm: is.optional(is.natural),
      isShortened: is.optional(is.flag),
    });
    return {
      ...lifeFields(),
      replicas: is.list(
        is.object({ topicId: is.text, partition: is.natural, version: is.natural, log: is.optional(logReport) }),
      ),
    };
  },
  decide: decideReportFailedReplicas,
};

export function decideReportFailedReplicas(
  image: MetadataImage,
  command: ReportFailedReplicas,
  context: DecisionContext,
): Decision<readonly ItemResult[]> {
  const { node, replicas } = command;
  return decideReports(image, command, replicas, (after, reported) => applyReport(after, node, reported, context));
}

/**
 * An operator goes on with what is left of the sender's replica, whose log had failed: it may have lost records, and leads
 * all the same, unless another replica that may lead holds more.
 */
export interface AcceptLoss extends BrokerLife {
  readonly kind: 'accept-loss';
  readonly topicId: string;
  readonly partition: number;
  /** The partition version that the sender has applied. */
  readonly version: number;
  /** What is left. */
  readonly lastTerm: Term;
  readonly end: Offset;
}

/** Once it is done, somebody leads, and the loss is counted. */
export const ACCEPT_LOSS: BrokerEntry<AcceptLoss, ItemResult> = {
  sender: 'broker',
  fields: () => ({
    ...lifeFields(),
    topicId: is.text,
    partition: is.natural,
    version: is.natural,
    lastTerm: is.natural,
    end: is.natural,
  }),
  decide: decideAcceptLoss,
};

/** Its broker had the log cut before the damage, because an operator said so. Never while somebody leads: then nothing need be lost. */
export function decideAcceptLoss(
  image: MetadataImage,
  command: AcceptLoss,
  context: DecisionContext,
): Decision<ItemResult> {
  const refused = (why: Refusal): Decision<ItemResult> => {
    return { records: [], answer: { kind: 'refused', refusal: why } };
  };
  const found = livingBroker(image, command);
  if (found.kind === 'refused') return { records: [], answer: found };
  const place = findReplica(image, command.node, command);
  if ('reason' in place) return refused(place);
  const { topic, partition } = place;
  if (partition.replication === 'quorum')
    return refused(refusal('invalid-request', 'the partition uses quorum replication'));
  if (partition.leader !== null)
    return refused(refusal('election-not-needed', `node ${partition.leader} leads the partition`));
  const { node, lastTerm, end } = command;
  const record = partitionChange(factsOf(image, context), topic, partition, {
    lost: [node],
    lossy: [{ node, lastTerm, end, failed: false }],
    rules: { unclean: true, lossy: 'now' },
  });
  if (record === null || record.leadership?.leader == null)
    return refused(refusal('eligible-leaders-not-available', `node ${node} is not ready yet`));
  return { records: [record], answer: done(null) };
}

/** Null: nothing is to be changed. */
function applyReport(
  image: MetadataImage,
  node: NodeId,
  reported: Reported,
  context: DecisionContext,
): MetadataRecord | Refusal | null {
  const place = findReplica(image, node, reported);
  if ('reason' in place) return place;
  const { topic, partition } = place;
  const { log = FAILED_LOG } = reported;
  if (partition.replication === 'quorum') return quorumChange(partition, node, log.failed);
  const facts = factsOf(image, context);
  const eligibility = eligibilityOf(partition, node, log, true);
  if (!log.failed)
    return isOfflineReplica(partition, node) ? partitionChange(facts, topic, partition, eligibility) : null;
  return partitionChange(facts, topic, partition, {
    isr: partition.isr.filter((other) => other !== node),
    ...eligibility,
    newTerm: true,
  });
}

function findReplica(image: MetadataImage, node: NodeId, reported: Reported): ReportedPartition | Refusal {
  const place = reportedPartition(image, reported);
  if ('reason' in place) return place;
  const { partition } = place;
  if (!partition.replicas.includes(node))
    return refusal('invalid-request', `node ${node} is not a replica of the partition`);
  if (reported.version !== partition.version)
    return refusal('stale-version', `the partition has version ${partition.version}, not ${reported.version}`);
  return place;
}

/** The others elect by votes. The image stops naming an offline leader, and the repeated report then marks the replica. */
function quorumChange(partition: Partition, node: NodeId, failed: boolean): MetadataRecord | null {
  const { topicId, index, leader, leaderTerm, version } = partition;
  const place = { topicId, partition: index };
  if (failed && leader === node)
    return { kind: 'quorum-leader-reported', ...place, leader: null, leaderIncarnation: null, leaderTerm };
  if (failed === isOfflineReplica(partition, node)) return null;
  const others = partition.lossy.filter((each) => each.node !== node);
  const lossy = failed ? [...others, { node, lastTerm: term(0), end: offset(0), failed }] : others;
  const unchanged = { replicas: null, isr: null, elr: null, leadership: null };
  return { kind: 'partition-changed', ...place, version: version + 1, ...unchanged, lossy };
}
