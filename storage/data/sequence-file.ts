/**
 * `logs/@sequences`: how far the key-value store and the journal are known to be durable.
 *
 * Neither can tell a lost tail from a write that a crash interrupted, so the number is kept outside both. It is written after the
 * sync it reports, which makes it a lower bound: exact after a process crash, possibly older after a power loss. Losing the file
 * loses no data.
 *
 * ```
 *   0 magic 'FLSQ' | 4 salt u32 | 8 life u32 | 12 store batch i64 | 20 journal sequence i64 | 28 crc u32
 *   from format 8: | 32 node id u32 | 36 crc of the node id u32
 * ```
 */
import { nodeId } from '../../raft/index.ts';
import type { NodeId } from '../../raft/index.ts';
import { DiskError, isUnreadable } from '../disk.ts';
import type { Disk, DiskFile } from '../disk.ts';
import { OWNER_FORMAT } from '../formats.ts';
import { orDiskError } from '../history-file.ts';
import { asBuffer, readInt64, writeInt64 } from '../int64.ts';
import type { Warn } from '../open-store.ts';
import { checksum } from '../segment/batch-header.ts';
import { removeIfThere } from '../segment/remove-file.ts';

const MAGIC = 0x464c5351;
const CRC_AT = 28;
const FILE_BYTES = 32;
const OWNER_BYTES = 8;

export interface DurableSequences {
  /** The salt of the data directory that the file belongs to. */
  readonly salt: number;
  /** The number of the start that wrote it. */
  readonly life: number;
  readonly meta: number;
  readonly journal: number;
}

export function sequencePath(directory: string): string {
  return `${directory}/logs/@sequences`;
}

/** Null when the file is missing or damaged. Rejects with the disk's error. */
export async function readSequences(disk: Disk, path: string): Promise<DurableSequences | null> {
  if (!(await disk.exists(path))) return null;
  try {
    return decode(asBuffer(await disk.readFile(path)));
  } catch (error) {
    if (!isUnreadable(error)) throw error;
    await removeIfThere(disk, path);
    return null;
  }
}

/** Null when the bytes are damaged. */
export function decode(bytes: Buffer): DurableSequences | null {
  if (bytes.length < FILE_BYTES || bytes.readUInt32BE(0) !== MAGIC) return null;
  if (checksum(bytes.subarray(0, CRC_AT)) !== bytes.readUInt32BE(CRC_AT)) return null;
  return {
    salt: bytes.readUInt32BE(4),
    life: bytes.readUInt32BE(8),
    meta: readInt64(bytes, 12),
    journal: readInt64(bytes, 20),
  };
}

/** Null when the file names no owner, or cannot be read. */
export async function readOwner(disk: Disk, path: string): Promise<NodeId | null> {
  const read = await orDiskError(disk.readFile(path));
  if (read instanceof DiskError || read.length < FILE_BYTES + OWNER_BYTES) return null;
  const owner = asBuffer(read).subarray(FILE_BYTES);
  return checksum(owner.subarray(0, 4)) === owner.readUInt32BE(4) ? nodeId(owner.readUInt32BE(0)) : null;
}

function encode({ salt, life, meta, journal }: DurableSequences, owner: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(FILE_BYTES + owner.length);
  bytes.set(owner, FILE_BYTES);
  bytes.writeUInt32BE(MAGIC, 0);
  bytes.writeUInt32BE(salt, 4);
  bytes.writeUInt32BE(life, 8);
  writeInt64(bytes, meta, 12);
  writeInt64(bytes, journal, 20);
  bytes.writeUInt32BE(checksum(bytes.subarray(0, CRC_AT)), CRC_AT);
  return bytes;
}

/** Keeps the file current. A failed update leaves an older lower bound, so it is a warning and stops nothing. */
export class SequenceFile {
  readonly #sequences: { salt: number; life: number; meta: number; journal: number };
  readonly #warn: Warn;
  #owner = Buffer.alloc(0);
  #file: DiskFile | null = null;
  #writing: Promise<void> | null = null;
  #syncing: Promise<void> | null = null;
  #needsWrite = false;
  #needsSync = false;
  #warned = false;

  constructor(salt: number, life: number, warn: Warn) {
    this.#sequences = { salt, life, meta: 0, journal: 0 };
    this.#warn = warn;
  }

  /** Takes effect with the next update. */
  useIdentity({ node, formatVersion }: { readonly node: NodeId; readonly formatVersion: number }): void {
    if (formatVersion < OWNER_FORMAT) return;
    this.#owner = Buffer.alloc(OWNER_BYTES);
    this.#owner.writeUInt32BE(node, 0);
    this.#owner.writeUInt32BE(checksum(this.#owner.subarray(0, 4)), 4);
  }

  /** Call once the first checkpoint of this start is durable. Rejects with the disk's error. */
  async open(disk: Disk, path: string): Promise<void> {
    const isNew = !(await disk.exists(path));
    this.#file = await disk.open(path, 'create');
    this.recordMeta(this.#sequences.meta);
    await this.#syncing;
    if (isNew) await disk.syncDirectory(path.slice(0, path.lastIndexOf('/')));
  }

  /** Creates the file again if it was deleted. Other damage ends with the next update. */
  async restore(disk: Disk): Promise<void> {
    const old = this.#file;
    if (old?.isUnlinked?.() !== true) return;
    const create = async (): Promise<void> => {
      if (await disk.exists(old.path)) return;
      await this.open(disk, old.path);
      await old.close();
    };
    await this.#warnOnFailure(create());
  }

  recordMeta(sequence: number): void {
    this.#sequences.meta = sequence;
    this.#write();
    this.#needsSync = true;
    if (this.#file !== null) this.#syncing ??= this.#sync(this.#file);
  }

  /** Runs once per journal round, so it only writes to the page cache. */
  recordJournal(sequence: number): void {
    this.#sequences.journal = sequence;
    this.#write();
  }

  async close(): Promise<void> {
    await this.#syncing;
    const file = this.#file;
    this.#file = null;
    await this.#writing;
    await file?.close();
  }

  #write(): void {
    this.#needsWrite = this.#writing !== null;
    if (this.#needsWrite) return;
    const pending = this.#file?.write([encode(this.#sequences, this.#owner)], 0);
    if (pending === undefined) return;
    this.#writing = this.#warnOnFailure(pending).then(() => {
      this.#writing = null;
      if (this.#needsWrite) this.#write();
    });
  }

  async #sync(file: DiskFile): Promise<void> {
    while (this.#needsSync) {
      this.#needsSync = false;
      if (this.#writing !== null) await this.#writing;
      await this.#warnOnFailure(file.datasync());
    }
    this.#syncing = null;
  }

  async #warnOnFailure(update: Promise<void>): Promise<void> {
    try {
      await update;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (this.#warned) return;
      this.#warned = true;
      this.#warn('cannot update the sequence file; check the disk', { path: error.path, reason: error.message });
    }
  }
}
