/** The rare states that a seed of the `backup` profile reports. */
export const BACKUP_MARKERS = {
  incremental: 'a backup reused chunks of an earlier one',
  resumed: 'a backup followed one that was interrupted or killed',
  partial: 'a backup left out unavailable partitions, and was salvaged',
  salvaged: 'a salvage passed over damaged chunks',
  withheld: 'a salvage withheld a transaction',
  pruned: 'a prune removed chunks',
  'read-after-failover': 'a partition was read after its leader had changed',
  'hold-ended': 'records were removed after a hold had expired or been lifted',
  'topic-deleted': 'a topic was deleted during a backup',
  'restored-under-faults': 'the restored backup was begun before the faults ended',
  'restore-repeated': 'a restore was run again after it had failed',
  'transaction-completed': 'the restore committed a transaction that was open at the cut',
  'transaction-aborted': 'the restore aborted a transaction that was open at the cut',
  'in-transit': 'a message was being forwarded at the cut',
  'copy-unsettled': 'a forwarded copy was in the cut, and its source did not know it',
  'schedule-resumed': 'a schedule ran before the cut and after the restore',
} as const;

export type Reach = (marker: keyof typeof BACKUP_MARKERS) => void;
