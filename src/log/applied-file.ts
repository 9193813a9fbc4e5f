/**
 * The file `applied`: how far this replica's machine has come, and a digest of the outcomes that it gave.
 *
 * Its one record is overwritten before callers hear of their results, and synced only on close. So it is exact after a killed process,
 * and may be old or torn after a power loss. The log does not depend on it: without a record, a replay is not checked.
 *
 * The record is nine f64, then a CRC u32: the version, the batch's end and term, and three pairs of command index and digest
 * sum.
 */
import { crc32c } from '../../storage/index.ts';
import type { Disk, DiskFile } from '../../storage/index.ts';
import type { LogSink } from '../platform/ports/index.ts';

/** The sum of the outcomes' digests after this many commands. Only the difference between two sums has a meaning. */
export type OutcomeSum = readonly [commands: number, sum: number];

export interface AppliedRecord {
  /** Of a committed batch. */
  readonly end: number;
  readonly term: number;
  readonly latest: OutcomeSum;
  /** Where a replay can begin: at the last durable snapshot, or at the one that was being written. */
  readonly snapshots: readonly [OutcomeSum, OutcomeSum];
}

const VERSION = 1;
const BODY_BYTES = 9 * 8;

function encode({ end, term, latest, snapshots }: AppliedRecord): Buffer {
  const bytes = Buffer.allocUnsafe(BODY_BYTES + 4);
  let at = 0;
  for (const value of [VERSION, end, term, ...latest, ...snapshots[0], ...snapshots[1]])
    at = bytes.writeDoubleBE(value, at);
  bytes.writeUInt32BE(crc32c(bytes.subarray(0, at)), at);
  return bytes;
}

function decode(bytes: Buffer): AppliedRecord | null {
  if (bytes.length !== BODY_BYTES + 4 || bytes.readUInt32BE(BODY_BYTES) !== crc32c(bytes.subarray(0, BODY_BYTES)))
    return null;
  const field = (index: number): number => bytes.readDoubleBE(8 * index);
  const sum = (index: number): OutcomeSum => [field(index), field(index + 1)];
  return field(0) === VERSION ? { end: field(1), term: field(2), latest: sum(3), snapshots: [sum(5), sum(7)] } : null;
}

export class AppliedFile {
  record: AppliedRecord | null = null;
  readonly #disk: Disk;
  readonly #path: string;
  readonly #sink: LogSink;
  #file: DiskFile | null = null;
  #writing: Promise<void> | undefined;
  #hasWarned = false;

  constructor(disk: Disk, directory: string, sink: LogSink) {
    this.#disk = disk;
    this.#path = `${directory}/applied`;
    this.#sink = sink;
  }

  async load(): Promise<void> {
    if (await this.#disk.exists(this.#path)) this.record = decode(Buffer.from(await this.#disk.readFile(this.#path)));
  }

  async open(): Promise<void> {
    await this.#disk.open(this.#path, 'create').then((file) => (this.#file = file), this.#warn);
  }

  write(record: AppliedRecord): void {
    this.record = record;
    this.#writing ??= this.#file
      ?.write([encode(record)], 0)
      ?.then(undefined, this.#warn)
      .then(() => {
        this.#writing = undefined;
        if (this.record !== null && this.record !== record) this.write(this.record);
      });
  }

  async close(): Promise<void> {
    while (this.#writing !== undefined) await this.#writing;
    const file = this.#file;
    this.#file = null;
    await file?.datasync().then(undefined, this.#warn);
    await file?.close().then(undefined, this.#warn);
  }

  readonly #warn = (error: unknown): void => {
    if (!this.#hasWarned)
      this.#sink.log('warn', 'cannot record outcomes; the next replay may be unchecked', {
        path: this.#path,
        reason: String(error),
      });
    this.#hasWarned = true;
  };
}
