/**
 * Reads from chunks. A reader claims a chunk until it asks for the offset after it, because a response may be discarded and
 * read again. From its second read on it counts as sequential, and also claims the chunks that follow.
 */
import { offset } from '../../../../raft/index.ts';
import { rangeAt } from '../../../cluster/metadata/index.ts';
import type { TierRead, TierRun, TierUnavailable } from '../../../partition/index.ts';
import type { Clock } from '../../../platform/ports/index.ts';
import { chunkAt } from '../../format/index.ts';
import { gapRun } from '../gaps.ts';
import { sliceChunk } from './chunk-slice.ts';
import { groupOf, isUnavailable, unrecorded, valueOf } from './downloads.ts';
import type { ChunkClaim, ChunkDownload, Downloads, TierSource } from './downloads.ts';

const PREFETCHED_MAX = 4;
/** Of one reader in one partition. The members of a RocketMQ group may read at several offsets. */
const CLAIMED_MAX = 16;
/** How long a reader may leave a chunk unread while others need its memory. */
const IDLE_MS = { sampling: 50, first: 1000, sequential: 5000 } as const;

const chunkOf = ({ entry }: ChunkClaim): ChunkDownload['chunk'] => entry.download.chunk;
const holds = (claim: ChunkClaim, at: number): boolean => chunkOf(claim).start <= at && at < chunkOf(claim).end;

export class ChunkReads {
  readonly #downloads: Downloads;
  readonly #clock: Clock;

  constructor(downloads: Downloads, clock: Clock) {
    this.#downloads = downloads;
    this.#clock = clock;
  }

  read(source: TierSource, request: TierRead): TierRun | TierUnavailable {
    const { from, limit } = request;
    const gap = this.#downloads.gaps(source).find(({ end }) => end > from);
    if (gap === undefined) return this.#readChunk(source, request);
    if (gap.base <= from) return gapRun(gap);
    return this.#readChunk(source, { ...request, limit: { ...limit, end: offset(Math.min(limit.end, gap.base)) } });
  }

  #readChunk(source: TierSource, { from, limit, reader }: TierRead): TierRun | TierUnavailable {
    const { chunks } = this.#downloads;
    const claims = chunks.claimsOf(reader.name, groupOf(source.tier));
    const current = claims.find((claim) => holds(claim, from));
    const finished = claims.find((claim) => chunkOf(claim).end === from);
    const download = current?.entry.download ?? this.#locate(source, from, reader.name, false);
    if (isUnavailable(download)) return download;
    const continues = from > (current?.position ?? Infinity) && reader.isSampling !== true;
    const isSequential = finished !== undefined || continues || current?.idleMs === IDLE_MS.sequential;
    const idleMs = IDLE_MS[isSequential ? 'sequential' : reader.isSampling === true ? 'sampling' : 'first'];
    const claim = chunks.claim(reader.name, download, idleMs);
    if (claim !== null) claim.position = from;
    if (finished !== undefined) chunks.release(finished);
    if (isSequential)
      this.#prefetch(source, download.chunk.end, Math.min(limit.end, source.partition.localStart), reader.name);
    this.#limitClaims(source, reader.name);
    const loaded = valueOf(claim, this.#clock.now());
    if (isUnavailable(loaded)) return loaded;
    const run = sliceChunk(loaded.contents, from, limit);
    const end = run.positions.at(-1)?.end ?? from;
    // The reader goes on from the disk, and never asks for the offset after this chunk.
    if (claim !== null && end >= Math.min(limit.end, source.partition.localStart)) chunks.release(claim);
    const aborted = loaded.aborted
      .filter(({ firstOffset, markerOffset }) => markerOffset >= from && firstOffset < end)
      .map(({ producerId, firstOffset, markerOffset }) => ({
        producerId,
        firstOffset: offset(firstOffset),
        markerOffset: offset(markerOffset),
      }));
    return { kind: 'run', run, aborted: aborted.sort((one, other) => one.firstOffset - other.firstOffset) };
  }

  /** The reader still wants `from`, but its response has no room. */
  keep({ tier }: TierSource, from: number, reader: string): void {
    const { chunks } = this.#downloads;
    for (const claim of chunks.claimsOf(reader, groupOf(tier))) {
      if (chunkOf(claim).end === from) chunks.release(claim);
      else if (chunkOf(claim).end > from) chunks.touch(claim);
    }
  }

  #locate(source: TierSource, at: number, reader: string, isPrefetch: boolean): ChunkDownload | TierUnavailable {
    const range = rangeAt(source.tier, at);
    if (range === null) return unrecorded(source.partition, at);
    const index = this.#downloads.index(source, range, reader, isPrefetch);
    if (isUnavailable(index)) return index;
    const chunk = chunkAt(index, at);
    return chunk === undefined
      ? unrecorded(source.partition, at)
      : this.#downloads.describe(source, range, index, chunk);
  }

  #prefetch(source: TierSource, from: number, end: number, reader: string): void {
    const { chunks } = this.#downloads;
    const claims = chunks.claimsOf(reader, groupOf(source.tier));
    for (let [at, count] = [from, 0]; at < end && count < PREFETCHED_MAX; count += 1) {
      const download =
        claims.find((claim) => holds(claim, at))?.entry.download ?? this.#locate(source, at, reader, true);
      if (isUnavailable(download)) return;
      chunks.claim(reader, download, IDLE_MS.sequential, true);
      at = download.chunk.end;
    }
  }

  #limitClaims({ tier }: TierSource, reader: string): void {
    const { chunks } = this.#downloads;
    const claims = chunks.claimsOf(reader, groupOf(tier));
    if (claims.length <= CLAIMED_MAX) return;
    const byAge = claims.toSorted((one, other) => one.touchedAt - other.touchedAt);
    for (const claim of byAge.slice(0, -CLAIMED_MAX)) chunks.revoke(claim);
  }
}
