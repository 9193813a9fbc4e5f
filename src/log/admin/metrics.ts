/** The Prometheus metrics of the logs in one directory, derived from their statuses when they are asked for. */
import type { StoreStatus } from '../../../storage/index.ts';
import { counter, gauge, prometheusText } from '../../platform/metrics/index.ts';
import type { MetricSample } from '../../platform/metrics/index.ts';
import type { Host } from '../contract.ts';
import type { MachineStatus } from '../machine/index.ts';
import type { LogStatus } from './api.ts';

function replicaMetrics(status: LogStatus): readonly MetricSample[] {
  const labels = { log: status.name };
  const voters = status.members.filter(({ role }) => role === 'voter');
  const connected = voters.filter((voter) => voter.connected);
  return [
    gauge('embedded_problems', 'Number of problems in the status.', status.problems.length, labels),
    gauge('embedded_has_leader', '1 if this node knows a leader.', Number(status.leader !== null), labels),
    gauge('embedded_is_leader', '1 if this node leads.', Number(status.role === 'leader'), labels),
    gauge('embedded_term', 'Current term.', status.term, labels),
    counter('embedded_leader_changes_total', 'Leaders seen since the log was opened.', status.leaderChanges, labels),
    gauge('embedded_start_offset', 'First retained offset.', status.logStart, labels),
    gauge('embedded_end_offset', 'Next offset to write.', status.logEnd, labels),
    gauge('embedded_high_watermark', 'End of the committed offsets.', status.highWatermark, labels),
    gauge(
      'embedded_pending_calls',
      'Calls that wait on this node.',
      status.machine?.pendingCalls ?? status.pendingCalls,
      labels,
    ),
    gauge('embedded_damaged_ranges', 'Damaged ranges that await repair.', status.damaged.length, labels),
    gauge('embedded_voters', 'Number of voters.', voters.length, labels),
    gauge('embedded_connected_voters', 'Voters that this node reaches, itself included.', connected.length, labels),
    ...status.members.flatMap(({ id, lag }) =>
      lag === null
        ? []
        : gauge('embedded_member_lag', 'Committed offsets that a member lacks; on the leader.', lag, {
            ...labels,
            member: String(id),
          }),
    ),
    ...(status.machine === null ? [] : machineMetrics(status.machine, labels)),
  ];
}

function machineMetrics(machine: MachineStatus, labels: MetricSample['labels']): readonly MetricSample[] {
  return [
    gauge('embedded_applied_offset', 'End of the applied offsets.', machine.applied, labels),
    counter('embedded_commands_total', 'Commands applied since the log was created.', machine.commands, labels),
    gauge('embedded_machine_version', 'Version of the state.', machine.version, labels),
    gauge(
      'embedded_machine_healthy',
      '1 unless the machine is restoring, behind, stuck or diverged.',
      Number(machine.health === 'ok'),
      labels,
    ),
    gauge('embedded_sessions', 'Sessions kept for exactly-once.', machine.sessions, labels),
    gauge('embedded_snapshot_offset', 'End of the latest snapshot.', machine.snapshot?.offset ?? 0, labels),
    gauge('embedded_snapshot_bytes', 'Size of the latest snapshot.', machine.snapshot?.bytes ?? 0, labels),
    gauge(
      'embedded_diverged',
      '1 if another replica has reported a different state.',
      Number(machine.divergence !== null),
      labels,
    ),
  ];
}

export function metricsText(logs: readonly LogStatus[], store: StoreStatus, { repairs, scrub }: Host): string {
  const { ageMs, checkedBytes } = scrub.status();
  return prometheusText([
    ...logs.flatMap(replicaMetrics),
    counter('embedded_journal_syncs_total', 'Rounds of writing and syncing the journal.', store.journalRounds),
    gauge('embedded_journal_bytes', 'Journal bytes written since the last checkpoint.', store.journalBytes),
    gauge('embedded_disk_waiting_bytes', 'Bytes that wait for the disk.', store.waitingBytes),
    gauge('embedded_disk_full', '1 if writes are refused for lack of space.', Number(store.isFull)),
    counter('embedded_damage_found_total', 'Damaged ranges found.', repairs.totals.found),
    counter('embedded_damage_repaired_total', 'Damaged ranges copied from other members.', repairs.totals.repaired),
    counter('embedded_scrub_bytes_total', 'Bytes that the scrub has read.', checkedBytes),
    ...(ageMs === null
      ? []
      : [gauge('embedded_scrub_age_seconds', 'Everything stored was checked within this time.', ageMs / 1000)]),
  ]);
}
