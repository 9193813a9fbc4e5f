/**
 * Plans the gaps for records that only the store had, for `partition recover` (docs/internals/gaps.md).
 * The indexes list the aborted transactions, so an outcome is unknown only if its marker and its index are both lost.
 */
import { byteCount, offset, present } from '../../../../raft/index.ts';
import { batchesOf } from '../../../../storage/index.ts';
import { GAP_OFFSETS_MAX, gapsOf, rangeAt, tierTermAt } from '../../../cluster/metadata/index.ts';
import type { Gap, PartitionTier, TierRange } from '../../../cluster/metadata/index.ts';
import { gapBatch, GapPlanner } from '../../../partition/index.ts';
import type { LossOptions, Partition, StoreLoss } from '../../../partition/index.ts';
import { describeStoreError, isStoreError } from '../../../platform/ports/index.ts';
import { UNLINKED_ADVICE } from '../../format/index.ts';
import type { IndexedAbort } from '../../format/index.ts';
import type { TierContext, TierPart } from '../context.ts';
import { outsideGaps } from '../gaps.ts';
import type { Span } from '../gaps.ts';
import { Interrupted } from '../leadership.ts';
import type { LedPartitions } from '../led-partitions.ts';
import { chunkSearch } from '../upload/rewrite.ts';
import type { ListableSource } from './range-chunks.ts';
import { UnlinkedChunks } from './rebuild-index.ts';
import { scanStore } from './store-scan.ts';
import type { Piece } from './store-scan.ts';

const READ_BYTES = byteCount(1 << 20);
const NONE = { kind: 'none' } as const;

type Scan = (span: Span) => AsyncGenerator<Piece>;

interface Assessment {
  readonly tierId: string;
  readonly gaps: readonly Gap[] | undefined;
  readonly lost: readonly Span[];
  readonly loss: StoreLoss;
}

export class LossSearch implements TierPart {
  readonly #context: TierContext;
  readonly #uploads: Pick<LedPartitions, 'find'>;
  readonly #source: ListableSource;
  /** The last search that found a loss. */
  readonly #assessed = new WeakMap<Partition, Assessment>();

  constructor(context: TierContext, uploads: Pick<LedPartitions, 'find'>) {
    this.#context = context;
    this.#uploads = uploads;
    this.#source = { store: context.store.checks, crypto: context.host.options.ports.crypto };
    context.host.hosting.tierHooks.findLoss = (partition, options) =>
      this.#find(partition, options).catch((error: unknown) => {
        if (error instanceof UnlinkedChunks)
          return { kind: 'unlinked', reason: `${error.message}: ${UNLINKED_ADVICE}` };
        if (error instanceof Interrupted) return { kind: 'unavailable', reason: error.message };
        if (!isStoreError(error)) throw error;
        return { kind: 'unavailable', reason: describeStoreError(error) };
      });
  }

  close(): void {
    this.#context.host.hosting.tierHooks.findLoss = null;
  }

  async #find(partition: Partition, { skipsVerify = false, unlinked }: LossOptions): Promise<StoreLoss> {
    const { tier } = partition;
    if (tier === null) return NONE;
    if (tier.needsListing) return { kind: 'unavailable', reason: 'the leader has yet to list the store' };
    const topic = this.#context.host.image().topicsById.get(tier.topicId);
    const search = chunkSearch(this.#context, this.#source, tier, partition);
    const scan: Scan = (span) => scanStore(search, span, unlinked);
    const known = this.#assessed.get(partition);
    if (skipsVerify && known?.tierId !== tier.tierId) return NONE;
    if (skipsVerify && known !== undefined && known.gaps === topic?.gaps && (await this.#areLost(scan, known.lost)))
      return known.loss;
    const plan = new LossPlan(partition, tier);
    await plan.read(scan, gapsOf(topic, tier.partition));
    const loss = await plan.finish();
    this.#assessed.delete(partition);
    // The ranges after it follow, because their indexes name it.
    if (plan.unindexed !== null) this.#uploads.find(partition)?.rewrite(plan.unindexed.range, plan.unindexed.reason);
    if (plan.unindexed !== null && loss.kind === 'none')
      return { kind: 'unavailable', reason: `${plan.unindexed.reason}, but it is being uploaded again` };
    const spanning = plan.reachesDisk ? rangeAt(tier, plan.lost.at(-1)?.end ?? 0) : null;
    if (loss.kind === 'lost' && spanning !== null) {
      const led = this.#uploads.find(partition);
      led?.rewrite(spanning, loss.damage);
      if ((await led?.canRewrite(spanning)) !== false)
        return { kind: 'unavailable', reason: `${loss.damage}, but its range is being uploaded again` };
    }
    if (loss.kind === 'lost')
      this.#assessed.set(partition, { tierId: tier.tierId, gaps: topic?.gaps, lost: plan.lost, loss });
    return loss;
  }

  /** The operator may have restored an object since the preview. */
  async #areLost(scan: Scan, spans: readonly Span[]): Promise<boolean> {
    for (const span of spans) for await (const { kind } of scan(span)) if (kind === 'batches') return false;
    return true;
  }
}

/** One pass over the records below the local start. */
class LossPlan {
  /** Ascending, with neighbours joined. */
  readonly lost: Span[] = [];
  /** A lost object also holds offsets above the local start. */
  reachesDisk = false;
  /** The first range whose index is lost. */
  unindexed: { readonly range: TierRange; readonly reason: string } | null = null;
  readonly #partition: Partition;
  readonly #tier: PartitionTier;
  readonly #localStart: number;
  readonly #planner: GapPlanner;
  /** Of the indexes around each loss. */
  readonly #aborted = new Set<readonly IndexedAbort[]>();
  readonly #unknown: IndexedAbort[] = [];
  #lastIndexes: readonly (readonly IndexedAbort[])[] = [];
  #unplanned: Span | null = null;
  #reason: string | null = null;

  constructor(partition: Partition, tier: PartitionTier) {
    this.#partition = partition;
    this.#tier = tier;
    this.#localStart = Math.min(partition.localStart, tier.tieredEnd);
    this.#planner = new GapPlanner(tier.partition);
  }

  async read(scan: Scan, gaps: readonly Gap[]): Promise<void> {
    let at = this.#tier.logStart;
    for (const span of [...outsideGaps({ base: at, end: this.#localStart }, gaps), null]) {
      const accepted = gaps.filter(({ base, end }) => end > at && base < (span?.base ?? this.#localStart));
      this.#add({ kind: 'batches', batches: accepted.map((gap) => gapBatch(gap)) });
      if (span === null) break;
      for await (const piece of scan(span)) this.#add(piece);
      at = span.end;
    }
  }

  async finish(): Promise<StoreLoss> {
    if (this.#reason === null) return NONE;
    const { producers } = this.#partition;
    producers.load();
    await new Promise<void>((resolve) => producers.whenSettled(resolve));
    if (!(await this.#readLocalLog())) return { kind: 'unavailable', reason: 'the local log was trimmed meanwhile' };
    const plan = this.#planner.finish({ outcomeAt: (producerId, base) => this.#outcomeAt(producerId, base) });
    return { kind: 'lost', plan, damage: this.#reason };
  }

  #add(piece: Piece): void {
    if (piece.kind === 'index-lost') {
      this.unindexed ??= piece;
      this.#unknown.push(...piece.unknown);
    } else if (piece.kind === 'index') {
      this.#lastIndexes = [...this.#lastIndexes.slice(-1), piece.aborted];
      if (this.#unplanned !== null || this.#planner.needsMore) this.#aborted.add(piece.aborted);
    } else if (piece.kind === 'lost') {
      this.#reason ??= piece.reason;
      this.reachesDisk = piece.objectEnd > this.#localStart;
      this.#unplanned = { base: this.#unplanned?.base ?? piece.base, end: piece.end };
      for (const aborted of this.#lastIndexes) this.#aborted.add(aborted);
    } else {
      this.#planLost();
      for (const batch of piece.batches) this.#planner.addBatch(batch);
    }
  }

  /** Each gap lies within one term. */
  #planLost(): void {
    const span = this.#unplanned;
    if (span === null) return;
    this.#unplanned = null;
    this.lost.push(span);
    for (let { base } = span; base < span.end;) {
      const from = base;
      const termEnd = this.#tier.terms.find(({ start }) => start > from)?.start ?? Infinity;
      base = Math.min(span.end, termEnd, from + GAP_OFFSETS_MAX);
      this.#planner.addHole(from, base, present(tierTermAt(this.#tier, from), 'the term of a tiered record'));
    }
  }

  /** Follows the transactions that were open at a loss to their markers. False if it could not. */
  async #readLocalLog(): Promise<boolean> {
    const { log } = this.#partition.replica;
    const end = this.#partition.highWatermark;
    for (let at = this.#localStart; at < end && this.#planner.needsMore;) {
      if (at < log.logStart) return false;
      const run = await log.read(offset(at), { end, bytesMax: READ_BYTES, atLeastOne: true, failsAtHole: true });
      for (const batch of batchesOf(run)) this.#planner.addBatch(batch);
      run.release();
      if (at < log.logStart) return false;
      at = run.positions.at(-1)?.end ?? end;
    }
    return true;
  }

  #outcomeAt(producerId: number, base: number): 'open' | 'committed' | 'aborted' | null {
    if (base >= this.#localStart) return this.#partition.producers.outcomeAt(producerId, base);
    const holds = (each: IndexedAbort): boolean =>
      each.producerId === producerId && each.firstOffset <= base && base <= each.markerOffset;
    if (this.#unknown.some(holds)) return null;
    return [...this.#aborted].some((aborted) => aborted.some(holds)) ? 'aborted' : 'committed';
  }
}
