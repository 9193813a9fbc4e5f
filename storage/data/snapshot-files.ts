/**
 * Snapshots of a state machine: files beside its log, the newest wins. No operation needs a whole one in memory.
 *
 * ```
 *  <end>-<term>.snapshot:  state bytes | footer JSON {version, end, term, bytes, voters, crc of state}
 *                           | footer bytes u32 | footer crc u32 | magic u32
 *  <end>-<term>.part:      the state bytes received so far; begun anew after a restart
 * ```
 * The footer is last, so a file that was not written whole has none. A snapshot counts when file and name are durable.
 */
import { assert, byteCount, METADATA_GROUP, offset, present, term } from '../../raft/index.ts';
import type { Offset, SnapshotMeta, Term } from '../../raft/index.ts';
import { DiskError } from '../disk.ts';
import type { Disk, DiskFile } from '../disk.ts';
import { isJsonObject, isVoters, isWhole, readJson } from '../json.ts';
import { checksum } from '../segment/batch-header.ts';
import { DamageError } from '../segment/damage.ts';
import { removeIfThere } from '../segment/remove-file.ts';
import type { SnapshotPace, SnapshotStore } from '../store.ts';

const TRAILER_BYTES = 12;
const SNAPSHOT_MAGIC = 0x464c5353;
/** Also bounds the footer. */
const READ_BYTES = 1 << 20;
/** One sync of a whole large snapshot would hold up the journal's. */
const SYNC_BYTES = 16 << 20;
const UNFINISHED = /^\d{20}-\d{10}\.(part|tmp)$/;

interface Found {
  readonly meta: SnapshotMeta;
  readonly path: string;
}

interface Receiving {
  readonly meta: SnapshotMeta;
  readonly path: string;
  position: number;
  crc: number;
}

/** A snapshot that stays readable when a newer one replaces it. */
export interface OpenSnapshot {
  readonly meta: SnapshotMeta;
  /** Throws after the last chunk if the checksum does not match. */
  readonly chunks: AsyncGenerator<Buffer, void>;
  close(): Promise<void>;
}

/** One per log; call `load` first. */
export class SnapshotFiles implements SnapshotStore {
  damaged: SnapshotStore['damaged'];
  readonly #disk: Disk;
  readonly #directory: string;
  #newest: Found | null = null;
  #receiving: Receiving | null = null;
  #isMade = false;
  /** One writer at a time. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
  }

  /** Finds what is there; answers the damage when the newest snapshot does not check. Rejects with the disk's error. */
  async load(ioErrorIsDamage = false): Promise<DamageError | null> {
    if (!(await this.#disk.exists(this.#directory))) return null;
    await this.#removeUnfinished();
    const names = (await this.#disk.list(this.#directory)).map((entry) => entry.name);
    const newest = names.filter((name) => /^\d{20}-\d{10}\.snapshot$/.test(name)).at(-1);
    if (newest === undefined) return null;
    const path = `${this.#directory}/${newest}`;
    const verdict = verify(this.#disk, path);
    const meta = present(
      await (ioErrorIsDamage ? verdict.catch(reasonOfDamage) : verdict),
      'the verdict on a snapshot',
    );
    if (typeof meta === 'string') {
      const last = { end: offset(Number(newest.slice(0, 20))), term: term(Number(newest.slice(21, 31))) };
      this.damaged = { last, failure: { kind: 'damaged', path, position: null, reason: meta } };
      return new DamageError(path, null, meta);
    }
    // A killed process may not have come to it; a log that is cut because of this snapshot must not outlive its name.
    await this.#disk.syncDirectory(this.#directory);
    this.#newest = { meta, path };
    return null;
  }

  newest(): SnapshotMeta | null {
    return this.#newest?.meta ?? null;
  }

  write(
    last: { readonly end: Offset; readonly term: Term },
    voters: SnapshotMeta['voters'],
    state: Uint8Array | AsyncIterable<Uint8Array>,
  ): Promise<SnapshotMeta> {
    return this.#serially(async () => {
      // One was received meanwhile, and the log begins there: this one would lead nobody to it.
      if (this.#newest !== null && this.#newest.meta.last.end > last.end) return this.#newest.meta;
      await this.#makeDirectory();
      try {
        return await this.#writeWhole({ last, voters }, state instanceof Uint8Array ? [state] : state);
      } finally {
        await this.#removeUnfinished();
      }
    });
  }

  async verify(pace: SnapshotPace): Promise<string | null> {
    const newest = this.#newest;
    if (newest === null) return null;
    const found = await verify(this.#disk, newest.path, pace).catch(reasonOfDamage);
    if (found === null || this.#newest !== newest) return null;
    if (typeof found === 'string') return `${newest.path}: ${found}`;
    return isSame(found, newest.meta) ? null : `${newest.path}: the file holds another snapshot`;
  }

  async openNewest(): Promise<OpenSnapshot | null> {
    const newest = this.#newest;
    if (newest === null) return null;
    const { meta, path } = newest;
    const file = await this.#disk.open(path, 'read').then(undefined, (error: unknown) => {
      if (this.#newest === newest) throw error;
      return null;
    });
    if (file === null) return this.openNewest();
    async function* chunks(from: DiskFile): AsyncGenerator<Buffer, void> {
      let crc = 0;
      for await (const chunk of chunksOf(from, meta.bytes)) {
        crc = checksum(chunk, crc);
        yield chunk;
      }
      if (meta.crc !== crc) throw new DamageError(path, null, 'the CRC of the snapshot does not match');
    }
    return { meta, chunks: chunks(file), close: () => file.close() };
  }

  async read(meta: SnapshotMeta, position: number, bytesMax: number): Promise<Uint8Array> {
    const path = this.#path(meta, 'snapshot');
    const file = await this.#disk.open(path, 'read');
    try {
      const target = Buffer.alloc(Math.max(0, Math.min(bytesMax, meta.bytes - position)));
      const got = await file.read(target, position);
      if (got < target.length) throw new DamageError(path, position + got, 'the snapshot is truncated');
      return target;
    } finally {
      await file.close();
    }
  }

  receive(meta: SnapshotMeta, position: number, chunk: Uint8Array): Promise<number> {
    return this.#serially(async () => {
      if (this.#newest !== null && this.#newest.meta.last.end >= meta.last.end) return meta.bytes;
      if (this.#receiving === null || !isSame(this.#receiving.meta, meta)) {
        if (position !== 0) return 0;
        await this.#makeDirectory();
        this.#receiving = null;
        await this.#removeUnfinished();
        this.#receiving = { meta, path: this.#path(meta, 'part'), position: 0, crc: 0 };
      }
      const receiving = this.#receiving;
      if (position !== receiving.position) return receiving.position;
      // Unless all goes well it begins anew: after a failed sync nobody knows what the disk has of the chunks before.
      this.#receiving = null;
      await this.#write(receiving, chunk);
      if (receiving.position === meta.bytes) await this.#adopt(meta, receiving.path);
      else this.#receiving = receiving;
      return receiving.position;
    });
  }

  async #makeDirectory(): Promise<void> {
    if (this.#isMade) return;
    // Synced even if it is there: a killed process may not have come to it.
    await this.#disk.makeDirectory(this.#directory);
    await this.#disk.syncDirectory(this.#directory.slice(0, this.#directory.lastIndexOf('/')));
    this.#isMade = true;
  }

  /** On a full disk they would take what space there is, one after the other. */
  async #removeUnfinished(): Promise<void> {
    for (const { name } of await this.#disk.list(this.#directory)) {
      const path = `${this.#directory}/${name}`;
      if (UNFINISHED.test(name) && path !== this.#receiving?.path) await removeIfThere(this.#disk, path);
    }
  }

  async #writeWhole(
    of: Pick<SnapshotMeta, 'last' | 'voters'>,
    chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  ): Promise<SnapshotMeta> {
    const path = this.#path(of, 'tmp');
    const meta = { ...of, bytes: byteCount(0), crc: 0 };
    const file = await this.#disk.open(path, 'create');
    try {
      await file.truncate(0);
      for await (const chunk of chunks) {
        if (chunk.length === 0) continue;
        meta.crc = checksum(chunk, meta.crc);
        await file.write([chunk], meta.bytes);
        if (isSyncDue(meta.bytes, chunk)) await file.datasync();
        meta.bytes = byteCount(meta.bytes + chunk.length);
      }
      const footer = encodeFooter(meta);
      await file.write([footer], meta.bytes);
      await file.datasync();
    } finally {
      await file.close();
    }
    await this.#adopt(meta, path);
    return meta;
  }

  async #write(receiving: Receiving, chunk: Uint8Array): Promise<void> {
    const { meta, position } = receiving;
    assert(
      position + chunk.length <= meta.bytes,
      () => `a chunk of ${chunk.length} bytes at ${position} is beyond the snapshot's ${meta.bytes}`,
    );
    const file = await this.#disk.open(receiving.path, 'create');
    try {
      if (position === 0) await file.truncate(0);
      if (chunk.length > 0) await file.write([chunk], position);
      const crc = checksum(chunk, receiving.crc);
      if (position + chunk.length === meta.bytes) {
        if (crc !== meta.crc)
          throw new DamageError(receiving.path, null, 'the received snapshot differs from the one sent');
        await file.write([encodeFooter(meta)], meta.bytes);
        await file.datasync();
      } else if (isSyncDue(position, chunk)) await file.datasync();
      receiving.position += chunk.length;
      receiving.crc = crc;
    } finally {
      await file.close();
    }
  }

  /** Gives the synced file at `from` its name, durably, and drops the older ones. */
  async #adopt(meta: SnapshotMeta, from: string): Promise<void> {
    const path = this.#path(meta, 'snapshot');
    await this.#disk.rename(from, path);
    await this.#disk.syncDirectory(this.#directory);
    this.#newest = { meta, path };
    this.damaged = undefined;
    for (const { name } of await this.#disk.list(this.#directory)) {
      if (!/^\d{20}-\d{10}\.snapshot$/.test(name) || `${this.#directory}/${name}` >= path) continue;
      await removeIfThere(this.#disk, `${this.#directory}/${name}`);
    }
  }

  async #serially<T>(action: () => Promise<T>): Promise<T> {
    const before = this.#last;
    const run = before.then(action, action);
    this.#last = run;
    return run;
  }

  #path(meta: Pick<SnapshotMeta, 'last'>, kind: 'snapshot' | 'part' | 'tmp'): string {
    return `${this.#directory}/${String(meta.last.end).padStart(20, '0')}-${String(meta.last.term).padStart(10, '0')}.${kind}`;
  }
}

/** Directory of the metadata log and its snapshots, below `logs/`. */
export function snapshotDirectory(logs: string): string {
  return `${logs}/@${METADATA_GROUP}`;
}

function reasonOfDamage(error: unknown): string {
  if (error instanceof DamageError) return error.reason;
  if (error instanceof DiskError && (error.kind === 'io' || error.kind === 'missing')) return error.message;
  throw error;
}

function isSame(left: SnapshotMeta, right: SnapshotMeta): boolean {
  return left.last.end === right.last.end && left.last.term === right.last.term && left.crc === right.crc;
}

function encodeFooter({ last, bytes, voters, crc }: SnapshotMeta): Buffer {
  const json = { version: 1, end: last.end, term: last.term, bytes, voters, crc };
  const text = Buffer.from(JSON.stringify(json), 'utf8');
  const trailer = Buffer.alloc(TRAILER_BYTES);
  trailer.writeUInt32BE(text.length, 0);
  trailer.writeUInt32BE(checksum(text), 4);
  trailer.writeUInt32BE(SNAPSHOT_MAGIC, 8);
  return Buffer.concat([text, trailer]);
}

function isSyncDue(position: number, chunk: Uint8Array): boolean {
  return (position % SYNC_BYTES) + chunk.length >= SYNC_BYTES;
}

async function* chunksOf(file: DiskFile, end: number, isUncached = false): AsyncGenerator<Buffer, void> {
  for (let position = 0; position < end; position += READ_BYTES) {
    const chunk = Buffer.alloc(Math.min(READ_BYTES, end - position));
    const got = await file.read(chunk, position, isUncached);
    if (got < chunk.length) throw new DamageError(file.path, position + got, 'the snapshot is truncated');
    yield chunk;
  }
}

/** With `pace` it bypasses the page cache. Null: `pace` ended the reading. */
async function verify(disk: Disk, path: string, pace?: SnapshotPace): Promise<SnapshotMeta | string | null> {
  const isUncached = pace !== undefined;
  const file = await disk.open(path, 'read');
  try {
    const size = await file.size();
    const tail = Buffer.alloc(Math.min(size, READ_BYTES));
    const head = { bytes: size - tail.length, crc: 0 };
    for await (const chunk of chunksOf(file, head.bytes, isUncached)) {
      head.crc = checksum(chunk, head.crc);
      if (pace !== undefined && !(await pace(chunk.length))) return null;
    }
    return decodeSnapshot(tail.subarray(0, await file.read(tail, head.bytes, isUncached)), head);
  } finally {
    await file.close();
  }
}

/** What the file that ends in `bytes`, after `head`, says of itself; a reason when it is not whole and sound. */
export function decodeSnapshot(bytes: Buffer, head = { bytes: 0, crc: 0 }): SnapshotMeta | string {
  const trailerAt = bytes.length - TRAILER_BYTES;
  if (trailerAt < 0 || bytes.readUInt32BE(trailerAt + 8) !== SNAPSHOT_MAGIC) return 'the snapshot has no footer';
  const footerAt = trailerAt - bytes.readUInt32BE(trailerAt);
  if (footerAt < 0 || checksum(bytes.subarray(footerAt, trailerAt)) !== bytes.readUInt32BE(trailerAt + 4))
    return 'the snapshot footer is corrupt';
  const json = readJson(bytes.subarray(footerAt, trailerAt));
  if (!isJsonObject(json)) return 'the snapshot footer is not valid JSON';
  const [version, end, lastTerm, voters] = [json['version'], json['end'], json['term'], json['voters']];
  if (version !== 1) return `the snapshot has version ${String(version)}, not 1`;
  const size = head.bytes + footerAt;
  if (json['bytes'] !== size) return `the snapshot has ${size} bytes, not ${String(json['bytes'])}`;
  const crc = checksum(bytes.subarray(0, footerAt), head.crc);
  if (crc !== json['crc']) return 'the CRC of the snapshot does not match';
  if (!isWhole(end) || !isWhole(lastTerm) || !isVoters(voters)) return 'the snapshot footer has invalid fields';
  return { last: { end: offset(end), term: term(lastTerm) }, voters, bytes: byteCount(size), crc };
}
