/**
 * The entries that describe a segment as it is now. No checkpoint says so: a list may be from the other side of a truncation or a
 * compaction. It holds up to the last batch that matches it, and beyond unless the rest was rewritten.
 */
import { offset, term } from '../../raft/index.ts';
import { listFault } from '../batch-list/list-cursor.ts';
import { firstAbove } from '../batch-list/list-entries.ts';
import type { ListEntry } from '../batch-list/list-entries.ts';
import { listPath } from '../batch-list/list-file.ts';
import { stampBatch } from '../batch/index.ts';
import { checksum, isDistinctive, isOriginal, UNCOVERED_BYTES } from '../segment/batch-header.ts';
import type { FileWindow, ReadPorts } from '../segment/file-window.ts';
import { headerAt } from '../segment/header-search.ts';
import { CLEANED_SUFFIX } from '../segment/segment-name.ts';
import { readRemains } from './journal-batches.ts';
import { unlistedBatches } from './unlisted-batches.ts';
import type { FoundSegment } from './unlisted-batches.ts';
import { validEntries } from './valid-entries.ts';

export interface CurrentEntries {
  /** Ascending. Damaged entries and holes leave bytes uncovered. */
  readonly entries: readonly ListEntry[];
  /** The file and the list belong to different logs. */
  readonly isForeign: boolean;
}

/** Reads the segment's list, or the one that an unfinished compaction has left if that fits better. */
export async function currentEntries(
  ports: ReadPorts,
  directory: string,
  segment: FoundSegment,
): Promise<CurrentEntries> {
  const read = async (suffix: string): Promise<readonly [readonly ListEntry[], readonly ListEntry[]]> => {
    const all = validEntries(segment.base, await readRemains(ports, `${listPath(directory, segment.base)}${suffix}`));
    return [all, await matching(segment.file, all)];
  };
  // A compaction renames the segment and its list in two steps.
  const [named, cleaned] = [await read(''), await read(CLEANED_SUFFIX)];
  const [entries, matches] = cleaned[1].length > named[1].length ? cleaned : named;
  const last = matches.at(-1);
  if (last === undefined && (await isForeign(segment, entries))) return { entries, isForeign: true };
  const isOutdated = await isRewritten(segment, entries, last);
  return { entries: isOutdated ? entries.filter(({ to }) => to <= (last?.to ?? 0)) : entries, isForeign: false };
}

/** The file has none of the listed batches, but another one with a listed offset and term. No truncation or compaction does that. */
async function isForeign(segment: FoundSegment, entries: readonly ListEntry[]): Promise<boolean> {
  if (entries.length === 0) return false;
  const crcs = new Set(entries.map(({ crc }) => crc));
  let differs = false;
  for await (const { header } of unlistedBatches(segment, { position: 0, from: segment.base, to: Infinity })) {
    if (!isDistinctive(header)) continue;
    if (crcs.has(header.crc)) return false;
    const entry = entries[firstAbove(entries.length, (at) => entries[at]?.end ?? 0, header.base)];
    // The list may date from after a compaction that has shrunk this batch.
    const isShrunk = entry?.base === header.base && entry.end === header.end && entry.bytes < header.bytes;
    differs ||= entry?.term === header.term && entry.base <= header.base && isOriginal(header) && !isShrunk;
  }
  return differs;
}

async function matching(file: FileWindow, entries: readonly ListEntry[]): Promise<readonly ListEntry[]> {
  const matches: ListEntry[] = [];
  for (const entry of entries) {
    const header = await headerAt(file, entry.previous.to);
    if (header !== null && isDistinctive(header) && listFault(entry, header) === null) matches.push(entry);
  }
  return matches;
}

/** A truncation changes the term at an offset. A compaction moves batches or changes the file's size, which an overwrite does not. */
async function isRewritten(
  segment: FoundSegment,
  entries: readonly ListEntry[],
  match: ListEntry | undefined,
): Promise<boolean> {
  const above = (column: 'to' | 'end', value: number): ListEntry | undefined =>
    entries[firstAbove(entries.length, (at) => entries[at]?.[column] ?? 0, value)];
  const { size } = segment.file;
  const rest = { position: match?.to ?? 0, from: match?.end ?? segment.base, to: size };
  for await (const { header, position } of unlistedBatches(segment, rest)) {
    const entry = above('to', position);
    if (entry === undefined) break;
    if (
      position < entry.previous.to ||
      header.base < rest.from ||
      (position === entry.previous.to && header.crc === entry.crc)
    )
      continue;
    if (match === undefined || above('end', header.base)?.crc === header.crc) return true;
    if (header.term !== entry.term && header.term >= match.term) return true;
    if (size !== entries.at(-1)?.to && (header.base !== entry.base || header.bytes !== entry.bytes)) return true;
  }
  return false;
}

/** The entry's batch, with the fields that its CRC does not cover restored. Null: the file has other bytes there. */
export async function listedBytes(file: FileWindow, entry: ListEntry): Promise<Buffer | null> {
  const bytes = await file.salvage(entry.previous.to, entry.to);
  if (bytes.length < entry.bytes || checksum(bytes.subarray(UNCOVERED_BYTES)) !== entry.crc) return null;
  stampBatch(bytes, offset(entry.base), term(entry.term));
  bytes.writeInt32BE(entry.bytes - 12, 8);
  bytes.writeInt8(2, 16);
  bytes.writeUInt32BE(entry.crc, 17);
  return bytes;
}
