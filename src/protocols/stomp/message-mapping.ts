/** Converts between the headers of SEND and MESSAGE frames and those of records. docs/stomp-reference.md has the table. */
import { isUtf8 } from 'node:buffer';
import type { RecordHeader } from '../../../storage/batch/index.ts';
import * as message from '../../message/index.ts';
import { HEADERS, headerText, ROUTING_HEADER_PREFIX, textHeader } from '../../message/index.ts';
import type { Delivery, NewMessage } from '../../queue/service/index.ts';
import { shownReplyTo } from './destination.ts';
import { isWritable, quoted, refusal, wholeNumber } from './frame.ts';
import type { Frame, Header, Refusal, Version } from './frame.ts';

/** `text`: sent without content-length. `transient`: sent without persistent:true. */
const FLAGS = 'stomp-flags';
/** The exact `expires`, which `flotilla-ttl` only approximates. */
const EXPIRES = 'stomp-expires';
/** The producer's `timestamp`. */
const TIMESTAMP = 'stomp-timestamp';
const DELAY = 'AMQ_SCHEDULED_DELAY';
export const GROUP = 'JMSXGroupID';
const FIRST_OF_GROUP = 'JMSXGroupFirstForConsumer';
const UNSUPPORTED = ['AMQ_SCHEDULED_PERIOD', 'AMQ_SCHEDULED_REPEAT', 'AMQ_SCHEDULED_CRON', 'transformation'];

const RECORD_PREFIX = 'record-';
const KEY = 'flotilla-key';
/** These describe a frame. A record header with such a name travels as `record-NAME`. */
const FRAME_HEADERS: ReadonlySet<string> = new Set(
  `ack content-length destination expires original-destination persistent priority receipt redelivered subscription timestamp
  transaction ${DELAY} ${GROUP} ${UNSUPPORTED.join(' ')}`.split(/\s+/),
);
/** Shown in another form, or of no use to a consumer. */
const HIDDEN: ReadonlySet<string> = new Set([
  ...[
    FLAGS,
    EXPIRES,
    TIMESTAMP,
    FIRST_OF_GROUP,
    'message-id',
    HEADERS.priority,
    HEADERS.ttl,
    HEADERS.deadLetterErrors,
    HEADERS.delay,
    HEADERS.deliverAt,
  ],
  ...[HEADERS.delayLevel, HEADERS.orderKey, HEADERS.forwardId, HEADERS.forwardPath],
]);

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
  const options = message.optionHeaders({
    priority: priority === message.JMS_DEFAULT_PRIORITY ? undefined : message.fromJmsPriority(priority),
    delay: delay === 0 ? undefined : delay,
    // As in ActiveMQ, a scheduled message lives as long after its delay as it would have without one.
    ttl: expires === 0 ? undefined : Math.min(Math.max(1, Math.ceil(expires - now)) + delay, message.DURATION_MAX_MS),
    orderKey: frame.headers.get(GROUP) || undefined,
  });
  return expires === 0 ? options : [...options, textHeader(EXPIRES, expires + delay)];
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
  const flags = `${isText ? 'text ' : ''}${frame.headers.get('persistent') === 'true' ? '' : 'transient'}`.trim();
  if (flags !== '') headers.push(textHeader(FLAGS, flags));
  const invalid = message.invalidHeaders(headers, now);
  if (invalid !== null) return refusal(invalid.replace(HEADERS.orderKey, frame.headers.has(GROUP) ? GROUP : '$&'));
  const key = frame.headers.get(KEY);
  return { value: frame.body, key: key === undefined ? null : Buffer.from(key), headers };
}

/** Whether its `expires` has passed. Such a message may have been sent with the shortest TTL, which a waiting consumer beats. */
export function hasExpired(delivery: Delivery, now: number): boolean {
  return (expiryOf(delivery) || Infinity) <= now && headerText(delivery.headers, EXPIRES) !== null;
}

/** As in ActiveMQ, a negative sequence number closes the group. */
export function endsGroup({ headers }: Delivery): boolean {
  return headerText(headers, 'JMSXGroupSeq')?.startsWith('-') === true;
}

/** In milliseconds since 1970; 0: never. A dead letter has no TTL, whatever it was sent with. */
function expiryOf({ headers, timestamp }: Delivery): number {
  if (!headers.some(({ key }) => key === HEADERS.ttl)) return 0;
  const { ttl } = message.readOptions(headers).options;
  const exact = wholeNumber(headerText(headers, EXPIRES) ?? '', Number.MAX_SAFE_INTEGER);
  return exact ?? (ttl === undefined ? 0 : Math.ceil(timestamp + ttl));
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
    else if (!HIDDEN.has(name) && !name.startsWith(ROUTING_HEADER_PREFIX))
      frame.push(shown(name === '' || FRAME_HEADERS.has(name) ? RECORD_PREFIX + name : name, header.value, version));
  }
}
