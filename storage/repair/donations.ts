/**
 * Both ends of a copy between replicas.
 *
 * Two logs with the same term at an offset have the same batch there (Raft thesis 3.5), unless one has compacted it.
 */
import { byteCount, offset } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import { clipEmptyBatch, isEmptyBatch, isHoleMark } from '../batch/index.ts';
import { batchesOf } from '../batches-of.ts';
import { asBuffer } from '../int64.ts';
import type { CopyRequest, CopyResponse, Donor, HeaderTrace, OffsetRange } from '../log-integrity.ts';
import { RangeDamaged } from '../log/log-failed.ts';
import type { LogFacts } from '../log/log-state.ts';
import type { BatchRun } from '../replica-log.ts';
import { readBatchHeader } from '../segment/batch-header.ts';
import { termBefore } from '../segment/batch-place.ts';
import { scanSegmentBytes } from '../segment/batch-scan.ts';
import { findTraces } from '../unlisted/header-traces.ts';
import { readFound } from './found-batches.ts';
import { RepairAbandoned } from './repaired-log.ts';
import type { RepairedLog } from './repaired-log.ts';

const COPY_BYTES = byteCount(1 << 20);

type DonatedBatches = Extract<CopyResponse, { kind: 'batches' }>;

/** A batch, or without `bytes` a range that no donor could provide. */
export interface Piece extends OffsetRange {
  readonly bytes: Buffer | null;
  /** The part of the hole's bytes where its batches were, if that is known. */
  readonly within?: { readonly from: number; readonly to: number };
}

export interface PieceSource {
  /** Records up to here may have replaced some of those that were read. */
  readonly compactedEnd: Offset;
  /** Its donors may have removed the tombstones below this offset. */
  readonly goneEnd?: Offset;
  /** Its batches are of this log, and so are compacted like the rest. */
  readonly isOwn?: boolean;
  readonly donors?: readonly Donor[];
  /** The part of `range` above the log start, ascending. Its first batch may begin as low as `floor`. */
  read(range: OffsetRange, floor?: Offset): AsyncGenerator<Piece>;
}

/** The first part of `range` that has one term. */
export function firstTermOf(facts: LogFacts, { base, end }: OffsetRange): CopyRequest {
  const next = facts.terms.find(({ start }) => start > base)?.start ?? facts.logEnd;
  return { base, end: offset(Math.min(end, next)), term: termBefore(facts, offset(base + 1)) };
}

/** Whether the donor's compaction has used records that this log has yet to receive. Its compacted ranges cannot be copied until then. */
export function isCompactedAhead(facts: LogFacts, request: CopyRequest, { compacted }: DonatedBatches): boolean {
  if (compacted.end > facts.logEnd) return true;
  return compacted.end > request.base && termBefore(facts, compacted.end) !== compacted.term;
}

/** The log as a donor to its own repair. */
export function selfDonor(target: RepairedLog): Donor {
  return (request) => donate(target, request);
}

/** `LogIntegrity.copy`. */
export async function donate(target: RepairedLog, request: CopyRequest): Promise<CopyResponse> {
  const { log, holes } = target;
  const { facts } = log;
  const { cuts } = holes;
  if (request.base < facts.logStart) return { kind: 'missing', end: offset(Math.min(request.end, facts.logStart)) };
  const range = firstTermOf(facts, request);
  if (request.base >= facts.logEnd || range.term !== request.term) return { kind: 'absent' };
  let run: BatchRun;
  try {
    run = await log.read(range.base, { end: facts.logEnd, bytesMax: COPY_BYTES, atLeastOne: true, failsAtHole: true });
  } catch (error) {
    if (!(error instanceof RangeDamaged)) throw error;
    const traces = request.crcs && (await tracesOf(log, error.hole.path, request));
    const end = offset(Math.min(range.end, error.hole.end));
    if (request.wantsFound !== true) return { kind: 'missing', end, ...(traces && { traces }) };
    return { kind: 'missing', ...(await readFound(target, { base: range.base, end }, COPY_BYTES)) };
  }
  const found = batchesOf(run).flatMap((batch) => {
    const { base, end } = readBatchHeader(asBuffer(batch), 0);
    if (base < range.end && isEmptyBatch(batch)) return clipEmptyBatch(batch, range);
    return end <= range.end ? batch : [];
  });
  const bytes = Buffer.concat(found);
  run.release();
  if (holes.cuts !== cuts || request.base < log.facts.logStart) return donate(target, request);
  // With gaps, a later batch proves that there is nothing before it.
  const seen = log.set.hasGaps ? run.positions.at(-1) : run.positions[found.length - 1];
  if (seen === undefined) return { kind: 'missing', end: range.end };
  const compacted = { end: log.compactedEnd, term: termBefore(log.facts, log.compactedEnd) };
  return { kind: 'batches', end: offset(Math.min(seen.end, range.end)), bytes, compacted, goneEnd: log.goneEnd };
}

/** For a replica whose own segment has no list. */
async function tracesOf(
  log: RepairedLog['log'],
  path: string,
  { base, crcs = [] }: CopyRequest,
): Promise<readonly HeaderTrace[]> {
  const entries = await log.set.segments.find((each) => each.path === path)?.list?.find('end', base);
  if (entries === undefined) return findTraces(log, path, crcs);
  const wanted = new Set(crcs);
  return entries.filter(({ crc }) => wanted.has(crc)).map((entry) => ({ base: entry.base, crc: entry.crc }));
}

/** Reads ranges from donors, and checks what they send. */
export class Donations implements PieceSource {
  compactedEnd: Offset = offset(0);
  goneEnd: Offset = offset(0);
  readonly donors: readonly Donor[];
  readonly #log: RepairedLog['log'];
  readonly #compactedEnds = new Map<Donor, Offset>();

  constructor({ log }: RepairedLog, donors: readonly Donor[]) {
    this.#log = log;
    this.donors = donors;
  }

  /** Each piece is from the first donor that has it. */
  async *read(range: OffsetRange, floor: Offset = range.base): AsyncGenerator<Piece> {
    const first = offset(Math.max(range.base, this.#log.facts.logStart));
    for (let at = first; at < range.end;) {
      const request = firstTermOf(this.#log.facts, { base: at, end: range.end });
      if (request.end <= at) throw new RepairAbandoned('the log was truncated');
      // The log may begin inside a batch.
      const lowest = at === first ? floor : at;
      const { pieces, end } = await this.#ask(request, lowest);
      yield* pieces;
      at = end;
    }
  }

  async #ask(request: CopyRequest, lowest: Offset): Promise<{ pieces: readonly Piece[]; end: Offset }> {
    let { end } = request;
    for (const donor of this.donors) {
      const response = await donor(request);
      if (response === null || response.kind === 'absent') continue;
      if (!(response.end > request.base && response.end <= request.end)) continue;
      const pieces = response.kind === 'batches' ? this.#checked(donor, request, lowest, response) : null;
      if (pieces !== null) return { pieces, end: response.end };
      // A batch that begins too early cannot be stored, but the next one can.
      const first = response.kind === 'batches' ? scanSegmentBytes(asBuffer(response.bytes)).batches[0]?.header : null;
      if (first != null && first.base < lowest && first.end > request.base) end = offset(Math.min(end, first.end));
      end = offset(Math.min(end, response.end));
    }
    return { pieces: [{ base: request.base, end, bytes: null }], end };
  }

  #checked(donor: Donor, request: CopyRequest, lowest: Offset, response: DonatedBatches): readonly Piece[] | null {
    const { bytes, end, compacted } = response;
    const source = asBuffer(bytes);
    const { batches, stoppedBy } = scanSegmentBytes(source);
    if (stoppedBy !== null) return null;
    const pieces: Piece[] = [];
    let [offsets, records] = [0, 0];
    for (const { header, position } of batches) {
      const isInPlace = header.base >= (pieces.at(-1)?.end ?? lowest) && header.end > request.base && header.end <= end;
      if (!isInPlace || header.term !== request.term || isHoleMark(source, position)) return null;
      const batch = source.subarray(position, position + header.bytes);
      pieces.push({ base: offset(header.base), end: offset(header.end), bytes: batch });
      offsets += header.end - header.base;
      records += header.count;
    }
    if ((this.#compactedEnds.get(donor) ?? compacted.end) !== compacted.end)
      throw new RepairAbandoned('the donor is compacting its log');
    this.#compactedEnds.set(donor, compacted.end);
    this.goneEnd = offset(Math.max(this.goneEnd, response.goneEnd ?? compacted.end));
    const span = end - Math.min(request.base, pieces[0]?.base ?? end);
    if (records === span) return pieces;
    const { facts, set } = this.#log;
    if (isCompactedAhead(facts, request, response)) return null;
    if (offsets < span && !set.hasGaps) {
      set.hasGaps = true;
      throw new RepairAbandoned('the donor has compacted its log');
    }
    this.compactedEnd = offset(Math.max(this.compactedEnd, compacted.end));
    return pieces;
  }
}
