/** The JSON form of a record, as `consume -o jsonl`, `produce --input jsonl` and the HTTP API use it. */
import { Buffer, isUtf8 } from 'node:buffer';
import type { LogRecord } from '../../storage/batch/index.ts';
import type { OutgoingRecord } from '../client/index.ts';
import { InvalidInput } from './invalid-input.ts';

type JsonObject = Readonly<Record<string, unknown>>;

type BytesJson = string | null | { readonly base64: string };

export type RecordJson = {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number | null;
  readonly key: BytesJson;
  readonly value: BytesJson;
  readonly headers: readonly { readonly key: string; readonly value: BytesJson }[];
};

const RECORD_FIELDS = ['topic', 'partition', 'offset', 'timestamp', 'key', 'value', 'headers', 'decoded'];
const NO_TIMESTAMP = -1;

export function bytesJson(bytes: Uint8Array | null): BytesJson {
  if (bytes === null) return null;
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return isUtf8(buffer) ? buffer.toString() : { base64: buffer.toString('base64') };
}

export function recordJson(topic: string, partition: number, record: LogRecord): RecordJson {
  return {
    topic,
    partition,
    offset: record.offset,
    timestamp: record.timestamp < 0 ? null : record.timestamp,
    key: bytesJson(record.key),
    value: bytesJson(record.value),
    headers: record.headers.map(({ key, value }) => ({ key, value: bytesJson(value) })),
  };
}

function objectOf(name: string, json: unknown, fields: readonly string[]): JsonObject {
  if (typeof json !== 'object' || json === null || Array.isArray(json))
    throw new InvalidInput(`${name} must be a JSON object`);
  const unknown = Object.keys(json).find((field) => !fields.includes(field));
  if (unknown !== undefined)
    throw new InvalidInput(`${name} has the unknown field "${unknown.slice(0, 100)}"; allowed: ${fields.join(', ')}`);
  return json as JsonObject;
}

function textOf(name: string, json: unknown): string {
  if (typeof json !== 'string' || /\p{Surrogate}/u.test(json))
    throw new InvalidInput(`${name} must be a valid Unicode string`);
  return json;
}

function bytesOf(name: string, json: unknown): Uint8Array | null {
  if (json === null) return null;
  if (typeof json === 'string') return Buffer.from(textOf(name, json));
  if (typeof json !== 'object' || !('base64' in json))
    throw new InvalidInput(`${name} must be a string, null or {"base64":"..."}`);
  const text = textOf(`${name}.base64`, objectOf(name, json, ['base64'])['base64']);
  const bytes = Buffer.from(text, 'base64');
  // Buffer.from skips invalid characters.
  if (bytes.toString('base64') !== text.padEnd(Math.ceil(text.length / 4) * 4, '='))
    throw new InvalidInput(`${name} is not valid base64`);
  return bytes;
}

function integerOf(name: string, json: unknown): number {
  if (typeof json !== 'number' || !Number.isSafeInteger(json) || json < 0)
    throw new InvalidInput(`${name} must be a non-negative integer`);
  return json;
}

/** `value` is required, so that a mistake cannot become a tombstone. `topic`, `offset` and `decoded` are ignored. */
export function recordFromJson(record: unknown): Omit<OutgoingRecord, 'topic'> {
  const {
    partition = null,
    timestamp,
    key = null,
    value,
    headers = [],
  } = objectOf('the record', record, RECORD_FIELDS);
  if (!Array.isArray(headers)) throw new InvalidInput('headers must be an array of {"key","value"} objects');
  return {
    ...(partition === null ? {} : { partition: integerOf('partition', partition) }),
    ...(timestamp === undefined
      ? {}
      : { timestamp: timestamp === null ? NO_TIMESTAMP : integerOf('timestamp', timestamp) }),
    key: bytesOf('key', key),
    value: bytesOf('value', value),
    headers: headers.map((json: unknown) => {
      const header = objectOf('a header', json, ['key', 'value']);
      return { key: textOf('a header key', header['key']), value: bytesOf('a header value', header['value']) };
    }),
  };
}
