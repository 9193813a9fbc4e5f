/** Copies the partitions of a damaged data directory into a new store. */
import { term } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import { isHoleMark } from '../../../storage/batch/index.ts';
import { DiskError, lastingFailure, PLAIN_LOG } from '../../../storage/index.ts';
import type { DamagedDirectory, LogChange, ReplicaLog, Store, StoredBatch } from '../../../storage/index.ts';
import { partitionGroup } from '../../partition/index.ts';
import { controlOf } from '../../replication/replica/index.ts';

const STEP_BYTES = 4 << 20;
const NO_CHANGE: LogChange = {
  hardState: null,
  truncateTo: null,
  reset: null,
  openTerms: [],
  append: [],
  logStart: null,
};

export interface LogName {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
}

export interface MissingRange {
  readonly firstOffset: number;
  readonly endOffset: number;
}

export interface SalvagedLog extends LogName {
  readonly node: NodeId;
  readonly logStart: number;
  readonly logEnd: number;
  readonly lastTerm: number;
  readonly holes: readonly MissingRange[];
  /** Of its segments, which held no usable batch. */
  readonly skippedBytes: number;
  /** Copied, although neither a batch list nor the journal proves them. */
  readonly unproven: readonly MissingRange[];
  /** Not copied, because they and their batch lists belong to different logs. */
  readonly foreignFiles: readonly string[];
}

export async function logNames(source: DamagedDirectory): Promise<readonly LogName[]> {
  return (await source.names()).flatMap((name) => parseLogName(name) ?? []);
}

export function parseLogName(directory: string): LogName | null {
  const [, topic, index, topicId] = /^(.+)-(0|[1-9]\d{0,4})\.([\w-]{22})$/.exec(directory) ?? [];
  return topic === undefined || topicId === undefined ? null : { topic, topicId, partition: Number(index) };
}

export function logDirectoryOf({ topic, topicId, partition }: LogName): string {
  return `${topic}-${partition}.${topicId}`;
}

/** Throws `DiskError` if the log has failed. */
export function usable(log: ReplicaLog): ReplicaLog {
  const failure = lastingFailure(log);
  if (failure !== null) throw new DiskError('io', failure.path, failure.reason);
  return log;
}

/** Never resolves if the log fails. */
export function persist(log: ReplicaLog, change: Partial<LogChange>): Promise<void> {
  return new Promise((done) => log.persist({ ...NO_CHANGE, ...change }, done));
}

/** @param joinsLeader the copy will follow another replica, which fills or trims what it lacks before its oldest file */
export async function copyLog(
  source: DamagedDirectory,
  store: Store,
  name: LogName,
  joinsLeader = false,
): Promise<SalvagedLog> {
  const [group, directory] = [partitionGroup(name.topicId, name.partition), logDirectoryOf(name)];
  const log = usable(await store.openLog(group, directory, { ...PLAIN_LOG, flush: 'always' }));
  const holes: MissingRange[] = [];
  const append: StoredBatch[] = [];
  let [skippedBytes, waitingBytes, lastTerm] = [0, 0, term(0)];
  const unproven: MissingRange[] = [];
  const foreignFiles: string[] = [];
  const batches = source.batches(group, directory, (count) => (skippedBytes += count), {
    marksPrefix: joinsLeader,
    onForeign: (path) => foreignFiles.push(path),
    onUnproven: ({ base, end }) => {
      const joined = unproven.at(-1)?.endOffset === base ? unproven.pop() : undefined;
      unproven.push({ firstOffset: joined?.firstOffset ?? base, endOffset: end });
    },
  });
  for await (const { position, bytes } of batches) {
    if (log.logEnd === 0 && append.length === 0 && position.base > 0)
      await persist(log, { reset: { end: position.base, term: position.term } });
    if (isHoleMark(bytes)) holes.push({ firstOffset: position.base, endOffset: position.end });
    append.push({ position: { ...position, control: controlOf(bytes) }, bytes });
    lastTerm = position.term;
    waitingBytes += bytes.length;
    if (waitingBytes < STEP_BYTES) continue;
    await persist(log, { append: append.splice(0) });
    waitingBytes = 0;
  }
  await persist(log, { append, hardState: { term: lastTerm, votedFor: null } });
  const { logStart, logEnd } = log;
  return {
    ...name,
    node: store.identity.node,
    logStart,
    logEnd,
    lastTerm,
    holes,
    skippedBytes,
    unproven,
    foreignFiles,
  };
}
