/** Reads a small text file that a user wrote: UTF-8, with or without a byte order mark, and with any line endings. */
import { isUtf8 } from 'node:buffer';
import { createReadStream } from 'node:fs';
import { expandHome } from './user-path.ts';

const FILE_BYTES_MAX = 1024 * 1024;

export type TextFile = { readonly text: string } | { readonly problem: string; readonly isBinary?: boolean };

export const reasonOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** @param what the kind of file, for messages */
export async function readTextFile(name: string, what: string, bytesMax = FILE_BYTES_MAX): Promise<TextFile> {
  let bytes: Buffer;
  try {
    // A stream, because the size of a pipe is not known in advance.
    bytes = Buffer.concat((await createReadStream(expandHome(name), { end: bytesMax }).toArray()) as Buffer[]);
  } catch (error) {
    return { problem: `cannot read the ${what} ${name}: ${reasonOf(error)}` };
  }
  if (bytes.length > bytesMax) return { problem: `${name} exceeds the ${bytesMax >> 20} MiB limit for ${what}s` };
  // UTF-16 without a byte order mark is valid UTF-8 with NUL characters.
  if (!isUtf8(bytes) || bytes.includes(0))
    return { problem: `${name} is not UTF-8; save it with UTF-8 encoding`, isBinary: true };
  return { text: new TextDecoder().decode(bytes).replaceAll(/\r\n?/g, '\n') };
}
