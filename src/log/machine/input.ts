/** Checks what callers hand to a machine: commands and arguments as values, and batches that arrive encoded. */
import { LogError } from '../errors.ts';
import { invalid } from '../options.ts';
import { BATCH_HEADER_BYTES, COMMAND_HEADER_BYTES, decodeEntry } from './entries.ts';
import type { BatchHeader } from './entries.ts';
import { messageOf } from './outcome.ts';
import { PlainReader } from './plain-reader.ts';
import { PlainWriter } from './plain-writer.ts';

function tooLarge(subject: string, bytesMax: number): LogError {
  return new LogError('too-large', `the encoded ${subject} is larger than maxEntryBytes (${bytesMax})`);
}

export class InputEncoder {
  readonly #writer = new PlainWriter(false);

  encode(value: unknown, subject: string, bytesMax: number): Buffer {
    let bytes: Buffer | null;
    try {
      bytes = this.#writer.encode(value, subject, bytesMax);
    } catch (cause) {
      throw new LogError('invalid-argument', messageOf(cause), { cause });
    }
    if (bytes === null) throw tooLarge(subject, bytesMax);
    return bytes;
  }
}

/** Decodes a client's batch as `apply` will. In the log, a malformed one would stop every replica, again after each restart. */
export function checkBatch(entry: Buffer, commandsMax: number, bytesMax: number): BatchHeader {
  const reader = new PlainReader();
  try {
    const header = decodeEntry(entry);
    if (header.kind !== 'commands') throw new Error('it holds no commands');
    for (let end = BATCH_HEADER_BYTES, count = 1; end < entry.length; count += 1) {
      const start = end + COMMAND_HEADER_BYTES;
      end = start + entry.readUInt32BE(end);
      if (end > entry.length) throw new Error('it is truncated');
      if (count > commandsMax) throw new Error(`it has more than ${commandsMax} commands`);
      if (end - start > bytesMax) throw tooLarge('command', bytesMax);
      reader.decode(entry, start, end);
    }
    return header;
  } catch (cause) {
    throw cause instanceof LogError ? cause : invalid(`malformed batch: ${messageOf(cause)}`);
  }
}
