/**
 * The backup file of one log.
 *
 * ```
 *  "FLOTILLA-LOG" | format u32 | head as JSON | state frames | empty frame | batch frames | empty frame
 *  frame = length u32 | bytes | CRC-32C of the lengths and bytes of all frames so far
 * ```
 */
import { crc32c, readJson } from '../../../storage/index.ts';
import type { DiskFile } from '../../../storage/index.ts';
import { LogError } from '../errors.ts';
import { invalid } from '../options.ts';
import { isCopyHead } from './log-copy.ts';
import type { LogCopy } from './log-copy.ts';

const MAGIC = Buffer.from('FLOTILLA-LOG');
const FORMAT = 1;
/** Twice the largest batch. */
const FRAME_BYTES_MAX = 64 << 20;
const END = Buffer.alloc(0);

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

function chain(crc: number, bytes: Uint8Array): number {
  const withLength = crc32c(uint32(bytes.length), crc);
  return bytes.length === 0 ? withLength : crc32c(bytes, withLength);
}

export async function* encodeBackup({ head, state, batches }: LogCopy): AsyncGenerator<Buffer, void> {
  let crc = 0;
  const frame = (bytes: Uint8Array): Buffer => {
    crc = chain(crc, bytes);
    return Buffer.concat([uint32(bytes.length), bytes, uint32(crc)]);
  };
  yield Buffer.concat([MAGIC, uint32(FORMAT), frame(Buffer.from(JSON.stringify(head)))]);
  for (const section of [state, batches]) {
    for await (const bytes of section) if (bytes.length > 0) yield frame(bytes);
    yield frame(END);
  }
}

/** No byte is passed on before its checksum has matched. */
export async function decodeBackup(file: DiskFile): Promise<LogCopy> {
  const size = await file.size();
  let [position, crc] = [0, 0];
  const damaged = (reason: string): LogError =>
    new LogError('damaged', `the backup ${file.path} is damaged near byte ${position}: ${reason}`);
  const take = async (length: number): Promise<Buffer> => {
    if (length > FRAME_BYTES_MAX) throw damaged('invalid length');
    const bytes = Buffer.alloc(Math.min(length, size - position));
    if ((await file.read(bytes, position)) < length) throw damaged('it is truncated');
    position += length;
    return bytes;
  };
  const frame = async (): Promise<Buffer> => {
    const length = (await take(4)).readUInt32BE();
    const bytes = await take(length + 4);
    crc = chain(crc, bytes.subarray(0, length));
    if (crc !== bytes.readUInt32BE(length)) throw damaged('checksum mismatch');
    return bytes.subarray(0, length);
  };
  async function* section(isLast: boolean): AsyncGenerator<Buffer, void> {
    for (let bytes = await frame(); bytes.length > 0; bytes = await frame()) yield bytes;
    if (isLast && position < size) throw damaged('it has bytes after its end');
  }

  if (size < MAGIC.length || !MAGIC.equals(await take(MAGIC.length)))
    throw invalid(`${file.path} is not a backup of flotilla/log`);
  const format = (await take(4)).readUInt32BE();
  if (format !== FORMAT)
    throw new LogError(
      'unsupported-version',
      `the backup ${file.path} has format ${format}; this version reads format ${FORMAT}`,
    );
  const head = readJson(await frame());
  if (!isCopyHead(head)) throw damaged('invalid fields');
  return { head, state: section(false), batches: section(true) };
}
