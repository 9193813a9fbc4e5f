/** Compares buried batches with what the replicas serve at their offsets, because a misplaced block may be another log's. */
import { offset, present } from '../../raft/index.ts';
import { asBuffer } from '../int64.ts';
import type { Donor } from '../log-integrity.ts';
import { CRC_AT, isOriginal } from '../segment/batch-header.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import { scanSegmentBytes } from '../segment/batch-scan.ts';
import type { FoundBatch } from '../segment/batch-scan.ts';
import type { FileWindow } from '../segment/file-window.ts';
import type { SegmentHole } from '../segment/segment.ts';
import { firstTermOf } from './donations.ts';
import type { RepairedLog } from './repaired-log.ts';

/** About how many batches on each side of a chain can vouch for its place. */
const NEIGHBOURS = 32;

export interface Comparison {
  /** A witness has one of the batches too. */
  readonly isConfirmed: boolean;
  /** None if a witness contradicts one. Unless they are confirmed, only those whose offsets no witness serves. */
  readonly usable: readonly FoundBatch[];
}

/** Groups the batches that follow each other in the file, and so have one origin. */
export function chainsOf(batches: readonly FoundBatch[]): readonly (readonly FoundBatch[])[] {
  const chains: FoundBatch[][] = [];
  let [to, end] = [-1, 0];
  for (const batch of batches) {
    if (batch.position !== to || batch.header.base < end) chains.push([]);
    chains.at(-1)?.push(batch);
    [to, end] = [batch.position + batch.header.bytes, batch.header.end];
  }
  return chains;
}

/** Reads about as many bytes from each witness as the chain has, but at least one response. */
export async function compareChain(
  log: RepairedLog['log'],
  chain: readonly FoundBatch[],
  witnesses: readonly Donor[],
): Promise<Comparison> {
  const unserved = new Set(chain);
  let isConfirmed = false;
  for (const witness of witnesses) {
    for await (const [batch, theirs] of counterparts(log, chain, witness)) {
      const { base, end, crc } = batch.header;
      unserved.delete(batch);
      if (theirs === undefined || theirs.base >= end) continue;
      if (theirs.base === base && theirs.crc === crc) isConfirmed = true;
      else if (isOriginal(theirs) && isOriginal(batch.header)) return { isConfirmed: false, usable: [] };
    }
  }
  return { isConfirmed, usable: isConfirmed ? chain : [...unserved] };
}

/** Each batch whose base offset the witness serves, with the witness's batch at or after that offset. */
async function* counterparts(
  log: RepairedLog['log'],
  chain: readonly FoundBatch[],
  witness: Donor,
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
      if (response === null || response.kind === 'absent') return;
      answeredUntil = response.end;
      served = response.kind === 'batches' ? scanSegmentBytes(asBuffer(response.bytes)).batches.toReversed() : null;
    }
    if (served === null) continue;
    while ((served.at(-1)?.header.end ?? Infinity) <= base) served.pop();
    yield [batch, served.at(-1)?.header];
  }
}

/**
 * Whether the chain lies where this log had it. The witnesses' batches are laid out from both its ends, until one meets the edge of the
 * hole, or its own CRC among the damaged bytes.
 */
export async function isInPlace(
  log: RepairedLog['log'],
  window: FileWindow,
  chain: readonly FoundBatch[],
  hole: SegmentHole,
  witnesses: readonly Donor[],
): Promise<boolean> {
  const [first, last] = [present(chain[0], 'a batch'), present(chain.at(-1), 'a batch')];
  const reach = NEIGHBOURS * (first.header.end - first.header.base);
  const hasCrc = async (position: number, { crc }: BatchHeader): Promise<boolean> => {
    const bytes = position < 0 ? '' : await window.read(position + CRC_AT, 4);
    return typeof bytes !== 'string' && bytes.readUInt32BE(0) === crc;
  };
  let [position, at] = [first.position, first.header.base];
  for (const header of (await served(log, at - reach, at, witnesses)).toReversed()) {
    if (header.end !== at) continue;
    [position, at] = [position - header.bytes, header.base];
    if ((position === hole.from && at === hole.base) || (await hasCrc(position, header))) return true;
  }
  [position, at] = [last.position + last.header.bytes, last.header.end];
  for (const header of await served(log, at, at + reach, witnesses)) {
    if (header.base !== at) continue;
    if ((position === hole.to && at === hole.end) || (await hasCrc(position, header))) return true;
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
