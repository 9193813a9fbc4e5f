/** Compares buried batches with what the replicas serve at their offsets, because a misplaced block may be another log's. */
import { offset, present } from '../../raft/index.ts';
import { asBuffer } from '../int64.ts';
import type { Donor, HeaderTrace } from '../log-integrity.ts';
import { CRC_AT, isDistinctive, isOriginal } from '../segment/batch-header.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import { misnamed } from '../segment/batch-place.ts';
import { scanSegmentBytes } from '../segment/batch-scan.ts';
import type { FoundBatch } from '../segment/batch-scan.ts';
import type { FileWindow } from '../segment/file-window.ts';
import type { SegmentHole } from '../segment/segment.ts';
import { firstTermOf } from '../repair/donations.ts';
import { TRACES_MAX } from './header-traces.ts';
import type { RepairedLog } from '../repair/repaired-log.ts';

/** About how many batches on each side of a chain can vouch for its place. */
export const NEIGHBOURS = 32;

export interface Comparison {
  /** A witness has one of the batches too. */
  readonly isConfirmed: boolean;
  /** Unless they are confirmed, only those whose offsets no witness serves. */
  readonly usable: readonly FoundBatch[];
}

/** Groups the batches that follow each other in the file, and so have one origin. */
export function chainsOf(batches: readonly FoundBatch[], allowsGaps: boolean): readonly (readonly FoundBatch[])[] {
  const chains: FoundBatch[][] = [];
  let [to, end] = [-1, 0];
  for (const batch of batches) {
    if (batch.position !== to || (allowsGaps ? batch.header.base < end : batch.header.base !== end)) chains.push([]);
    chains.at(-1)?.push(batch);
    [to, end] = [batch.position + batch.header.bytes, batch.header.end];
  }
  return chains;
}

/** Null if a witness contradicts a batch. Reads about as many bytes from each witness as the chain has, but at least one response. */
export async function compareChain(
  log: RepairedLog['log'],
  chain: readonly FoundBatch[],
  witnesses: readonly Donor[],
): Promise<Comparison | null> {
  const unserved = new Set(chain);
  let isConfirmed = false;
  const silent = new Set<Donor>();
  for (const witness of witnesses) {
    for await (const [batch, theirs] of counterparts(log, chain, witness, silent)) {
      const { base, end, crc } = batch.header;
      unserved.delete(batch);
      if (theirs === undefined || theirs.base >= end) continue;
      if (theirs.base === base && theirs.crc === crc) isConfirmed ||= isDistinctive(theirs);
      else if (isOriginal(theirs) && isOriginal(batch.header)) return null;
    }
  }
  const loose = log.set.hasGaps ? looseEnds(chain) : [];
  const isUsable = (batch: FoundBatch): boolean =>
    loose.includes(batch) ? unserved.has(batch) && silent.size === 0 : isConfirmed || unserved.has(batch);
  return { isConfirmed, usable: chain.filter(isUsable) };
}

/** The batches between damage and a gap. Their offsets may be damaged too, so any other copy is better. */
function looseEnds(chain: readonly FoundBatch[]): readonly FoundBatch[] {
  const [first, last] = endsOf(chain);
  return [
    ...(first.header.end === chain[1]?.header.base ? [] : [first]),
    ...(last.header.base === chain.at(-2)?.header.end ? [] : [last]),
  ];
}

/** Each batch whose base offset the witness serves, with the witness's batch at or after that offset. */
async function* counterparts(
  log: RepairedLog['log'],
  chain: readonly FoundBatch[],
  witness: Donor,
  silent: Set<Donor>,
): AsyncGenerator<readonly [FoundBatch, BatchHeader | undefined]> {
  let answeredUntil = 0;
  /** Descending. Null: the witness lacks the range. */
  let served: FoundBatch[] | null = null;
  for (const batch of chain) {
    const base = offset(batch.header.base);
    const { facts } = log;
    if (base < facts.logStart || base >= facts.logEnd) continue;
    if (base >= answeredUntil) {
      const response = await witness(firstTermOf(facts, { base, end: facts.logEnd }));
      if (response === null) silent.add(witness);
      if (response === null || response.kind === 'absent') return;
      answeredUntil = response.end;
      served = response.kind === 'batches' ? scanSegmentBytes(asBuffer(response.bytes)).batches.toReversed() : null;
    }
    if (served === null) continue;
    while ((served.at(-1)?.header.end ?? Infinity) <= base) served.pop();
    yield [batch, served.at(-1)?.header];
  }
}

/** A chain that no witness serves. */
export interface Unconfirmed {
  readonly chain: readonly FoundBatch[];
  /** The chain, and the damaged batches whose lengths and offsets continue it on both sides. */
  readonly linked: readonly FoundBatch[];
  readonly hole: SegmentHole;
}

/** Whether the chain lies where this log had it, judged by the witnesses' batches around it. */
export async function isInPlace(
  log: RepairedLog['log'],
  window: FileWindow,
  { chain, linked, hole }: Unconfirmed,
  witnesses: readonly Donor[],
): Promise<boolean> {
  const [first, last] = endsOf(chain);
  const reach = NEIGHBOURS * (first.header.end - first.header.base);
  const around = await served(log, first.header.base - reach, last.header.end + reach, witnesses);
  if (
    linked.some(
      ({ header }) =>
        isDistinctive(header) && around.some(({ base, crc }) => base === header.base && crc === header.crc),
    )
  )
    return true;
  // Across a gap, a neighbour proves the origin but not the offset.
  const allowsGap = log.set.hasGaps && !around.some(({ crc }) => crc === first.header.crc);
  if (allowsGap && (await hasNeighbour(window, chain, around))) return true;
  return (await fitsLayout(window, chain, hole, around)) || fitsLayout(window, linked, hole, around);
}

/**
 * Those of `needed` that the donors' damaged copies vouch for. A single batch has no neighbour to confirm its offset, so a donor must.
 * The first witness is this log.
 */
export async function tracedByDonors(
  log: RepairedLog['log'],
  { linked, hole }: Unconfirmed,
  needed: readonly FoundBatch[],
  witnesses: readonly Donor[],
): Promise<readonly FoundBatch[]> {
  // A donor would take its twin of a batch that does not fit this log for a damaged copy.
  const fitting = linked.filter(({ header }) => header.end <= hole.end && misnamed(header, log.facts) === null);
  // The other log may have rotted before its block was misplaced.
  if ((await compareChain(log, linked, witnesses)) === null) return [];
  const sought = [...new Set([...needed, ...fitting])].slice(0, TRACES_MAX);
  const { end } = endsOf(needed)[0].header;
  const range = firstTermOf(log.facts, { base: offset(end - 1), end: offset(end) });
  const traces: HeaderTrace[] = [];
  for (const donor of witnesses.slice(1)) {
    const response = await donor({ ...range, crcs: sought.map(({ header }) => header.crc) });
    if (response?.kind === 'missing') traces.push(...(response.traces ?? []));
  }
  const isTraced = ({ header }: FoundBatch): boolean =>
    traces.some(
      ({ crc, base }) => crc === header.crc && (base === header.base || (linked.length > 1 && isDistinctive(header))),
    );
  return sought.some((batch) => isDistinctive(batch.header) && isTraced(batch)) ? needed : needed.filter(isTraced);
}

export function endsOf(chain: readonly FoundBatch[]): readonly [FoundBatch, FoundBatch] {
  return [present(chain[0], 'a batch'), present(chain.at(-1), 'a batch')];
}

async function hasCrc(window: FileWindow, position: number, header: BatchHeader): Promise<boolean> {
  const bytes = position < 0 || !isDistinctive(header) ? '' : await window.read(position + CRC_AT, 4);
  return typeof bytes !== 'string' && bytes.readUInt32BE(0) === header.crc;
}

async function hasNeighbour(
  window: FileWindow,
  chain: readonly FoundBatch[],
  around: readonly BatchHeader[],
): Promise<boolean> {
  const [first, last] = endsOf(chain);
  for (const header of around) {
    if (header.end <= first.header.base && (await hasCrc(window, first.position - header.bytes, header))) return true;
    if (header.base >= last.header.end && (await hasCrc(window, last.position + last.header.bytes, header)))
      return true;
  }
  return false;
}

/** Lays out the batches `around` from both ends of the chain, until one meets the edge of the hole, or its own CRC. */
async function fitsLayout(
  window: FileWindow,
  chain: readonly FoundBatch[],
  hole: SegmentHole,
  around: readonly BatchHeader[],
): Promise<boolean> {
  const [first, last] = endsOf(chain);
  let [position, at] = [first.position, first.header.base];
  for (const header of around.toReversed()) {
    if (header.end !== at) continue;
    [position, at] = [position - header.bytes, header.base];
    if ((position === hole.from && at === hole.base) || (await hasCrc(window, position, header))) return true;
  }
  [position, at] = [last.position + last.header.bytes, last.header.end];
  for (const header of around) {
    if (header.base !== at) continue;
    if ((position === hole.to && at === hole.end) || (await hasCrc(window, position, header))) return true;
    [position, at] = [position + header.bytes, header.end];
  }
  return position === hole.to && at === hole.end;
}

/** The batches that any witness has between the two offsets, ascending. */
async function served(
  log: RepairedLog['log'],
  from: number,
  to: number,
  witnesses: readonly Donor[],
): Promise<readonly BatchHeader[]> {
  const headers: BatchHeader[] = [];
  for (const witness of witnesses)
    for (let base = Math.max(from, log.facts.logStart); base < Math.min(to, log.facts.logEnd);) {
      const response = await witness(firstTermOf(log.facts, { base: offset(base), end: offset(to) }));
      if (response === null || response.kind === 'absent' || response.end <= base) break;
      if (response.kind === 'batches')
        for (const { header } of scanSegmentBytes(asBuffer(response.bytes)).batches) headers.push(header);
      base = response.end;
    }
  return headers.sort((left, right) => left.base - right.base);
}
