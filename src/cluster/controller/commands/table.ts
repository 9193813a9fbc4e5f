/** Every controller command, by its kind. The kinds that nodes send are part of the wire protocol. */
import { CHANGE_AUTOPILOT } from '../autopilot/decide-autopilot.ts';
import { CHANGE_BACKUP } from '../backup/decide-backup.ts';
import { RESTORE_METADATA } from '../backup/decide-restore.ts';
import { SKIP_IDS } from '../backup/decide-skip-ids.ts';
import { ACCEPT_LOSS, REPORT_FAILED_REPLICAS } from '../elections/decide-failed-replica.ts';
import { CHANGE_GAPS } from '../elections/decide-gaps.ts';
import {
  ALTER_PARTITION,
  BALANCE_LEADERS,
  ELECT_LEADERS,
  ELECT_LOSSY,
  LEAVE_FULL_DISKS,
  REPORT_QUORUM_LEADER,
} from '../elections/decide-partition.ts';
import { BROKER_HEARTBEAT, FENCE_BROKER, REGISTER_BROKER, UNREGISTER_BROKER } from '../membership/decide-broker.ts';
import { CREATE_CLUSTER, RECORD_ELECTION } from '../membership/decide-cluster.ts';
import { DEMOTE_BROKER, RELIEVE_BROKER } from '../membership/decide-demotion.ts';
import { RAISE_FEATURE_LEVEL } from '../membership/decide-feature-level.ts';
import { ALLOCATE_PRODUCER_IDS } from '../membership/decide-producer-ids.ts';
import { ASSIGN_VOTERS, CHANGE_VOTER, REPORT_QUORUM_VOTERS } from '../membership/decide-voters.ts';
import { ADVANCE_REASSIGNMENTS, MOVE_REPLICAS, REASSIGN_PARTITIONS } from '../reassignment/decide-reassignment.ts';
import { ADVANCE_RESCUE, BEGIN_RESCUE } from '../rescue/decide-rescue.ts';
import { CHANGE_ROUTING } from '../routing/decide-routing.ts';
import { ALTER_USERS, CREATE_ACLS, DELETE_ACLS } from '../security/decide-access.ts';
import { CHANGE_ACCOUNTS } from '../security/decide-accounts.ts';
import { ALTER_QUOTAS } from '../security/decide-quota.ts';
import { FORGET_TIER } from '../tiers/decide-forget.ts';
import { ADOPT_TIER_RANGES, RAISE_LOG_START, RECORD_UPLOAD, REPLACE_TIER_INDEX } from '../tiers/decide-tier.ts';
import { ALTER_CONFIGS } from '../topics/decide-config.ts';
import { FINISH_IMPORT } from '../topics/decide-import.ts';
import { CHANGE_MIRROR } from '../topics/decide-mirror.ts';
import { CHANGE_SCHEMAS } from '../topics/decide-schemas.ts';
import { CHANGE_SUBSCRIPTION } from '../topics/decide-subscription.ts';
import { CREATE_PARTITIONS, CREATE_TOPICS, DELETE_TOPICS } from '../topics/decide-topic.ts';

export const COMMANDS = {
  // For clients.
  'change-schemas': CHANGE_SCHEMAS,
  'change-mirror': CHANGE_MIRROR,
  'change-routing': CHANGE_ROUTING,
  'change-subscription': CHANGE_SUBSCRIPTION,
  'change-backup': CHANGE_BACKUP,
  'restore-metadata': RESTORE_METADATA,
  'create-acls': CREATE_ACLS,
  'delete-acls': DELETE_ACLS,
  'alter-users': ALTER_USERS,
  'change-accounts': CHANGE_ACCOUNTS,
  'alter-quotas': ALTER_QUOTAS,
  'create-topics': CREATE_TOPICS,
  'delete-topics': DELETE_TOPICS,
  'finish-import': FINISH_IMPORT,
  'create-partitions': CREATE_PARTITIONS,
  'alter-configs': ALTER_CONFIGS,
  'elect-leaders': ELECT_LEADERS,
  'reassign-partitions': REASSIGN_PARTITIONS,
  'change-autopilot': CHANGE_AUTOPILOT,
  'raise-feature-level': RAISE_FEATURE_LEVEL,
  'unregister-broker': UNREGISTER_BROKER,
  'change-voter': CHANGE_VOTER,
  'forget-tier': FORGET_TIER,
  // From brokers.
  'report-quorum-voters': REPORT_QUORUM_VOTERS,
  'report-quorum-leader': REPORT_QUORUM_LEADER,
  'report-failed-replicas': REPORT_FAILED_REPLICAS,
  'accept-loss': ACCEPT_LOSS,
  'change-gaps': CHANGE_GAPS,
  'record-upload': RECORD_UPLOAD,
  'replace-tier-index': REPLACE_TIER_INDEX,
  'adopt-tier-ranges': ADOPT_TIER_RANGES,
  'raise-log-start': RAISE_LOG_START,
  'allocate-producer-ids': ALLOCATE_PRODUCER_IDS,
  'register-broker': REGISTER_BROKER,
  'broker-heartbeat': BROKER_HEARTBEAT,
  'alter-partition': ALTER_PARTITION,
  // The controller's own.
  'advance-reassignments': ADVANCE_REASSIGNMENTS,
  'advance-rescue': ADVANCE_RESCUE,
  'assign-voters': ASSIGN_VOTERS,
  'balance-leaders': BALANCE_LEADERS,
  'begin-rescue': BEGIN_RESCUE,
  'create-cluster': CREATE_CLUSTER,
  'demote-broker': DEMOTE_BROKER,
  'elect-lossy': ELECT_LOSSY,
  'fence-broker': FENCE_BROKER,
  'leave-full-disks': LEAVE_FULL_DISKS,
  'move-replicas': MOVE_REPLICAS,
  'record-election': RECORD_ELECTION,
  'relieve-broker': RELIEVE_BROKER,
  'skip-ids': SKIP_IDS,
} as const;
