/**
 * Finds lost entries without a peer, if just one of their headers has rotted. The hash chain is followed from both ends, so each
 * possible correction is checked in constant time. Only a result with the recorded hash is returned.
 */
import { BATCH_HEADER_BYTES, checksum, readBatchHeader, UNCOVERED_BYTES } from '../segment/batch-header.ts';
import { termBefore } from '../segment/batch-place.ts';
import type { KnownTerms } from '../segment/batch-place.ts';
import type { FileWindow } from '../segment/file-window.ts';
import { headerAt, headerLookalikes } from '../segment/header-search.ts';
import { extended, hashBefore } from './list-entries.ts';
import type { ListedBatch, ListEntry, ListKey } from './list-entries.ts';

/** Their headers are held in memory. */
const LOST_MAX = 200_000;
/** No larger batch is accepted from a client. */
const BATCH_BYTES_MAX = 32 << 20;

interface RawHeader extends ListedBatch {
  readonly rawBase: bigint;
  readonly offsets: number;
  readonly actualCrc: number;
}

/** Null unless all bytes of `lost` are readable, and one correction is enough. */
export async function correctOneHeader(
  window: FileWindow,
  key: ListKey,
  lost: ListEntry,
  terms: KnownTerms,
): Promise<readonly ListedBatch[] | null> {
  const headers = await readHeaders(window, lost);
  if (headers === null) return null;
  const withTerm = ({ base, end, bytes, term, crc }: ListedBatch): ListedBatch => ({
    base,
    end,
    bytes,
    term: end > terms.logStart ? termBefore(terms, end) : term,
    crc,
  });
  const batches = headers.map(withTerm);
  const hashes = hashesFromEnd(key, lost, batches);
  let prefix = lost.previous;
  for (const [at, header] of headers.entries()) {
    const next = batches[at + 1];
    for (const batch of correctionsOf(header, prefix.end, next?.base ?? lost.end).map(withTerm)) {
      const after = extended(key, prefix, batch);
      const isRight =
        next === undefined ? after.hash === lost.hash : extended(key, after, next).hash === hashes[at + 1];
      if (isRight) return batches.with(at, batch);
    }
    prefix = extended(key, prefix, withTerm(header));
  }
  return null;
}

/** The hash that each entry must have if its end and all later entries are right. */
function hashesFromEnd(key: ListKey, lost: ListEntry, batches: readonly ListedBatch[]): Uint32Array {
  const hashes = new Uint32Array(batches.length);
  let { hash, to } = lost;
  for (let at = batches.length - 1, batch = batches[at]; batch !== undefined; at -= 1, batch = batches[at]) {
    hashes[at] = hash;
    to -= batch.bytes;
    hash = hashBefore(key, { count: lost.previous.count + at, to, end: batches[at - 1]?.end ?? 0 }, batch, hash);
  }
  return hashes;
}

/** What the header may have said, within the offsets `[from, to)` that its neighbours leave. */
function correctionsOf(header: RawHeader, from: number, to: number): readonly ListedBatch[] {
  const { base, end, offsets, rawBase, actualCrc } = header;
  const bases = new Set([base, from, to - offsets]);
  const stepMax = from <= base && end <= to ? to - from - offsets : 2 ** 63;
  for (let step = 1; step <= stepMax; step *= 2) bases.add(Number(rawBase ^ BigInt(step)));
  const all: ListedBatch[] = [...bases].map((each) => ({ ...header, base: each, end: each + offsets }));
  if (actualCrc !== header.crc) all.push({ ...header, crc: actualCrc }, { ...header, end: to });
  return all.filter((each) => from <= each.base && each.base < each.end && each.end <= to);
}

async function readHeaders(
  window: FileWindow,
  { previous, count, to }: ListEntry,
): Promise<readonly RawHeader[] | null> {
  const wanted = count - previous.count;
  if (wanted > LOST_MAX) return null;
  const headers: RawHeader[] = [];
  for (let position = previous.to; position < to;) {
    const header = headers.length < wanted ? await readHeader(window, position, to, previous.end) : null;
    if (header === null) return null;
    headers.push(header);
    position += header.bytes;
  }
  return headers.length === wanted ? headers : null;
}

/** If neither its CRC nor the next header confirms its length, it reaches to the next header. */
async function readHeader(
  window: FileWindow,
  position: number,
  limit: number,
  floor: number,
): Promise<RawHeader | null> {
  const head = await window.read(position, BATCH_HEADER_BYTES);
  if (typeof head === 'string') return null;
  const { term, crc, bytes: stated } = readBatchHeader(head, 0);
  const rawBase = head.readBigUInt64BE(0);
  const offsets = head.readInt32BE(23) + 1;
  // A segment has fewer than 2^32 offsets, and the hash covers only their low 32 bits.
  const base = floor + Number(BigInt.asUintN(32, rawBase - BigInt(floor)));
  const end = base + offsets;
  const bytesMax = Math.min(limit - position, BATCH_BYTES_MAX);
  const withLength = async (bytes: number): Promise<RawHeader | null> => {
    const batch = bytes < BATCH_HEADER_BYTES || bytes > bytesMax ? '' : await window.read(position, bytes);
    if (typeof batch === 'string') return null;
    return { base, end, bytes, term, crc, rawBase, offsets, actualCrc: checksum(batch.subarray(UNCOVERED_BYTES)) };
  };
  const header = await withLength(stated);
  const next = position + stated;
  if (header !== null && (header.actualCrc === crc || next === limit || (await headerAt(window, next)) !== null))
    return header;
  for await (const found of headerLookalikes(window, position + BATCH_HEADER_BYTES, position + bytesMax))
    if (typeof (await window.batchAt(found, limit)) !== 'string') return withLength(found - position);
  return withLength(bytesMax);
}
