/** Converts between the headers of SEND and MESSAGE frames and those of records. docs/reference/stomp.md has the table. */
import { isUtf8 } from 'node:buffer';
import { keptCopy } from '../../../storage/batch/index.ts';
import type { RecordHeader } from '../../../storage/batch/index.ts';
import * as message from '../../message/index.ts';
import { HEADERS, headerText, textHeader } from '../../message/index.ts';
import {
  DELAY,
  deliveryHeaders,
  expiryOf,
  FIRST_OF_GROUP,
  flagHeaders,
  isHidden,
  REPEAT_OPTIONS,
} from '../../queue/activemq/index.ts';
import type { Delivery, NewMessage } from '../../queue/service/index.ts';
import { shownReplyTo } from './destination.ts';
import { isWritable, quoted, refusal, wholeNumber } from './frame.ts';
import type { Frame, Header, Refusal, Version } from './frame.ts';

export { endsGroup, hasExpired } from '../../queue/activemq/index.ts';

const { flags: FLAGS, expires: EXPIRES, timestamp: TIMESTAMP } = message.JMS_HEADERS;
export const GROUP = 'JMSXGroupID';
const UNSUPPORTED = [...REPEAT_OPTIONS, 'transformation'];

const RECORD_PREFIX = 'record-';
const KEY = message.KEY_PROPERTY;
/** These describe a frame. A record header with such a name travels as `record-NAME`. */
const FRAME_HEADERS: ReadonlySet<string> = new Set(
  `ack content-length destination expires original-destination persistent priority receipt redelivered subscription timestamp
  transaction ${DELAY} ${GROUP} ${UNSUPPORTED.join(' ')}`.split(/\s+/),
);

function numberHeader({ headers }: Frame, name: string, max: number, fallback: number): number | Refusal {
  const text = headers.get(name);
  if (text === undefined) return fallback;
  return wholeNumber(text, max) ?? refusal(`${name}: ${quoted(text)} is not a number from 0 to ${max}`);
}

function deliveryOptions(frame: Frame, now: number): RecordHeader[] | Refusal {
  const priority = numberHeader(frame, 'priority', 9, message.JMS_DEFAULT_PRIORITY);
  const delay = numberHeader(frame, DELAY, message.DURATION_MAX_MS, 0);
  const expires = numberHeader(frame, 'expires', Number.MAX_SAFE_INTEGER, 0);
  if (typeof priority !== 'number') return priority;
  if (typeof delay !== 'number') return delay;
  if (typeof expires !== 'number') return expires;
  return deliveryHeaders({ priority, delay, expires, group: frame.headers.get(GROUP) ?? null }, now);
}

/** @param replyTo replaces the frame's own */
export function recordOf(frame: Frame, replyTo: string | null, now: number): Omit<NewMessage, 'partition'> | Refusal {
  const unsupported = UNSUPPORTED.find((name) => frame.headers.has(name));
  if (unsupported !== undefined) return refusal(`the header ${unsupported} is not supported`);
  const headers = deliveryOptions(frame, now);
  if (!Array.isArray(headers)) return headers;
  for (const [name, value] of frame.headers) {
    if (FRAME_HEADERS.has(name) || name === KEY || name === FLAGS || name === EXPIRES || name === TIMESTAMP) continue;
    const inner = name.startsWith(RECORD_PREFIX) ? name.slice(RECORD_PREFIX.length) : '';
    headers.push(textHeader(FRAME_HEADERS.has(inner) ? inner : name, name === 'reply-to' ? (replyTo ?? value) : value));
  }
  const timestamp = wholeNumber(frame.headers.get('timestamp') ?? '', Number.MAX_SAFE_INTEGER);
  if (timestamp !== null) headers.push(textHeader(TIMESTAMP, timestamp));
  const type = frame.headers.get('amq-msg-type');
  const isText = type === 'text' || (type !== 'bytes' && !frame.headers.has('content-length'));
  headers.push(...flagHeaders(isText, frame.headers.get('persistent') === 'true'));
  const invalid = message.invalidHeaders(headers, now);
  if (invalid !== null) return refusal(invalid.replace(HEADERS.orderKey, frame.headers.has(GROUP) ? GROUP : '$&'));
  const key = frame.headers.get(KEY);
  return { value: frame.body, key: key === undefined ? null : keptCopy(key), headers };
}

/** A value that is not text, or that the version cannot express, is sent as `NAME.base64`. */
function shown(name: string, value: Uint8Array | null, version: Version): Header {
  if (value === null) return [name, ''];
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  const text = bytes.toString();
  const isText = (!text.includes('\uFFFD') || isUtf8(bytes)) && isWritable(text, version);
  if (!isText) return [`${name}.base64`, bytes.toString('base64')];
  return [name, name === 'reply-to' ? shownReplyTo(text) : text];
}

/** Appends the headers that describe the message itself. `id` is the frame's message-id. */
export function addMessageHeaders(frame: Header[], delivery: Delivery, id: string, version: Version): void {
  const { headers, key, value } = delivery;
  const flags = headerText(headers, FLAGS) ?? '';
  frame.push(
    ['timestamp', headerText(headers, TIMESTAMP) ?? String(delivery.timestamp)],
    ['expires', String(expiryOf(delivery))],
    ['priority', String(message.toJmsPriority(delivery.priority))],
  );
  if (!flags.includes('text') || value?.includes(0) === true)
    frame.push(['content-length', String(value?.length ?? 0)]);
  if (!flags.includes('transient')) frame.push(['persistent', 'true']);
  if (delivery.attempts > 1) frame.push(['redelivered', 'true']);
  if (delivery.opensGroup === true) frame.push([FIRST_OF_GROUP, 'true']);
  if (key !== null) frame.push(shown(KEY, key, version));
  // Of repeated headers, the last counts in a record and the first in a frame.
  for (const header of headers.toReversed()) {
    const name = header.key;
    if (name === HEADERS.orderKey) frame.push(shown(GROUP, header.value, version));
    else if (name === 'message-id' && headerText([header], name) !== id)
      frame.push(shown('original-message-id', header.value, version));
    else if (!isHidden(name))
      frame.push(shown(name === '' || FRAME_HEADERS.has(name) ? RECORD_PREFIX + name : name, header.value, version));
  }
}
