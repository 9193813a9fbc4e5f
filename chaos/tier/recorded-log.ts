/**
 * The batches that the metadata has recorded for one partition of one tier.
 *
 *   T2  its ranges are contiguous, only grow, and equal the committed log, with its terms and the outcomes of its transactions
 */
import { tierTermAt } from '../../src/cluster/metadata/index.ts';
import type { PartitionTier } from '../../src/cluster/metadata/index.ts';
import { chunkKey } from '../../src/tier/format/index.ts';
import type { RangeIndex, TierChunk } from '../../src/tier/format/index.ts';
import { readControlBatch } from '../../storage/batch/index.ts';
import { checked } from '../activity.ts';
import { batchesOfChunk } from '../checkers/index.ts';
import type { LedgerBatch, PartitionLedger } from '../checkers/index.ts';
import { violated } from '../workload/index.ts';
import type { StoreHistory } from './store-history.ts';

export interface RecordedBatch {
  readonly batch: LedgerBatch;
  /** Of the transaction that its records belong to; null for other batches. */
  readonly outcome: 'commit' | 'abort' | null;
  readonly markerOffset: number | null;
}

export function markerType({ header, bytes }: Pick<LedgerBatch, 'header' | 'bytes'>): RecordedBatch['outcome'] {
  const type = header.control ? readControlBatch(bytes)?.[0]?.type : undefined;
  return type === 'commit' || type === 'abort' ? type : null;
}

export class RecordedLog {
  readonly ledger: PartitionLedger;
  tier: PartitionTier;
  /** Ascending, including those that the log start has passed. */
  readonly batches: RecordedBatch[] = [];
  readonly #history: StoreHistory;
  readonly #judged = new Set<string>();

  constructor(history: StoreHistory, ledger: PartitionLedger, tier: PartitionTier) {
    [this.#history, this.ledger, this.tier] = [history, ledger, tier];
  }

  /** No client is owed a record below it. */
  get start(): number {
    return Math.max(this.tier.logStart, this.ledger.logStart);
  }

  indexes(): readonly RangeIndex[] {
    return this.tier.ranges.map((range) => this.#history.index(this.tier, range));
  }

  /** Those with records at or above the log start. */
  chunks(): readonly TierChunk[] {
    return this.indexes().flatMap(({ chunks }) => chunks.filter(({ end }) => end > this.tier.logStart));
  }

  /** The batch that holds `offset`, and those after it. */
  from(offset: number): readonly RecordedBatch[] {
    return this.batches.filter(({ batch }) => batch.end > offset);
  }

  update(tier: PartitionTier): void {
    const before = this.tier;
    this.tier = tier;
    checked('T2');
    for (const field of ['logStart', 'tieredEnd'] as const)
      if (tier[field] < before[field])
        this.#violated(`has lowered its ${field} from ${before[field]} to ${tier[field]}`);
    this.#judgeRanges();
    for (const range of tier.ranges) {
      if (this.#judged.has(range.indexDigest)) continue;
      this.#judged.add(range.indexDigest);
      const index = this.#history.index(tier, range);
      if (index.start > range.base || index.end !== range.end)
        this.#violated(`has the range [${range.base},${range.end}) with an index of [${index.start},${index.end})`);
      if (index.logStart > tier.logStart)
        this.#violated(`has an index with the uncommitted log start ${index.logStart}`);
      for (const chunk of index.chunks) if (chunk.end > tier.logStart) this.#judgeChunk(chunk, index);
    }
    this.#judgeMetadata();
  }

  #judgeRanges(): void {
    const { ranges, logStart, tieredEnd } = this.tier;
    const isContiguous = ranges.every(({ base }, at) => (at === 0 ? base <= logStart : base === ranges[at - 1]?.end));
    if (!isContiguous || (ranges.at(-1)?.end ?? logStart) !== tieredEnd)
      this.#violated(
        `should cover [${logStart},${tieredEnd}) with ${ranges.map(({ base, end }) => `[${base},${end})`).join('')}`,
      );
  }

  #judgeChunk(chunk: TierChunk, index: RangeIndex): void {
    const key = chunkKey(this.tier, chunk);
    const contents = this.#history.written(key) ?? this.#violated(`has recorded ${key}, which was never stored`);
    let end = chunk.start;
    for (const batch of batchesOfChunk(this.ledger, contents)) {
      if (batch === null || batch.state === 'appended') this.#violated(`has a batch at ${end} that was not committed`);
      // A range that is uploaded again leaves out what the log start has passed.
      if (batch.base > Math.max(end, index.logStart) || batch.end <= end)
        this.#violated(`continues at ${batch.base} instead of ${end}`);
      end = batch.end;
      const { outcome } = this.#add(batch);
      const isAborted = index.aborted.some(
        ({ producerId, firstOffset, markerOffset }) =>
          producerId === batch.header.producerId && firstOffset < batch.end && batch.base < markerOffset,
      );
      if (outcome !== null && end > index.logStart && isAborted !== (outcome === 'abort'))
        this.#violated(`has an index that hides the ${outcome} of the transaction at ${batch.base}`);
    }
    if (end !== chunk.end) this.#violated(`has a chunk that ends at ${end} instead of ${chunk.end}`);
  }

  #add(batch: LedgerBatch): RecordedBatch {
    const { transactional, control, producerId } = batch.header;
    const known = this.batches.findLast((each) => each.batch.base < batch.end);
    if (known !== undefined && known.batch.end > batch.base)
      return known.batch === batch ? known : this.#violated(`has replaced its batch at ${batch.base}`);
    const endsIt = (other: LedgerBatch): boolean =>
      other.base >= batch.end && other.header.producerId === producerId && markerType(other) !== null;
    const marker = transactional && !control ? this.ledger.committed.find(endsIt) : null;
    if (marker === undefined) this.#violated(`has a batch of an open transaction at ${batch.base}`);
    const recorded = { batch, outcome: marker && markerType(marker), markerOffset: marker?.base ?? null };
    this.batches.push(recorded);
    return recorded;
  }

  #judgeMetadata(): void {
    const { logStart, tieredEnd, spanning } = this.tier;
    for (const { batch, outcome, markerOffset } of this.from(logStart)) {
      const term = tierTermAt(this.tier, batch.end - 1);
      if (term !== batch.header.term) this.#violated(`has term ${term} for a batch of term ${batch.header.term}`);
      if (markerOffset === null || markerOffset < tieredEnd) continue;
      const entry = spanning.find(({ producerId }) => producerId === batch.header.producerId);
      if (entry?.committed !== (outcome === 'commit'))
        this.#violated(`does not know the ${outcome} at ${markerOffset} of the transaction at ${batch.base}`);
    }
  }

  #violated(what: string): never {
    violated('T2', `the tier of ${this.ledger.name} ${what}`);
  }
}
