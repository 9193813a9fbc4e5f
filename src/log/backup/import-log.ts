/**
 * Writes a copy of a log into a new store, as the start of a new group.
 *
 * Entries keep their offsets, terms and timestamps, on which a replay depends. The old group's membership records become no-ops, and
 * batches of a much higher term follow: the jump of the index, and the new voters. Equal input gives an equal log on every node.
 */
import { offset as toOffset, term as toTerm } from '../../../raft/index.ts';
import { readBatchHeader, stampBatch } from '../../../storage/batch/index.ts';
import { crc32c, SnapshotFiles } from '../../../storage/index.ts';
import type { LogChange, ReplicaLog } from '../../../storage/index.ts';
import { buildControl, positionOf } from '../../replication/replica/index.ts';
import { FOUNDERS } from '../admin/index.ts';
import { AppliedFile } from '../applied-file.ts';
import { decodeBatch, decodeNote, encodeBatch } from '../batches.ts';
import type { Content } from '../batches.ts';
import type { Host, Settings, Sizes } from '../contract.ts';
import { logPath } from '../directory.ts';
import { LogError } from '../errors.ts';
import { writeIdentity } from '../identity.ts';
import { encodeControl, indexAfter, SnapshotReader } from '../machine/index.ts';
import { checkInteger } from '../options.ts';
import { openStoredLog } from '../recovery.ts';
import { encodeFacts, withoutFacts } from '../snapshots.ts';
import type { RestoredLog } from './api.ts';
import type { CopyHead, LogCopy } from './log-copy.ts';

const TERM_MARGIN = 100_000;
const INDEX_MARGIN = 1_000_000_000;
/** A term is an int32. */
export const TERM_MAX = 2_000_000_000;
/** A batch spans one margin at most, and a segment two. */
const OFFSET_JUMP_MAX = 1000 * INDEX_MARGIN;
const NO_CHANGE: LogChange = {
  hardState: null,
  truncateTo: null,
  reset: null,
  openTerms: [],
  append: [],
  logStart: null,
};

export interface Target extends Pick<Host, 'ports' | 'store'> {
  readonly sizes: Sizes;
}

export interface Floors {
  readonly minTerm: number;
  readonly minIndex: number;
}

function* batchesIn(run: Buffer): Generator<Buffer> {
  for (let at = 0; at < run.length;) yield run.subarray(at, (at += readBatchHeader(run.subarray(at)).size));
}

function withoutMembership(batch: Buffer): Buffer {
  const { control, recordCount, maxTimestamp } = readBatchHeader(batch);
  if (!control && (recordCount > 1 || decodeNote(batch)?.kind !== 'attribute')) return batch;
  return buildControl({ ...positionOf(batch), control: { kind: 'no-op' } }, maxTimestamp);
}

function warningOf({ name, committed, end, facts }: CopyHead): string {
  // oxlint-disable-next-line no-restricted-globals -- formats a stored time
  const time = facts.timestamp === 0 ? '' : ` (after ${new Date(facts.timestamp).toISOString()})`;
  const kept =
    end === committed ? '' : `; offsets ${committed} to ${end - 1} are kept, although they may never have committed`;
  return `log "${name}": any write from offset ${end} on${time} is lost, even if it was acknowledged${kept}`;
}

class LogWriter {
  /** Of all that was written. */
  crc = 0;
  end = 0;
  lastTerm = 0;
  readonly #log: ReplicaLog;

  constructor(log: ReplicaLog) {
    this.#log = log;
  }

  persist(change: Partial<LogChange>): Promise<void> {
    return new Promise((durable) => this.#log.persist({ ...NO_CHANGE, ...change }, durable));
  }

  append(batches: readonly Buffer[]): Promise<void> {
    const append = batches.map((bytes) => ({ position: positionOf(bytes), bytes }));
    for (const { position, bytes } of append) {
      if (position.base !== this.end) throw new LogError('damaged', `the source has no batch at offset ${this.end}`);
      [this.end, this.lastTerm, this.crc] = [position.end, position.term, crc32c(bytes, this.crc)];
    }
    return this.persist({ append });
  }

  /** Resolves to the number of commands in the snapshot. */
  async snapshot(files: SnapshotFiles, { head, state }: LogCopy): Promise<number> {
    if (head.snapshot === null) {
      for await (const _chunk of state);
      return 0;
    }
    const last = { end: toOffset(head.snapshot.end), term: toTerm(head.snapshot.term) };
    const chunks = async function* (): AsyncGenerator<Uint8Array> {
      yield encodeFacts({ ...head.facts, attributes: [] });
      yield* state;
    };
    [this.end, this.lastTerm, this.crc] = [last.end, last.term, (await files.write(last, [], chunks())).crc];
    await this.persist({ reset: last });
    const stored = head.mode === 'machine' ? await files.openNewest() : null;
    if (stored === null) return 0;
    const { commands } = await new SnapshotReader(withoutFacts(stored.chunks)).header();
    await stored.close();
    return commands;
  }
}

export async function importLog(
  { ports, store, sizes }: Target,
  settings: Settings,
  copy: LogCopy,
  floors: Floors,
): Promise<RestoredLog> {
  const { head } = copy;
  const {
    name,
    end,
    committed,
    facts: { timestamp },
  } = head;
  const isMachine = head.mode === 'machine';
  if (!isMachine) checkInteger('minIndex', floors.minIndex, 0, end + OFFSET_JUMP_MAX);
  const nextTerm = checkInteger('the new term', Math.max(head.term + TERM_MARGIN, floors.minTerm), 0, TERM_MAX);
  const term = toTerm(nextTerm - 1);
  const log = await openStoredLog(store, name, sizes);
  const writer = new LogWriter(log);
  await writer.persist({ hardState: { term, votedFor: null } });
  let index = await writer.snapshot(new SnapshotFiles(ports.disk, logPath(settings)), copy);
  for await (const run of copy.batches) {
    const batches = [...batchesIn(run)];
    if (isMachine) index = batches.flatMap((batch) => decodeBatch(batch).entries).reduce(indexAfter, index);
    await writer.append(batches.map(withoutMembership));
  }
  const { lastTerm } = writer;

  const add = (content: Content, offsets?: number): Promise<void> => {
    const batch = encodeBatch(content, 0, 0, timestamp, offsets);
    stampBatch(batch, toOffset(writer.end), term);
    return writer.append([batch]);
  };
  const nextIndex = Math.max((isMachine ? index + 1 : end) + INDEX_MARGIN, floors.minIndex);
  if (isMachine) await add([encodeControl({ kind: 'restored', nextIndex })]);
  else
    while (writer.end < nextIndex)
      await add({ kind: 'trim', before: 0 }, Math.min(INDEX_MARGIN, nextIndex - writer.end));
  await add({
    kind: 'attribute',
    name: FOUNDERS,
    value: [...settings.voters].map(([id, address]) => ({ id, address })),
  });
  log.noteHighWatermark(toOffset(end));

  if (head.applied !== null) {
    const applied = new AppliedFile(ports.disk, logPath(settings), ports.log);
    await applied.open();
    applied.write(head.applied);
    await applied.close();
  }
  await writeIdentity(ports.disk, settings, { founders: null, restore: `${writer.end}-${writer.crc.toString(16)}` });
  return {
    name,
    offset: end,
    lastTerm,
    timestamp,
    unconfirmed: end - committed,
    nextTerm,
    nextIndex,
    warning: warningOf(head),
  };
}
