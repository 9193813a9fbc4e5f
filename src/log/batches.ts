/**
 * Entries and notes as record batches.
 *
 * An entry is a record without a key. A note, which the group writes for itself, is a batch of one record: its key is the kind and its
 * value JSON. The producer id of a batch is its origin, by which the node that proposed it finds it in the log.
 */
import { buildBatch, readBatchHeader, readRecords, refuseCompressed } from '../../storage/batch/index.ts';
import type { LogRecord, NewRecord } from '../../storage/batch/index.ts';
import { isJsonObject, isName, isWhole, readJson } from '../../storage/index.ts';
import type { CommittedBatch } from './contract.ts';
import { damagedError } from './errors.ts';

export type Note =
  /** Stands in place of a conditional append that failed. */
  | { readonly kind: 'conflict'; readonly lastOffset: number | null }
  | { readonly kind: 'trim'; readonly before: number }
  | { readonly kind: 'attribute'; readonly name: string; readonly value: unknown };

export type Content = readonly Uint8Array[] | Note;

const NOTHING = new Uint8Array(0);

/** With `offsets`, a note takes up that many. */
export function encodeBatch(
  content: Content,
  origin: number,
  sequence: number,
  timestamp: number,
  offsets?: number,
): Buffer {
  let records: NewRecord[];
  if ('kind' in content) {
    const { kind, ...fields } = content;
    records = [{ key: Buffer.from(kind), value: Buffer.from(JSON.stringify(fields)), timestamp }];
  } else records = content.map((value) => ({ key: null, value, timestamp }));
  const producer = { id: origin, epoch: 0, baseSequence: sequence % 2 ** 31 };
  const batch = buildBatch({
    records,
    producer,
    timestampType: 'append',
    lastOffsetDelta: (offsets ?? records.length) - 1,
  });
  return Buffer.from(batch.buffer, batch.byteOffset, batch.byteLength);
}

function recordsOf(batch: Uint8Array): readonly LogRecord[] {
  const read = readRecords(batch, refuseCompressed, batch.length);
  if (read.kind === 'refused')
    throw damagedError(`the batch at offset ${readBatchHeader(batch).baseOffset}: ${read.detail}`);
  return read.records;
}

/** Of a batch with one record that is no control batch. Null: it holds an entry. */
export function decodeNote(batch: Uint8Array): Note | null {
  const [record] = recordsOf(batch);
  if (record === undefined || record.key === null) return null;
  const kind = Buffer.from(record.key).toString();
  const json = readJson(record.value ?? NOTHING);
  const { lastOffset, before, name, value } = isJsonObject(json) ? json : {};
  if (kind === 'conflict' && (lastOffset === null || isWhole(lastOffset))) return { kind, lastOffset };
  if (kind === 'trim' && isWhole(before)) return { kind, before };
  if (kind === 'attribute' && isName(name)) return { kind, name, value };
  throw damagedError(`offset ${record.offset} holds a record that this version does not know`);
}

export function decodeBatch(batch: Uint8Array): CommittedBatch {
  const { baseOffset: base, lastOffsetDelta, term, maxTimestamp: timestamp, control } = readBatchHeader(batch);
  const records = control ? [] : recordsOf(batch);
  const entries = records[0]?.key === null ? records.map(({ value }) => value ?? NOTHING) : [];
  return { base, end: base + lastOffsetDelta + 1, term, timestamp, entries };
}
