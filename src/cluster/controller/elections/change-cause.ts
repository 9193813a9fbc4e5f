/** Adds reason and time to the partition changes of a decision. The reasons are listed in `src/operations/reasons.ts`. */
import type { MetadataImage, MetadataRecord, PartitionChanged } from '../../metadata/index.ts';
import type { Command } from '../commands/command.ts';
import type { AlterPartition } from './decide-partition.ts';

type Cause = NonNullable<PartitionChanged['cause']>;

/** Other commands give their own name. */
const REASONS: Readonly<Partial<Record<Command['kind'], string>>> = {
  'register-broker': 'node-restarted',
  'report-quorum-leader': 'quorum-election',
  'report-failed-replicas': 'log-failed',
  'accept-loss': 'loss-accepted',
  'alter-configs': 'config-changed',
  'balance-leaders': 'leader-rebalance',
  'leave-full-disks': 'disk-full',
  'reassign-partitions': 'reassignment-requested',
  'advance-reassignments': 'reassignment',
  'report-quorum-voters': 'reassignment',
  'finish-import': 'restore-finished',
  'skip-ids': 'terms-skipped',
  'adopt-tier-ranges': 'terms-skipped',
  'begin-rescue': 'rescue',
  'advance-rescue': 'rescue',
  'elect-lossy': 'election-wait-expired',
};

/** `image` is the one that `command` was decided against. */
export function withCauses(
  image: MetadataImage,
  command: Command,
  records: readonly MetadataRecord[],
  wallNow: number,
): readonly MetadataRecord[] {
  const time = Math.max(0, Math.floor(wallNow));
  const others = command.kind === 'fence-broker' ? (command.others ?? []).map(({ node }) => node) : [];
  const full = command.kind === 'leave-full-disks' ? command.nodes : [];
  const general = { reason: reasonOf(command), nodes: 'node' in command ? [command.node, ...others] : full, time };
  const specific = command.kind === 'alter-partition' ? isrReasons(image, command, time) : null;
  return records.map((record) => {
    if (record.kind === 'quorum-leader-reported') return { ...record, cause: general };
    if (record.kind !== 'partition-changed') return record;
    return withCause(record, specific?.get(`${record.topicId}/${record.partition}`) ?? general);
  });
}

/**
 * Field by field: a spread that adds a field is many times slower, and a failover changes every partition. The return type demands
 * every new field of the record.
 */
function withCause(record: PartitionChanged, cause: Cause): Omit<Required<PartitionChanged>, 'reassignment'> {
  if (record.reassignment !== undefined) return { ...record, cause };
  const { kind, topicId, partition, version, replicas, isr, elr, lossy, leadership } = record;
  return { kind, topicId, partition, version, replicas, isr, elr, lossy, leadership, cause };
}

export function reasonOf(command: Command): string {
  if (command.kind === 'fence-broker' || command.kind === 'relieve-broker') return command.reason;
  if (command.kind === 'move-replicas') return `autopilot-${command.goal}`;
  if (command.kind === 'broker-heartbeat') return command.wantsShutdown ? 'controlled-shutdown' : 'node-unfenced';
  if (command.kind === 'elect-leaders') return `${command.election}-election-requested`;
  if (command.kind === 'report-failed-replicas' && command.replicas.every(({ log }) => log?.failed === false))
    return 'log-reopened';
  return REASONS[command.kind] ?? command.kind;
}

/** The most serious difference between each proposal and the current ISR. */
function isrReasons(image: MetadataImage, command: AlterPartition, time: number): ReadonlyMap<string, Cause> {
  const reasons = new Map<string, Cause>();
  for (const { topicId, partition, version, isr, expelled } of command.proposals) {
    const key = `${topicId}/${partition}`;
    const before = image.topicsById.get(topicId)?.partitions[partition];
    if (before?.version !== version || reasons.has(key)) continue;
    const wanted = isr.map(({ node }) => node);
    const removed = before.isr.filter((node) => !wanted.includes(node));
    const found = [
      { reason: 'disk-stalled', nodes: removed.filter((node) => node === command.node) },
      { reason: 'replica-lost-records', nodes: expelled },
      { reason: 'replica-lagging', nodes: removed },
      { reason: 'replica-caught-up', nodes: wanted.filter((node) => !before.isr.includes(node)) },
    ].find(({ nodes }) => nodes.length > 0);
    reasons.set(key, { reason: found?.reason ?? 'isr-confirmed', nodes: found?.nodes ?? [], time });
  }
  return reasons;
}
