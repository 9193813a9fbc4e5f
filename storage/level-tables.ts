/**
 * Checks the table files of a LevelDB store against their block checksums. LevelDB parses blocks without doing so, and a corrupt
 * key can abort the process. The layout is that of LevelDB's doc/table_format.md.
 */
import { crc32c } from './batch/index.ts';
import { decompressSnappy } from './compression/snappy.ts';
import type { Disk } from './disk.ts';
import { orDiskError } from './history-file.ts';
import { KeyValueError } from './key-value.ts';
import type { KeyValueOpener, OpenedKeyValue } from './key-value.ts';
import { scan } from './key-value-scan.ts';
import { readWhole } from './read-whole.ts';
import { finish } from './steps.ts';

const FOOTER_BYTES = 48;
const MAGIC = 0xdb47_7524_8b80_fb57n;
/** A compression type and a checksum follow each block. */
const TRAILER_BYTES = 5;
const UNCOMPRESSED = 0;
const CRC_MASK_DELTA = 0xa282_ead8;
const INDEX_BYTES_MAX = 64 << 20;
const READING_MARKER = 'READING-DAMAGED-TABLE';

interface BlockHandle {
  readonly offset: number;
  readonly size: number;
}

class VarintReader {
  position: number;
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array, position: number) {
    this.#bytes = bytes;
    this.position = position;
  }

  /** Infinity if the number does not end. */
  number(): number {
    for (let value = 0, scale = 1; this.position < this.#bytes.length; scale *= 128) {
      const byte = this.#bytes[this.position++] ?? 0;
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
    return Infinity;
  }

  handle(): BlockHandle {
    return { offset: this.number(), size: this.number() };
  }
}

function isIntact(table: Buffer, { offset, size }: BlockHandle): boolean {
  if (!(offset + size + TRAILER_BYTES <= table.length)) return false;
  const crc = crc32c(table.subarray(offset, offset + size + 1));
  return (((crc >>> 15) | (crc << 17)) + CRC_MASK_DELTA) >>> 0 === table.readUInt32LE(offset + size + 1);
}

/** Whether an index block and all blocks that it lists are intact. */
function isIndexIntact(table: Buffer, index: BlockHandle): boolean {
  if (!isIntact(table, index)) return false;
  const stored = table.subarray(index.offset, index.offset + index.size);
  const block =
    table[index.offset + index.size] === UNCOMPRESSED
      ? stored
      : finish(decompressSnappy(stored, { maxBytes: INDEX_BYTES_MAX, strict: false }));
  if (typeof block === 'string' || block.length < 4) return false;
  const restarts = new DataView(block.buffer, block.byteOffset).getUint32(block.length - 4, true);
  for (const entries = new VarintReader(block, 0); entries.position < block.length - 4 * (restarts + 1);) {
    const [, keyBytes, valueBytes] = [entries.number(), entries.number(), entries.number()];
    if (!isIntact(table, new VarintReader(block, entries.position + keyBytes).handle())) return false;
    entries.position += keyBytes + valueBytes;
  }
  return true;
}

function isDamaged(table: Buffer): boolean {
  // A crash leaves unfinished tables, which LevelDB deletes. If it needs a table without a footer, it reports that itself.
  if (table.length < FOOTER_BYTES || table.readBigUInt64LE(table.length - 8) !== MAGIC) return false;
  const footer = new VarintReader(table, table.length - FOOTER_BYTES);
  return ![footer.handle(), footer.handle()].every((index) => isIndexIntact(table, index));
}

/** Checks each store at its first opening. Large ones are disposable, and their owners rebuild one that is refused as `damaged`. */
export function checkingTables(opener: KeyValueOpener, disk: Disk): KeyValueOpener {
  const checked = new Set<string>();
  return {
    async openKeyValue(path, options) {
      const open = (): Promise<OpenedKeyValue> => opener.openKeyValue(path, options);
      if (checked.has(path)) return open();
      return checkTables(disk, path, false).then(
        () => {
          checked.add(path);
          return open();
        },
        async (damage: unknown) => {
          const marker = `${path}/${READING_MARKER}`;
          if (options?.large === true || (await orDiskError(disk.exists(marker))) === true) throw damage;
          return readMarked(disk, marker, open);
        },
      );
    },
  };
}

/** The damage may be harmless, as in an overwritten value. If reading it aborts the process, the marker stays for the next start. */
async function readMarked(disk: Disk, marker: string, open: () => Promise<OpenedKeyValue>): Promise<OpenedKeyValue> {
  // If the directory takes no file, LevelDB reports that.
  await orDiskError(disk.open(marker, 'create').then((file) => file.close()));
  try {
    const store = await open();
    try {
      await scan(store, () => true);
    } finally {
      await store.close();
    }
    return await open();
  } finally {
    await orDiskError(disk.removeFile(marker));
  }
}

/** For a closed store. Rejects with {@link KeyValueError}, whose cause may be the disk's error. */
export async function checkTables(disk: Disk, path: string, isUncached = true): Promise<void> {
  const table = await findDamagedTable(disk, path, isUncached).catch((cause: unknown) => {
    throw new KeyValueError('io', path, String(cause), { cause });
  });
  if (table !== null) throw new KeyValueError('damaged', path, `${table} does not match its checksums`);
}

async function findDamagedTable(disk: Disk, path: string, isUncached: boolean): Promise<string | null> {
  if (!(await disk.exists(path))) return null;
  for (const { name } of await disk.list(path))
    if (/^\d+\.ldb$/.test(name) && isDamaged(await readWhole(disk, `${path}/${name}`, isUncached))) return name;
  return null;
}
