/** The uploads of one leadership, one at a time: chunks, then the index, then the controller's record. */
import { rangeAt } from '../../../cluster/metadata/index.ts';
import type { TierRange } from '../../../cluster/metadata/index.ts';
import { longNow } from '../../../platform/ports/index.ts';
import { loadIndex } from '../../format/index.ts';
import type { RangeIndex } from '../../format/index.ts';
import { Attempts } from '../leadership.ts';
import type { Leadership } from '../leadership.ts';
import { indexNameOf, planRelink, planRewrite, sourceOf } from './rewrite.ts';
import type { DecidedTransaction } from './spanning.ts';
import { UploadTiming } from './upload-timing.ts';
import type { DueUpload } from './upload-timing.ts';
import type { Uploads } from './uploads.ts';

/** Each upload writes its range's whole index again. */
const EXTENDED_INDEX_BYTES_MAX = 256 << 10;
/** Total retention removes whole ranges, so one holds at most this share of it. */
const RETENTION_SHARE = 1 / 8;

interface LostRange {
  readonly range: TierRange;
  readonly reason: string;
  /** It is not lost itself, but its index names one that was replaced. */
  readonly isSuccessor?: true;
}

export class Uploader {
  readonly #led: Leadership;
  readonly #uploads: Uploads;
  readonly #timing: UploadTiming;
  readonly #attempts: Attempts;
  readonly #onProgress: () => void;
  #trimEnd = 0;
  #dueSince: number | null = null;
  #knownSpanning: readonly DecidedTransaction[] = [];
  /** To be written again. */
  #lost: LostRange | null = null;
  /** The range that could not be written again. */
  #damaged: TierRange | null = null;
  /** The operator may restore its object or give up its records, so the rewrite is tried again. */
  #retry: { readonly reason: string; readonly at: number } | null = null;

  constructor(led: Leadership, uploads: Uploads, inheritedEnd: number, onProgress: () => void) {
    const { context, sizes } = uploads;
    this.#led = led;
    this.#uploads = uploads;
    this.#timing = new UploadTiming(led, context.host.options.ports.clock, sizes, inheritedEnd);
    this.#attempts = new Attempts(context);
    this.#onProgress = onProgress;
  }

  /** How long an upload has been due without progress. */
  get lagMs(): number {
    return this.#dueSince === null ? 0 : Math.round(this.#now() - this.#dueSince);
  }

  /** A range may get other chunks at any moment, which no check has seen. */
  get isRewriting(): boolean {
    return this.#lost !== null;
  }

  /** Starts an upload if one is due. `trimEnd` is where the disks should be trimmed to. */
  advance(trimEnd: number): void {
    this.#trimEnd = trimEnd;
    if (this.#damaged !== null && !this.#isRecorded(this.#damaged)) this.onIntact(this.#damaged);
    if (this.#damaged !== null && this.#retry !== null && this.#now() >= this.#retry.at)
      this.onLost(this.#damaged, this.#retry.reason);
    const isDue = this.#timing.due(trimEnd) !== null || this.#lost !== null;
    this.#dueSince = isDue ? (this.#dueSince ?? this.#now()) : null;
    if (!isDue) this.#led.clear('upload');
    else if (this.#attempts.mayStart) void this.#run();
  }

  /** The store has lost an object of the range that cannot be put back as it was. */
  onLost(range: TierRange, reason: string): void {
    if (this.#isRecorded(range)) this.#lost ??= { range, reason };
  }

  onIntact({ indexDigest }: TierRange): void {
    if (this.#damaged?.indexDigest !== indexDigest) return;
    this.#damaged = null;
    this.#led.clear('damage');
  }

  async #run(): Promise<void> {
    const led = this.#led;
    const reason = await this.#attempts.run(() => this.#inTurn());
    if (reason === null) {
      led.clear('upload');
      return this.#onProgress();
    }
    const message = `cannot upload from offset ${led.tier.tieredEnd}: ${reason}`;
    const next = 'the records stay on disk, and the upload is retried; remove the cause before the disks fill';
    if (this.#attempts.isFailing) led.report('upload', { kind: 'upload-failed', message, next });
  }

  async #inTurn(): Promise<void> {
    const { turns } = this.#uploads;
    if (!(await turns.enter(this.#led.signal))) return;
    try {
      this.#led.requireCurrent();
      if (this.#lost !== null) return await this.#rewrite(this.#lost);
      const due = this.#timing.due(this.#trimEnd);
      if (due !== null) await this.#upload(due);
    } finally {
      turns.leave();
    }
  }

  async #upload(due: DueUpload): Promise<void> {
    const led = this.#led;
    const { writer, sizes } = this.#uploads;
    const { tieredEnd, spanning: open, ranges } = led.tier;
    const last = ranges.at(-1);
    const extended = last !== undefined && this.#isOpen(last) ? last : null;
    const earlier = extended && (await this.#indexOf(extended));
    if (extended !== null && earlier === null) return;
    const start = extended ?? { base: tieredEnd, startedAt: Math.floor(this.#wallNow()) };
    const plan = {
      ...start,
      ...due,
      earlier,
      open,
      knownSpanning: this.#knownSpanning,
      bytesMax: 2 * sizes.uploadBytes,
    };
    const { index, range, spanning } = await writer.write(led, plan);
    this.#uploads.cache(range, index, extended);
    const [extendsDigest, terms] = [extended?.indexDigest ?? null, termsFrom(index, tieredEnd)];
    await led.commit({ kind: 'record-upload', ...led.sender, range, extendsDigest, terms, spanning: index.spanning });
    [this.#knownSpanning, this.#dueSince] = [spanning, null];
    this.#timing.onUploaded();
  }

  /** Null if it is lost. The range is then written again before it is extended. */
  async #indexOf(range: TierRange): Promise<RangeIndex | null> {
    const cached = this.#uploads.cachedIndex(range);
    if (cached !== undefined) return cached;
    const loaded = await loadIndex(sourceOf(this.#uploads.context, this.#led), this.#led.place, indexNameOf(range));
    if (loaded.kind === 'loaded') return loaded.index;
    this.onLost(range, loaded.reason);
    return null;
  }

  async #rewrite(task: LostRange): Promise<void> {
    const { range: lost, reason, isSuccessor } = task;
    const led = this.#led;
    const { context, writer } = this.#uploads;
    const plan = this.#isRecorded(lost) ? await (isSuccessor ? planRelink : planRewrite)(context, led, lost) : null;
    if (plan === null) {
      this.#endRewrite(task);
      return this.#isRecorded(lost) ? this.#reportDamage(lost, reason) : undefined;
    }
    const { index, range } = await writer.write(led, plan);
    this.#uploads.cache(range, index, lost);
    const { id } = led.partition;
    await led.commit({ kind: 'replace-tier-index', ...led.sender, range, replacesDigest: lost.indexDigest });
    if (isSuccessor === undefined)
      context.host.options.ports.log.log('warn', 'range uploaded again', {
        topic: id.topic,
        partition: id.index,
        reason,
      });
    this.#endRewrite(task);
  }

  /** An earlier attempt may have replaced the range without an answer, so the metadata decides what comes next. */
  #endRewrite({ range, reason }: LostRange): void {
    const { partition, place, tier } = this.#led;
    partition.starts.setVerified(place.tierId, Math.min(partition.starts.verifiedEnd, partition.localStart));
    const isReplaced = range.end > tier.logStart && !this.#isRecorded(range);
    const next = isReplaced ? rangeAt(tier, range.end) : null;
    this.#lost = next?.base === range.end ? { range: next, reason, isSuccessor: true } : null;
  }

  #reportDamage(range: TierRange, reason: string): void {
    const { topic, index } = this.#led.partition.id;
    this.#damaged = range;
    this.#retry = { reason, at: this.#now() + this.#uploads.sizes.checkMs };
    this.#led.report('damage', {
      kind: 'damaged-object',
      message: `${reason}, and the disks no longer hold all of offsets ${range.base} to ${range.end - 1}, so they are not trimmed`,
      next: `restore the object from the bucket's versions, or see \`flotilla partition recover ${topic} ${index}\``,
    });
  }

  /** Whether the next upload extends the range. */
  #isOpen(range: TierRange): boolean {
    const { retentionMs, retentionBytes, life } = this.#led.partition.settings.log;
    const bytesMax = Math.min(this.#uploads.sizes.rangeBytes, (retentionBytes ?? Infinity) * RETENTION_SHARE);
    const ageMax = Math.min(life.segmentMs ?? Infinity, (retentionMs ?? Infinity) * RETENTION_SHARE);
    if (range.indexDigest === this.#damaged?.indexDigest || range.indexBytes >= EXTENDED_INDEX_BYTES_MAX) return false;
    return range.bytes < bytesMax && this.#wallNow() - range.startedAt < ageMax;
  }

  #isRecorded({ end, indexDigest }: TierRange): boolean {
    return this.#led.tier.ranges.findLast((range) => range.end === end)?.indexDigest === indexDigest;
  }

  #now(): number {
    return longNow(this.#uploads.context.host.options.ports.clock);
  }

  #wallNow(): number {
    return this.#uploads.context.host.options.ports.clock.wallNow();
  }
}

/** The terms of the records from `offset` on. */
function termsFrom({ terms }: RangeIndex, offset: number): RangeIndex['terms'] {
  return terms
    .filter((_, at) => (terms[at + 1]?.start ?? Infinity) > offset)
    .map(({ term, start }) => ({ term, start: Math.max(start, offset) }));
}
