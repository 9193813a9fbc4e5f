/** Converts between the values of applications and records: bytes stay bytes, strings are UTF-8, anything else is JSON. */
import { isUtf8 } from 'node:buffer';
import { crc32c, keptCopy } from '../../../storage/batch/index.ts';
import type { LogRecord, RecordHeader } from '../../../storage/batch/index.ts';
import { ClientError } from '../client-error.ts';
import type { OutgoingRecord, Producer } from '../producer.ts';
import { CODECS } from '../producer-codecs.ts';
import { checkOptions, instant, integer, invalid, oneOf, text } from './arguments.ts';
import type { Message, MessageHeaders, ProduceOptions, Sent } from './topics/topic-types.ts';
import type { ValueEncoder } from './value-encoder.ts';

const view = (bytes: ArrayBufferView): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);

/** Copies bytes, because the caller may reuse its buffer before they are sent. */
export function encodeText(field: string, value: unknown): Uint8Array {
  if (typeof value === 'string') return keptCopy(value);
  if (ArrayBuffer.isView(value)) return keptCopy(value instanceof Uint8Array ? value : view(value));
  throw invalid(field, 'a string or bytes', value);
}

export function encodeKey(key: unknown): Uint8Array | null {
  return key === undefined || key === null ? null : encodeText('key', key);
}

export function encodeHeaders(headers: MessageHeaders | undefined): RecordHeader[] {
  if (headers === undefined) return [];
  if (typeof headers !== 'object' || headers === null || Symbol.iterator in headers)
    throw invalid('headers', 'a plain object', headers);
  return Object.entries(headers)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => ({ key, value: encodeText(`headers.${key}`, value) }));
}

export function topicRecord(
  topic: string,
  value: unknown,
  options: ProduceOptions,
  values: ValueEncoder,
): OutgoingRecord {
  checkOptions('produce', options, ['key', 'headers', 'partition', 'timestamp', 'compression']);
  const { partition, timestamp, compression } = options;
  return {
    topic: text('topic', topic),
    key: encodeKey(options.key),
    value: values.message(topic, value),
    headers: encodeHeaders(options.headers),
    ...(partition !== undefined && { partition: integer('partition', partition, 0, 0x7fff_ffff) }),
    ...(timestamp !== undefined && { timestamp: instant('timestamp', timestamp) }),
    ...(compression !== undefined && { compression: oneOf('compression', compression, CODECS) }),
  };
}

export type StoredRecord = Pick<LogRecord, 'offset' | 'timestamp' | 'key' | 'value' | 'headers'>;

const NO_BYTES = new Uint8Array(0);
const INSPECT = Symbol.for('nodejs.util.inspect.custom');

export class RecordContent {
  readonly topic: string;
  readonly timestamp: number;
  readonly #record: Omit<StoredRecord, 'offset'>;

  constructor(topic: string, record: Omit<StoredRecord, 'offset'>) {
    this.topic = topic;
    this.timestamp = record.timestamp;
    this.#record = record;
  }

  get key(): string | null {
    return this.rawKey?.toString() ?? null;
  }

  get rawKey(): Buffer | null {
    return this.#record.key === null ? null : view(this.#record.key);
  }

  get value(): Buffer | null {
    return this.#record.value === null ? null : view(this.#record.value);
  }

  get headers(): Readonly<Record<string, string>> {
    return Object.fromEntries(
      this.rawHeaders.map(({ key, value }) => [key, value === null ? '' : view(value).toString()]),
    );
  }

  get rawHeaders(): readonly RecordHeader[] {
    return this.#record.headers;
  }

  text(): string {
    return this.value?.toString() ?? '';
  }

  json<T>(): T {
    return JSON.parse(this.value?.toString() ?? 'null') as T;
  }

  /** What `console.log` prints. Without this it would leave out the getters, and with them the content. */
  [INSPECT](): object {
    return this.shownFields();
  }

  /** The fields that were always in the JSON stay as they were: `timestamp` is a number. */
  toJSON(): object {
    return { ...this.shownFields(), ...Object.fromEntries(Object.entries(this)) };
  }

  protected shownFields(): object {
    const { topic, key, value, headers, timestamp } = this;
    const shown = value !== null && isUtf8(value) ? value.toString() : value;
    // oxlint-disable-next-line no-restricted-globals -- it formats a stored time and reads no clock
    return { topic, key, value: shown, headers, timestamp: new Date(timestamp) };
  }
}

export class RecordMessage extends RecordContent implements Message {
  readonly partition: number;
  readonly offset: number;
  readonly #topicId: string;

  constructor(topic: string, topicId: string, partition: number, record: StoredRecord) {
    super(topic, record);
    this.#topicId = topicId;
    this.partition = partition;
    this.offset = record.offset;
  }

  get id(): string {
    return messageId(this);
  }

  get topicId(): string {
    return this.#topicId;
  }

  get identity(): string {
    return identityOf(this);
  }

  protected override shownFields(): object {
    return { id: this.id, ...super.shownFields() };
  }
}

export interface MessagePlace {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

export function messageId({ topic, partition, offset }: MessagePlace): string {
  return `${topic}:${partition}:${offset}`;
}

/**
 * Offsets are used again in a topic that is created again, and after a restore or a loss in the same topic. A producer may also repeat
 * a timestamp. Applications store the result, so its form must not change.
 */
export function identityOf({ topicId, id, timestamp, rawKey, value }: Message): string {
  const checksum = crc32c(value ?? NO_BYTES, crc32c(rawKey ?? NO_BYTES));
  return `${topicId}:${id}:${timestamp}:${checksum.toString(16)}`;
}

/** Null if `id` is not a message id. */
export function parseMessageId(id: string): MessagePlace | null {
  const [, topic, partition, offset] = /^([^:]+):(\d{1,9}):(\d{1,15})$/.exec(id) ?? [];
  return topic === undefined ? null : { topic, partition: Number(partition), offset: Number(offset) };
}

export function sendRecord(producer: Producer, record: OutgoingRecord): Promise<Sent> {
  return new Promise((resolve, reject) => {
    producer.push(record, (result) => {
      if (result instanceof ClientError) return reject(result);
      const { topic, partition, offset } = result;
      resolve({ id: offset === null ? null : messageId({ topic, partition, offset }), topic, partition, offset });
    });
  });
}
