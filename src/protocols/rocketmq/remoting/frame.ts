/**
 * The frames of the remoting protocol.
 *
 * ```
 *  length:4 | format:1 | header length:3 | header | body
 *  binary header:  code:2 | language:1 | version:2 | opaque:4 | flag:4 | length:4 remark | length:4 (length:2 key length:4 value)*
 * ```
 * The header is JSON (format 0) or binary (1). A response has the format and the `opaque` of its request.
 */
import { ChunkBuffer } from '../../../platform/bytes/index.ts';
import type { Response } from './codes.ts';
import { isObject, parseObject, textOf } from './json.ts';

export const HEADER_BYTES_MAX = 256 << 10;
export const FLAG = { response: 1, oneWay: 2 } as const;

/** 5.0.0 in RocketMQ's numbering. Clients send SQL filters only to a broker that reports at least 4.1. */
export const VERSION = 413;
/** By their codes in a binary header. */
const LANGUAGES = 'JAVA CPP DOTNET PYTHON DELPHI ERLANG RUBY OTHER HTTP GO PHP OMS RUST'.split(' ');
const PREFIX_BYTES = 8;
const BINARY_FIXED_BYTES = 21;

export interface Header {
  readonly isBinary: boolean;
  /** One of RocketMQ's names, such as `JAVA`. */
  readonly language: string;
  readonly code: number;
  readonly version: number;
  readonly opaque: number;
  readonly flag: number;
  readonly remark: string;
  readonly fields: Readonly<Record<string, string>>;
  /** Its size in the frame. */
  readonly bytes: number;
}

export type Frame =
  | { readonly kind: 'frame'; readonly header: Header; readonly body: Buffer }
  /** The body is discarded as it arrives. */
  | { readonly kind: 'oversized'; readonly header: Header; readonly bodyBytes: number }
  /** Nothing can be read after it. */
  | { readonly kind: 'malformed'; readonly reason: string };

const isInt32 = (value: unknown): value is number => typeof value === 'number' && (value | 0) === value;

function jsonHeader(bytes: Buffer): Header | string {
  const parsed = parseObject(bytes.toString());
  if (parsed === null) return 'the header is not a JSON object';
  const { code, version = 0, opaque = 0, flag = 0 } = parsed;
  if (!isInt32(code) || !isInt32(version) || !isInt32(opaque) || !isInt32(flag))
    return 'code, version, opaque and flag must be 32-bit integers';
  const given = parsed['extFields'] ?? {};
  if (!isObject(given)) return 'extFields must be an object';
  const fields = given as Record<string, unknown>;
  for (const key in fields) {
    const value = fields[key];
    if (typeof value === 'number' || typeof value === 'boolean') fields[key] = String(value);
    else if (value === null) delete fields[key];
    else if (typeof value !== 'string') return 'the values of extFields must be strings';
  }
  const remark = textOf(parsed['remark']);
  const language = LANGUAGES[LANGUAGES.indexOf(textOf(parsed['language']))] ?? 'OTHER';
  return {
    isBinary: false,
    language,
    code,
    version,
    opaque,
    flag,
    remark,
    fields: fields as Header['fields'],
    bytes: bytes.length,
  };
}

function binaryHeader(bytes: Buffer): Header | string {
  const truncated = 'a length in the binary header exceeds the header';
  if (bytes.length < BINARY_FIXED_BYTES) return truncated;
  let at = 13;
  const text = (lengthBytes: number): string | null => {
    const start = at + lengthBytes;
    at = start > bytes.length ? Infinity : start + bytes.readUIntBE(at, lengthBytes);
    return at > bytes.length ? null : bytes.toString('utf8', start, at);
  };
  const remark = text(4);
  if (remark === null || at + 4 > bytes.length || at + 4 + bytes.readUInt32BE(at) !== bytes.length) return truncated;
  const fields: Record<string, string> = {};
  for (at += 4; at < bytes.length;) {
    const [key, value] = [text(2), text(4)];
    if (key === null || value === null) return truncated;
    fields[key] = value;
  }
  const [code, version] = [bytes.readInt16BE(0), bytes.readInt16BE(3)];
  const [opaque, flag] = [bytes.readInt32BE(5), bytes.readInt32BE(9)];
  const language = LANGUAGES[bytes.readUInt8(2)] ?? 'OTHER';
  return { isBinary: true, language, code, version, opaque, flag, remark, fields, bytes: bytes.length };
}

/** Decodes a header only once its frame is complete, so that an unfinished frame takes no more memory than its bytes. */
export class FrameReader {
  readonly input: ChunkBuffer;
  /** The size of the incomplete frame, once it is known. */
  expectedBytes = 0;
  readonly #bodyBytesMax: number;
  #discarding = 0;

  constructor(bodyBytesMax: number, input = new ChunkBuffer()) {
    this.#bodyBytesMax = bodyBytesMax;
    this.input = input;
  }

  /** Null until a whole frame has arrived. */
  next(): Frame | null {
    const { input } = this;
    this.#discarding -= input.skip(this.#discarding);
    if (input.length < PREFIX_BYTES) return null;
    const prefix = input.peek(PREFIX_BYTES);
    const [format, headerBytes] = [prefix.readUInt8(4), prefix.readUIntBE(5, 3)];
    const bodyBytes = prefix.readInt32BE(0) - 4 - headerBytes;
    if (format > 1) return malformed(`header format ${format} is unknown; is the client using TLS or gRPC?`);
    if (headerBytes > HEADER_BYTES_MAX) return malformed(`the header is larger than ${HEADER_BYTES_MAX} bytes`);
    if (bodyBytes < 0) return malformed('the header is longer than the frame');
    const isOversized = bodyBytes > this.#bodyBytesMax;
    this.expectedBytes = PREFIX_BYTES + headerBytes + (isOversized ? 0 : bodyBytes);
    if (input.length < this.expectedBytes) return null;
    this.expectedBytes = 0;
    input.skip(PREFIX_BYTES);
    const header = (format === 0 ? jsonHeader : binaryHeader)(input.take(headerBytes));
    if (typeof header === 'string') return malformed(header);
    if (!isOversized) return { kind: 'frame', header, body: input.take(bodyBytes) };
    this.#discarding = bodyBytes;
    return { kind: 'oversized', header, bodyBytes };
  }
}

function malformed(reason: string): Frame {
  return { kind: 'malformed', reason };
}

function sized(lengthBytes: number, bytes: Buffer): readonly Buffer[] {
  const length = Buffer.allocUnsafe(lengthBytes);
  length.writeUIntBE(bytes.length, 0, lengthBytes);
  return [length, bytes];
}

function encodeBinary({ code, remark = '', fields = {} }: Response, opaque: number, flag: number): Buffer {
  const start = Buffer.alloc(PREFIX_BYTES + 13);
  start.writeUInt8(1, 4);
  start.writeInt16BE(code, PREFIX_BYTES);
  start.writeInt16BE(VERSION, PREFIX_BYTES + 3);
  start.writeInt32BE(opaque, PREFIX_BYTES + 5);
  start.writeInt32BE(flag, PREFIX_BYTES + 9);
  const entries = Object.entries(fields).flatMap(([key, value]) => [
    ...sized(2, Buffer.from(key)),
    ...sized(4, Buffer.from(value)),
  ]);
  return Buffer.concat([start, ...sized(4, Buffer.from(remark)), ...sized(4, Buffer.concat(entries))]);
}

function encodeJson({ code, remark, fields = {} }: Response, opaque: number, flag: number): Buffer {
  const extFields = JSON.stringify(fields);
  const comment = remark === undefined ? '' : `,"remark":${JSON.stringify(remark)}`;
  return Buffer.from(
    `\0\0\0\0\0\0\0\0{"code":${code},"extFields":${extFields},"flag":${flag},"language":"JAVA","opaque":${opaque}${comment},"version":${VERSION}}`,
  );
}

/** Everything before the body. */
export function encodeHead(content: Response, isBinary: boolean, opaque: number, flag: number): Buffer {
  const head = (isBinary ? encodeBinary : encodeJson)(content, opaque, flag);
  head.writeInt32BE(head.length - 4 + (content.body?.length ?? 0), 0);
  head.writeUIntBE(head.length - PREFIX_BYTES, 5, 3);
  return head;
}
