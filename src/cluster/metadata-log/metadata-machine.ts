/**
 * The state machine over the metadata log: reads what is committed, in order, and makes images of it.
 *
 * ```
 *  high watermark ─▶ read [applied, high watermark) ─▶ decode ─▶ applyRecords ─▶ image ─▶ onImage
 * ```
 *
 * One reader at a time; images come in the order of the log. An image never reaches beyond the high watermark.
 */
import { assert, byteCount, offset as toOffset, present, term as toTerm } from '../../../raft/index.ts';
import type { Offset, Voter } from '../../../raft/index.ts';
import { readRecords, refuseCompressed } from '../../../storage/batch/index.ts';
import type { BatchHeader } from '../../../storage/batch/index.ts';
import { finish, inSlices, mapRows } from '../../../storage/index.ts';
import type { BatchRun, ReplicaLog, Steps, WorkBudget } from '../../../storage/index.ts';
import { applyRecords, decodeRecord, forcesQuorum, withPosition, withVoters } from '../metadata/index.ts';
import type { MetadataImage, MetadataRecord } from '../metadata/index.ts';
import { controlOf } from '../../replication/replica/index.ts';
import type { MetadataHistory } from './metadata-history.ts';

/** Holds several changes to 10,000 partitions, which the node then follows with one image. */
const READ_BYTES = byteCount(4 << 20);
/** About 300 partitions. */
const LARGE_BYTES = 32 << 10;

interface DecodedBatch {
  readonly header: BatchHeader;
  readonly control: ReturnType<typeof controlOf>;
  readonly records: readonly MetadataRecord[];
}

interface Decoded {
  readonly bytes: Uint8Array;
  readonly batches: readonly DecodedBatch[];
}

export interface MachineOptions {
  /** Without one, large changes are decoded at once. */
  readonly budget?: WorkBudget;
  readonly log: ReplicaLog;
  readonly image: MetadataImage;
  /** Voters as of `image`. */
  readonly voters: readonly Voter[];
  readonly onImage: (image: MetadataImage) => void;
  readonly history?: MetadataHistory | undefined;
  /** After each batch of records. */
  readonly onRecords?: (before: MetadataImage, after: MetadataImage, records: readonly MetadataRecord[]) => void;
  /** A committed record cannot be understood or read: the node must stop, guessing would make it differ from the others. */
  readonly fatal: (reason: string) => never;
}

export class MetadataMachine {
  readonly #options: MachineOptions;
  #image: MetadataImage;
  #target: Offset;
  #reading = false;
  /** Raised by `replace`; a read that began before is dropped. */
  #generation = 0;
  #appliedBytes = 0;

  constructor(options: MachineOptions) {
    this.#options = options;
    this.#image = withVoters(options.image, options.voters);
    options.history?.startSpan(this.#image);
    this.#target = options.image.end;
  }

  get image(): MetadataImage {
    return this.#image;
  }
  /** Voters named by the newest applied entry. */
  get voters(): readonly Voter[] {
    return this.#image.voters;
  }
  /** Bytes of batches applied since the start or the last call of `resetAppliedBytes`. */
  get appliedBytes(): number {
    return this.#appliedBytes;
  }
  resetAppliedBytes(): void {
    this.#appliedBytes = 0;
  }

  /** All below `highWatermark` is committed; applies it, at once where the log's tail has it. */
  advance(highWatermark: Offset): void {
    if (highWatermark > this.#target) this.#target = highWatermark;
    this.#read();
  }

  /** A snapshot took the place of everything below `image.end`. */
  replace(image: MetadataImage, voters: readonly Voter[]): void {
    assert(
      image.end >= this.#image.end,
      () => `a snapshot at ${image.end} in the place of what is applied to ${this.#image.end}`,
    );
    this.#generation += 1;
    this.#reading = false;
    this.#image = withVoters(image, voters);
    this.#options.history?.startSpan(this.#image);
    this.#target = toOffset(Math.max(this.#target, image.end));
    this.#options.onImage(this.#image);
    this.#read();
  }

  #read(): void {
    while (!this.#reading && this.#image.end < this.#target) {
      const run = this.#options.log.read(this.#image.end, {
        end: this.#target,
        bytesMax: READ_BYTES,
        atLeastOne: true,
        waitsForSpace: true,
      });
      if (!(run instanceof Promise) && !this.#isLarge(run)) {
        if (!this.apply(run)) return;
        continue;
      }
      this.#reading = true;
      const generation = this.#generation;
      void Promise.resolve(run).then(
        (batches) => (generation === this.#generation ? this.#applyLater(batches, generation) : undefined),
        (error: unknown) => {
          if (generation === this.#generation) this.#options.fatal(`the metadata log cannot be read: ${String(error)}`);
        },
      );
      return;
    }
  }

  #isLarge(run: BatchRun): boolean {
    return this.#options.budget !== undefined && run.bytes >= LARGE_BYTES;
  }

  /** The records of a large change are decoded in slices. They are applied in one step, so no image shows a part of it. */
  async #applyLater(run: BatchRun, generation: number): Promise<void> {
    const { budget } = this.#options;
    const steps = this.#decode(run);
    const decoded = budget !== undefined && this.#isLarge(run) ? await inSlices(budget, steps) : finish(steps);
    if (generation !== this.#generation) return;
    this.#reading = false;
    if (this.#applyDecoded(run, decoded)) this.#read();
  }

  /** `run` continues the image. False when there was nothing to apply (the log is behind what is known to be committed). */
  apply(run: BatchRun): boolean {
    return this.#applyDecoded(run, finish(this.#decode(run)));
  }

  *#decode(run: BatchRun): Steps<Decoded> {
    const bytes = run.buffers.length === 1 ? present(run.buffers[0], 'a buffer') : Buffer.concat(run.buffers);
    const batches: DecodedBatch[] = [];
    let at = 0;
    for (const position of run.positions) {
      batches.push(yield* this.#decodeBatch(bytes.subarray(at, at + position.bytes)));
      at += position.bytes;
      yield;
    }
    return { bytes: bytes.subarray(0, at), batches };
  }

  *#decodeBatch(batch: Uint8Array): Steps<DecodedBatch> {
    const read = readRecords(batch, refuseCompressed, batch.length);
    if (read.kind === 'refused') this.#options.fatal(`a metadata batch cannot be read: ${read.detail}`);
    const { header } = read;
    const records = yield* mapRows(header.control ? [] : read.records, ({ value, offset }) => {
      const decoded =
        value === null ? { kind: 'invalid' as const, reason: 'a record without a value' } : decodeRecord(value);
      if (decoded.kind === 'invalid') this.#options.fatal(`metadata record ${offset}: ${decoded.reason}`);
      return decoded.record;
    });
    return { header, control: controlOf(batch), records };
  }

  #applyDecoded(run: BatchRun, { bytes, batches }: Decoded): boolean {
    if (batches.length === 0) return false;
    for (const batch of batches) this.#applyBatch(batch);
    this.#appliedBytes += run.bytes;
    this.#options.history?.append(bytes, this.#image);
    run.release();
    this.#options.onImage(this.#image);
    return true;
  }

  #applyBatch({ header, control, records }: DecodedBatch): void {
    const end = toOffset(header.baseOffset + header.lastOffsetDelta + 1);
    const inTerm = toTerm(header.term);
    const isForced = forcesQuorum(this.#image, control, inTerm);
    if (control?.kind === 'voters') this.#image = withVoters(this.#image, control.voters, isForced);
    if (header.control) {
      this.#image = withPosition(this.#image, end, inTerm, isForced);
      return;
    }
    const before = this.#image;
    this.#image = applyRecords(this.#image, records, toOffset(header.baseOffset), inTerm);
    this.#options.onRecords?.(before, this.#image, records);
  }
}
