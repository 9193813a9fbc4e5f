/**
 * The partition notes that hold schedules: a definition, and the time of the last run.
 *
 * The second is derived from the run's own record, so a run and the fact that it happened are one append. Only the scheduler writes
 * such a record without a producer id: forwarded copies have one, and a client's batch loses the headers.
 */
import { readScheduledRun } from '../../../message/index.ts';
import type { MessageBatch } from './message-batch.ts';

export const SCHEDULE_NOTE = 'schedule/';
export const LAST_RUN_NOTE = 'last-run/';
/** On the other partitions: the last attempt of partition 0 to enqueue runs here, then the names of those in the log, after spaces. */
export const RELAYED_NOTE = 'relayed-runs';

export function lastRunOf(notes: ReadonlyMap<string, Uint8Array>, name: string): number | null {
  const note = notes.get(LAST_RUN_NOTE + name);
  return note === undefined ? null : Number(Buffer.from(note).toString());
}

export function noteRun(notes: Map<string, Uint8Array>, batch: MessageBatch): void {
  if (batch.header.producerId >= 0 || batch.header.recordCount !== 1) return;
  const run = readScheduledRun(batch.record(0).headers);
  if (run === null) return;
  const relayed = notes.get(RELAYED_NOTE);
  if (relayed !== undefined)
    notes.set(RELAYED_NOTE, new TextEncoder().encode(`${Buffer.from(relayed).toString()} ${run.name}`));
  if (notes.has(SCHEDULE_NOTE + run.name))
    notes.set(LAST_RUN_NOTE + run.name, new TextEncoder().encode(String(run.time)));
}
