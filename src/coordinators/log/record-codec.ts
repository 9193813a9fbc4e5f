/** The keys and values of coordinator records: an int16, which is a key's type or a value's version, and then the fields. */
import { Buffer } from 'node:buffer';
import { WireError } from '../../kafka-wire/index.ts';
import type { DataSchema, Encodable, WireCodec } from '../../kafka-wire/index.ts';

export function encode<Data extends DataSchema>(
  codec: WireCodec,
  prefix: number,
  schema: Data,
  version: number,
  body: Encodable<Data['fields']>,
): Uint8Array {
  const head = Buffer.alloc(2);
  head.writeInt16BE(prefix);
  return Buffer.concat([head, ...codec.encodeData(schema, version, body).finish()]);
}

export function int16(bytes: Uint8Array): number {
  if (bytes.length < 2) throw new WireError('truncated', 'no room for the version');
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength).getInt16(0);
}
