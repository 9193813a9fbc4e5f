/** Finds the headers in one section of a hole's bytes. What it finds is not known to belong to the log. */
import { isHoleMark } from '../batch/index.ts';
import type { Sighting } from '../log-integrity.ts';
import { BATCH_HEADER_BYTES } from '../segment/batch-header.ts';
import { misnamed } from '../segment/batch-place.ts';
import type { KnownTerms } from '../segment/batch-place.ts';
import type { FileWindow } from '../segment/file-window.ts';
import { headerAt, headerLookalikes } from '../segment/header-search.ts';
import { reportOf } from './batch-table.ts';

/** Where a search begins or continues. */
export interface SectionStart {
  readonly from: number;
  /** No batch ends after this byte. */
  readonly limit: number;
  readonly markEdge?: number | undefined;
  /** Of the hole marks around it, innermost last. */
  readonly markEnds: readonly number[];
}

/** The headers that begin within `bytes`, in the order of the file. A batch whose term does not fit its offset counts as damaged. */
export async function searchSection(
  window: FileWindow,
  start: SectionStart,
  bytes: number,
  terms: KnownTerms,
): Promise<{ readonly found: readonly Sighting[]; readonly next: SectionStart }> {
  const { from, limit } = start;
  const until = Math.min(from + bytes, Math.min(limit, window.size) - BATCH_HEADER_BYTES + 1);
  const found: Sighting[] = [];
  const markEnds = [...start.markEnds];
  let { markEdge } = start;
  /** No header begins below it. */
  let position = from;
  for await (const lookalike of headerLookalikes(window, from, until + BATCH_HEADER_BYTES - 1)) {
    if (lookalike < position) continue;
    for (position = lookalike; position < until;) {
      const read = window.batchAt(position, limit);
      const batch = read instanceof Promise ? await read : read;
      const hasValidCrc = typeof batch !== 'string';
      const header = hasValidCrc ? batch : await headerAt(window, position);
      if (header === null) break;
      const to = position + header.bytes;
      while ((markEnds.at(-1) ?? Infinity) <= position) markEdge = markEnds.pop();
      if (isHoleMark(window.view(position, BATCH_HEADER_BYTES))) {
        markEdge = position;
        markEnds.push(Math.min(to, markEnds.at(-1) ?? to));
        break;
      }
      const hasValidTerm = misnamed(header, terms) === null;
      const hasValidLength = hasValidCrc || (await headerAt(window, to))?.base === header.end;
      // Zeros and the rest of a record can look like a header.
      if (!hasValidTerm && !hasValidLength && position !== (found.at(-1)?.to ?? from)) break;
      const isIntact = hasValidCrc && hasValidTerm;
      const { base, end, crc, isOriginal, isDistinctive, lineage } = reportOf(header);
      // Named one by one: a spread is many times slower.
      found.push({
        base,
        end,
        crc,
        bytes: header.bytes,
        isOriginal,
        isDistinctive,
        lineage,
        from: position,
        to,
        isIntact,
        markEdge,
      });
      if (!hasValidLength) break;
      position = to;
    }
    if (position >= until) break;
    position += 1;
  }
  return { found, next: { from: Math.max(position, from + bytes), limit, markEdge, markEnds } };
}
