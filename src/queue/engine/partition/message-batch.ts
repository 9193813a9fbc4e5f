/** A batch of messages as the engine reads it: decompressed once, and decoded only if a record has options or is needed. */
import { assert, present } from '../../../../raft/index.ts';
import {
  BATCH_HEADER_SIZE,
  compressedBatch,
  isUnverified,
  readBatchHeader,
  readRecord,
  readRecords,
  storedRecords,
  VarintCursor,
  walkRawRecords,
} from '../../../../storage/batch/index.ts';
import type { BatchHeader, LogRecord } from '../../../../storage/batch/index.ts';
import { finish } from '../../../../storage/index.ts';
import { HEADER_PREFIX, isForwardedBatch, needsVerdict, withoutAsserted } from '../../../message/index.ts';
import { idUseOf } from '../dedupe/index.ts';
import type { IdUse } from '../dedupe/index.ts';
import { hashOf, packBackoff, plainRun, UNDECIDED_OWNER, unorderedKey } from '../machine/index.ts';
import type { Run } from '../machine/index.ts';
import { orderKeyOf, readAttributes } from '../message/index.ts';

/** The parts of a policy that are built into the index. `PartitionState.reshape` follows their changes. */
export interface IndexShape {
  readonly keyed: boolean;
  /** With `keyed`: the keys have a concurrency limit, and no order. */
  readonly unordered?: boolean;
  readonly ttlMs: number | null;
  /** Runs have a `valueSize`. */
  readonly sized?: boolean;
}

function canMerge(run: Run, next: Run): boolean {
  return (
    run.last + 1 === next.first &&
    run.state === next.state &&
    run.key === 0 &&
    next.key === 0 &&
    run.mark === next.mark &&
    run.priority === next.priority &&
    run.expiresAt === next.expiresAt &&
    run.lockMs === next.lockMs &&
    run.attemptsMax === next.attemptsMax &&
    run.backoff === next.backoff &&
    run.valueSize === next.valueSize
  );
}

function undecided(run: Run): Run {
  run.state = 'uncommitted';
  run.owner = UNDECIDED_OWNER;
  return run;
}

function startsOption({ bytes, position }: VarintCursor): boolean {
  for (let at = 0; at < HEADER_PREFIX.length; at += 1)
    if (bytes[position + at] !== HEADER_PREFIX.charCodeAt(at)) return false;
  return true;
}

function recordPositions(cursor: VarintCursor, count: number): Uint32Array {
  const positions = new Uint32Array(count);
  for (let index = 0; index < count; index += 1) {
    positions[index] = cursor.position;
    cursor.skip(cursor.varint());
  }
  return positions;
}

const unasserted = (record: LogRecord): LogRecord => ({ ...record, headers: withoutAsserted(record.headers) });

/** Decodes the record that starts at this byte of a batch's decompressed records. */
export function recordAt(body: Uint8Array, position: number, header: BatchHeader): LogRecord {
  const record = present(readRecord(new VarintCursor(body, position, body.length), header), 'an accepted record');
  return isUnverified(header) ? unasserted(record) : record;
}

export interface FoundMessage {
  readonly record: LogRecord;
  /** The record is a view of `body`. If only a part of the batch was read, `bytes` is just its header. */
  readonly batch: Pick<MessageBatch, 'bytes' | 'header' | 'body'>;
}

/**
 * The records of an unverified batch come without the headers that only the broker may write. A batch without that mark
 * is trusted, and keeps its routing keys and deaths.
 */
export class MessageBatch {
  readonly bytes: Uint8Array;
  readonly header: BatchHeader;
  #body: Uint8Array | null = null;
  #isPlain: boolean | null = null;
  #hasHeaders = false;
  #records: readonly LogRecord[] | null = null;
  /** Where each record starts in the body. */
  #positions: Uint32Array | null = null;

  /** `bytes` must have passed the checks of a produce request. */
  constructor(bytes: Uint8Array, header: BatchHeader = readBatchHeader(bytes)) {
    this.bytes = bytes;
    this.header = header;
  }

  /** The decompressed records. */
  get body(): Uint8Array {
    if (this.header.compression === 'none') this.#body ??= this.bytes.subarray(BATCH_HEADER_SIZE);
    this.#body ??= present(finish(storedRecords(this.bytes, this.header)), 'the records of an accepted batch');
    return this.#body;
  }

  get records(): readonly LogRecord[] {
    if (this.#records !== null) return this.#records;
    const read = readRecords(this.bytes, () => this.body, Infinity, this.header);
    assert(read.kind === 'records', 'an accepted batch cannot be decoded');
    this.#records = isUnverified(this.header) ? read.records.map(unasserted) : read.records;
    return this.#records;
  }

  /** Decodes only this record, since timers and priorities take single messages from many batches. */
  record(index: number): LogRecord {
    const { body } = this;
    if (index === 0) return recordAt(body, 0, this.header);
    this.#positions ??= recordPositions(new VarintCursor(body, 0, body.length), this.header.recordCount);
    return recordAt(body, present(this.#positions[index], 'a record of the batch'), this.header);
  }

  /** Whether the records have no `flotilla-` headers and fill the batch's offsets in order. Allocates nothing per record. */
  isPlain(): boolean {
    return (this.#isPlain ??= this.#scanPlain());
  }

  mayHaveHeaders(): boolean {
    return !this.isPlain() || this.#hasHeaders;
  }

  idUse(): IdUse {
    return this.isPlain() ? 'none' : idUseOf(this);
  }

  #scanPlain(): boolean {
    const cursor = new VarintCursor(this.body, 0, this.body.length);
    for (let index = 0; index <= this.header.lastOffsetDelta; index += 1) {
      cursor.varint();
      cursor.skip(1);
      cursor.varlong();
      if (cursor.varint() !== index) return false;
      cursor.skip(Math.max(cursor.varint(), 0));
      cursor.skip(Math.max(cursor.varint(), 0));
      for (let headers = cursor.varint(); headers > 0 && !cursor.failed; headers -= 1) {
        const size = cursor.varint();
        if (startsOption(cursor)) return false;
        this.#hasHeaders = true;
        cursor.skip(size);
        cursor.skip(Math.max(cursor.varint(), 0));
      }
      if (cursor.failed) return false;
    }
    return true;
  }

  /** The messages as they enter a subscription. A `group` skips those that were redriven to another one. */
  runs(shape: IndexShape, group: string | null, ids: IdUse = 'none'): Run[] {
    const { baseOffset, lastOffsetDelta, maxTimestamp, recordCount } = this.header;
    const size = Math.ceil(this.bytes.length / Math.max(recordCount, 1));
    const appendedAt = Math.max(maxTimestamp, 0);
    const expiry = shape.ttlMs === null ? Infinity : appendedAt + shape.ttlMs;
    const newRun = (first: number, last: number, expiresAt: number): Run => {
      const run = plainRun(first, last, size);
      run.appendedAt = appendedAt;
      run.expiresAt = expiresAt > Number.MAX_SAFE_INTEGER ? 0 : Math.max(Math.ceil(expiresAt), 1);
      run.location = baseOffset;
      return run;
    };
    if (!shape.keyed && shape.sized !== true && this.isPlain())
      return [newRun(baseOffset, baseOffset + lastOffsetDelta, expiry)];
    if (!shape.keyed && shape.sized !== true && ids === 'only')
      return [undecided(newRun(baseOffset, baseOffset + lastOffsetDelta, expiry))];
    const runs: Run[] = [];
    for (const record of this.records) {
      const { dueAt, priority, expiresAt, lockMs, attemptsMax, backoff, onlyGroup } = readAttributes(
        record.headers,
        appendedAt,
      );
      if (group !== null && onlyGroup !== null && onlyGroup !== group && isForwardedBatch(this.header)) continue;
      const run = newRun(record.offset, record.offset, Math.min(expiresAt ?? Infinity, expiry));
      const key = shape.keyed ? orderKeyOf(record) : null;
      if (key !== null) run.key = shape.unordered === true ? unorderedKey(hashOf(key)) : hashOf(key);
      run.priority = priority;
      if (shape.sized === true) run.valueSize = record.value?.length ?? 0;
      run.lockMs = Math.ceil(lockMs ?? 0);
      run.attemptsMax = attemptsMax ?? 0;
      run.backoff = backoff === null ? 0 : packBackoff(backoff);
      if (dueAt !== null && dueAt > appendedAt) {
        run.state = 'delayed';
        run.mark = Math.ceil(dueAt);
      }
      if (ids !== 'none' && record.headers.some(needsVerdict)) undecided(run);
      const previous = runs.at(-1);
      if (previous !== undefined && canMerge(previous, run)) previous.last = run.last;
      else runs.push(run);
    }
    return runs;
  }

  /** A batch with only these records, at their offsets. */
  keeping(offsets: ReadonlySet<number>): Uint8Array {
    const { body, header } = this;
    if (offsets.size === header.recordCount) return this.bytes;
    const kept: Uint8Array[] = [];
    finish(
      walkRawRecords(body, header.recordCount, ({ offsetDelta, from, to }) => {
        if (offsets.has(header.baseOffset + offsetDelta)) kept.push(body.subarray(from, to));
      }),
    );
    return compressedBatch({ ...header, recordCount: kept.length }, Buffer.concat(kept));
  }
}
