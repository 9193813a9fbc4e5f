/**
 * Writes back the segments that were deleted, renamed or replaced while the node had them open. The handle may be the last copy.
 *
 * ```
 *  copy from the handle, sync, read back ─▶ a file that has taken the name is copied to the quarantine ─▶ rename ─▶ close the handle
 * ```
 * Without space for that, the records that the journal is about to release go to a *partial copy*: a sparse file under the segment's name.
 *
 * If those records do not fit either, the journal is released anyway, because freeing space needs checkpoints. After a restart,
 * the whole segment is then a hole.
 */
import { DiskError, remakeDirectory } from '../disk.ts';
import type { DiskFile } from '../disk.ts';
import { orDiskError } from '../history-file.ts';
import type { GroupRecord } from '../log/checkpoint/group-record.ts';
import type { LogEnvironment } from '../log/log-environment.ts';
import type { LogPipeline } from '../log/write/log-pipeline.ts';
import { BATCH_HEADER_BYTES } from '../segment/batch-header.ts';
import { FileWindow, salvageInto } from '../segment/file-window.ts';
import { removeIfThere } from '../segment/remove-file.ts';
import { CLEANED_SUFFIX } from '../segment/segment-name.ts';
import type { SegmentSet } from '../segment/segment-set.ts';
import type { Segment } from '../segment/segment.ts';
import type { TakeSpace } from '../space-account.ts';

/** A start removes what a crash leaves under this name. */
const COPY_SUFFIX = `.unlinked${CLEANED_SUFFIX}`;
/** Synced at a time: a large sync would delay the journal's. */
const STEP_BYTES = 4 << 20;

interface OwningLog {
  readonly set: SegmentSet;
  readonly pipeline: LogPipeline;
  /** As the last checkpoint has it. */
  readonly record: GroupRecord;
}

interface PartialCopy {
  /** The first byte that was in the journal when the segment was found without a name. */
  from: number;
  /** The segment as it was copied. Null until that has succeeded. */
  saved: Pick<Segment, 'bytes' | 'cuts'> | null;
}

/** One per log. */
export class UnlinkedSegments {
  /** How many segments have been written back. */
  restored = 0;
  readonly #environment: LogEnvironment;
  readonly #log: OwningLog;
  readonly #set: SegmentSet;
  readonly #retryLater: () => void;
  /** A segment has been found unlinked, and may not be written back yet. */
  #isPending = false;
  /** Created on first use, because a node has thousands of logs. */
  #partial: WeakMap<Segment, PartialCopy> | null = null;

  constructor(environment: LogEnvironment, log: OwningLog, retryLater: () => void) {
    this.#environment = environment;
    this.#log = log;
    this.#set = log.set;
    this.#retryLater = retryLater;
  }

  has(segment: Segment): boolean {
    const isUnlinked = !segment.removed && this.#set.ports.files.isUnlinked(segment.path);
    this.#isPending ||= isUnlinked;
    return isUnlinked;
  }

  get exist(): boolean {
    return this.#set.segments.some((segment) => this.has(segment));
  }

  /** For checkpoints. Each check is a system call, so it leaves out the closed, synced segments. */
  get needRestore(): boolean {
    const { segments } = this.#set;
    return this.#isPending || segments.some((each) => (each.dirty || each === segments.at(-1)) && this.has(each));
  }

  /** Takes its place among the log's writes at once. Resolves to the error that has left a segment without a name, or null. */
  async restoreAll(): Promise<DiskError | null> {
    let failure: DiskError | null = null;
    await this.#log.pipeline.exclusively(async () => {
      for (const segment of [...this.#set.segments])
        if (this.has(segment)) failure = (await this.restore(segment)) ?? failure;
      this.#isPending = this.exist;
    });
    return failure;
  }

  /** Call it from `LogPipeline.exclusively`. After a failure the handle stays open, and the next checkpoint tries again. */
  async restore(segment: Segment): Promise<DiskError | null> {
    const [set, { path }] = [this.#set, segment];
    const open = set.ports.files.tryUse(path);
    if (open === null) return null;
    const result = await orDiskError(this.#save(segment, open.file).finally(() => open.release()));
    if (result instanceof DiskError) {
      this.#environment.warn('an open segment was deleted or replaced, and cannot be written back', {
        path,
        reason: result.message,
      });
      this.#retryLater();
      await orDiskError(removeIfThere(set.ports.disk, `${path}${COPY_SUFFIX}`));
      // Further records go to a file that has a name.
      if (segment === set.segments.at(-1)) await set.close();
      return result;
    }
    this.#partial?.delete(segment);
    set.directoryDirty = true;
    // Only the open handle would report a failed write-back.
    await set.sync();
    set.ports.files.forget(path);
    if (result) this.restored += 1;
    return null;
  }

  /** False: the file that has its name now stays. Rejects if it could make only a partial copy, or none. */
  async #save(segment: Segment, source: DiskFile): Promise<boolean> {
    const bytes = Math.min(segment.bytes, await source.size());
    const otherBytes = await this.#foreignBytes(segment);
    // That is how an operator brings back a good copy.
    if (segment.holes.length > 0 && otherBytes >= Math.max(1, bytes)) return false;
    await remakeDirectory(this.#environment.ports.disk, segment.directory);
    const failure = await orDiskError(this.#writeBack(segment, source, bytes, otherBytes));
    if (failure instanceof DiskError) {
      const mayCopyPart = failure.kind === 'full' && otherBytes === 0 && this.#log.record.flush === 'always';
      if (!mayCopyPart || !(await this.#saveJournaled(segment, source, bytes))) throw failure;
    }
    this.#environment.warn('an open segment was deleted or replaced, and has been written back', {
      path: segment.path,
    });
    return true;
  }

  /** The size of the file that has the segment's name, unless that is its partial copy. */
  async #foreignBytes(segment: Segment): Promise<number> {
    const file = await FileWindow.open(this.#environment.ports, segment.path);
    return file.use(async ({ size }) => {
      if (size !== this.#partial?.get(segment)?.saved?.bytes) return size;
      return (await file.salvage(0, BATCH_HEADER_BYTES)).every((byte) => byte === 0) ? 0 : size;
    });
  }

  /** Writes the partial copy, which may use the reserve down to the floor. Resolves to true if it is the whole segment. */
  async #saveJournaled(segment: Segment, source: DiskFile, bytes: number): Promise<boolean> {
    const { ports, space } = this.#environment;
    const { path, cuts } = segment;
    const partial = this.#partial?.get(segment) ?? { from: bytes, saved: null };
    if (partial.saved?.bytes === bytes && partial.saved.cuts === cuts) return false;
    const from = (partial.from = Math.min(partial.from, this.#journaledFrom(segment)));
    (this.#partial ??= new WeakMap()).set(segment, partial);
    await removeIfThere(ports.disk, `${path}${COPY_SUFFIX}`);
    await space.measure();
    if (from >= bytes || !space.admits('decision', bytes - from)) return false;
    await this.#copy(source, from, bytes, `${path}${COPY_SUFFIX}`, async (taken) => this.#environment.charge(taken));
    await ports.disk.rename(`${path}${COPY_SUFFIX}`, path);
    this.#set.directoryDirty = true;
    partial.saved = { bytes, cuts };
    return from === 0;
  }

  /** At or before the first byte that no checkpoint covers. After a truncation, only the journal's size bounds it. */
  #journaledFrom({ base, bytes, cuts }: Segment): number {
    if (cuts === 0) return this.#log.record.segments.find((each) => each.base === base)?.bytes ?? 0;
    const { counters } = this.#environment.journal;
    const from = bytes - counters.bytes - counters.waitingBytes;
    return from < BATCH_HEADER_BYTES ? 0 : from;
  }

  async #writeBack(segment: Segment, source: DiskFile, bytes: number, otherBytes: number): Promise<void> {
    const { ports, space } = this.#environment;
    const { path } = segment;
    await space.require('repair', bytes, bytes);
    await space.replace('repair', bytes, (take) => this.#copy(source, 0, bytes, `${path}${COPY_SUFFIX}`, take));
    if (otherBytes > 0) await this.#quarantine(segment, otherBytes);
    await ports.disk.rename(`${path}${COPY_SUFFIX}`, path);
  }

  /** Unreadable sectors become zeros, which a read then finds as damage. */
  async #copy(source: DiskFile, from: number, bytes: number, path: string, take: TakeSpace): Promise<void> {
    const { ports } = this.#environment;
    await removeIfThere(ports.disk, path);
    const target = await ports.disk.open(path, 'exclusive');
    const window = FileWindow.over(ports, source, bytes);
    try {
      for (let at = from; at < bytes; at += STEP_BYTES) {
        const chunk = await window.salvage(at, at + STEP_BYTES);
        await take(chunk.length);
        await target.write([chunk], at);
        await target.datasync();
        const stored = Buffer.alloc(chunk.length);
        await target.read(stored, at, true);
        if (!stored.equals(chunk)) throw new DiskError('io', path, 'the copy does not read back as it was written');
      }
    } finally {
      await window.close();
      await target.close();
    }
  }

  async #quarantine({ path, directory }: Segment, to: number): Promise<void> {
    const { ports, quarantine } = this.#environment;
    const write = (entry: string): Promise<void> =>
      salvageInto(ports, path, { from: 0, to }, `${entry}${path.slice(directory.length)}`);
    if (!(await quarantine.copy(directory.slice(directory.lastIndexOf('/') + 1), to, write)))
      throw new DiskError('full', path, 'no space to quarantine the file that has replaced it');
  }
}
