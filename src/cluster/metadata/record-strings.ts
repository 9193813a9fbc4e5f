/** Protobuf writer and reader for metadata records. They differ from the library's in how they treat strings. */
import { Buffer, isUtf8 } from 'node:buffer';
import protobuf from 'protobufjs/minimal.js';

const SURROGATES = /\p{Surrogate}/gu;

/** Protobufjs writes a lone surrogate in a short string as invalid UTF-8. Earlier versions stop at such a record for good. */
export class WellFormedWriter extends protobuf.BufferWriter {
  override string(text: string): protobuf.Writer {
    return super.string(text.replace(SURROGATES, '\uFFFD'));
  }
}

const RECENT_BYTES_MAX = 32;
/**
 * Short ASCII strings that were decoded lately. The thousands of records of a failover repeat a few topic ids, incarnations and
 * reasons: comparing one is cheaper than decoding it, and the partitions then share it.
 */
const recent: string[] = Array.from({ length: 256 }, () => '');

function spells(bytes: Uint8Array, start: number, size: number, text: string): boolean {
  if (text.length !== size) return false;
  for (let at = 0; at < size; at += 1) if (bytes[start + at] !== text.charCodeAt(at)) return false;
  return true;
}

/** Earlier versions did write lone surrogates. Each is read as {@link WellFormedWriter} would have written it. */
function decodeRepairing(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString();
  const repaired = bytes.toString('latin1').replaceAll(/\xED[\xA0-\xBF][\x80-\xBF]/g, '\xEF\xBF\xBD');
  return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(Buffer.from(repaired, 'latin1'));
}

export class RepairingReader extends protobuf.Reader {
  override stringVerify(): string {
    const size = this.size();
    const { buf, pos: start } = this;
    this.skip(size);
    const slot = (size + 7 * (buf[start] ?? 0) + 31 * (buf[start + (size >> 1)] ?? 0)) % recent.length;
    const known = recent[slot] ?? '';
    if (spells(buf, start, size, known)) return known;
    const text = decodeRepairing(Buffer.from(buf.buffer, buf.byteOffset + start, size));
    if (size <= RECENT_BYTES_MAX && text.length === size) recent[slot] = text;
    return text;
  }
}
