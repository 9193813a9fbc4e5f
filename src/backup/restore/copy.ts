/** Copies the logs of a backup or a tier into the importing topics. It continues at each partition's log end, so it can be repeated. */
import type { ImportAdmin } from '../../client/index.ts';
import { isForwardedBatch, removeMark } from '../../message/index.ts';
import { batchesIn } from '../batch-runs.ts';
import { totalBytes } from '../manifest.ts';
import type { ChunkedLog } from '../manifest.ts';
import { forEachLimited } from '../workers.ts';
import type { LogSource } from './log-source.ts';

export interface CopiedTopic<Log extends ChunkedLog> {
  readonly source: { readonly id: string };
  readonly name: string;
  readonly id: string;
  readonly partitions: readonly Log[];
  /** An interrupted run of the same restore has created it. */
  readonly exists: boolean;
}

export interface CopyContext<Log extends ChunkedLog> {
  readonly source: LogSource<Log>;
  readonly admin: ImportAdmin;
  /** The producers whose open transactions commit at the end of a log. */
  readonly committing: (log: Log) => readonly number[];
  /** Throws if the restore is to stop. */
  readonly checkpoint: () => void;
  /** `written` is false for what an earlier run has copied. */
  readonly onBytes: (bytes: number, written: boolean) => void;
}

/** A large partition holds up to four chunks in memory. A small one mostly waits for round trips. */
const LARGE_BYTES = 1 << 20;
const LARGE_AT_ONCE = 3;
const SMALL_AT_ONCE = 32;
const APPENDS_IN_FLIGHT = 2;

export async function copyLogs<Log extends ChunkedLog>(
  context: CopyContext<Log>,
  topics: readonly CopiedTopic<Log>[],
): Promise<void> {
  const logs = topics.flatMap((topic) => topic.partitions.map((log) => ({ topic, log })));
  const isLarge = ({ log }: (typeof logs)[number]): boolean => totalBytes(log.chunks) > LARGE_BYTES;
  const copy = ({ topic, log }: (typeof logs)[number], hasFailed: () => boolean): Promise<void> =>
    copyLog(context, topic, log, hasFailed);
  await forEachLimited(logs.filter(isLarge), LARGE_AT_ONCE, copy);
  await forEachLimited(
    logs.filter((each) => !isLarge(each)),
    SMALL_AT_ONCE,
    copy,
  );
}

async function copyLog<Log extends ChunkedLog>(
  context: CopyContext<Log>,
  topic: CopiedTopic<Log>,
  log: Log,
  hasFailed: () => boolean,
): Promise<void> {
  const { admin, source, onBytes } = context;
  const place = { topic: topic.name, topicId: topic.id, partition: log.index };
  const logStart = log.start;
  context.checkpoint();
  let from = topic.exists ? await admin.append({ ...place, from: 0 }) : 0;
  const resumeAt = Math.max(from, logStart);
  const chunks = log.chunks.filter(({ end }) => end > resumeAt);
  onBytes(totalBytes(log.chunks) - totalBytes(chunks), false);
  const inFlight: Promise<void>[] = [];
  for await (const { batches, end } of source.read(log, resumeAt)) {
    if (hasFailed()) return;
    context.checkpoint();
    if (inFlight.length === APPENDS_IN_FLIGHT) await inFlight.shift();
    if (topic.id !== topic.source.id) removeMarks(batches, topic.name);
    const bytes = chunks.shift()?.bytes ?? 0;
    const appended = admin.append({ ...place, from, records: batches, logStart }).then(() => onBytes(bytes, true));
    // It may fail before its turn to be awaited, which must not count as an unhandled rejection.
    void Promise.allSettled([appended]);
    inFlight.push(appended);
    from = end;
  }
  await Promise.all(inFlight);
  if (from < log.end) await admin.append({ ...place, from, end: log.end, logStart });
  const repair = source.repairs.get(log);
  if (repair !== undefined) await admin.append({ ...place, from: log.end, records: repair, logStart });
  if (log.end > 0) await admin.endPartition({ ...place, commit: context.committing(log), logStart });
}

/** No source repeats a batch to a new topic id, and a live source with a lower term than a mark would have its new batches dropped. */
function removeMarks(batches: Buffer, topic: string): void {
  for (const { header, bytes } of batchesIn(batches, topic)) if (isForwardedBatch(header)) removeMark(bytes);
}
