/** The batches in a journal whose checkpoint is unknown. After a crash, the segments may lack the newest of them. */
import type { GroupId } from '../../raft/index.ts';
import { journalPath } from '../data/data-directory.ts';
import { isJournalName, saltOfJournal } from '../journal/journal-file.ts';
import type { JournalRecord } from '../journal/journal-record.ts';
import { allRecords } from '../journal/journal-replay.ts';
import { SALT as RESCUED_SALT } from '../data/rescued-records.ts';
import { decode as decodeSequences, sequencePath } from '../data/sequence-file.ts';
import { FileWindow } from '../segment/file-window.ts';
import type { ReadPorts } from '../segment/file-window.ts';

type JournalStep = Pick<JournalRecord, 'log' | 'sequence' | 'operation' | 'bytes'> & { readonly life: number };

export interface JournaledLog {
  readonly batches: readonly Buffer[];
  /** The log end, if the journal has a truncation. A list may still have the removed entries. */
  readonly truncatedEnd: number | null;
  /** The records below it were deleted. 0 if the journal does not tell. */
  readonly start: number;
}

/** The whole file, with zeros for unreadable sectors. A missing one is empty. */
export async function readRemains(ports: ReadPorts, path: string): Promise<Buffer> {
  return (await FileWindow.open(ports, path)).use((file) => file.salvage(0, file.size));
}

/** Ascending for each group. The journal's files stay in memory. */
export async function readJournalBatches(
  ports: ReadPorts,
  directory: string,
): Promise<ReadonlyMap<GroupId, JournaledLog>> {
  const root = journalPath(directory);
  const files: { readonly path: string; readonly bytes: Buffer; readonly isRescued: boolean }[] = [];
  for (const { name } of (await ports.disk.exists(root)) ? await ports.disk.list(root) : []) {
    const [path, isRescued] = [`${root}/${name}`, /^rescued-\d+$/.test(name)];
    if (isRescued || isJournalName(name)) files.push({ path, isRescued, bytes: await readRemains(ports, path) });
  }
  const salt =
    decodeSequences(await readRemains(ports, sequencePath(directory)))?.salt ??
    files.map(({ bytes }) => saltOfJournal(bytes)).find((each) => each !== null);
  const steps = new Map<GroupId, JournalStep[]>();
  for (const file of files)
    for (const { record } of allRecords(file, file.isRescued ? RESCUED_SALT : (salt ?? 0), new Map())) {
      const { group, log, sequence, operation, bytes, generation } = record;
      const known = steps.get(group) ?? [];
      known.push({ log, sequence, operation, bytes, life: generation.life });
      steps.set(group, known);
    }
  return new Map([...steps].map(([group, known]) => [group, remainingBatches(known)]));
}

function remainingBatches(steps: JournalStep[]): JournaledLog {
  steps.sort((left, right) => left.log - right.log || left.life - right.life || left.sequence - right.sequence);
  const newest = steps.at(-1)?.log;
  const kept: { readonly end: number; readonly bytes: Buffer }[] = [];
  const truncate = (to: number): void => {
    while ((kept.at(-1)?.end ?? 0) > to) kept.pop();
  };
  let start = 0;
  let truncatedEnd: number | null = null;
  for (const { operation, bytes } of steps.filter(({ log }) => log === newest)) {
    if (operation.kind === 'log-start') start = operation.to;
    if (operation.kind === 'truncate') truncate((truncatedEnd = operation.to));
    if (operation.kind === 'reset') truncate((start = 0));
    if (operation.kind !== 'append') continue;
    truncate(operation.position.base);
    if (truncatedEnd !== null) truncatedEnd = operation.position.end;
    if (bytes !== null) kept.push({ end: operation.position.end, bytes });
  }
  return { batches: kept.filter(({ end }) => end > start).map(({ bytes }) => bytes), truncatedEnd, start };
}
