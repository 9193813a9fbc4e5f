/**
 * The segment files of one log, and the four things that are done to them: append, truncate, reset, trim.
 *
 * ```
 *  [base₀ … end₀) closed   [base₁ … end₁) closed   [base₂ … end₂) active ◀── append     roll: by bytes, by int32 of relative offsets
 * ```
 * A segment is named by the end of the one before it, even if its first batch begins later: so a scan after a power loss
 * knows that no file is missing in between.
 * Physical only: it knows nothing of durability order. Its caller does one thing at a time (`sync` apart, which may
 * run beside appends) and starts a cut only when the journal holds it. What failed with a full disk can be repeated:
 * an append goes on behind what was written whole, over the same bytes.
 */
import { assert, offset } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import { BatchList, EMPTY_LIST } from '../batch-list/batch-list.ts';
import { MARK_TERM } from '../batch-list/list-entries.ts';
import { listPath } from '../batch-list/list-file.ts';
import { findListedCut } from '../batch-list/listed-cut.ts';
import type { ListedCut } from '../batch-list/listed-cut.ts';
import { isErasureMark, marksHole } from '../batch/index.ts';
import { headerOf } from '../batches-of.ts';
import { datasyncFailed, DiskError, syncFault } from '../disk.ts';
import type { Pending } from '../disk.ts';
import { LISTS_FORMAT } from '../formats.ts';
import type { StoredBatch } from '../replica-log.ts';
import { checksumsPath } from '../unlisted/batch-checksums.ts';
import { ANY_TERM } from '../unlisted/checksum-entries.ts';
import { DamageError, orDamage } from './damage.ts';
import { findDamagedCut } from '../unlisted/damaged-cut.ts';
import type { OpenFile } from './file-cache.ts';
import { removeIfThere } from './remove-file.ts';
import { loadIndex, removeIndex, saveIndex } from './segment-index.ts';
import type { IndexPorts } from './segment-index.ts';
import { seekTime, walkFromOffset } from './segment-seek.ts';
import { STRAY_SUFFIX } from './segment-name.ts';
import { emptySummary, RELATIVE_MAX, Segment } from './segment.ts';
import type { LargestTimestamp, NotedBatch, SegmentCut, SegmentSummary } from './segment.ts';

/** The settings that shape segments; read anew at each use. */
export interface SegmentShape {
  readonly segmentBytesMax: number;
  readonly indexIntervalBytes: number;
  /** Batches may be taken out. */
  readonly compact: boolean;
}

/** Bytes of one write of batches to a segment; more are written in steps, so that a thread is not held for long. */
const WRITE_BYTES_MAX = 8 * 1024 * 1024;
const WRITE_BUFFERS_MAX = 512;

const never = (): boolean => false;

/** One per log. */
export class SegmentSet {
  readonly ports: IndexPorts;
  readonly directory: string;
  /** A file was made, removed or renamed since the directory was synced. */
  directoryDirty = false;
  /** Batches were taken out, here or by who sent them: one may begin above the end of the one before it. Never false again. */
  hasGaps: boolean;
  /** Whether damage becomes holes instead of failing the log. */
  isRepairable: () => boolean = never;
  onListRebuilt: (list: BatchList) => void = never;
  #shape: SegmentShape;
  readonly #segments: Segment[];
  /** The last sync. */
  #syncing: Promise<void> = Promise.resolve();
  /** End of the log while it has no segment. */
  #emptyEnd: Offset;
  #trustsCache = true;

  /** `end` is where the log ends when there are no segments. */
  constructor(
    ports: IndexPorts,
    directory: string,
    shape: SegmentShape,
    summaries: readonly SegmentSummary[],
    end: Offset,
  ) {
    this.ports = ports;
    this.directory = directory;
    this.#shape = shape;
    this.hasGaps = shape.compact;
    this.#emptyEnd = end;
    this.#segments = summaries.map((summary) => this.#segmentOf(summary));
  }

  /** An empty segment that may become one of these. If it is to take the batches of `source`, it has a list only if that has one. */
  newSegment(base: Offset, source?: Segment): Segment {
    const isListed = source === undefined ? this.hasLists : source.list !== null;
    return this.#segmentOf({ ...emptySummary(base), list: isListed ? EMPTY_LIST : undefined });
  }

  #segmentOf(summary: SegmentSummary): Segment {
    const segment = new Segment(this.directory, { ...summary, salt: summary.salt ?? this.ports.newSalt() });
    if (summary.list !== undefined) segment.useList(new BatchList(this, segment, summary.list));
    return segment;
  }

  /** Whether the directory's format has batch lists. */
  get hasLists(): boolean {
    return this.ports.formatVersion() >= LISTS_FORMAT;
  }

  get shape(): SegmentShape {
    return this.#shape;
  }

  set shape(shape: SegmentShape) {
    this.#shape = shape;
    this.hasGaps ||= shape.compact;
  }

  /** Ascending. */
  get segments(): readonly Segment[] {
    return this.#segments;
  }

  get bytes(): number {
    return this.#segments.reduce((sum, segment) => sum + segment.bytes, 0);
  }

  /** One past the last record in the files. */
  get end(): Offset {
    return this.#segments.at(-1)?.end ?? this.#emptyEnd;
  }

  get dirty(): boolean {
    return this.directoryDirty || this.#segments.some((segment) => segment.dirty);
  }

  summaries(): readonly SegmentSummary[] {
    return this.#segments.map((segment) => segment.summary());
  }

  /** Writes all `batches`, in order, at the end. Repeated after a failure it leaves out what was written. */
  append(batches: readonly StoredBatch[], isUncached = false): Pending {
    if (this.#trustsCache) this.distrustCache();
    const active = this.#segments.at(-1);
    const isRepeated = (batches[0]?.position.base ?? 0) < this.end;
    if (active === undefined || isRepeated || this.#run(active, batches) < batches.length)
      return this.#appendSlowly(batches, isUncached);
    const open = this.ports.files.tryUse(active.path);
    if (open === null) return this.#appendSlowly(batches, isUncached);
    return this.#write(active, open, batches, isUncached);
  }

  /** `Segment.note` for a segment that is, or will be, one of these. */
  note(segment: Segment, batch: NotedBatch & { readonly term: number }, isMark = false): void {
    const { base, end, lastBatch, lastCrc, isFound, list } = segment;
    segment.note(batch, this.shape.indexIntervalBytes);
    if (list !== null) return list.add(isMark ? { ...batch, term: MARK_TERM } : batch);
    const { checksums } = segment;
    // An only batch may not have been saved before the restart.
    if (isFound && lastBatch === 0 && lastCrc !== null) checksums.add(base, end, lastCrc, ANY_TERM);
    checksums.add(end, batch.end, batch.crc, batch.term);
  }

  /** Recovery drops an empty last segment of `recorded`. New batches in the one before would put off its retention. */
  keepClosed(recorded: readonly SegmentSummary[]): void {
    const [last, dropped] = [this.#segments.at(-1), recorded.at(-1)];
    if (last !== undefined && dropped?.bytes === 0 && dropped.base === last.end) last.wasClosed = true;
  }

  /** Closes the active segment: what follows goes into a new one. Nothing, when it is empty. */
  async close(): Promise<void> {
    if (this.#trustsCache) this.distrustCache();
    const active = this.#segments.at(-1);
    if (active !== undefined && active.bytes > 0) await this.#begin(active.end);
  }

  /**
   * Cuts the log to `to`, an end of a batch. Rejects with {@link DamageError} when `to` cannot be found.
   * `physical` false: the files stay as they are, only what is known of them goes (recovery looks at the rest itself).
   */
  async truncate(to: Offset, physical = true): Promise<void> {
    for (let last = this.#segments.at(-1); last !== undefined && last.base >= to; last = this.#segments.at(-1)) {
      await this.#remove(last);
    }
    const segment = this.#segments.at(-1);
    if (segment === undefined) this.#emptyEnd = to;
    if (segment === undefined || segment.end <= to) return;
    const { list } = segment;
    const listed = list && (await findListedCut(this, segment, list, to, physical ? 'keep' : 'drop'));
    const cut =
      listed === null ? await this.#unlistedCut(segment, to, physical) : await this.#withLargest(segment, to, listed);
    if (physical && listed !== null && this.isRepairable())
      (await this.ports.files.use(segment.path, 'create')).release();
    // May leave an empty file: a segment is named by an end that its first batch need not begin at.
    if (physical && !segment.isDoubted) await this.#cutFile(segment, cut.bytes);
    segment.cuts += 1;
    if (listed !== null) list?.truncate(listed.kept);
    if (listed?.hole != null) list?.add(listed.hole);
    segment.bytes = cut.bytes;
    segment.lastBatch = cut.lastBatch;
    segment.lastCrc = cut.lastCrc;
    segment.largest = cut.largest;
    // Not `to`, which may lie behind a gap: whoever reads on from the last batch must find the next segment.
    segment.end = cut.end;
    segment.holes = segment.holes
      .filter(({ from }) => from < segment.bytes)
      .map((hole) => ({ ...hole, to: Math.min(hole.to, segment.bytes), end: offset(Math.min(hole.end, segment.end)) }));
    segment.offsets.truncate(cut.bytes);
    segment.times.truncate(to - segment.base);
    await this.#removeIndex(segment);
  }

  /** Removes all segments; the log now ends at `end`. */
  async reset(end: Offset): Promise<void> {
    for (let last = this.#segments.at(-1); last !== undefined; last = this.#segments.at(-1)) await this.#remove(last);
    this.#emptyEnd = end;
  }

  /** Removes the segments that lie wholly below `to`. */
  async trim(to: Offset): Promise<void> {
    for (let first = this.#segments[0]; first !== undefined && first.end <= to; first = this.#segments[0]) {
      await this.#remove(first);
      this.#emptyEnd = first.end;
    }
  }

  /**
   * Makes everything written and cut so far durable, file names included. May run beside appends and cuts: what is not done when
   * it begins is dirty again when it is. One after the other: what another one is just syncing is not durable yet. One that
   * fails is the last: the kernel may have dropped what it could not write, and would call the rest durable. So it never rejects
   * with `full`, which is waited out.
   */
  sync(): Promise<void> {
    this.#syncing = this.#syncing.then(() => this.#syncAll());
    return this.#syncing;
  }

  /**
   * Makes the next sync cover the directory and the last segment. What an earlier process truncated or removed there looks done, but
   * a power loss may undo it, and stale batches would then lie among newer ones. So this happens at the latest when the log first grows.
   */
  distrustCache(): void {
    this.#trustsCache = false;
    this.directoryDirty = true;
    const last = this.#segments.at(-1);
    if (last !== undefined) last.dirty = true;
  }

  /** Saves the indexes of closed segments (and of the active one, when `all`). A full disk is no failure: they can be rebuilt. */
  async saveIndexes(all: boolean): Promise<void> {
    if (this.ports.isPreview === true) return;
    const segments = all ? [...this.#segments] : this.#segments.slice(0, -1);
    for (const segment of segments) {
      if (segment.indexSaved || segment.bytes === 0) continue;
      // Untouched since it was opened: its files are as good as they were.
      if (segment.indexedFrom === segment.bytes) continue;
      await unlessRemoved(segment, () => this.#saveIndex(segment));
    }
  }

  /**
   * Saves the batch lists, and the checksums of segments without one. The next sync makes new files durable. On a full disk, the
   * entries wait for the next call.
   */
  async saveLists(formatVersion: number): Promise<void> {
    for (const segment of [...this.#segments]) {
      const { list } = segment;
      // The group record has the CRC of a segment's only batch. That saves a file for each of many nearly idle logs.
      if (!(list?.hasUnsaved ?? ((this.hasGaps || segment.lastBatch > 0) && segment.checksums.hasUnsaved))) continue;
      try {
        await unlessRemoved(segment, async () => {
          if (await (list?.save() ?? segment.checksums.save(this.ports.disk, formatVersion)))
            this.directoryDirty = true;
        });
      } catch (error) {
        if (!(error instanceof DiskError && error.kind === 'full')) throw error;
      }
      if (segment.removed && list === null) await removeIfThere(this.ports.disk, segment.checksums.path);
    }
  }

  /** Removes the checksums of the segments whose first list is in the durable record. Resolves to whether others wait for that. */
  async removeOldChecksums(recorded: readonly SegmentSummary[]): Promise<boolean> {
    for (const segment of this.#segments.filter(({ isNewlyListed }) => isNewlyListed)) {
      segment.isNewlyListed = !recorded.some(({ base, list }) => base === segment.base && list !== undefined);
      if (!segment.isNewlyListed && !segment.removed) await removeIfThere(this.ports.disk, segment.checksums.path);
    }
    return this.#segments.some(({ isNewlyListed }) => isNewlyListed);
  }

  /** Removes the batch list and the checksums. */
  async removeLists({ base, list }: Segment, suffix = ''): Promise<void> {
    await removeIfThere(this.ports.disk, `${checksumsPath(this.directory, base)}${suffix}`);
    if (!this.hasLists) return;
    await list?.settled();
    await removeIfThere(this.ports.disk, `${listPath(this.directory, base)}${suffix}`);
  }

  /** Renames a file with a segment's name that this log never wrote. Nothing says what it holds, so it is not deleted. */
  async setAside(base: Offset): Promise<void> {
    const stray = new Segment(this.directory, emptySummary(base));
    this.ports.files.forget(stray.path);
    await this.removeLists(stray);
    await this.#removeIndex(stray);
    await this.ports.disk.rename(stray.path, `${stray.path}${STRAY_SUFFIX}`);
    this.directoryDirty = true;
    this.ports.warn?.('a stray file in a log directory was renamed', { path: `${stray.path}${STRAY_SUFFIX}` });
  }

  /** Takes a segment that recovery found behind the others. Its name may never have been synced by who made it. */
  adopt(segment: Segment): void {
    assert(segment.base >= this.end || this.#segments.length === 0, () => `${segment.path} lies below the end`);
    this.directoryDirty = true;
    this.#segments.push(segment);
  }

  /** Takes back {@link adopt}: nothing in it was good. */
  disown(segment: Segment): void {
    assert(this.#segments.at(-1) === segment, () => `${segment.path} is not the last segment`);
    this.#segments.pop();
  }

  /** The whole directory is to be removed. */
  abandon(): void {
    for (const segment of this.#segments) segment.removed = true;
  }

  /** Puts `segment` in place of `group`, which are neighbours (compaction). */
  replace(group: readonly Segment[], segment: Segment): void {
    const at = this.#segments.findIndex((other) => other === group[0]);
    assert(at >= 0 && group[0]?.base === segment.base, () => `no segment at ${segment.base} to replace`);
    // A read that was under way may have opened an old file again, just before the rename.
    for (const { path } of group) this.ports.files.forget(path);
    const replaced = this.#segments.splice(at, group.length, segment);
    assert(
      replaced.every((other, index) => other === group[index]),
      () => `what ${segment.path} replaces are no neighbours`,
    );
  }

  /** How many of `batches`, from the first, go into `active` before it must be rolled. */
  #run(active: Segment, batches: readonly StoredBatch[]): number {
    // After a restart, nothing would show where the damage ends and the new batches begin.
    if (active.holes.length > 0 && active.endsInHole) return 0;
    // The same holds after a truncation inside a hole that no read has found.
    if (active.lastCrc === null && active.list !== null && active.bytes > 0) return 0;
    if (active.wasClosed && active.bytes > 0) return 0;
    let bytes = active.bytes;
    let count = 0;
    for (const batch of batches) {
      const { position } = batch;
      if (bytes > 0 && isErasureMark(headerOf(batch))) break;
      const full = bytes > 0 && bytes + position.bytes > this.shape.segmentBytesMax;
      if (full || position.end - 1 - active.base > RELATIVE_MAX) break;
      if (count >= WRITE_BUFFERS_MAX || bytes - active.bytes > WRITE_BYTES_MAX) break;
      bytes += position.bytes;
      count += 1;
    }
    return count;
  }

  async #appendSlowly(batches: readonly StoredBatch[], isUncached: boolean): Promise<void> {
    let left = batches;
    const written = this.end;
    while (left[0] !== undefined && left[0].position.end <= written) left = left.slice(1);
    for (let first = left[0]; first !== undefined; first = left[0]) {
      let active = this.#segments.at(-1);
      let count = active === undefined ? 0 : this.#run(active, left);
      if (active === undefined || count === 0) {
        active = await this.#roll(first);
        count = Math.max(1, this.#run(active, left));
      }
      const open = await this.ports.files.use(active.path, 'write');
      await this.#write(active, open, left.slice(0, count), isUncached);
      left = left.slice(count);
    }
  }

  async #roll(first: StoredBatch): Promise<Segment> {
    const isNear = first.position.end - 1 - this.end <= RELATIVE_MAX;
    // Below the end where the log begins inside a batch: the file is named by the whole of it, as that of the leader is.
    return this.#begin(isNear ? (Math.min(this.end, first.position.base) as Offset) : first.position.base);
  }

  async #begin(base: Offset): Promise<Segment> {
    const segment = this.newSegment(base);
    const create = (): Promise<OpenFile> => this.ports.files.use(segment.path, 'exclusive');
    const open = await create().catch(async (error: unknown) => {
      if (!(error instanceof DiskError && error.kind === 'exists')) throw error;
      await this.setAside(base);
      return create();
    });
    open.release();
    this.directoryDirty = true;
    this.#segments.push(segment);
    return segment;
  }

  #write(segment: Segment, open: OpenFile, batches: readonly StoredBatch[], isUncached: boolean): Pending {
    const done = (): void => {
      open.dirty = true;
      segment.dirty = true;
      for (const batch of batches) {
        const { base, end, term, bytes } = batch.position;
        const header = headerOf(batch);
        const previousEnd = segment.end;
        this.hasGaps ||= base > segment.end;
        const isMark = marksHole(header);
        const noted = { base, end, term, bytes, crc: header.crc, maxTimestamp: header.maxTimestamp };
        this.note(segment, noted, isMark);
        if (isMark) segment.noteHoleMark(previousEnd);
        open.boundaries?.add(end, segment.bytes);
      }
      const { clock } = this.ports;
      segment.writtenAt = clock.isProvisional === true ? null : clock.wallNow();
    };
    let pending: Pending;
    try {
      pending = open.file.write(
        batches.map((batch) => batch.bytes),
        segment.bytes,
        isUncached,
      );
    } catch (error) {
      open.release();
      throw error;
    }
    if (pending !== undefined) return pending.then(done).finally(() => open.release());
    done();
    open.release();
    return undefined;
  }

  async #cutFile(segment: Segment, bytes: number): Promise<void> {
    const open = await this.ports.files.use(segment.path, 'write');
    try {
      await open.file.truncate(bytes);
      open.dirty = true;
      segment.dirty = true;
    } finally {
      open.release();
    }
  }

  async #withLargest(segment: Segment, to: Offset, cut: ListedCut): Promise<SegmentCut> {
    const exact = await orDamage(this.#largestBelow(segment, to, cut.bytes));
    if (exact instanceof Error && !this.isRepairable()) throw exact;
    // An upper bound is enough for retention and searches.
    const bound = segment.largest && { ...segment.largest, offset: offset(Math.min(segment.largest.offset, to - 1)) };
    return { ...cut, largest: exact instanceof Error || cut.isInHole ? bound : exact };
  }

  async #unlistedCut(segment: Segment, to: Offset, physical: boolean): Promise<SegmentCut> {
    // Of a file that recovery cuts the end may have been written anew when the node died: there is nothing to compare it with.
    segment.isProven = !segment.isDoubted;
    const found = await orDamage(this.#findCut(segment, to));
    if (!(found instanceof Error)) return found;
    if (!this.isRepairable()) throw found;
    const cut = await findDamagedCut(this, segment, to, physical ? 'keep' : 'drop');
    if (physical) (await this.ports.files.use(segment.path, 'create')).release();
    return cut;
  }

  async #findCut(segment: Segment, to: Offset): Promise<SegmentCut> {
    const { end, lastCrc, largest } = emptySummary(segment.base);
    const found = { end, bytes: 0, lastBatch: 0, lastCrc, largest };
    const { indexIntervalBytes } = this.shape;
    await walkFromOffset(this.ports, segment, to - 1, segment.bytes, indexIntervalBytes, ({ header, position }) => {
      if (header.base < segment.base || (position === 0 && header.base >= segment.end))
        throw new DamageError(segment.path, position, `batch ${header.base} belongs to another segment`);
      if (header.end > to) {
        if (header.base < to)
          throw new DamageError(segment.path, position, `a batch spans the truncation offset ${to}`);
        return false;
      }
      found.lastBatch = position;
      found.lastCrc = header.crc;
      found.bytes = position + header.bytes;
      found.end = offset(header.end);
      // What follows may be torn: recovery cuts files whose rest was written again when the node died.
      return header.end < to;
    });
    if (!this.hasGaps && found.end !== to)
      throw new DamageError(
        segment.path,
        found.bytes,
        `offsets [${found.end}, ${to}) are missing from a log that was never compacted`,
      );
    return { ...found, largest: await this.#largestBelow(segment, to, found.bytes) };
  }

  async #largestBelow(segment: Segment, to: Offset, bytes: number): Promise<LargestTimestamp | null> {
    const { indexIntervalBytes } = this.shape;
    const known = await seekTime(this.ports, segment, indexIntervalBytes, (times) =>
      times.lastBelow(to - segment.base),
    );
    let largest = known && { timestamp: known.timestamp, offset: offset(segment.base + known.relative) };
    const from = known === null ? segment.base : segment.base + known.relative;
    await walkFromOffset(this.ports, segment, from, bytes, indexIntervalBytes, ({ header }) => {
      if (largest === null || header.maxTimestamp > largest.timestamp) {
        largest = { timestamp: header.maxTimestamp, offset: offset(header.end - 1) };
      }
      return true;
    });
    return largest;
  }

  async #syncAll(): Promise<void> {
    try {
      for (const segment of [...this.#segments])
        if (segment.dirty) await unlessRemoved(segment, () => this.#sync(segment));
      if (!this.directoryDirty) return;
      this.directoryDirty = false;
      await this.ports.disk.syncDirectory(this.directory);
    } catch (error) {
      throw syncFault(error);
    }
  }

  async #sync(segment: Segment): Promise<void> {
    const open = await this.ports.files.use(segment.path, 'write');
    try {
      segment.dirty = false;
      open.dirty = false;
      await open.file.datasync().then(undefined, datasyncFailed);
    } finally {
      open.release();
    }
  }

  async #saveIndex(segment: Segment): Promise<void> {
    const { disk } = this.ports;
    const { cuts } = segment;
    try {
      const damage = await orDamage(loadIndex(this.ports, segment, this.shape.indexIntervalBytes));
      if (damage !== undefined && !this.isRepairable()) throw damage;
      if (damage === undefined && !segment.removed) await saveIndex(disk, segment);
    } catch (error) {
      if (!(error instanceof DiskError && error.kind === 'full')) throw error;
      segment.indexSaved = false;
    }
    // What was removed with the cut may have been written behind its back.
    if (segment.removed || segment.cuts !== cuts) await this.#removeIndex(segment);
  }

  /**
   * Its times of before a cut would lead past what is there now: noted when it is done, or a sync beside it would pass
   * for one after it.
   */
  async #removeIndex(segment: Segment): Promise<void> {
    await removeIndex(this.ports.disk, segment);
    this.directoryDirty = true;
  }

  async #remove(segment: Segment): Promise<void> {
    segment.removed = true;
    this.ports.files.forget(segment.path);
    await this.removeLists(segment);
    await removeIfThere(this.ports.disk, segment.path);
    await this.#removeIndex(segment);
    const at = this.#segments.indexOf(segment);
    assert(at >= 0, () => `${segment.path} was removed twice`);
    this.#segments.splice(at, 1);
  }
}

/** Does `action` with the file of `segment`; that it fails says nothing when the segment is removed meanwhile. */
export async function unlessRemoved(segment: Segment, action: () => Promise<void>): Promise<void> {
  if (segment.removed) return;
  try {
    await action();
  } catch (error) {
    const isFault = error instanceof DiskError || error instanceof DamageError;
    if (!(segment.removed && isFault)) throw error;
  }
}
