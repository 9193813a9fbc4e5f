/** The uploads of one leadership, one at a time: chunks, then the index, then the controller's record. */
import { rangeAt } from '../../../cluster/metadata/index.ts';
import type { TierRange } from '../../../cluster/metadata/index.ts';
import { longNow } from '../../../platform/ports/index.ts';
import type { ObjectExpiry } from '../../../platform/ports/index.ts';
import { loadIndex } from '../../format/index.ts';
import type { RangeIndex } from '../../format/index.ts';
import { failedAgain, FAILURES_REPORTED } from '../failure.ts';
import type { Failed } from '../failure.ts';
import { reasonOf } from '../leadership.ts';
import type { Leadership } from '../leadership.ts';
import { rangeLimits } from '../trim/retention.ts';
import { indexNameOf, planRelink, planRewrite, sourceOf } from './rewrite.ts';
import type { DecidedTransaction } from './spanning.ts';
import { UploadTiming } from './upload-timing.ts';
import type { DueUpload } from './upload-timing.ts';
import type { Uploads } from './uploads.ts';

/** Each upload writes its range's whole index again. */
const EXTENDED_INDEX_BYTES_MAX = 256 << 10;

/** `since`: when the upload became due, or the last one was recorded. */
type Activity = { readonly kind: 'idle' } | (({ readonly kind: 'uploading' } | Failed) & { readonly since: number });

/** A range to write again. One to `relink` is not lost itself, but its index names one that was replaced. */
interface Rewrite {
  readonly kind: 'lost' | 'relink';
  readonly range: TierRange;
  readonly reason: string;
}

/** A range that could not be written again. The operator may restore its object or give up its records, so that is retried. */
interface Damage {
  readonly kind: 'damaged';
  readonly range: TierRange;
  readonly reason: string;
  readonly retryAt: number;
}

const NONE = { kind: 'none' } as const;

export interface UploadListener {
  readonly onProgress: () => void;
  readonly onExpiry: (expiry: ObjectExpiry) => void;
}

export class Uploader {
  readonly #led: Leadership;
  readonly #uploads: Uploads;
  readonly #timing: UploadTiming;
  readonly #listener: UploadListener;
  /** The keys of the chunks that failed attempts at the next upload have written. */
  readonly #written = new Set<string>();
  /** The last range that this leader has begun. It extends no other, so that a range tells which history an index is of. */
  #begun = { base: -1, startedAt: 0 };
  #trimEnd = 0;
  #knownSpanning: readonly DecidedTransaction[] = [];
  #activity: Activity = { kind: 'idle' };
  #rewrite: Rewrite | typeof NONE = NONE;
  #damage: Damage | typeof NONE = NONE;

  constructor(led: Leadership, uploads: Uploads, inheritedEnd: number, listener: UploadListener) {
    const { context, sizes } = uploads;
    this.#led = led;
    this.#uploads = uploads;
    this.#timing = new UploadTiming(led, context.host.options.ports.clock, sizes, inheritedEnd);
    this.#listener = listener;
  }

  /** How long an upload has been due without progress. */
  get lagMs(): number {
    return this.#activity.kind === 'idle' ? 0 : Math.round(this.#now() - this.#activity.since);
  }

  /** A range may get other chunks at any moment, which no check has seen. */
  get isRewriting(): boolean {
    return this.#rewrite.kind !== 'none';
  }

  /** Starts an upload if one is due. `trimEnd` is where the disks should be trimmed to. */
  advance(trimEnd: number): void {
    const [activity, damage] = [this.#activity, this.#damage];
    this.#trimEnd = trimEnd;
    if (damage.kind === 'damaged' && !this.#isRecorded(damage.range)) this.onIntact(damage.range);
    else if (damage.kind === 'damaged' && this.#now() >= damage.retryAt) this.onLost(damage.range, damage.reason);
    const isDue = this.#timing.due(trimEnd) !== null || this.isRewriting;
    if (activity.kind === 'uploading') return;
    if (!isDue) this.#rest();
    else if (activity.kind !== 'failed' || this.#now() >= activity.retryAt) void this.#run();
  }

  /** The store has lost an object of the range that cannot be put back as it was. */
  onLost(range: TierRange, reason: string): void {
    if (this.#isRecorded(range) && !this.isRewriting) this.#rewrite = { kind: 'lost', range, reason };
  }

  onIntact(range: TierRange): void {
    if (!this.#isDamaged(range)) return;
    this.#damage = NONE;
    this.#led.clear('damage');
  }

  #isDamaged({ indexDigest }: TierRange): boolean {
    return this.#damage.kind === 'damaged' && this.#damage.range.indexDigest === indexDigest;
  }

  #rest(): void {
    this.#activity = { kind: 'idle' };
    this.#written.clear();
    this.#led.clear('upload');
  }

  async #run(): Promise<void> {
    const [led, before] = [this.#led, this.#activity];
    const since = before.kind === 'idle' ? this.#now() : before.since;
    this.#activity = { kind: 'uploading', since };
    const reason = await this.#inTurn().then(() => null, reasonOf);
    if (reason === null) {
      this.#rest();
      return this.#listener.onProgress();
    }
    const failed = failedAgain(before, this.#now());
    this.#activity = { ...failed, since };
    const message = `cannot upload from offset ${led.tier.tieredEnd}: ${reason}`;
    const next = 'the records stay on disk, and the upload is retried; remove the cause before the disks fill';
    if (failed.failures >= FAILURES_REPORTED) led.report('upload', { kind: 'upload-failed', message, next });
  }

  async #inTurn(): Promise<void> {
    const turns = this.#uploads.turns.of(this.#led.place.tierId);
    if (!(await turns.enter(this.#led.signal))) return;
    try {
      this.#led.requireCurrent();
      if (this.#rewrite.kind !== 'none') return await this.#writeAgain(this.#rewrite);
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
    if (extended === null && this.#begun.base !== tieredEnd)
      this.#begun = { base: tieredEnd, startedAt: Math.floor(this.#wallNow()) };
    const plan = {
      ...(extended ?? this.#begun),
      ...due,
      earlier,
      open,
      knownSpanning: this.#knownSpanning,
      bytesMax: 2 * sizes.uploadBytes,
      written: this.#written,
      onExpiry: this.#listener.onExpiry,
    };
    const { index, range, spanning } = await writer.write(led, plan);
    this.#uploads.cache(range, index, extended);
    const [extendsDigest, terms] = [extended?.indexDigest ?? null, termsFrom(index, tieredEnd)];
    await led.commit({ kind: 'record-upload', ...led.sender, range, extendsDigest, terms, spanning: index.spanning });
    this.#knownSpanning = spanning;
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

  async #writeAgain(task: Rewrite): Promise<void> {
    const { range: lost, reason } = task;
    const isSuccessor = task.kind === 'relink';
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
    if (!isSuccessor)
      context.host.options.ports.log.log('warn', 'range uploaded again', {
        topic: id.topic,
        partition: id.index,
        reason,
      });
    this.#endRewrite(task);
  }

  /** An earlier attempt may have replaced the range without an answer, so the metadata decides what comes next. */
  #endRewrite({ range, reason }: Rewrite): void {
    const { partition, place, tier } = this.#led;
    partition.starts.setVerified(place.tierId, Math.min(partition.starts.verifiedEnd, partition.localStart));
    const isReplaced = range.end > tier.logStart && !this.#isRecorded(range);
    const next = isReplaced ? rangeAt(tier, range.end) : null;
    this.#rewrite = next?.base === range.end ? { kind: 'relink', range: next, reason } : NONE;
  }

  #reportDamage(range: TierRange, reason: string): void {
    const { topic, index } = this.#led.partition.id;
    this.#damage = { kind: 'damaged', range, reason, retryAt: this.#now() + this.#uploads.sizes.checkMs };
    this.#led.report('damage', {
      kind: 'damaged-object',
      message: `${reason}, and the disks no longer hold all of offsets ${range.base} to ${range.end - 1}, so they are not trimmed`,
      next: `restore the object from the bucket's versions, or see \`flotilla partition recover ${topic} ${index}\``,
    });
  }

  /** Whether the next upload extends the range. */
  #isOpen(range: TierRange): boolean {
    const limits = rangeLimits(this.#led.partition);
    const bytesMax = Math.min(this.#uploads.sizes.rangeBytes, limits.bytes);
    if (range.base !== this.#begun.base || this.#isDamaged(range) || range.indexBytes >= EXTENDED_INDEX_BYTES_MAX)
      return false;
    return range.bytes < bytesMax && this.#wallNow() - range.startedAt < limits.ms;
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
