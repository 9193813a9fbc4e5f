/**
 * Finds the holes in bytes that no batch list covers.
 *
 * ```
 *  |good|good|?????????|good|        a hole begins at the end of a good batch, and ends at the next good batch at a known boundary
 * ```
 */
import { offset } from '../../raft/index.ts';
import { isHoleMark } from '../batch/index.ts';
import type { Boundary } from '../segment/batch-boundaries.ts';
import { BATCH_HEADER_BYTES } from '../segment/batch-header.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import { misnamed, misplaced } from '../segment/batch-place.ts';
import { FileWindow } from '../segment/file-window.ts';
import { headerAt, headerLookalikes } from '../segment/header-search.ts';
import { loadIndex, unknownEnd } from '../segment/segment-index.ts';
import { seekBoundary } from '../segment/segment-seek.ts';
import { HOLE_MARK_REASON } from '../segment/segment.ts';
import type { Segment, SegmentHole, SegmentSummary } from '../segment/segment.ts';
import type { Survey, SurveyedLog, SurveyOptions } from '../segment/survey.ts';
import type { ChecksumCursor } from './checksum-cursor.ts';
import { doubtAbout } from './file-identity.ts';
import { nextAnchor, nextBoundary } from './next-boundary.ts';

/** How many gaps back a batch with a wrong offset is looked for. */
const GAPS_REMEMBERED = 1024;

/** See `surveySegment`. */
export async function surveyUnlisted(log: SurveyedLog, segment: Segment, options: SurveyOptions): Promise<Survey> {
  const known = segment.summary();
  const window = await FileWindow.open(log.ports, segment.path, options.isUncached);
  return window.use(async () => {
    const wasProven = segment.isProven;
    const doubt = wasProven ? null : await doubtAbout(log, segment, known, window);
    if (doubt !== null) return wholeFile(segment, known, doubt);
    segment.isProven = true;
    const start = await startOf(log, segment, options.from);
    window.readAheadUntil = start.position + (options.bytesWanted ?? Infinity);
    const walk = new Walk(log, segment, known, window, options);
    const survey = await walk.run(start);
    const isEndNew = survey.holes.at(-1)?.to === known.bytes && !segment.endsInHole;
    const mayBeReplaced = wasProven && (isEndNew || walk.hasMetForeignEntry) && options.terms !== null;
    const isForeign = mayBeReplaced && (await doubtAbout(log, segment, known, window)) === 'foreign';
    return isForeign ? wholeFile(segment, known, 'foreign') : survey;
  });
}

function wholeFile(segment: Segment, { base, end, bytes }: SegmentSummary, kind: 'foreign' | 'short'): Survey {
  segment.isProven = false;
  const reason =
    kind === 'short'
      ? `the file is truncated; expected ${bytes} bytes`
      : 'the last batch differs from the one that was written';
  return { from: 0, to: bytes, holes: [{ kind, from: 0, to: bytes, base, end, reason }] };
}

async function startOf({ ports, shape }: SurveyedLog, segment: Segment, from: number | Boundary): Promise<Boundary> {
  if (typeof from !== 'number') return from;
  if (from <= segment.base) return { position: 0, offset: segment.base };
  const hole = segment.holes.find(({ base, end }) => base <= from && from < end);
  if (hole !== undefined) return { position: hole.from, offset: hole.base };
  return seekBoundary(ports, segment, from, shape.indexIntervalBytes);
}

type OpenHole = Omit<SegmentHole, 'to' | 'end'>;

class Walk {
  readonly #log: SurveyedLog;
  readonly #segment: Segment;
  /** As the walk began: appends go on meanwhile. */
  readonly #known: SegmentSummary;
  readonly #window: FileWindow;
  readonly #options: SurveyOptions;
  /** Null during recovery, when the only entry of a retried batch may be that of its truncated first attempt. */
  readonly #checksums: ChecksumCursor | null;
  #holes: SegmentHole[] = [];
  #open: OpenHole | null = null;
  /** The batches that began after a gap, with the offset before that gap. Nothing confirms their own offsets. */
  readonly #afterGaps: (Boundary & { readonly to: number })[] = [];

  constructor(log: SurveyedLog, segment: Segment, known: SegmentSummary, window: FileWindow, options: SurveyOptions) {
    this.#log = log;
    this.#segment = segment;
    this.#known = known;
    this.#window = window;
    this.#options = options;
    this.#checksums = options.isRecovery === true ? null : segment.checksums.cursor(log.ports, known);
  }

  get hasMetForeignEntry(): boolean {
    return this.#checksums?.hasMetForeignEntry === true;
  }

  async run(start: Boundary): Promise<Survey> {
    const { bytes, end } = this.#known;
    let at = start;
    let isWanted = true;
    // Only the next batch can show that one after a gap has a wrong offset.
    let needsNext = false;
    while (at.position < bytes && (isWanted || needsNext || this.#open !== null || this.#isInKnownHole(at.position))) {
      const read = this.#window.batchAt(at.position, bytes);
      const header = read instanceof Promise ? await read : read;
      const fault = typeof header === 'string' ? null : this.#faultOf(header, at);
      const checked = typeof header === 'string' || fault !== null ? null : this.#checksumFault(header, at);
      const unlisted = checked instanceof Promise ? await checked : checked;
      if (typeof header === 'string') at = await this.#skip(at, header, null);
      else if (fault !== null) at = await this.#skip(at, fault, this.#credible(header));
      else if (unlisted !== null) at = await this.#passUnlisted(at, header, unlisted);
      else {
        const hole = this.#close(at.position, header.base);
        const to = at.position + header.bytes;
        if (header.base > at.offset && this.#afterGaps.push({ ...at, to }) > GAPS_REMEMBERED) this.#afterGaps.shift();
        needsNext = (isWanted || hole !== null) && header.base > at.offset;
        isWanted &&= this.#options.visit?.(header, at.position, hole) ?? true;
        at = { position: to, offset: offset(header.end) };
      }
    }
    this.#close(bytes, end);
    return { from: start.position, to: at.position, holes: this.#holes };
  }

  #checksumFault(header: BatchHeader, at: Boundary): ReturnType<ChecksumCursor['faultOf']> {
    const [checksums, { terms }] = [this.#checksums, this.#options];
    if (checksums === null) return null;
    return this.#open === null
      ? checksums.faultOf(header, at.offset, terms)
      : checksums.faultAfterHole(header, at.offset, terms);
  }

  /** Adds an intact batch to a hole. With gaps, nothing is known of the offset after it. */
  async #passUnlisted(at: Boundary, header: BatchHeader, reason: string): Promise<Boundary> {
    if (!this.#log.hasGaps) return this.#skip(at, reason, null);
    this.#open ??= { kind: 'bytes', from: at.position, base: at.offset, reason };
    return { position: at.position + header.bytes, offset: offset(this.#open.base + 1) };
  }

  #isInKnownHole(position: number): boolean {
    return this.#segment.holes.some(({ from, to }) => from < position && position < to);
  }

  #faultOf(header: BatchHeader, at: Boundary): string | null {
    const { terms } = this.#options;
    const known = this.#known;
    if (header.count === 0 && isHoleMark(this.#window.view(at.position, BATCH_HEADER_BYTES))) return HOLE_MARK_REASON;
    const fault = misplaced(known, header, at.offset, !this.#log.hasGaps);
    if (fault !== null || terms === null) return fault;
    const isLast = known.lastCrc !== null && at.position + header.bytes === known.bytes;
    if (isLast && header.end !== known.end) return `the last batch ends at ${header.end}, not at ${known.end}`;
    return (isLast ? unknownEnd(known, header.crc) : null) ?? misnamed(header, terms);
  }

  /** A batch whose term does not fit its offset is itself damaged, and says nothing against the one before it. */
  #credible(header: BatchHeader | string): BatchHeader | null {
    const { terms } = this.#options;
    return typeof header === 'string' || (terms !== null && misnamed(header, terms) !== null) ? null : header;
  }

  /** The first header in these bytes whose offsets and term are possible in this segment. */
  async #nextCredible(from: number, to: number): Promise<BatchHeader | null> {
    for await (const position of headerLookalikes(this.#window, from, to)) {
      const header = this.#credible((await headerAt(this.#window, position)) ?? '');
      if (header !== null && misplaced(this.#known, header, this.#known.base, false) === null) return header;
    }
    return null;
  }

  /** `intact` is the batch's header if its CRC and term match. */
  async #skip(at: Boundary, reason: string, intact: BatchHeader | null): Promise<Boundary> {
    const { ports, shape, hasGaps } = this.#log;
    const header = await headerAt(this.#window, at.position);
    const isMark = header !== null && isHoleMark(this.#window.view(at.position, BATCH_HEADER_BYTES));
    this.#open ??= { kind: 'bytes', from: at.position, base: at.offset, reason: isMark ? HOLE_MARK_REASON : reason };
    if (isMark) this.#open = { ...this.#open, kind: 'mark' };
    await loadIndex(ports, this.#segment, shape.indexIntervalBytes);
    const anchor = await nextAnchor(this.#window, this.#segment, this.#known, at.position, this.#options.anchors ?? []);
    const followsGap = !isMark && this.#afterGaps.at(-1)?.to === at.position;
    const later = followsGap ? await this.#nextCredible(at.position, anchor.position) : null;
    // Unless that header is the damaged batch's own, the batch took at least one offset.
    const expected = at.offset + Number(later?.crc !== header?.crc);
    // Offsets go back here, so the damage may be an earlier batch whose offset is too high.
    const suspect = this.#afterGaps.findLast((earlier) => {
      if (anchor.offset < at.offset) return earlier.offset < anchor.offset;
      return later !== null && earlier.to === at.position && earlier.offset < later.base && later.base < expected;
    });
    if (suspect !== undefined) this.#reopenAt(suspect, reason);
    if (suspect !== undefined && intact !== null && intact.base > suspect.offset) {
      const to = at.position + intact.bytes;
      const nextBase = to === anchor.position ? anchor.offset : (await headerAt(this.#window, to))?.base;
      const isOutvoted = nextBase !== undefined && intact.end < nextBase && nextBase < at.offset;
      if (nextBase === intact.end || isOutvoted) return { position: at.position, offset: offset(intact.base) };
    }
    const lowest = suspect?.offset ?? at.offset;
    const next = await nextBoundary(this.#window, { ...at, offset: lowest }, anchor, hasGaps);
    return { position: next.position, offset: offset(Math.max(next.offset, this.#open.base)) };
  }

  #reopenAt({ position, offset: base }: Boundary, reason: string): void {
    const touched = this.#holes.find(({ to }) => to === position);
    this.#holes = this.#holes.filter(({ to }) => to < position);
    this.#open = touched ?? { kind: 'bytes', from: position, base, reason };
    this.#afterGaps.length = 0;
  }

  #close(to: number, end: number): SegmentHole | null {
    if (this.#open === null) return null;
    // The damaged bytes held some offsets, so the batch before them has taken those.
    const before = this.#afterGaps.at(-1);
    if (end === this.#open.base && before?.to === this.#open.from && this.#options.isRecovery !== true)
      this.#reopenAt(before, this.#open.reason);
    const hole = { ...this.#open, to, end: offset(end) };
    this.#holes.push(hole);
    this.#open = null;
    return hole;
  }
}
