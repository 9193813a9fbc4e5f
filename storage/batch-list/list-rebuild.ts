/** Rebuilds a damaged list from its valid entries and the segment's headers. Only a result with the recorded hash counts. */
import { isHoleMark } from '../batch/index.ts';
import { BATCH_HEADER_BYTES } from '../segment/batch-header.ts';
import { FileWindow } from '../segment/file-window.ts';
import type { ReadPorts } from '../segment/file-window.ts';
import { headerAt } from '../segment/header-search.ts';
import type { WalkPorts } from '../segment/segment-walk.ts';
import { emptyPrefix, EntryBuffer, isValidEntry, LIST_ENTRY_BYTES, MARK_TERM, readEntry } from './list-entries.ts';
import type { ListedBatch, ListKey } from './list-entries.ts';
import type { ListFile } from './list-file.ts';

/** Lost entries that were found elsewhere, by their index. */
export type KnownEntries = ReadonlyMap<number, ListedBatch>;

/** Null: a batch has lost both its entry and its header. */
export async function rebuildList(
  ports: ReadPorts & WalkPorts,
  segmentPath: string,
  key: ListKey,
  file: ListFile,
  known: KnownEntries,
): Promise<EntryBuffer | null> {
  // An open handle may be the last copy.
  const open = ports.files.isUnlinked(segmentPath) ? ports.files.tryUse(segmentPath) : null;
  const window =
    open === null ? await FileWindow.open(ports, segmentPath) : FileWindow.over(ports, open.file, file.last.to);
  try {
    // Valid entries may date from before a truncation.
    return (await listAgain(window, key, file, known, true)) ?? (await listAgain(window, key, file, known, false));
  } finally {
    await window.close();
    open?.release();
  }
}

async function listAgain(
  window: FileWindow,
  key: ListKey,
  file: ListFile,
  known: KnownEntries,
  usesEntries: boolean,
): Promise<EntryBuffer | null> {
  const list = new EntryBuffer(key, emptyPrefix(key));
  for (let index = 0; index < file.blockCount; index += 1) {
    const { bytes } = await file.block(index);
    for (let at = 0; at < bytes.length; at += LIST_ENTRY_BYTES) {
      const entry = readEntry(key.base, list.last, bytes, at);
      const batch =
        usesEntries && isValidEntry(key, entry)
          ? entry
          : (known.get(list.last.count) ?? (await headerToList(window, list.last.to)));
      if (batch === null || batch.base < list.last.end || batch.end > file.last.end) return null;
      list.add(batch);
    }
  }
  return list.last.hash === file.last.hash ? list : null;
}

/** The entry that the header at this byte would get. Its CRC is not checked. */
export async function headerToList(window: FileWindow, position: number): Promise<ListedBatch | null> {
  const header = await headerAt(window, position);
  return header !== null && isHoleMark(window.view(position, BATCH_HEADER_BYTES))
    ? { ...header, term: MARK_TERM }
    : header;
}
