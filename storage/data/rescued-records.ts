/**
 * What the journal said of a log that cannot be used, kept in a file of its own: the journal is recycled, and with it would go
 * what was acknowledged and never reached the segments.
 *
 * ```
 *  start ─▶ damage ─────┬▶ rescued.journal: the log's records after its checkpoint, synced ─▶ checkpoint "failed" ─▶ journal recycled
 *  write, sync fails ───┘
 *  start ─▶ checkpoint + rescued.journal: recovery as on the day of the damage
 * ```
 * From format 5 the file is `journal/rescued-<log number>`, because the log's directory may be missing or not writable.
 */
import { datasyncFailed, isUnreadable, syncFault } from '../disk.ts';
import type { Disk, DiskFile } from '../disk.ts';
import { REBUILD_FORMAT } from '../formats.ts';
import { RANGE_BYTES } from '../journal/journal-replay.ts';
import type { PlacedRecord } from '../journal/journal-replay.ts';
import { decodeRecord, encodeRecordHead, prepareEntry } from '../journal/journal-record.ts';
import type { JournalRecord } from '../journal/journal-record.ts';
import type { LogRecords } from '../journal/record-scan.ts';
import type { GroupRecord } from '../log/checkpoint/group-record.ts';
import { DamageError } from '../segment/damage.ts';
import { readWhole } from '../read-whole.ts';
import { removeIfThere } from '../segment/remove-file.ts';
import { journalPath } from './data-directory.ts';

const NAME = 'rescued.journal';
const PREFIX = 'rescued-';
/** The file is read by nobody who does not know what it is. */
export const SALT = 0;
/** Two buffers each. */
const RECORDS_PER_WRITE = 256;

function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/'));
}

/** For log number `log`, whose segments are in `directory`. */
export function rescuedPath(directory: string, log: number, formatVersion: number): string {
  if (formatVersion < REBUILD_FORMAT) return `${directory}/${NAME}`;
  return `${journalPath(parentOf(parentOf(directory)))}/${PREFIX}${log}`;
}

/** The format may have risen since the file was written. */
export async function findRescued(disk: Disk, directory: string, log: number): Promise<string | null> {
  for (const path of [rescuedPath(directory, log, REBUILD_FORMAT), `${directory}/${NAME}`])
    if (await disk.exists(path)) return path;
  return null;
}

function encode(record: JournalRecord): readonly Uint8Array[] {
  const group = Buffer.from(record.group, 'utf8');
  const prepared = prepareEntry(record, group);
  const head = Buffer.alloc(prepared.length - prepared.payload.length);
  encodeRecordHead(head, 0, prepared, { ...record, salt: SALT });
  return [head, prepared.payload];
}

/** Such a file while it is written. Everything rejects with the disk's error; what was refused for want of space can be repeated. */
export class RescuedFile {
  readonly #disk: Disk;
  readonly #path: string;
  #bytes = 0;

  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.#path = path;
  }

  /** Makes it, over what an earlier damage left. */
  begin(): Promise<void> {
    return this.#during((file) => file.truncate(0));
  }

  /** Not kept open in between: hundreds of logs may have failed at once. */
  async add(records: readonly PlacedRecord[]): Promise<void> {
    await this.#during(async (file) => {
      let end = this.#bytes;
      for (let from = 0; from < records.length; from += RECORDS_PER_WRITE) {
        const some = records.slice(from, from + RECORDS_PER_WRITE);
        const buffers = some.flatMap(({ record }) => encode(record));
        await file.write(buffers, end);
        end += buffers.reduce((sum, buffer) => sum + buffer.length, 0);
      }
      this.#bytes = end;
    });
  }

  /** Makes it durable. Not to be repeated: what one sync has lost the next one calls durable. */
  async end(): Promise<void> {
    try {
      await this.#during((file) => file.datasync().then(undefined, datasyncFailed));
      await this.#disk.syncDirectory(parentOf(this.#path));
    } catch (error) {
      throw syncFault(error);
    }
  }

  async #during(action: (file: DiskFile) => Promise<void>): Promise<void> {
    const file = await this.#disk.open(this.#path, 'create');
    try {
      await action(file);
    } finally {
      await file.close();
    }
  }
}

/** Writes them durably, over what an earlier damage left. Rejects with the disk's error. */
export async function rescueRecords(disk: Disk, path: string, records: LogRecords): Promise<void> {
  const directory = parentOf(path);
  // The damage may be that it is missing.
  if (!(await disk.exists(directory))) await disk.makeDirectory(directory);
  const file = new RescuedFile(disk, path);
  await file.begin();
  await records.scan((chunk) => file.add(chunk));
  await file.end();
}

/** The records of log number `log`, in order. Rejects with the disk's error. */
export async function readRescued(disk: Disk, directory: string, log: number): Promise<LogRecords | DamageError> {
  const path = await findRescued(disk, directory, log);
  if (path === null) return new DamageError(directory, null, 'the rescued journal records of this log are missing');
  let bytes: Buffer;
  try {
    bytes = await readWhole(disk, path);
  } catch (error) {
    if (!isUnreadable(error)) throw error;
    return new DamageError(path, null, error.message);
  }
  let isEmpty = true;
  for (const chunk of decodeChunks(bytes, path, log)) {
    if (chunk instanceof DamageError) return chunk;
    isEmpty &&= chunk.length === 0;
  }
  return {
    isEmpty,
    async scan(visit) {
      for (const chunk of decodeChunks(bytes, path, log)) {
        if (chunk instanceof DamageError) throw chunk;
        await visit(chunk);
      }
    },
  };
}

/** Decoded records are several times larger than their bytes, so they are never all on the heap at once. */
function* decodeChunks(bytes: Buffer, path: string, log: number): Generator<readonly PlacedRecord[] | DamageError> {
  for (let at = 0; at < bytes.length;) {
    const records: PlacedRecord[] = [];
    for (const end = Math.min(bytes.length, at + RANGE_BYTES); at < end;) {
      const record = decodeRecord(bytes, at, SALT);
      if (record === null) return yield new DamageError(path, at, 'invalid journal record');
      if (record.log === log) records.push({ record, path, position: at });
      at += record.length;
    }
    yield records;
  }
}

/** They are in the log again, or of the past. */
export async function removeRescued(disk: Disk, directory: string, log: number): Promise<void> {
  const path = await findRescued(disk, directory, log);
  if (path !== null) await removeIfThere(disk, path);
}

/** At a start: removes the files that a crash left after their log was reopened or deleted. */
export async function removeStaleRescued(
  disk: Disk,
  dataDirectory: string,
  records: Iterable<GroupRecord>,
): Promise<void> {
  const directory = journalPath(dataDirectory);
  const needed = new Set([...records].flatMap(({ rescued, log }) => (rescued ? `${PREFIX}${log}` : [])));
  for (const { name } of await disk.list(directory))
    if (name.startsWith(PREFIX) && !needed.has(name)) await disk.removeFile(`${directory}/${name}`);
}
