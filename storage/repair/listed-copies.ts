/**
 * Finds the batches that a segment's list names in its holes. The entry proves a copy, so it may come from anywhere: from what a
 * donor serves, or from the damaged bytes of any replica, this one included. It also restores the part of a header that no
 * CRC covers.
 */
import { offset } from '../../raft/index.ts';
import type { Offset } from '../../raft/index.ts';
import type { BatchList } from '../batch-list/batch-list.ts';
import { ListCursor, listFault } from '../batch-list/list-cursor.ts';
import type { ListEntry } from '../batch-list/list-entries.ts';
import { BATCH_LENGTH_END, BATCH_MAGIC } from '../batch/index.ts';
import { asBuffer, writeInt64 } from '../int64.ts';
import type { Donor, OffsetRange } from '../log-integrity.ts';
import { checksum, CRC_AT, UNCOVERED_BYTES } from '../segment/batch-header.ts';
import type { BatchHeader } from '../segment/batch-header.ts';
import { misnamed } from '../segment/batch-place.ts';
import { scanSegmentBytes } from '../segment/batch-scan.ts';
import { FileWindow } from '../segment/file-window.ts';
import { firstTermOf, selfDonor } from './donations.ts';
import type { Piece, PieceSource } from './donations.ts';
import { RepairAbandoned } from './repaired-log.ts';
import type { RepairedLog } from './repaired-log.ts';

/** One per attempt. After a truncation, `read` rejects with {@link RepairAbandoned}. */
export class ListedCopies implements PieceSource {
  readonly compactedEnd: Offset = offset(0);
  readonly isOwn = true;
  readonly #log: RepairedLog['log'];
  readonly #path: string;
  readonly #list: BatchList;
  readonly #requireUncut: () => void;
  readonly #sources: readonly Donor[];

  constructor(target: RepairedLog, path: string, list: BatchList, donors: readonly Donor[]) {
    this.#log = target.log;
    this.#path = path;
    this.#list = list;
    const { cuts } = target.holes;
    this.#requireUncut = () => {
      if (target.holes.cuts !== cuts) throw new RepairAbandoned('the log was truncated');
    };
    const searches = [selfDonor(target), ...donors].map(
      (donor): Donor =>
        (request) =>
          donor({ ...request, wantsFound: true }),
    );
    this.#sources = [...donors, ...searches];
  }

  /** Each piece has the bytes of its entries as `within`. A missing one includes the gaps around it. */
  async *read(range: OffsetRange): AsyncGenerator<Required<Piece>> {
    const window = await FileWindow.open(this.#log.set.ports, this.#path);
    try {
      yield* this.#pieces(range, window);
    } finally {
      await window.close();
    }
  }

  async *#pieces(range: OffsetRange, window: FileWindow): AsyncGenerator<Required<Piece>> {
    const finders = this.#sources.map((source) => this.#finder(source, range.end));
    finders.push((entry) => withListedHeader(window, entry));
    const cursor = new ListCursor(this.#list);
    let base = offset(Math.max(range.base, this.#log.facts.logStart));
    let missing = null as Required<Piece>['within'] | null;
    for (let entry = await cursor.seek(base); entry && entry.base < range.end; entry = await cursor.at(entry.to)) {
      let bytes: Buffer | null = null;
      for (const find of entry.term < 0 ? [] : finders) bytes ??= await find(entry);
      this.#requireUncut();
      if (bytes === null) {
        missing = { from: missing?.from ?? entry.previous.to, to: entry.to };
        continue;
      }
      if (missing !== null) yield { base, end: offset(entry.base), bytes: null, within: missing };
      [base, missing] = [offset(entry.end), null];
      yield { base: offset(entry.base), end: base, bytes, within: { from: entry.previous.to, to: entry.to } };
    }
    this.#requireUncut();
    if (missing !== null && base < range.end) yield { base, end: range.end, bytes: null, within: missing };
  }

  /** For ascending entries. One response serves many. */
  #finder(source: Donor, end: Offset): (entry: ListEntry) => Promise<Buffer | null> {
    let answeredEnd = 0;
    const offered = new Map<string, { readonly header: BatchHeader; readonly bytes: Buffer }>();
    return async (entry) => {
      while (answeredEnd < entry.end) {
        const { facts } = this.#log;
        const request = firstTermOf(facts, { base: offset(Math.max(entry.base, answeredEnd, facts.logStart)), end });
        if (request.end <= request.base) return null;
        const response = await source(request);
        const answer =
          response === null || response.kind === 'absent' || response.end <= request.base ? null : response;
        answeredEnd = answer?.end ?? request.end;
        const bytes = asBuffer(answer?.bytes ?? new Uint8Array(0));
        offered.clear();
        for (const { header, position } of scanSegmentBytes(bytes).batches)
          offered.set(`${header.base} ${header.crc}`, {
            header,
            bytes: bytes.subarray(position, position + header.bytes),
          });
      }
      const copy = offered.get(`${entry.base} ${entry.crc}`);
      return copy && (listFault(entry, copy.header) ?? misnamed(copy.header, this.#log.facts)) === null
        ? copy.bytes
        : null;
    };
  }
}

/** The batch in its own place, if all that its CRC covers is intact. */
async function withListedHeader(
  window: FileWindow,
  { previous, base, bytes, term, crc }: ListEntry,
): Promise<Buffer | null> {
  const covered = await window.read(previous.to + UNCOVERED_BYTES, bytes - UNCOVERED_BYTES);
  if (typeof covered === 'string' || checksum(covered) !== crc) return null;
  const head = Buffer.alloc(UNCOVERED_BYTES);
  writeInt64(head, base, 0);
  head.writeInt32BE(bytes - BATCH_LENGTH_END, 8);
  head.writeInt32BE(term, BATCH_LENGTH_END);
  head.writeInt8(BATCH_MAGIC, CRC_AT - 1);
  head.writeUInt32BE(crc, CRC_AT);
  return Buffer.concat([head, covered]);
}
