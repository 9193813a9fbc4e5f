/**
 * The rule for lost indexes, on a node and in the CLI (docs/internals/tiered-storage.md#lost-indexes).
 *
 * A chunk belongs to a history only if a link vouches for it: a chain of digests, the metadata, or the committed local log. Any other
 * chunk is unlinked. It may be from before a rollback or from a copy of the cluster, and it may be the only copy of its records. So
 * it is neither taken nor given up until the operator has chosen.
 */
import { widestCover } from './chunk.ts';
import type { TierChunk } from './chunk.ts';
import { compareBatches } from './histories.ts';

export type UnlinkedChoice = 'take' | 'skip';

export const UNLINKED_ADVICE =
  'put the lost index back; or add --unlinked take if the cluster was never rolled back and no copy of it has uploaded, ' +
  'or --unlinked skip to give up those records';

/** `chunks` ascend. */
export function describeUnlinked(chunks: readonly TierChunk[]): string {
  const offsets = `offsets ${chunks[0]?.start} to ${(chunks.at(-1)?.end ?? 0) - 1}`;
  return `an index is lost, and nothing shows that the chunks within ${offsets} are of this history`;
}

const SUM_DIGITS = 12;
const SUM_LIMIT = 16 ** SUM_DIGITS;
/** Of the runs that end at one offset. Each chunk below the log start begins one, and each failed attempt can double them. */
const RUNS_MAX = 1024;

const added = (sum: number, { digest }: TierChunk): number =>
  (sum + Number.parseInt(digest.slice(0, SUM_DIGITS), 16)) % SUM_LIMIT;

/** Identifies a range's chunks in the metadata: the sum of the first 48 bits of their digests. */
export const digestSum = (chunks: readonly TierChunk[]): number => chunks.reduce(added, 0);

interface Run {
  readonly chunk: TierChunk;
  readonly before: Run | null;
}

/** The run of chunks from `start` or below to `end` that has this {@link digestSum}. Empty if there is none. */
export function runWithSum(chunks: readonly TierChunk[], start: number, end: number, sum: number): TierChunk[] {
  /** By their end, and then by their sum. */
  const runs = new Map<number, Map<number, Run>>();
  for (const chunk of chunks.toSorted((a, b) => a.end - b.end)) {
    const ending = runs.getOrInsertComputed(chunk.end, () => new Map());
    if (chunk.start <= start) ending.set(added(0, chunk), { chunk, before: null });
    for (const [earlier, before] of runs.get(chunk.start) ?? [])
      if (ending.size < RUNS_MAX) ending.set(added(earlier, chunk), { chunk, before });
  }
  const found: TierChunk[] = [];
  for (let run = runs.get(end)?.get(sum) ?? null; run !== null; run = run.before) found.push(run.chunk);
  return found.reverse();
}

interface Conflict {
  readonly offset: number;
  /** Of the two chunks. */
  readonly ends: readonly [number, number];
}

/** Null: missing or damaged. */
type Read<Chunk> = (chunk: Chunk) => Promise<Buffer | null>;

export interface Undisputed<Chunk> {
  /** Ascending and without overlaps. */
  readonly chunks: readonly Chunk[];
  /** The digests of those that another chunk contradicts. */
  readonly disputed: ReadonlySet<string>;
}

/**
 * What `take` takes of chunks that ascend by their ends: those before the first conflict, and those from which the only run of chunks
 * leads to `end`.
 */
export async function undisputedChunks<Chunk extends TierChunk>(
  chunks: readonly Chunk[],
  end: number,
  read: Read<Chunk>,
): Promise<Undisputed<Chunk>> {
  const conflicts = await conflictsOf(chunks, read);
  const reached = new Set([end]);
  for (const chunk of chunks.toReversed()) if (reached.has(chunk.end)) reached.add(chunk.start);
  const first = conflicts.reduce((least, { offset }) => Math.min(least, offset), Infinity);
  const tiedEnd = conflicts.findLast(({ ends }) => ends.every((each) => reached.has(each)))?.ends[1] ?? 0;
  const isKept = (chunk: Chunk): boolean => chunk.end <= first || (reached.has(chunk.end) && chunk.end > tiedEnd);
  const disputed = new Set(chunks.flatMap((chunk) => (isKept(chunk) ? [] : chunk.digest)));
  return { chunks: widestCover(chunks.filter(isKept)), disputed };
}

/** Ascending by the end of the second chunk. */
async function conflictsOf<Chunk extends TierChunk>(
  chunks: readonly Chunk[],
  read: Read<Chunk>,
): Promise<readonly Conflict[]> {
  const conflicts: Conflict[] = [];
  for (const [at, chunk] of chunks.entries())
    for (const earlier of chunks.slice(0, at).filter(({ end }) => end > chunk.start)) {
      const [a, b] = [await read(chunk), await read(earlier)];
      const result = a === null || b === null ? null : compareBatches(a, b);
      if (result?.kind === 'conflict') conflicts.push({ offset: result.offset, ends: [earlier.end, chunk.end] });
    }
  return conflicts;
}
