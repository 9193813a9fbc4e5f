/**
 * How Confluent's serializers name a record's schema: byte 0 and a 4-byte id before the payload, or byte 1 and a GUID in a header.
 * Protobuf's message indexes follow the id or the GUID, wherever that is.
 */
import { Buffer } from 'node:buffer';

export type RecordPart = 'key' | 'value';

export interface Header {
  readonly key: string;
  readonly value: Uint8Array | null;
}

export interface Framed {
  readonly selector: { readonly id: number } | { readonly guid: string };
  /** With the message indexes, if it has any. */
  readonly payload: Buffer;
}

const ID_MAGIC = 0;
const GUID_MAGIC = 1;
const ID_END = 5;
const GUID_END = 17;

export const schemaHeader = (part: RecordPart): string => `__${part}_schema_id`;

const view = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);

function split(bytes: Buffer, inHeader: boolean): Framed | null {
  if (bytes[0] === ID_MAGIC && bytes.length >= ID_END && bytes.readInt32BE(1) > 0)
    return { selector: { id: bytes.readInt32BE(1) }, payload: bytes.subarray(ID_END) };
  if (!inHeader || bytes[0] !== GUID_MAGIC || bytes.length < GUID_END) return null;
  const guid = bytes.toString('hex', 1, GUID_END).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  return { selector: { guid }, payload: bytes.subarray(GUID_END) };
}

/** Null if the bytes name no schema. The header wins over the prefix. */
export function unframe(part: RecordPart, bytes: Uint8Array, headers: readonly Header[]): Framed | null {
  const header = headers.findLast(({ key }) => key === schemaHeader(part))?.value ?? null;
  if (header === null) return split(view(bytes), false);
  const named = split(view(header), true);
  return named && { selector: named.selector, payload: Buffer.concat([named.payload, bytes]) };
}

export function idPrefix(id: number): Buffer {
  const prefix = Buffer.alloc(ID_END, ID_MAGIC);
  prefix.writeInt32BE(id, 1);
  return prefix;
}

export function guidPrefix(guid: string): Buffer {
  return Buffer.concat([Buffer.of(GUID_MAGIC), Buffer.from(guid.replaceAll('-', ''), 'hex')]);
}
