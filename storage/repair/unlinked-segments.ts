/**
 * Writes back the segments that were deleted, renamed or replaced while the node had them open. The handle may be the last copy.
 *
 * ```
 *  copy from the handle, sync, read back ─▶ a file that has taken the name is copied to the quarantine ─▶ rename ─▶ close the handle
 * ```
 */
import { DiskError, remakeDirectory } from '../disk.ts';
import type { DiskFile } from '../disk.ts';
import { orDiskError } from '../history-file.ts';
import type { LogEnvironment } from '../log/log-environment.ts';
import type { LogPipeline } from '../log/write/log-pipeline.ts';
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

/** One per log. */
export class UnlinkedSegments {
  /** How many segments have been written back. */
  restored = 0;
  readonly #environment: LogEnvironment;
  readonly #set: SegmentSet;
  readonly #pipeline: LogPipeline;
  readonly #retryLater: () => void;
  /** A segment has been found unlinked, and may not be written back yet. */
  #isPending = false;

  constructor(environment: LogEnvironment, set: SegmentSet, pipeline: LogPipeline, retryLater: () => void) {
    this.#environment = environment;
    this.#set = set;
    this.#pipeline = pipeline;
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
    await this.#pipeline.exclusively(async () => {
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
    const result = await orDiskError(this.#writeBack(segment, open.file).finally(() => open.release()));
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
    set.directoryDirty = true;
    // Only the open handle would report a failed write-back.
    await set.sync();
    set.ports.files.forget(path);
    if (result) this.restored += 1;
    return null;
  }

  /** False: the file that has its name now stays. */
  async #writeBack(segment: Segment, source: DiskFile): Promise<boolean> {
    const { ports, space } = this.#environment;
    const { path, directory } = segment;
    const bytes = Math.min(segment.bytes, await source.size());
    const otherBytes = await (await FileWindow.open(ports, path)).use(async ({ size }) => size);
    // That is how an operator brings back a good copy.
    if (segment.holes.length > 0 && otherBytes >= Math.max(1, bytes)) return false;
    await remakeDirectory(ports.disk, directory);
    await space.require('repair', bytes, bytes);
    await space.replace('repair', bytes, (take) => this.#copy(source, bytes, `${path}${COPY_SUFFIX}`, take));
    if (otherBytes > 0) await this.#quarantine(segment, otherBytes);
    await ports.disk.rename(`${path}${COPY_SUFFIX}`, path);
    this.#environment.warn('an open segment was deleted or replaced, and has been written back', { path });
    return true;
  }

  /** Unreadable sectors become zeros, which a read then finds as damage. */
  async #copy(source: DiskFile, bytes: number, path: string, take: TakeSpace): Promise<void> {
    const { ports } = this.#environment;
    await removeIfThere(ports.disk, path);
    const target = await ports.disk.open(path, 'exclusive');
    const window = FileWindow.over(ports, source, bytes);
    try {
      for (let at = 0; at < bytes; at += STEP_BYTES) {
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
