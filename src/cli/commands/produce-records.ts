/** Turns input lines into records, and finds the records that the topic would reject. */
import { buildBatch } from '../../../storage/batch/index.ts';
import { ClientError } from '../../client/index.ts';
import type { OutgoingRecord } from '../../client/index.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { keyValuePairs } from '../option-values.ts';
import { parseMessageJson, parseRecordJson } from './record-json.ts';

export interface RecordOptions {
  readonly input?: 'lines' | 'jsonl';
  readonly repartition?: boolean;
  /** Set by `queue send`. */
  readonly toQueue?: boolean;
  readonly key?: string;
  readonly keySeparator?: string;
  readonly partition?: number;
  readonly header?: readonly string[];
}

export interface TopicRules {
  readonly batchBytesMax: number;
  readonly needsKey: boolean;
  /** It is a queue or has subscriptions. */
  readonly isQueue: boolean;
}

/** Brokers reject larger batches whatever the topic allows. */
const BATCH_BYTES_MAX = 32 * 1024 * 1024;
/** Upper bounds, used to skip computing the exact size of small records. */
const BATCH_OVERHEAD_MAX = 100;
const HEADER_OVERHEAD_MAX = 10;

/** Shells pass '\t' as two characters. */
function unescaped(separator: string): Buffer {
  const text = separator.replaceAll(/\\t|\\x([0-7][\da-fA-F])/g, (_, hex: string | undefined) =>
    hex === undefined ? '\t' : String.fromCodePoint(Number.parseInt(hex, 16)),
  );
  return Buffer.from(text);
}

export function recordParser(topic: string, options: RecordOptions): (line: Buffer) => OutgoingRecord {
  const headers = keyValuePairs(options.header ?? [], '--header').map(([key, value]) => ({
    key,
    value: Buffer.from(value),
  }));
  const common = { topic, headers, ...(options.partition === undefined ? {} : { partition: options.partition }) };
  const key = options.key === undefined ? null : Buffer.from(options.key);
  const separator = options.keySeparator === undefined ? null : unescaped(options.keySeparator);
  if (options.input === 'jsonl') {
    if (separator !== null) throw new CliError(EXIT.usage, '--key-separator cannot be used with --input jsonl');
    return (line) => {
      const { partition, ...record } = options.toQueue === true ? parseMessageJson(line) : parseRecordJson(line);
      const placed = partition === undefined || options.repartition === true ? record : { ...record, partition };
      return { ...placed, ...common, key: key ?? record.key, headers: [...(record.headers ?? []), ...headers] };
    };
  }
  return (line) => {
    const at = separator === null ? -1 : line.indexOf(separator);
    if (separator === null || at < 0) return { key, value: line, ...common };
    return { key: line.subarray(0, at), value: line.subarray(at + separator.length), ...common };
  };
}

export async function topicRules({ access }: CliContext, name: string): Promise<TopicRules> {
  const keys = ['max.message.bytes', 'segment.bytes', 'cleanup.policy', 'queue.mode'];
  const configs = await access.kafka
    .retry(() => access.admin.describeConfigs({ kind: 'topic', name }, { keys }))
    .catch((error: unknown) => {
      // Producing needs only the write permission. The broker still enforces the topic's rules.
      if (error instanceof ClientError && error.code === 'TOPIC_AUTHORIZATION_FAILED') return [];
      throw error;
    });
  const [message, segment, policy, mode] = keys.map((key) => configs.find((config) => config.key === key)?.value);
  return {
    batchBytesMax: Math.min(BATCH_BYTES_MAX, Number(message ?? Infinity), Number(segment ?? Infinity)),
    needsKey: policy?.includes('compact') === true,
    isQueue: (mode ?? 'none') !== 'none',
  };
}

/**
 * Why the broker would reject `record`, or null. Leaving this to the broker would fail the valid records in the same batch, while
 * later batches are already in flight, and with acks=0 the error would not be reported.
 */
export function rejection(record: OutgoingRecord, { batchBytesMax, needsKey }: TopicRules): ClientError | null {
  const { key, value, headers = [] } = record;
  if (needsKey && key === null)
    return new ClientError(
      'refused',
      'INVALID_RECORD: a compacted topic requires a key; use --key or --key-separator',
      { code: 'INVALID_RECORD' },
    );
  let bound = BATCH_OVERHEAD_MAX + (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers)
    bound += HEADER_OVERHEAD_MAX + Buffer.byteLength(header.key) + (header.value?.length ?? 0);
  if (bound <= batchBytesMax) return null;
  const { length } = buildBatch({ records: [{ key, value, headers, timestamp: 0 }] });
  if (length <= batchBytesMax) return null;
  const message = `MESSAGE_TOO_LARGE: the record needs ${length} bytes and the topic accepts ${batchBytesMax} (see max.message.bytes)`;
  return new ClientError('refused', message, { code: 'MESSAGE_TOO_LARGE' });
}
