/** Writes the chunks and the index of one upload. The caller has the controller record the result. */
import { present } from '../../../../raft/index.ts';
import { LogFailed, Scheduler } from '../../../../storage/index.ts';
import { topicReplicationFactor } from '../../../cluster/metadata/index.ts';
import type { TierRange } from '../../../cluster/metadata/index.ts';
import { FeatureLevel } from '../../../platform/feature-level/index.ts';
import type { StoreCall } from '../../../platform/ports/index.ts';
import { chunkKey, digestOf, encodeIndex, indexKeys } from '../../format/index.ts';
import type { IndexedTopic, RangeIndex, TierChunk } from '../../format/index.ts';
import type { TierContext } from '../context.ts';
import { lossTermOf } from '../leader/own-history.ts';
import { Interrupted } from '../leadership.ts';
import type { Leadership } from '../leadership.ts';
import { readLocal } from '../local-log.ts';
import { Pipeline } from '../pipeline.ts';
import { putObject } from '../put.ts';
import { rangeOf } from '../recorded-range.ts';
import type { TierSizes } from '../sizes.ts';
import { SharedLane } from '../store/index.ts';
import { readGivenUp } from './given-up.ts';
import { RangeDraft } from './range-draft.ts';
import type { EarlierIndex, OpenTransaction } from './range-draft.ts';
import { findSpanning } from './spanning.ts';
import type { DecidedTransaction } from './spanning.ts';

/** An upload ends after the chunk that brings its index to so many aborted transactions. */
const ABORTED_MAX = 10_000;
/** It starts no further chunk after this time, so that the tiered end rises on a slow link too. */
const STARTING_MS = 30_000;
/** While the log grows, each attempt ends in another chunk. */
const WRITTEN_MAX = 256;

export interface UploadPlan {
  /** Where the range starts, and when it did. */
  readonly base: number;
  readonly startedAt: number;
  /** The index that it extends. */
  readonly earlier: EarlierIndex | null;
  /** The transactions that span the offset at which it continues. */
  readonly open: readonly OpenTransaction[];
  readonly knownSpanning: readonly DecidedTransaction[];
  /** It goes up to `end`, but once it has reached `dueEnd` it leaves what does not fill a chunk. */
  readonly dueEnd: number;
  readonly end: number;
  /** Null: it must reach `end`. */
  readonly bytesMax: number | null;
  /** The keys of the chunks that need not be written again. It gets those that this attempt writes. */
  readonly written?: Set<string>;
  readonly onExpiry?: StoreCall['onExpiry'];
}

export interface WrittenRange {
  readonly index: RangeIndex;
  readonly range: TierRange;
  readonly spanning: readonly DecidedTransaction[];
}

export class RangeWriter {
  readonly #context: TierContext;
  readonly #sizes: TierSizes;
  readonly #slots: SharedLane;

  constructor(context: TierContext, sizes: TierSizes) {
    this.#context = context;
    this.#sizes = sizes;
    this.#slots = new SharedLane(sizes.uploadedChunks);
  }

  async write(led: Leadership, plan: UploadPlan): Promise<WrittenRange> {
    const { host } = this.#context;
    const { clock, crypto } = host.options.ports;
    const from = plan.earlier?.end ?? plan.base;
    const draft = new RangeDraft(from, plan.earlier, plan.open);
    const added = await this.#writeChunks(led, plan, draft);
    if (plan.bytesMax === null ? draft.end < plan.end : draft.end === from)
      throw new Interrupted(`the log has no whole batch between offsets ${draft.end} and ${plan.end}`);
    const spanning = await findSpanning(led, clock, draft, plan.knownSpanning);
    const index = this.#indexOf(led, plan, draft, [...(plan.earlier?.chunks ?? []), ...added], spanning);
    const contents = encodeIndex(index);
    const digest = await digestOf(crypto, contents);
    const keys = indexKeys(led.place, { end: index.end, digest });
    await Promise.all(
      keys.map((key) => putObject(this.#context.store.uploads, { key, digest, contents }, led.signal, plan.onExpiry)),
    );
    return { index, range: rangeOf(index, digest, contents.length, host.image()), spanning };
  }

  async #writeChunks(led: Leadership, plan: UploadPlan, draft: RangeDraft): Promise<readonly TierChunk[]> {
    const pipeline = new Pipeline(this.#slots.of(led.place.tierId), led.signal);
    const chunks: TierChunk[] = [];
    const { clock } = this.#context.host.options.ports;
    const deadline = clock.now() + STARTING_MS;
    let bytes = 0;
    const prepare = async (): Promise<(() => Promise<void>) | null> => {
      const next = await this.#nextChunk(led, plan, draft, bytes === 0);
      if (next === null) return null;
      bytes += next.contents.length;
      return async () => void chunks.push(await this.#putChunk(led, plan, next));
    };
    const hasRoom = (): boolean =>
      plan.bytesMax === null ||
      bytes === 0 ||
      (bytes < plan.bytesMax && draft.aborted.length < ABORTED_MAX && clock.now() < deadline);
    for (let goesOn = true; goesOn && draft.end < plan.end && hasRoom();) goesOn = await pipeline.add(prepare);
    await pipeline.finish();
    return chunks.sort((a, b) => a.start - b.start);
  }

  async #nextChunk(led: Leadership, plan: UploadPlan, draft: RangeDraft, isFirst: boolean): Promise<ReadChunk | null> {
    const { clock } = this.#context.host.options.ports;
    const { chunkBytes } = this.#sizes;
    const start = draft.end;
    // Only a range that is written again can begin below the log start.
    const from = Math.max(start, led.tier.logStart);
    const givenUp = readGivenUp(this.#context, led, from);
    const read =
      givenUp !== null
        ? Promise.resolve(givenUp)
        : readLocal(led.partition, clock, { from, end: plan.end, bytes: chunkBytes });
    // What precedes a hole, or batches that a full disk cannot read back, is still uploaded. The next upload reports the cause.
    const run = await read.catch((error: unknown) =>
      !isFirst && error instanceof LogFailed ? null : Promise.reject(error),
    );
    if (run === null) return null;
    const { contents, end } = run;
    led.requireCurrent();
    if (contents.length === 0 || (!isFirst && contents.length < chunkBytes && start >= plan.dueEnd)) return null;
    const maxTimestamp = await Scheduler.of(clock).background.run(draft.add(contents));
    return { start, end, maxTimestamp, contents };
  }

  async #putChunk(
    led: Leadership,
    { written, onExpiry }: UploadPlan,
    { contents, ...place }: ReadChunk,
  ): Promise<TierChunk> {
    const { host, store } = this.#context;
    const digest = await digestOf(host.options.ports.crypto, contents);
    const chunk = { ...place, bytes: contents.length, digest };
    const key = chunkKey(led.place, chunk);
    if (written?.has(key) !== true) await putObject(store.uploads, { key, digest, contents }, led.signal, onExpiry);
    if ((written?.size ?? WRITTEN_MAX) < WRITTEN_MAX) written?.add(key);
    return chunk;
  }

  #indexOf(
    led: Leadership,
    { base, startedAt }: UploadPlan,
    draft: RangeDraft,
    chunks: readonly TierChunk[],
    spanning: readonly DecidedTransaction[],
  ): RangeIndex {
    led.requireCurrent();
    const { host } = this.#context;
    const { logStart, tieredEnd, ranges } = led.tier;
    const previous = ranges.findLast(({ end }) => end === base);
    // A restore takes the index with the highest term and `from` for the newest, which a range below the last one is not.
    const isLast = draft.end >= tieredEnd;
    const aborting = spanning
      .filter(({ committed }) => !committed)
      .map(({ producerId, firstOffset, markerOffset }) => ({ producerId, firstOffset, markerOffset }));
    return {
      ...led.place,
      clusterId: present(host.image().clusterId, 'the cluster id'),
      topic: this.#topicOf(led),
      logStart,
      uploaderTerm: isLast ? led.sender.leaderTerm : present(draft.terms.at(-1), 'a term of the range').term,
      ...(host.image().featureLevel >= FeatureLevel.V10 && { lossTerm: lossTermOf(host.image(), led.partition) }),
      from: isLast ? tieredEnd : base,
      createdMs: startedAt,
      uploadedMs: Math.floor(host.options.ports.clock.wallNow()),
      previous: previous === undefined ? null : { end: previous.end, digest: previous.indexDigest },
      start: base,
      end: draft.end,
      chunks,
      terms: draft.terms,
      aborted: [...draft.aborted, ...aborting.sort((a, b) => a.markerOffset - b.markerOffset)],
      spanning: spanning.map(({ markerOffset: _markerOffset, ...outcome }) => outcome),
    };
  }

  #topicOf({ partition }: Leadership): IndexedTopic {
    const topic = present(this.#context.host.image().topicsById.get(partition.id.topicId), 'a led topic');
    const { retentionMs, retentionBytes } = partition.settings.log;
    return {
      id: topic.id,
      name: topic.name,
      partitions: topic.partitions.length,
      replicationFactor: topicReplicationFactor(topic),
      retentionMs: retentionMs ?? -1,
      retentionBytes: retentionBytes ?? -1,
      configs: Object.fromEntries(topic.configs),
    };
  }
}

interface ReadChunk extends Pick<TierChunk, 'start' | 'end' | 'maxTimestamp'> {
  readonly contents: Buffer;
}
