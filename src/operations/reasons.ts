/** Descriptions of the reasons that `flotilla explain` and the console show. Reasons without an entry are shown by name only. */
import type { Rebalance } from '../coordinators/groups/index.ts';
import type { ReturnReason } from '../queue/engine/index.ts';

export const PARTITION_REASONS: Readonly<Record<string, string>> = {
  'node-down': 'The process exited or refused connections. Check its log and the kernel log for an out-of-memory kill.',
  'session-timeout': 'The node was silent for broker.session.timeout.ms. Check the network, and run `flotilla doctor`.',
  'node-restarted': 'The node registered as a new process.',
  rescue: 'An operator ran `flotilla cluster rescue`. `flotilla explain cluster` lists what it may have lost.',
  'node-unfenced': 'The node is serving again.',
  'controlled-shutdown': 'The node handed over its partitions before stopping.',
  'disk-stalled': 'The leader completed no write for disk.stall.timeout.ms. Check its disk.',
  'node-pausing': 'The node was demoted because its process keeps pausing. Check its CPU limit, memory and swap.',
  'disk-slow': 'The node was demoted because its disk is much slower than the others.',
  'link-broken': 'The node was demoted because a link to a peer carries no data. Check firewalls and the MTU.',
  'disk-full': 'The leader was low on disk space. Free space on that node.',
  'metadata-stalled': 'The node stopped applying metadata. Check its disk.',
  'replica-lagging': 'The follower was behind for replica.lag.time.max.ms. Check its disk and network.',
  'replica-caught-up': 'The follower caught up with the leader.',
  'replica-lost-records': 'The replica lacked committed records and copies them again.',
  'log-failed': 'The log is damaged or its disk failed. See `flotilla partition describe`.',
  'isr-confirmed': 'The leader withdrew a proposed ISR change.',
  'leader-rebalance': 'Leadership returned to the preferred replica.',
  'autopilot-copies': 'Autopilot replaced a replica on a dead node, or added a missing one.',
  'autopilot-drains': 'Autopilot moved a replica off a drained node.',
  'autopilot-racks': 'Autopilot moved a replica to a rack that had fewer.',
  'autopilot-disks': 'Autopilot moved a replica off a disk that was more than 85% full.',
  'autopilot-balance': 'Autopilot evened out bytes, replicas or preferred leaders.',
  'autopilot-cancel':
    'Autopilot cancelled its move: the old replica caught up, or the new one was full or made no progress.',
  'loss-accepted': 'An operator ran `flotilla partition recover`.',
  'gaps-changed': 'Damaged offsets were given up as a gap, or the log start passed such a gap.',
  'election-wait-expired': 'The controller stopped waiting for missing replicas.',
  'terms-skipped': 'Metadata may have been lost, so the controller skipped the terms that it may have used.',
  'restore-finished': 'The restore ended, and the replicas began to elect their own leader.',
  'quorum-election': 'The replicas elected a leader by vote.',
  unknown: 'The controller ran a release that records no reasons.',
};

export const CLUSTER_REASONS: Readonly<Record<string, string>> = {
  ...PARTITION_REASONS,
  startup: 'The node started and found no controller.',
  'election-timeout': 'The previous controller was silent. Check its network, CPU and disk.',
  'leadership-transfer': 'The previous controller handed over: it was stopping, impaired or losing its vote.',
  'majority-lost': 'The controller lost its majority, and was elected again when that returned.',
  'higher-term': 'The controller stepped down for a higher term, and was elected again.',
  resigned: 'The controller resigned, and was elected again. Check its disk space.',
  'voter-dead': 'A voter did not serve for autopilot.dead.ms, so Autopilot gave its vote to an observer.',
  'voters-missing': 'The cluster had fewer voters than wanted.',
  'voters-share-rack': 'Autopilot moved a vote to a rack that had fewer.',
  'caught-up': 'The node has applied the current metadata and serves.',
  'fault-cleared': 'The fault is no longer reported for this node.',
  unknown: 'The cause was not recorded.',
};

export const GROUP_REASONS: Readonly<Record<Rebalance['causes'][number]['reason'], string>> = {
  'member-joined': 'A new consumer joined.',
  'member-left': 'A consumer closed, was removed by an operator, or exceeded max.poll.interval.ms.',
  'member-rejoined': 'The group leader requested a new assignment, usually because topics changed.',
  'member-restarted': 'A static member restarted during a rebalance or with another assignor.',
  'subscription-changed':
    'A consumer changed its topics or assignor data, or released partitions in a cooperative rebalance.',
  'topics-changed': 'A subscribed topic was created, deleted or given more partitions.',
  'session-timeout': 'A consumer sent no heartbeat. Look for a crash or long pause, or raise the session timeout.',
  'rebalance-timeout':
    'A consumer did not rejoin or release its partitions in time. Lower max.poll.records or raise max.poll.interval.ms.',
  'sync-timeout': 'A consumer joined but never requested its assignment.',
  'group-full': 'The group exceeded group.max.size.',
  'write-failed': 'The assignment could not be stored. Check the health of __consumer_offsets.',
  'group-reloaded': 'The group needed a new assignment after a change of coordinator or protocol.',
};

export const RETURN_REASONS: Readonly<Record<ReturnReason, string>> = {
  failed: 'Its handler failed. `flotilla message show` has the errors that were reported.',
  requeued: 'Its consumer requeued it or unsubscribed. That uses no attempt, so no delivery limit ends it.',
  'lock-expired': 'Its consumer neither finished it nor renewed its lock in time.',
  'consumer-gone':
    'Its consumer closed or crashed. Beside other messages it is never dead-lettered, so a consumer that acknowledges in batches needs a timer.',
  shutdown:
    'Its worker was stopped while it ran. If its handler stops at the signal, that uses no attempt. Give close() a longer timeout, or the handler its own.',
};
