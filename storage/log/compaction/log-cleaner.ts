/**
 * One log's own part in compaction: whether it is worth it, the pass itself, and closing segments that are old.
 *
 * A pass begins with a checkpoint when something that could be cleaned is not recorded by the last one.
 */
import type { Offset } from '../../../raft/index.ts';
import { syncFault } from '../../disk.ts';
import type { Pending } from '../../disk.ts';
import { AGES_FORMAT } from '../../formats.ts';
import { InTurn } from '../../repair/in-turn.ts';
import { CompactionNeedsSpace, CompactionStopped } from '../../replica-log.ts';
import type { AbortedRange, CompactionLimits, CompactionNeed } from '../../replica-log.ts';
import type { SegmentSet } from '../../segment/segment-set.ts';
import { Scheduler } from '../../scheduler.ts';
import { compact, isCovered, needOf } from './compaction.ts';
import type { Compactable } from './compaction.ts';
import type { FileMove, FileMoves } from './file-moves.ts';
import type { GroupRecord } from '../checkpoint/group-record.ts';
import { haveExpired } from './leftovers.ts';
import type { HostedLog, LogEnvironment } from '../log-environment.ts';
import type { LogFailed } from '../log-failed.ts';
import { drawOf, isOldSegment, segmentAgeMax } from '../log-life.ts';
import type { LogPipeline } from '../write/log-pipeline.ts';
import type { LogFacts } from '../log-state.ts';

/** As much memory for keys as half of Kafka's default, and no haste. */
const UNLIMITED: CompactionLimits = { keyBytesMax: 64 * 1024 * 1024, pace: () => undefined };

/** What the cleaner sees of its log. */
export interface CleanedLog extends HostedLog {
  readonly set: SegmentSet;
  readonly pipeline: LogPipeline;
  readonly record: GroupRecord;
  readonly facts: LogFacts;
  /** Rises with every cut and move of files. */
  readonly cuts: number;
  unusable(): LogFailed | null;
}

export interface CleanerHooks {
  /** Nothing is accepted any more. */
  readonly closed: () => boolean;
  readonly store: (record: GroupRecord, move?: FileMove) => Promise<void>;
  /** Resolves if the error has become a hole. Otherwise the log goes offline, and it rejects. */
  readonly onReadError: (error: unknown) => Promise<void>;
}

/** One per log. */
export class LogCleaner {
  readonly #log: CleanedLog;
  readonly #moves: FileMoves;
  readonly #environment: Pick<LogEnvironment, 'changed' | 'checkpoint' | 'clock' | 'formatVersion' | 'space'>;
  readonly #hooks: CleanerHooks;
  /** Since the last pass began. */
  #isCut = false;
  readonly #rewrites = new InTurn();
  /** Repairs that wait for the pass to stop. */
  #waiting = 0;
  /** Rewrites run in turn, so there is at most one. */
  #fileStep: Promise<unknown> | null = null;

  constructor(
    log: CleanedLog,
    moves: FileMoves,
    environment: Pick<LogEnvironment, 'changed' | 'checkpoint' | 'clock' | 'formatVersion' | 'space'>,
    hooks: CleanerHooks,
  ) {
    this.#log = log;
    this.#moves = moves;
    this.#environment = environment;
    this.#hooks = hooks;
  }

  get #ended(): boolean {
    return this.#log.offline || this.#hooks.closed();
  }

  /** The node refuses records, and compaction has space to work in. */
  get #mustMakeRoom(): boolean {
    const { space } = this.#environment;
    return this.#log.settings.compact && space.isInReserve && space.admits('decision');
  }

  need(wallNow: number, stableEnd: Offset, expiredEnd: number): CompactionNeed | null {
    const log = this.#log;
    const { compact: isCompacted, life } = log.settings;
    if (!isCompacted || this.#ended) return null;
    const { cleaned, compactedEnd, leftovers } = log.record;
    const need = needOf(log.set, { wallNow, minLagMs: life.minLagMs, stableEnd }, cleaned, life);
    // A repair may have brought back records that an earlier pass had removed.
    if (need !== null && (need.isDue || cleaned < compactedEnd || this.#mustMakeRoom)) return { ...need, isDue: true };
    // In an earlier format, every start would cost a pass.
    if (leftovers === undefined && this.#environment.formatVersion < AGES_FORMAT) return need;
    if (cleaned === 0 || cleaned > stableEnd || !haveExpired(leftovers, wallNow, expiredEnd)) return need;
    if (log.set.segments.some(({ holes }) => holes.length > 0)) return need;
    return { dirtyBytes: 0, ratio: 0, ...need, isDue: true, end: cleaned };
  }

  /** The end of the log is cut off, or all of it. */
  noteCut(): void {
    this.#isCut = true;
  }

  async rollIfOld(wallNow: number): Promise<void> {
    const log = this.#log;
    const active = log.set.segments.at(-1);
    const ageMax = segmentAgeMax(log.settings, drawOf(log.group, log.set.segments.length));
    if (active === undefined || this.#ended) return;
    // No write can fill the active segment any more, and compaction leaves it out.
    const isInTheWay = this.#mustMakeRoom && active.bytes >= this.#environment.space.floorBytes / 16;
    if (isInTheWay || (ageMax !== null && isOldSegment(active, ageMax, wallNow))) await this.roll();
  }

  async roll(): Promise<void> {
    const log = this.#log;
    await log.pipeline.exclusively(() => log.set.close());
    this.#environment.changed(log);
  }

  /** Stops a running pass, and lets `work` replace segments instead. */
  async exclusively(work: (files: Compactable) => Promise<void>): Promise<void> {
    this.#waiting += 1;
    try {
      await this.#rewrites.run(() => work(this.#begin()));
    } finally {
      this.#waiting -= 1;
    }
  }

  /** What a rewrite is doing to a file of the directory, which the log's next opening must not meet. Never rejects. */
  get fileStep(): Promise<unknown> | null {
    return this.#fileStep;
  }

  async #whileOpen<T>(step: () => Promise<T>): Promise<T> {
    const failed = this.#log.unusable();
    if (failed !== null) throw failed;
    const result = step();
    this.#fileStep = Promise.allSettled([result]);
    try {
      return await result;
    } finally {
      this.#fileStep = null;
    }
  }

  #begin(): Compactable {
    const { set, pipeline } = this.#log;
    this.#isCut = false;
    return {
      set,
      formatVersion: this.#environment.formatVersion,
      space: this.#environment.space,
      budget: Scheduler.of(this.#environment.clock).background,
      settled: () => pipeline.barrier(() => undefined),
      terms: () => this.#log.facts,
      record: () => this.#log.record,
      store: (record, move) => this.#hooks.store(record, move),
      isCut: () => this.#isCut,
      exclusively: (action) => pipeline.exclusively(action),
      whileOpen: (step) => this.#whileOpen(step),
      whileMoving: (action) => this.#moves.during(action),
    };
  }

  async compact(
    wallNow: number,
    stableEnd: Offset,
    aborted: readonly AbortedRange[],
    given: Partial<CompactionLimits> = {},
    keepsTombstones = false,
    expiredEnd = 0,
  ): Promise<number> {
    const log = this.#log;
    const { set } = log;
    const limits = { ...UNLIMITED, ...given };
    const { deleteRetentionMs, compact: isCompacted, life } = log.settings;
    if (this.#ended || !isCompacted) return 0;
    const moment = { wallNow, minLagMs: life.minLagMs, stableEnd };
    if (!isCovered(set, log.record, moment)) await this.#environment.checkpoint();
    if (this.#waiting > 0) return 0;
    const cuts = log.cuts;
    const pace = (bytes: number): Pending =>
      this.#waiting > 0 ? Promise.reject(new CompactionStopped()) : limits.pace(bytes);
    try {
      const options = { ...moment, deleteRetentionMs, keepsTombstones, expiredEnd, aborted, ...limits, pace };
      return await this.#rewrites.run(() => compact(this.#begin(), options));
    } catch (error) {
      if (error instanceof CompactionStopped || this.#ended) return 0;
      if (error instanceof CompactionNeedsSpace) throw error;
      // Files that were cut or removed under it are no damage; the next pass sees what is really there. A disk that is full while files
      // take each other's place blocks the log until it is reopened: nobody else would try again.
      if (cuts === log.cuts) await this.#hooks.onReadError(syncFault(error));
      return 0;
    }
  }
}
