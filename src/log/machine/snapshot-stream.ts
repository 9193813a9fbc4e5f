/**
 * The content of a state machine's snapshot, written and read as a stream. The snapshot store adds the checksum.
 *
 * ```
 *  header frame | a frame for each chunk of the state | 0xffffffff | hash frame        frame = length u32 | bytes
 * ```
 * The header and the hash are plain data. The hash is last because it is computed while the state is written.
 */
import { crc32c } from '../../../storage/batch/index.ts';
import type { WorkBudget } from '../../../storage/index.ts';
import { ChunkBuffer } from '../../platform/bytes/index.ts';
import type { Chunks } from './machine.ts';
import { decodePlain, encodePlain } from './plain-data.ts';
import type { Session } from './sessions.ts';

export interface SnapshotHeader {
  /** The application's. */
  readonly version: number;
  readonly encoding: 'plain' | 'custom';
  /** Log time. */
  readonly timestamp: number;
  readonly commands: number;
  readonly sessions: Map<number, Session>;
  /** The majority has contradicted this state. */
  readonly contradicted?: true;
  /** In a snapshot taken on close, which neither trims the log nor is compared: the bytes of entries since one that did. */
  readonly untrimmedBytes?: number;
  /** The newest `machine.version` that has run on this state, if that is above `version`. */
  readonly codeVersion?: number;
  /** The version before the first upgrade, and the end of the batch that holds the latest. */
  readonly upgraded?: { readonly from: number; readonly end: number };
}

const FORMAT = 1;
const END_OF_STATE = 0xffff_ffff;
const BLOCK_BYTES = 256 << 10;

/** Packs frames into blocks of equal size, so that small chunks cost no write each and large ones no large copy. */
export class SnapshotWriter {
  /** Empty until `blocks` has ended. */
  hash = '';
  bytes = 0;
  readonly #header: Buffer;
  readonly #length = Buffer.alloc(4);
  #block = Buffer.allocUnsafe(BLOCK_BYTES);
  #filled = 0;

  /** Encodes the header at once: the sessions change when commands resume. */
  constructor(header: SnapshotHeader) {
    this.#header = encodePlain({ format: FORMAT, ...header });
  }

  /** `hash` replaces the checksum of the chunks. */
  async *blocks(chunks: Chunks, hash: string | null, budget: WorkBudget): AsyncGenerator<Buffer> {
    yield* this.#frame(this.#header);
    let crc = 0;
    let stateBytes = 0;
    for await (const chunk of chunks) {
      if (!ArrayBuffer.isView(chunk) || chunk.BYTES_PER_ELEMENT !== 1 || chunk.length >= END_OF_STATE)
        throw new TypeError('machine.save must yield Buffers or Uint8Arrays, each smaller than 4 GiB');
      if (hash === null && chunk.length > 0) crc = crc32c(chunk, crc);
      stateBytes += chunk.length;
      for (const block of this.#frame(chunk)) yield block;
      if (budget.exhausted()) await budget.nextSlice();
    }
    const stateHash = hash ?? `${crc.toString(16).padStart(8, '0')}-${stateBytes}`;
    yield* this.#number(END_OF_STATE);
    yield* this.#frame(encodePlain(stateHash));
    if (this.#filled > 0) yield this.#block.subarray(0, this.#filled);
    this.hash = stateHash;
  }

  *#frame(bytes: Uint8Array): Generator<Buffer> {
    yield* this.#number(bytes.length);
    yield* this.#append(bytes);
  }

  #number(value: number): Generator<Buffer> {
    this.#length.writeUInt32BE(value);
    return this.#append(this.#length);
  }

  *#append(bytes: Uint8Array): Generator<Buffer> {
    this.bytes += bytes.length;
    for (let position = 0; position < bytes.length;) {
      const length = Math.min(bytes.length - position, BLOCK_BYTES - this.#filled);
      this.#block.set(bytes.subarray(position, position + length), this.#filled);
      position += length;
      this.#filled += length;
      if (this.#filled < BLOCK_BYTES) return;
      yield this.#block;
      this.#block = Buffer.allocUnsafe(BLOCK_BYTES);
      this.#filled = 0;
    }
  }
}

/** Call `header`, `chunks` and `finish` in this order. */
export class SnapshotReader {
  bytes = 0;
  readonly #source: AsyncIterator<Uint8Array>;
  readonly #buffer = new ChunkBuffer();
  #stateEnded = false;

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#source = source[Symbol.asyncIterator]();
  }

  async header(): Promise<SnapshotHeader> {
    const header = decodePlain(await this.#take(await this.#number())) as SnapshotHeader & { readonly format: number };
    if (header.format !== FORMAT)
      throw new Error(`the snapshot has format ${header.format}: upgrade Flotilla on this node`);
    return header;
  }

  async *chunks(budget: WorkBudget): AsyncGenerator<Buffer> {
    for (let chunk = await this.#chunk(); chunk !== null; chunk = await this.#chunk()) {
      yield chunk;
      if (budget.exhausted()) await budget.nextSlice();
    }
  }

  /** Returns the hash. Reads to the very end, also past chunks that the application skipped, so that the store verifies its checksum. */
  async finish(): Promise<string> {
    while ((await this.#chunk()) !== null);
    const hash = decodePlain(await this.#take(await this.#number())) as string;
    if (this.#buffer.length > 0 || (await this.#source.next()).done !== true)
      throw new Error('the snapshot has bytes after its end');
    return hash;
  }

  async #chunk(): Promise<Buffer | null> {
    if (this.#stateEnded) return null;
    const length = await this.#number();
    this.#stateEnded = length === END_OF_STATE;
    return this.#stateEnded ? null : this.#take(length);
  }

  async #number(): Promise<number> {
    return (await this.#take(4)).readUInt32BE();
  }

  async #take(bytes: number): Promise<Buffer> {
    while (this.#buffer.length < bytes) {
      const next = await this.#source.next();
      if (next.done === true) throw new Error('the snapshot is truncated');
      this.bytes += next.value.length;
      this.#buffer.push(Buffer.from(next.value.buffer, next.value.byteOffset, next.value.byteLength));
    }
    return this.#buffer.take(bytes);
  }
}
