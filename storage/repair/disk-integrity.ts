/** The `LogIntegrity` of a log on disk: which kind of repair is tried when. */
import { DiskError } from '../disk.ts';
import type {
  CopyRequest,
  CopyResponse,
  Donor,
  Hole,
  ListingPace,
  LogIntegrity,
  OffsetRange,
  Sighting,
  UnprovenOffer,
  Verified,
} from '../log-integrity.ts';
import { failureOf, LogClosed, LogFailed } from '../log/log-failed.ts';
import { BATCH_HEADER_BYTES } from '../segment/batch-header.ts';
import { DamageError } from '../segment/damage.ts';
import { FileWindow } from '../segment/file-window.ts';
import { searchHole } from '../unlisted/next-boundary.ts';
import { rebuildIndex } from '../segment/segment-index.ts';
import type { Segment, SegmentHole } from '../segment/segment.ts';
import { SpaceRefused } from '../space-account.ts';
import { BuriedBatches } from '../unlisted/buried-batches.ts';
import { listSegments } from '../unlisted/first-list.ts';
import { fillUnlisted } from '../unlisted/unlisted-fill.ts';
import { AcceptedBatches } from '../unproven/accepted-batches.ts';
import { isForeignFile } from '../unproven/foreign-file.ts';
import { hasBatch } from '../unproven/runs.ts';
import { findUnproven } from '../unproven/unproven-batches.ts';
import type { UnprovenBatches } from '../unproven/unproven-batches.ts';
import { AttemptDonors } from './attempt-donors.ts';
import { reportBatches } from './batch-reports.ts';
import { donate, Donations } from './donations.ts';
import type { PieceSource } from './donations.ts';
import { RewritingFill } from './fill-by-rewrite.ts';
import type { Effort } from './fill-by-rewrite.ts';
import { fillInPlace } from './fill-in-place.ts';
import { hasCandidate, isUnproven } from './hole-search.ts';
import type { Candidate } from './hole-search.ts';
import { InTurn } from './in-turn.ts';
import { repairList } from './list-repair.ts';
import { ListedCopies } from './listed-copies.ts';
import type { SurveyRequest } from './log-holes.ts';
import { LogVerifier } from './log-verifier.ts';
import { RepairAbandoned } from './repaired-log.ts';
import type { RepairedLog } from './repaired-log.ts';
import { replaceRange } from './replace-range.ts';
import { surveyWhole } from './segment-rewrite.ts';
import { hasLastCopies, surveyStrayHomes } from './stray-batches.ts';

/** Attempts before the last resort. Meanwhile the other replicas narrow and fill their own holes, which usually makes it needless. */
export const ATTEMPTS_BEFORE_GUESS = 3;
/** Without a list: attempts after which no proof of a doubtful batch is expected. Until then, it holds up the rest of its segment. */
const ATTEMPTS_FOR_PROOF = 12;

/** One per log. Its changes run one at a time. */
export class DiskIntegrity implements LogIntegrity {
  readonly #target: RepairedLog;
  readonly #verifier: LogVerifier;
  readonly #changes = new InTurn();
  /** The attempts in a row that exhausted every donor, and how many damaged offsets the last one left. */
  #failures = { count: 0, offsets: 0 };
  /** An operator is accepting a loss, so the next attempt may use what no list proves. */
  #isLossNear = false;
  /** As of the last attempt. */
  readonly #unproven = new WeakMap<Segment, UnprovenBatches>();
  /** The bases of the segments whose unproven batches this attempt has decided. Only those may be rewritten with holes. */
  readonly #decided = new Set<number>();
  /** Which unproven batches this attempt has ruled out. */
  #refuted = new WeakMap<Segment, (batch: Sighting) => boolean>();
  /** The segments that this attempt leaves as they are. */
  readonly #spared = new Set<Segment>();
  /** Of a fill in place, in this attempt. */
  #refusal: SpaceRefused | null = null;

  constructor(target: RepairedLog) {
    this.#target = target;
    this.#verifier = new LogVerifier(target);
  }

  get holes(): readonly Hole[] {
    return this.#target.holes.list;
  }

  get startsInHole(): boolean {
    const { logStart } = this.#target.log.facts;
    return this.#damagedSegments().some(({ holes }) =>
      holes.some(({ base, end }) => base < logStart && logStart < end),
    );
  }

  get hasUnproven(): boolean {
    const hasRemains = ({ kind, from, to }: SegmentHole): boolean => kind === 'mark' && to - from > BATCH_HEADER_BYTES;
    const mayHave = ({ list, holes }: Segment): boolean => list !== null && (list.isDamaged || holes.some(hasRemains));
    return this.#damagedSegments().some((each) => this.#unproven.get(each)?.mayHaveLastCopy ?? mayHave(each));
  }

  get offer(): UnprovenOffer {
    const all = this.#damagedSegments().flatMap((each) => this.#unproven.get(each) ?? []);
    return { ranges: all.flatMap((each) => each.ranges), foreignFiles: all.flatMap((each) => each.foreignFiles) };
  }

  verify(range: OffsetRange, bytesMax: number): Promise<Verified> {
    return this.#guarded(() => this.#verifier.verify(range, bytesMax));
  }

  async copy(request: CopyRequest): Promise<CopyResponse> {
    const response = await this.#guarded(() =>
      (request.wantsReport === true ? reportBatches : donate)(this.#target, request),
    );
    return response.kind === 'missing' && this.hasUnproven ? { ...response, hasUnproven: true } : response;
  }

  listSegments(donors: readonly Donor[], pace: ListingPace): Promise<void> {
    return this.#guarded(() => listSegments(this.#target, donors, pace));
  }

  repair(donors: readonly Donor[]): Promise<void> {
    const reset = (): void => {
      this.#isLossNear = false;
      this.#refusal = null;
      this.#spared.clear();
    };
    return this.#changes.run(() => this.#guarded(() => this.#repair(donors).finally(reset)));
  }

  narrow(mayGuess = true): Promise<void> {
    return this.#changes.run(() => {
      this.#isLossNear ||= mayGuess;
      return this.#guarded(() => this.#narrow());
    });
  }

  salvage(mayGuess = true): Promise<void> {
    const work = async (): Promise<void> => {
      for (const { base, list } of this.#damagedSegments())
        if (list !== null) await this.#useLastCopies(base, [], mayGuess);
        else if (mayGuess) await this.#useBuried(base, []);
    };
    return this.#changes.run(() => this.#guarded(work));
  }

  replace(range: OffsetRange, batches: readonly Uint8Array[]): Promise<void> {
    return this.#changes.run(() => this.#guarded(() => replaceRange(this.#target, range, batches)));
  }

  /** Only a denied access takes the log offline. After any other error it is as usable as before. */
  async #guarded<T>(work: () => Promise<T>): Promise<T> {
    const { log, holes, onFault } = this.#target;
    try {
      await log.check();
      holes.requireUsable();
      return await work();
    } catch (error) {
      if (error instanceof DiskError && error.kind === 'denied') throw onFault(error);
      const cause = error instanceof RepairAbandoned ? new DamageError(log.set.directory, null, error.message) : error;
      const failure = failureOf(cause);
      throw failure === null || error instanceof LogClosed ? error : new LogFailed(failure, { cause: error });
    }
  }

  #damagedSegments(): readonly Segment[] {
    return this.#target.log.set.segments.filter(({ holes, removed }) => holes.length > 0 && !removed);
  }

  #damagedOffsets(): number {
    return this.holes.reduce((sum, { base, end }) => sum + end - base, 0);
  }

  /** New damage resets the count. */
  #failedAttempts(): number {
    return this.#damagedOffsets() > this.#failures.offsets ? 0 : this.#failures.count;
  }

  async #repair(given: readonly Donor[]): Promise<void> {
    const { log } = this.#target;
    this.#decided.clear();
    this.#refuted = new WeakMap();
    const asked = new AttemptDonors(this.#target, given);
    const donors = asked.all;
    // Hole marks may still be on their way to the files.
    await log.pipeline.barrier(() => undefined);
    const damaged = this.#damagedSegments();
    for (const segment of damaged) await this.#refreshList(segment, donors);
    await this.#spareStrays(damaged);
    for (const segment of this.#damagedSegments()) await this.#fillListed(segment, donors);
    const spared = [...this.#spared];
    if (spared.length > 0) await this.#recheck();
    await this.#spareStrays(spared);
    for (const segment of spared) await this.#fillListed(segment, donors);
    await this.#fillUnlisted(donors);
    await this.#recheck();
    this.#throwIfRefused();
    for (const { base } of this.#damagedSegments())
      for (const some of this.#sources(donors)) await this.#rewrite(base, new Donations(this.#target, some), 'whole');
    const failures = this.#failedAttempts();
    this.#failures.count = failures;
    const mayGuess = (): boolean => this.#isLossNear || (asked.areExhausted && failures >= ATTEMPTS_BEFORE_GUESS);
    if (asked.hasResponse) {
      await this.#narrow();
      await this.#fillUnlisted(donors);
      this.#throwIfRefused();
      for (const { base } of this.#damagedSegments()) await this.#useLastCopies(base, donors, this.#isLossNear);
      if (mayGuess()) await this.#refuteForeignFiles();
      await this.#fillPartly(donors, 'partial');
      // A donor's unproven batches may have a tombstone.
      if (log.set.hasGaps && mayGuess() && (this.#isLossNear || !asked.hasUnproven))
        await this.#fillPartly(asked.answering, 'last-resort');
    }
    this.#failures = { count: asked.areExhausted ? failures + 1 : 0, offsets: this.#damagedOffsets() };
    for (const segment of this.#damagedSegments())
      this.#unproven.set(segment, await findUnproven(this.#target, segment, given));
    for (const segment of damaged)
      if (segment.isIndexPartial && segment.holes.length === 0 && !segment.removed && log.unusable() === null)
        await rebuildIndex(log.set.ports, segment, log.set.shape.indexIntervalBytes);
  }

  async #refreshList(segment: Segment, donors: readonly Donor[]): Promise<void> {
    const { list } = segment;
    if (list === null) return segment.checksums.dropCache();
    list.retry();
    if (list.isDamaged && (await repairList(this.#target, segment, list, donors))) await this.#recheck();
  }

  async #fillListed(segment: Segment, donors: readonly Donor[]): Promise<void> {
    if (segment.list === null || segment.isDoubted || this.#spared.has(segment)) return;
    if (await hasLastCopies(this.#target, segment)) return;
    const { log } = this.#target;
    // It could be overwritten before it is copied. In a compacted log, so could an earlier version in a restored file.
    const isDisplaced = ({ batch, entry }: Candidate): boolean =>
      entry.term >= 0 &&
      batch.end === entry.end &&
      batch.to !== entry.to &&
      (batch.crc === entry.crc || log.set.hasGaps);
    if (await hasCandidate(this.#target, segment, isDisplaced)) return;
    await this.#tryInPlace(
      fillInPlace(this.#target, segment, new ListedCopies(this.#target, segment.path, segment.list, donors)),
    );
  }

  /** A lack of space does not hold up the other segments, whose holes may need none. */
  async #tryInPlace(fill: Promise<void>): Promise<void> {
    try {
      await unlessAbandoned(fill);
    } catch (error) {
      if (!(error instanceof SpaceRefused)) throw error;
      this.#refusal = error;
    }
  }

  #throwIfRefused(): void {
    if (this.#refusal !== null) throw this.#refusal;
  }

  /** Gives the replicas some attempts to take a misplaced copy of a missing batch. Then a rewrite quarantines it. */
  async #spareStrays(damaged: readonly Segment[]): Promise<void> {
    this.#spared.clear();
    for (const segment of damaged.filter(({ list }) => list !== null)) {
      // No scrub reads below the log start.
      if (this.#failedAttempts() === ATTEMPTS_BEFORE_GUESS - 1 && segment.base < this.#target.log.facts.logStart)
        await unlessAbandoned(surveyWhole(this.#target, segment));
      const lacking = await surveyStrayHomes(this.#target, segment);
      const mayWait = !this.#isLossNear && this.#failedAttempts() < ATTEMPTS_BEFORE_GUESS;
      if (mayWait && lacking.some((home) => !this.#spared.has(home))) this.#spared.add(segment);
    }
  }

  /** Rewrites a listed segment with the batches that could not be written in place, and for an operator with the unproven ones. */
  async #useLastCopies(base: number, donors: readonly Donor[], isAccepted: boolean): Promise<void> {
    const target = this.#target;
    const segment = this.#damagedSegments().find((each) => each.base === base);
    if (segment?.list == null || this.#spared.has(segment)) return;
    const { holes, list, path } = segment;
    const listed = new ListedCopies(target, path, list, donors);
    const fill = (source: PieceSource, isFinal: boolean): Promise<boolean> =>
      unlessAbandoned(
        new RewritingFill(target, segment, source, 'partial').run(holes, () => isFinal, this.#refuted.get(segment)),
      );
    if (isAccepted) this.#decided.add(base);
    if (!isAccepted || !(await hasCandidate(target, segment, isUnproven))) return void (await fill(listed, isAccepted));
    const unproven = await findUnproven(target, segment, donors);
    // Only then does the quarantine get a copy of them.
    if (list.isDamaged) this.#refuted.set(segment, (batch) => !hasBatch(unproven.runs, batch));
    const isRewritten = await fill(new AcceptedBatches(target, path, listed, unproven), true);
    const offsets = unproven.ranges.map((range) => `${range.base}-${range.end - 1}`).join();
    if (isRewritten && offsets !== '')
      target.environment.warn('an operator has restored batches that no batch list proves', { path, offsets });
  }

  /** Another log's file does not hold up the copies of its segment's batches. The rewrite quarantines it. */
  async #refuteForeignFiles(): Promise<void> {
    for (const segment of this.#damagedSegments()) {
      if (segment.list?.isDamaged !== true || !(await isForeignFile(this.#target, segment))) continue;
      this.#decided.add(segment.base);
      this.#refuted.set(segment, () => true);
    }
  }

  /** One donor after the other, so that a copy which fits the hole is preferred to one that does not. */
  async #fillUnlisted(donors: readonly Donor[]): Promise<void> {
    const { log, holes } = this.#target;
    for (let before = Infinity; this.#damagedOffsets() < before;) {
      before = this.#damagedOffsets();
      for (const donor of donors)
        for (const segment of this.#damagedSegments())
          for (const { from } of segment.holes) {
            await holes.untilSteady();
            const hole = segment.holes.find((each) => each.from === from);
            if (hole === undefined || log.set.hasGaps || segment.list !== null) continue;
            await this.#tryInPlace(fillUnlisted(this.#target, segment, hole, new Donations(this.#target, [donor])));
          }
    }
  }

  /** The sets of donors whose batches one rewrite may mix. */
  #sources(donors: readonly Donor[]): readonly (readonly Donor[])[] {
    return this.#target.log.set.hasGaps && donors.length > 0 ? donors.map((donor) => [donor]) : [donors];
  }

  async #fillPartly(donors: readonly Donor[], effort: Effort): Promise<void> {
    const target = this.#target;
    const asked = effort === 'last-resort' ? donors.map(mustAnswer) : donors;
    for (const { base } of this.#damagedSegments())
      for (const some of this.#sources(asked)) {
        const searched = await this.#useBuried(base, donors);
        if (searched === null) break;
        const others = asked.filter((donor) => !some.includes(donor));
        await this.#rewrite(base, new Donations(target, some), effort, new Donations(target, others), searched);
      }
  }

  /** Resolves to the holes whose batches it has looked for, or to null if batches remain buried in the segment. */
  async #useBuried(base: number, donors: readonly Donor[]): Promise<readonly OffsetRange[] | null> {
    const segment = this.#damagedSegments().find((each) => each.base === base);
    if (segment === undefined) return [];
    const searched = segment.holes;
    if (segment.list !== null) return searched;
    const buried = await BuriedBatches.find(this.#target, segment, donors);
    // A rewrite moves the doubtful ones away from their neighbours and from the edges of their hole.
    const isWaiting = buried.hasDoubtful && !this.#isLossNear && this.#failures.count < ATTEMPTS_FOR_PROOF;
    const isDone = await unlessAbandoned(
      new RewritingFill(this.#target, segment, buried, 'partial').run(searched, () => false),
    );
    return isDone && !isWaiting ? searched : null;
  }

  async #rewrite(
    base: number,
    source: PieceSource,
    effort: Effort,
    fallback?: PieceSource,
    searched: readonly OffsetRange[] = [],
  ): Promise<void> {
    const segment = this.#damagedSegments().find((each) => each.base === base);
    if (segment !== undefined && !this.#spared.has(segment))
      await unlessAbandoned(
        new RewritingFill(this.#target, segment, source, effort, fallback).run(
          searched,
          (each) => this.#decided.has(each.base),
          this.#refuted.get(segment),
        ),
      );
  }

  /** A read error may have passed, or an operator may have restored the file. */
  async #recheck(): Promise<void> {
    const { holes } = this.#target;
    for (const segment of this.#damagedSegments()) {
      const { version } = holes;
      for (const hole of segment.holes) await this.#resurvey(segment, hole);
      if (holes.version !== version) await holes.withoutHandle(segment, () => Promise.resolve());
    }
  }

  async #narrow(): Promise<void> {
    const { set } = this.#target.log;
    for (const segment of this.#damagedSegments().filter(({ list }) => list === null)) {
      const [first] = segment.holes;
      if (first?.kind === 'short') {
        segment.isProven = true;
        await this.#resurvey(segment, first);
      }
      for (const hole of segment.holes.filter(({ kind }) => kind === 'bytes')) {
        const window = await FileWindow.open(set.ports, segment.path);
        const found = await window.use(() => searchHole(window, hole, set.hasGaps));
        if (found !== null) await this.#resurvey(segment, hole, [found]);
      }
    }
  }

  async #resurvey(segment: Segment, hole: SegmentHole, anchors: SurveyRequest['anchors'] = []): Promise<void> {
    if (!segment.holes.some(({ from }) => from === hole.from)) return;
    const from = { position: hole.from, offset: hole.base };
    await this.#target.holes.survey(segment, {
      from,
      anchors,
      isUncached: true,
      checksCacheToo: true,
      visit: () => false,
    });
  }
}

/** A timeout does not show that the donor lacks a range. */
function mustAnswer(donor: Donor): Donor {
  return async (request) => {
    const response = await donor(request);
    if (response === null) throw new RepairAbandoned('a donor did not answer');
    return response;
  };
}

/** False: the holes remain, for the next donor or the next attempt. */
async function unlessAbandoned(step: Promise<void>): Promise<boolean> {
  try {
    await step;
    return true;
  } catch (error) {
    if (!(error instanceof RepairAbandoned)) throw error;
    return false;
  }
}
