/**
 * Rebuilds a partition's list of chunks from the store alone (docs/internals/tiered-storage.md#verify-and-restore).
 *
 * The store also has indexes that the controller never recorded, and an unclean election may have contradicted them. The newest
 * index is therefore the one with the highest uploader's term, and then the highest offset at which its upload continued.
 *
 * Only that index and its links vouch for chunks. The log also has the best candidates for the other offsets, marked as unlinked.
 */
import { describeUnlinked, UNLINKED_ADVICE } from '../../tier/format/index.ts';
import type { ObjectName, RangeIndex, UnlinkedChoice } from '../../tier/format/index.ts';
import { BackupError } from '../backup-error.ts';
import { batchesIn } from '../batch-runs.ts';
import type { ChunkedLog } from '../manifest.ts';
import { orDamage, readChunk, readIndex, storedChunks } from './objects.ts';
import type { StoredChunk } from './objects.ts';
import type { IndexSummary, PartitionSurvey, TierSurvey } from './survey.ts';
import { decidedTail, findUnindexed } from './unindexed.ts';
import type { FoundChunk, Unindexed, UnindexedSpan } from './unindexed.ts';

export type NewestIndex = ObjectName &
  Pick<
    RangeIndex,
    'topic' | 'clusterId' | 'from' | 'uploaderTerm' | 'lossTerm' | 'uploadedMs' | 'logStart' | 'spanning'
  >;

export interface TierLog extends ChunkedLog {
  /** They cover `[start, end)`. */
  readonly chunks: readonly StoredChunk[];
  /** Null if the partition has no upload. */
  readonly newest: NewestIndex | null;
  /** The indexes that describe the chunks, newest first. */
  readonly indexes: readonly ObjectName[];
  /** Of those indexes. */
  readonly terms: RangeIndex['terms'];
  readonly warnings: readonly string[];
}

export interface ChainOptions {
  /** The highest log start that a notice names. */
  readonly noticedStart: number;
  /** Includes the records below the log start that the store still has. */
  readonly undelete?: boolean | undefined;
  /** Also looks for chunks that no index lists. */
  readonly salvage?: boolean | undefined;
  /** Where a link is missing, goes by rank alone. The log is then only fit for finding conflicts. */
  readonly takesDisputed?: boolean;
  /** Ignores later uploads. */
  readonly untilMs?: number | undefined;
  /** Takes this index for the newest, and ignores those that outrank it. */
  readonly head?: IndexSummary;
}

const newestFirst = (a: IndexSummary, b: IndexSummary): number =>
  b.uploaderTerm - a.uploaderTerm ||
  b.from - a.from ||
  b.end - a.end ||
  b.uploadedMs - a.uploadedMs ||
  (a.digest < b.digest ? -1 : 1);

const unlinked = (chunk: StoredChunk): StoredChunk =>
  chunk.absence === undefined ? { ...chunk, isUnlinked: true } : chunk;

/** Newest first. */
export function rankedIndexes(
  { indexes }: PartitionSurvey,
  { untilMs = Infinity, head }: ChainOptions,
): IndexSummary[] {
  const ranked = indexes.filter(({ uploadedMs }) => uploadedMs <= untilMs).sort(newestFirst);
  return head === undefined ? ranked : ranked.slice(ranked.indexOf(head));
}

export function readLog(survey: TierSurvey, partition: number, options: ChainOptions): Promise<TierLog> {
  return new Chain(survey, survey.partition(partition), options).read();
}

/** Applies the operator's choice. Without one, a log that has unlinked chunks is refused. */
export function settleUnlinked(log: TierLog, where: string, choice: UnlinkedChoice | undefined): TierLog {
  const found = log.chunks.filter(({ isUnlinked }) => isUnlinked === true);
  if (found.length === 0) return log;
  const problem = describeUnlinked(found);
  if (choice === undefined)
    throw new BackupError('damaged', `${where}: ${problem}`, `${UNLINKED_ADVICE}; either needs --salvage`);
  const warnings = [...log.warnings, `${problem}; they are ${choice === 'take' ? 'restored' : 'left out'}`];
  if (choice === 'take') {
    // The chunks beyond the newest index end where no transaction is open.
    const goesOn = found.some(({ end }) => end > (log.newest?.end ?? 0));
    return { ...log, warnings, newest: log.newest && goesOn ? { ...log.newest, spanning: [] } : log.newest };
  }
  const chunks: StoredChunk[] = [];
  for (const chunk of log.chunks) {
    const joined = chunk.isUnlinked === true && chunks.at(-1)?.isUnlinked === true ? chunks.pop() : undefined;
    const gap = { start: joined?.start ?? chunk.start, key: '', digest: '', bytes: 0, absence: problem };
    chunks.push(chunk.isUnlinked === true ? { ...chunk, ...gap } : chunk);
  }
  return { ...log, warnings, chunks };
}

class Chain {
  readonly #survey: TierSurvey;
  readonly #partition: PartitionSurvey;
  readonly #options: ChainOptions;
  /** Newest first. */
  readonly #candidates: readonly IndexSummary[];
  readonly #used: ObjectName[] = [];
  readonly #terms: RangeIndex['terms'][] = [];
  readonly #warnings: string[] = [];

  constructor(survey: TierSurvey, partition: PartitionSurvey, options: ChainOptions) {
    this.#survey = survey;
    this.#partition = partition;
    this.#options = options;
    this.#candidates = rankedIndexes(partition, options);
  }

  async read(): Promise<TierLog> {
    const name = this.#options.head ?? (await this.#chooseNewest());
    const newest = name === undefined ? null : await this.#use(name);
    const logStart = Math.max(newest?.logStart ?? 0, this.#options.noticedStart);
    const described = newest === null ? [] : await this.#chunksUpTo(newest, logStart);
    const kept = await this.#withoutDeleted(described, logStart);
    const tail =
      newest === null || kept.length === 0 ? await this.#unindexedLog(logStart) : await this.#unindexedTail(newest);
    const chunks = [...kept, ...tail.map(unlinked), ...this.#beyond((tail.at(-1) ?? kept.at(-1))?.end ?? logStart)];
    const head = name === undefined || newest === null ? null : headOf(newest, name);
    const first = chunks[0]?.start ?? logStart;
    return {
      index: this.#partition.partition,
      start: this.#options.undelete === true ? first : Math.max(first, logStart),
      end: chunks.at(-1)?.end ?? logStart,
      chunks,
      newest: head,
      indexes: this.#used,
      terms: this.#terms.flat(),
      warnings: this.#warnings,
    };
  }

  /** Of several attempts at one upload, the longest that is complete. They are copies of the same log. */
  async #chooseNewest(): Promise<IndexSummary | undefined> {
    const [longest] = this.#candidates;
    const attempts = this.#candidates.filter(
      ({ uploaderTerm, from, end }) => uploaderTerm === longest?.uploaderTerm && from === longest.from && end > from,
    );
    if (longest === undefined || attempts.length <= 1) return longest;
    for (const attempt of attempts) {
      if (!(await this.#survey.isComplete(this.#partition, attempt))) continue;
      if (attempt.end < longest.end)
        this.#warnings.push(
          `offsets ${attempt.end} to ${longest.end - 1} are only in an incomplete upload, and are left out`,
        );
      return attempt;
    }
    return longest;
  }

  async #use({ end, digest }: ObjectName): Promise<RangeIndex> {
    const index = await readIndex(this.#survey.source, this.#partition, { end, digest });
    this.#used.push({ end, digest });
    this.#terms.push(index.terms);
    return index;
  }

  async #chunksUpTo(newest: RangeIndex, logStart: number): Promise<readonly StoredChunk[]> {
    const { undelete = false } = this.#options;
    const floor = undelete ? 0 : logStart;
    const parts = [storedChunks(newest)];
    let lostEnd = 0;
    for (let index = newest; index.start > floor;) {
      const previous = index.previous === null ? null : await orDamage(this.#use(index.previous));
      if (previous !== null && !(previous instanceof BackupError)) {
        index = previous;
        parts.push(storedChunks(index));
        continue;
      }
      if (previous === null && !undelete) break;
      if (previous !== null) lostEnd = Math.max(lostEnd, index.start);
      const boundary = previous === null ? await this.#extendToBatchStart(parts) : index.start;
      const cause = previous?.message ?? 'they were deleted before their upload';
      const older = await this.#olderThan(index);
      const chunks = older === null ? [] : storedChunks(older).filter(({ end }) => end <= boundary);
      const reached = chunks.at(-1)?.end ?? older?.start ?? (previous === null ? boundary : logStart);
      const terms = [older?.terms.at(-1)?.term ?? 0, index.terms[0]?.term ?? Infinity] as const;
      parts.push((await this.#withoutIndex({ start: reached, end: boundary, terms }, cause)).map(unlinked), chunks);
      if (older === null) break;
      index = older;
    }
    return parts
      .toReversed()
      .flat()
      .map((chunk) => (chunk.end <= lostEnd ? unlinked(chunk) : chunk));
  }

  #chunksIn(span: UnindexedSpan): Promise<Unindexed> {
    return findUnindexed(this.#survey.source, this.#partition, this.#partition.chunks, span);
  }

  async #findUnindexed(span: UnindexedSpan): Promise<readonly FoundChunk[]> {
    return this.#options.salvage === true ? (await this.#chunksIn(span)).chunks : [];
  }

  async #withoutIndex(span: UnindexedSpan, cause: string): Promise<readonly StoredChunk[]> {
    const found = await this.#findUnindexed(span);
    const before = found.flatMap((chunk, at) => [
      ...this.#absent(found[at - 1]?.end ?? span.start, chunk.start, cause),
      chunk,
    ]);
    return [...before, ...this.#absent(found.at(-1)?.end ?? span.start, span.end, cause)];
  }

  /** What an index describes is left to that index, which may be of a deposed leader or of another history. */
  async #unindexedTail(newest: RangeIndex): Promise<readonly StoredChunk[]> {
    if (this.#partition.indexes.some(({ end }) => end > newest.end)) return [];
    const terms = [newest.terms.at(-1)?.term ?? 0, Infinity] as const;
    return decidedTail(newest, await this.#findUnindexed({ start: newest.end, end: Infinity, terms }));
  }

  /** For a partition that has no index of any record above its log start. */
  async #unindexedLog(logStart: number): Promise<readonly StoredChunk[]> {
    if (this.#partition.indexes.some(({ end }) => end > logStart)) return [];
    const found = await this.#findUnindexed({ start: 0, end: Infinity, terms: [0, Infinity] });
    const needed = found.filter(({ end }) => end > logStart);
    const start = needed[0]?.start ?? logStart;
    const chunks = decidedTail({ end: start, spanning: [] }, needed);
    return chunks.length === 0 ? [] : [...this.#absent(logStart, start, 'no index or chunk holds them'), ...chunks];
  }

  /** Stands in for a lost index: one that ends where it did, or else the newest before it, unless other chunks dispute its records. */
  async #olderThan({ start, uploaderTerm, terms }: RangeIndex): Promise<RangeIndex | null> {
    const older = this.#candidates.filter((each) => each.start < start && each.uploaderTerm <= uploaderTerm);
    const searches = new Map<number, Promise<Unindexed>>();
    for (const name of new Set([...older.filter(({ end }) => end === start), ...older])) {
      if (this.#options.takesDisputed === true) return this.#use(name);
      const span = { start: name.start, end: start, terms: [0, terms[0]?.term ?? Infinity] } as const;
      const { disputed } = await searches.getOrInsertComputed(name.start, () => this.#chunksIn(span));
      const { chunks } = await readIndex(this.#survey.source, this.#partition, name);
      if (!disputed.has(chunks.findLast(({ end }) => end <= start)?.digest ?? '')) return this.#use(name);
    }
    return null;
  }

  /** A range that begins at a log start inside a batch holds that whole batch. Returns where the oldest part now begins. */
  async #extendToBatchStart(parts: (readonly StoredChunk[])[]): Promise<number> {
    const [first, ...others] = parts.pop() ?? [];
    if (first === undefined) return 0;
    const contents = await orDamage(readChunk(this.#survey.source, first));
    const [batch] = contents instanceof BackupError ? [] : batchesIn(contents, first.key);
    const start = Math.min(first.start, batch?.header.baseOffset ?? Infinity);
    parts.push([{ ...first, start }, ...others]);
    return start;
  }

  /** Chunks that end at or below the log start may be gone without any damage. */
  async #withoutDeleted(chunks: readonly StoredChunk[], logStart: number): Promise<readonly StoredChunk[]> {
    for (const [at, chunk] of chunks.entries()) {
      if (chunk.end > logStart) return chunks.slice(at);
      if (this.#options.undelete === true && (await this.#survey.absenceOf(chunk)) === null) return chunks.slice(at);
    }
    return [];
  }

  /** An unreadable index above `end` may be the newest. */
  #beyond(end: number): readonly StoredChunk[] {
    const { unreadable, indexes, chunks } = this.#partition;
    const chunksEnd = chunks.reduce((most, each) => Math.max(most, each.end), 0);
    const [highest] = unreadable.toSorted((a, b) => b.end - a.end);
    const indexedEnd = [...indexes, ...unreadable].reduce((most, each) => Math.max(most, each.end), end);
    if (chunksEnd > indexedEnd)
      this.#warnings.push(
        `no index describes the chunks from offset ${indexedEnd} to ${chunksEnd - 1}: their upload is unfinished, or its index is lost`,
      );
    return highest === undefined ? [] : this.#absent(end, highest.end, highest.cause);
  }

  #absent(start: number, end: number, absence: string): readonly StoredChunk[] {
    const nothing = { place: this.#partition, key: '', digest: '', bytes: 0, maxTimestamp: -1, logStart: 0 };
    return start < end ? [{ ...nothing, start, end, absence }] : [];
  }
}

function headOf(index: RangeIndex, { digest }: ObjectName): NewestIndex {
  const { end, topic, clusterId, from, uploaderTerm, lossTerm, uploadedMs, logStart, spanning } = index;
  return { end, digest, topic, clusterId, from, uploaderTerm, lossTerm, uploadedMs, logStart, spanning };
}
