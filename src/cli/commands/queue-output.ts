/** How the queue commands read durations, and show durations and messages. */
import { messageId, parseMessageId } from '../../client/index.ts';
import type { Job, StoredRecord } from '../../client/index.ts';
import { millisecondsOrNull } from '../../platform/units/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { recordJson } from './record-json.ts';

const PREVIEW_BYTES = 60;
const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1000],
] as const;

export function durationOption(option: string, text: string): number {
  const duration = millisecondsOrNull(text);
  if (duration === null)
    throw new CliError(EXIT.usage, `${option}: "${text}" is not a duration such as 500ms, 30s or 1h30m`);
  return duration;
}

export function messageIdOption(id: string): NonNullable<ReturnType<typeof parseMessageId>> {
  const place = parseMessageId(id);
  if (place === null)
    throw new CliError(EXIT.usage, `"${id}" is not a message id such as emails:0:17 (topic:partition:offset)`);
  return place;
}

/** Rounds down to the two largest units: `9m59s`. */
export function durationText(milliseconds: number | null): string | null {
  if (milliseconds === null) return null;
  const [large, small] = UNITS.filter(([, size]) => size <= milliseconds);
  if (large === undefined) return `${milliseconds}ms`;
  const rest = small === undefined ? 0 : Math.floor((milliseconds % large[1]) / small[1]);
  return `${Math.floor(milliseconds / large[1])}${large[0]}${rest === 0 ? '' : `${rest}${small?.[0]}`}`;
}

/** The start of a key or value, for a table cell. */
export function preview(bytes: Uint8Array | null): string | null {
  if (bytes === null) return null;
  return Buffer.from(bytes.subarray(0, PREVIEW_BYTES)).toString() + (bytes.length > PREVIEW_BYTES ? '...' : '');
}

export function messageJson(
  topic: string,
  message: StoredRecord & { readonly partition: number },
): { readonly id: string } {
  const { partition, offset, timestamp } = message;
  const record = recordJson(topic, partition, { ...message, storedTimestamp: timestamp, sequence: -1 });
  return { id: messageId({ topic, partition, offset }), ...record };
}

export function jobMessageJson(message: Job['message']): { readonly id: string } | null {
  if (message === null) return null;
  const { topic, partition, offset, timestamp, rawKey: key, value, rawHeaders: headers } = message;
  return messageJson(topic, { partition, offset, timestamp, key, value, headers });
}
