/**
 * From a command to a decision: the one place that knows all commands.
 */
import { IMPORTED_PRODUCER_MIN } from '../../../../storage/batch/index.ts';
import { FeatureLevel } from '../../../platform/feature-level/index.ts';
import { autopilotSet } from '../../metadata/index.ts';
import type { MetadataImage, MetadataRecord } from '../../metadata/index.ts';
import { done } from './command.ts';
import type { AllocateProducerIds, AnswerOf, Answers, Command } from './command.ts';
import {
  decideFenceBroker,
  decideHeartbeat,
  decideRegisterBroker,
  decideUnregisterBroker,
  livingBroker,
} from '../membership/decide-broker.ts';
import { decideChangeAutopilot } from '../autopilot/decide-autopilot.ts';
import { decideBackup } from '../backup/decide-backup.ts';
import { decideAlterConfigs } from '../topics/decide-config.ts';
import { decideDemoteBroker, decideRelieveBroker } from '../membership/decide-demotion.ts';
import {
  BALANCE_MOVES_MAX,
  decideAlterPartition,
  decideBalanceLeaders,
  decideElectLeaders,
  decideElectLossy,
  decideLeaveFullDisks,
  decideReportQuorumLeader,
} from '../elections/decide-partition.ts';
import { decideAcceptLoss, decideReportFailedReplicas } from '../elections/decide-failed-replica.ts';
import { decideGaps } from '../elections/decide-gaps.ts';
import { decideCreatePartitions, decideCreateTopics, decideDeleteTopics, randomId } from '../topics/decide-topic.ts';
import { decideAssignVoters, decideChangeVoter, decideReportQuorumVoters } from '../membership/decide-voters.ts';
import type { Decision, DecisionContext } from './decision.ts';
import { withQuorumIsrs } from '../elections/quorum-isr.ts';
import { refusal } from './refusal.ts';
import { lateSettings, withSettingsReview } from '../membership/settings-rules.ts';
import { decideRaiseFeatureLevel } from '../membership/decide-feature-level.ts';
import {
  decideAdvanceReassignments,
  decideReassignPartitions,
  withQuorumCompletions,
  withThrottleReset,
} from '../reassignment/decide-reassignment.ts';
import { decideAlterUsers, decideCreateAcls, decideDeleteAcls } from '../security/decide-access.ts';
import { decideChangeAccounts } from '../security/decide-accounts.ts';
import { decideFinishImport } from '../topics/decide-import.ts';
import { decideMirror } from '../topics/decide-mirror.ts';
import { decideRestore } from '../backup/decide-restore.ts';
import { decideAdvanceRescue, decideBeginRescue } from '../rescue/decide-rescue.ts';
import { decideRouting } from '../routing/decide-routing.ts';
import { decideSchemas } from '../topics/decide-schemas.ts';
import { decideSkipIds } from '../backup/decide-skip-ids.ts';
import { decideSubscription } from '../topics/decide-subscription.ts';
import { decideAlterQuotas } from '../security/decide-quota.ts';

/** Producer ids that a broker gets at a time, as in Kafka. */
export const PRODUCER_ID_BLOCK = 1000;

/** Decides `command` against `image`. Pure but for the draws from `context.random`. */
export function decide<C extends Command>(
  image: MetadataImage,
  command: C,
  context: DecisionContext,
): Decision<AnswerOf<C>> {
  // TypeScript cannot tie the row to the type parameter.
  const { records, answer } = (DECIDERS[command.kind] as unknown as Decider<C>)(image, command, context);
  return { records: withThrottleReset(image, withQuorumIsrs(image, withSettingsReview(image, records))), answer };
}

type Decider<C extends Command> = (image: MetadataImage, command: C, context: DecisionContext) => Decision<AnswerOf<C>>;

const DECIDERS: { readonly [C in Command as C['kind']]: Decider<C> } = {
  'register-broker': decideRegisterBroker,
  'broker-heartbeat': (image, command, context) => {
    const { records, answer } = decideHeartbeat(image, command, context);
    return { records: [...lateSettings(image, command), ...records], answer };
  },
  'alter-partition': decideAlterPartition,
  'report-quorum-leader': decideReportQuorumLeader,
  'report-failed-replicas': decideReportFailedReplicas,
  'accept-loss': decideAcceptLoss,
  'allocate-producer-ids': decideAllocateProducerIds,
  'create-topics': decideCreateTopics,
  'finish-import': decideFinishImport,
  'delete-topics': decideDeleteTopics,
  'create-partitions': decideCreatePartitions,
  'alter-configs': decideAlterConfigs,
  'elect-leaders': decideElectLeaders,
  'unregister-broker': decideUnregisterBroker,
  'raise-feature-level': decideRaiseFeatureLevel,
  'change-voter': decideChangeVoter,
  'report-quorum-voters': (image, command, context) =>
    withQuorumCompletions(image, decideReportQuorumVoters(image, command), context),
  'reassign-partitions': decideReassignPartitions,
  'change-autopilot': decideChangeAutopilot,
  'assign-voters': decideAssignVoters,
  'move-replicas': (image, { goal, partitions }, context) =>
    decideReassignPartitions(image, { partitions, allowReplicationFactorChange: true }, context, goal),
  'create-acls': decideCreateAcls,
  'delete-acls': decideDeleteAcls,
  'alter-users': decideAlterUsers,
  'change-accounts': decideChangeAccounts,
  'alter-quotas': decideAlterQuotas,
  'restore-metadata': decideRestore,
  'change-routing': decideRouting,
  'change-schemas': decideSchemas,
  'change-subscription': decideSubscription,
  'change-gaps': decideGaps,
  'change-backup': decideBackup,
  'change-mirror': decideMirror,
  'advance-reassignments': (image, _command, context) => decideAdvanceReassignments(image, context),
  'create-cluster': (image, _command, context) => decideCreateCluster(image, context),
  'fence-broker': (image, command, context) => decideFenceBroker(image, [command, ...(command.others ?? [])], context),
  'balance-leaders': (image, command, context) =>
    decideBalanceLeaders(image, BALANCE_MOVES_MAX, context, command.excluded ?? []),
  'leave-full-disks': (image, command, context) =>
    decideLeaveFullDisks(image, BALANCE_MOVES_MAX, context, command.nodes),
  'skip-ids': decideSkipIds,
  'record-election': () => ({ records: [], answer: null }),
  'demote-broker': decideDemoteBroker,
  'relieve-broker': (image, command, context) => decideRelieveBroker(image, command, BALANCE_MOVES_MAX, context),
  'elect-lossy': decideElectLossy,
  'begin-rescue': decideBeginRescue,
  'advance-rescue': decideAdvanceRescue,
};

/** The first record of a cluster's life is its id. */
function decideCreateCluster(image: MetadataImage, context: DecisionContext): Decision<null> {
  if (image.clusterId !== null) return { records: [], answer: null };
  const clusterId = context.defaults.clusterId || randomId(context.random);
  const records: MetadataRecord[] = [{ kind: 'cluster-created', clusterId }];
  const level = context.versions.foundingLevel();
  if (level > image.featureLevel) records.push({ kind: 'feature-level-set', level });
  const { autopilot: initialMode = 'off' } = context.defaults;
  if (level >= FeatureLevel.V6 && initialMode !== 'off') records.push(autopilotSet(image, { initialMode }));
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
