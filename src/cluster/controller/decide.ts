/**
 * From a command to a decision: the one place that knows all commands.
 */
import { IMPORTED_PRODUCER_MIN } from '../../../storage/batch/index.ts';
import type { MetadataImage, MetadataRecord } from '../metadata/index.ts';
import { done } from './command.ts';
import type { AllocateProducerIds, AnswerOf, Answers, Command, InternalCommand } from './command.ts';
import {
  decideFenceBroker,
  decideHeartbeat,
  decideRegisterBroker,
  decideUnregisterBroker,
  livingBroker,
} from './decide-broker.ts';
import { decideBackup } from './decide-backup.ts';
import { decideAlterConfigs } from './decide-config.ts';
import {
  decideAlterPartition,
  decideBalanceLeaders,
  decideElectLeaders,
  decideElectLossy,
  decideLeaveFullDisks,
  decideReportQuorumLeader,
} from './decide-partition.ts';
import { decideAcceptLoss, decideReportFailedReplicas } from './decide-failed-replica.ts';
import { decideCreatePartitions, decideCreateTopics, decideDeleteTopics, randomId } from './decide-topic.ts';
import { decideChangeVoter, decideReportQuorumVoters } from './decide-voters.ts';
import type { Decision, DecisionContext } from './decision.ts';
import { refusal } from './refusal.ts';
import { decideRaiseFeatureLevel } from './decide-feature-level.ts';
import {
  decideAdvanceReassignments,
  decideReassignPartitions,
  withQuorumCompletions,
  withThrottleReset,
} from './decide-reassignment.ts';
import { decideAlterUsers, decideCreateAcls, decideDeleteAcls } from './decide-access.ts';
import { decideChangeAccounts } from './decide-accounts.ts';
import { decideFinishImport } from './decide-import.ts';
import { decideMirror } from './decide-mirror.ts';
import { decideRestore } from './decide-restore.ts';
import { decideRouting } from './decide-routing.ts';
import { decideSchemas } from './decide-schemas.ts';
import { decideSubscription } from './decide-subscription.ts';
import { decideAlterQuotas } from './decide-quota.ts';

/** Producer ids that a broker gets at a time, as in Kafka. */
export const PRODUCER_ID_BLOCK = 1000;
/** Most leaderships that move in one pass of the balancer: each is a short pause for its producers. */
const BALANCE_MOVES_MAX = 1000;

/** Decides `command` against `image`. Pure but for the draws from `context.random`. */
export function decide<C extends Command>(
  image: MetadataImage,
  command: C,
  context: DecisionContext,
): Decision<AnswerOf<C>> {
  // TypeScript cannot tie the switch to the type parameter; `decideAny` returns the answer of the command's kind in each branch.
  const { records, answer } = decideAny(image, command, context) as Decision<AnswerOf<C>>;
  return { records: withThrottleReset(image, records), answer };
}

function decideAny(
  image: MetadataImage,
  command: Command,
  context: DecisionContext,
): Decision<Answers[Command['kind']]> {
  switch (command.kind) {
    case 'register-broker':
      return decideRegisterBroker(image, command, context);
    case 'broker-heartbeat':
      return decideHeartbeat(image, command, context);
    case 'alter-partition':
      return decideAlterPartition(image, command, context);
    case 'report-quorum-leader':
      return decideReportQuorumLeader(image, command);
    case 'report-failed-replicas':
      return decideReportFailedReplicas(image, command, context);
    case 'accept-loss':
      return decideAcceptLoss(image, command, context);
    case 'allocate-producer-ids':
      return decideAllocateProducerIds(image, command);
    case 'create-topics':
      return decideCreateTopics(image, command, context);
    case 'finish-import':
      return decideFinishImport(image, command);
    case 'delete-topics':
      return decideDeleteTopics(image, command);
    case 'create-partitions':
      return decideCreatePartitions(image, command, context);
    case 'alter-configs':
      return decideAlterConfigs(image, command, context);
    case 'elect-leaders':
      return decideElectLeaders(image, command, context);
    case 'unregister-broker':
      return decideUnregisterBroker(image, command, context);
    case 'raise-feature-level':
      return decideRaiseFeatureLevel(image, command, context);
    case 'change-voter':
      return decideChangeVoter(image, command);
    case 'report-quorum-voters':
      return withQuorumCompletions(image, decideReportQuorumVoters(image, command));
    case 'reassign-partitions':
      return decideReassignPartitions(image, command, context);
    case 'create-acls':
      return decideCreateAcls(image, command);
    case 'delete-acls':
      return decideDeleteAcls(image, command);
    case 'alter-users':
      return decideAlterUsers(image, command);
    case 'change-accounts':
      return decideChangeAccounts(image, command);
    case 'alter-quotas':
      return decideAlterQuotas(image, command);
    case 'restore-metadata':
      return decideRestore(image, command, context);
    case 'change-routing':
      return decideRouting(image, command, context);
    case 'change-schemas':
      return decideSchemas(image, command);
    case 'change-subscription':
      return decideSubscription(image, command);
    case 'change-backup':
      return decideBackup(image, command);
    case 'change-mirror':
      return decideMirror(image, command, context);
    default:
      return decideInternal(image, command, context);
  }
}

function decideInternal(
  image: MetadataImage,
  command: InternalCommand,
  context: DecisionContext,
): Decision<Answers[InternalCommand['kind']]> {
  switch (command.kind) {
    case 'advance-reassignments':
      return decideAdvanceReassignments(image, context);
    case 'create-cluster':
      return decideCreateCluster(image, context);
    case 'fence-broker':
      return decideFenceBroker(image, [command, ...(command.others ?? [])], context);
    case 'balance-leaders':
      return decideBalanceLeaders(image, BALANCE_MOVES_MAX, context, command.excluded ?? []);
    case 'leave-full-disks':
      return decideLeaveFullDisks(image, BALANCE_MOVES_MAX, context, command.nodes);
    case 'elect-lossy':
      return decideElectLossy(image, command, context);
  }
}

/** The first record of a cluster's life is its id. */
function decideCreateCluster(image: MetadataImage, context: DecisionContext): Decision<null> {
  if (image.clusterId !== null) return { records: [], answer: null };
  const records: MetadataRecord[] = [{ kind: 'cluster-created', clusterId: randomId(context.random) }];
  const level = context.versions.foundingLevel();
  if (level > image.featureLevel) records.push({ kind: 'feature-level-set', level });
  return { records, answer: null };
}

function decideAllocateProducerIds(
  image: MetadataImage,
  command: AllocateProducerIds,
): Decision<Answers['allocate-producer-ids']> {
  const found = livingBroker(image, command);
  if (found.kind === 'refused') return { records: [], answer: found };
  const first = image.nextProducerId;
  const next = first + PRODUCER_ID_BLOCK;
  if (next > IMPORTED_PRODUCER_MIN) {
    const refused = refusal('producer-ids-exhausted', 'producer ids are exhausted');
    return { records: [], answer: { kind: 'refused', refusal: refused } };
  }
  const { node, incarnation } = command;
  return {
    records: [{ kind: 'producer-ids-allocated', node, incarnation, next }],
    answer: done({ first, count: PRODUCER_ID_BLOCK }),
  };
}
