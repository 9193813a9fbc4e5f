/** Compares buried batches with what the replicas serve at their offsets, because a misplaced block may be another log's. */
import { offset, present } from '../../raft/index.ts';
import { asBuffer } from '../int64.ts';
import type { Donor, OffsetRange } from '../log-integrity.ts';
import { isOriginal } from '../segment/batch-header.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import { scanSegmentBytes } from '../segment/batch-scan.ts';
import type { FoundBatch } from '../segment/batch-scan.ts';
import type { SegmentHole } from '../segment/segment.ts';
import { firstTermOf } from './donations.ts';
import type { RepairedLog } from './repaired-log.ts';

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

/** Whether the witnesses' batches fill exactly the bytes between the chain and one edge of its hole. */
export async function isInPlace(
  log: RepairedLog['log'],
  chain: readonly FoundBatch[],
  hole: SegmentHole,
  witnesses: readonly Donor[],
): Promise<boolean> {
  const [first, last] = [present(chain[0], 'a batch'), present(chain.at(-1), 'a batch')];
  const before = await servedBytes(log, { base: hole.base, end: offset(first.header.base) }, witnesses);
  if (before === first.position - hole.from) return true;
  const after = await servedBytes(log, { base: offset(last.header.end), end: hole.end }, witnesses);
  return after === hole.to - last.position - last.header.bytes;
}

/** Null if no witness serves some part of the range. */
async function servedBytes(
  log: RepairedLog['log'],
  range: OffsetRange,
  witnesses: readonly Donor[],
): Promise<number | null> {
  let [base, bytes] = [range.base, 0];
  for (let before = -1; base < range.end && base > before;) {
    before = base;
    for (const witness of witnesses) {
      const request = firstTermOf(log.facts, { base, end: range.end });
      const response = request.base < request.end ? await witness(request) : null;
      if (response?.kind === 'batches') [base, bytes] = [response.end, bytes + response.bytes.length];
    }
  }
  return base === range.end ? bytes : null;
}
