/** A JMS message's priority, delay, expiry, group and delivery mode as record headers. */
import type { RecordHeader } from '../../../storage/batch/index.ts';
import * as message from '../../message/index.ts';
import { HEADERS, headerText, ROUTING_HEADER_PREFIX, textHeader } from '../../message/index.ts';
import type { StoredMessage } from '../service/index.ts';

const { flags: FLAGS, expires: EXPIRES, timestamp: TIMESTAMP } = message.JMS_HEADERS;
export const DELAY = 'AMQ_SCHEDULED_DELAY';
/** Not supported. */
export const REPEAT_OPTIONS: readonly string[] = ['AMQ_SCHEDULED_PERIOD', 'AMQ_SCHEDULED_REPEAT', 'AMQ_SCHEDULED_CRON'];
export const FIRST_OF_GROUP = 'JMSXGroupFirstForConsumer';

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

export const isHidden = (name: string): boolean => HIDDEN.has(name) || name.startsWith(ROUTING_HEADER_PREFIX);

interface DeliveryFields {
  readonly priority: number;
  readonly delay: number;
  /** Milliseconds since 1970; 0: never. */
  readonly expires: number;
  readonly group: string | null;
}

export function deliveryHeaders({ priority, delay, expires, group }: DeliveryFields, now: number): RecordHeader[] {
  const options = message.optionHeaders({
    priority: priority === message.JMS_DEFAULT_PRIORITY ? undefined : message.fromJmsPriority(priority),
    delay: delay === 0 ? undefined : delay,
    // As in ActiveMQ, a scheduled message lives as long after its delay as it would have without one.
    ttl: expires === 0 ? undefined : Math.min(Math.max(1, Math.ceil(expires - now)) + delay, message.DURATION_MAX_MS),
    orderKey: group || undefined,
  });
  return expires === 0 ? options : [...options, textHeader(EXPIRES, expires + delay)];
}

export function flagHeaders(isText: boolean, isPersistent: boolean): RecordHeader[] {
  const flags = `${isText ? 'text ' : ''}${isPersistent ? '' : 'transient'}`.trim();
  return flags === '' ? [] : [textHeader(FLAGS, flags)];
}

/** Null unless the header holds milliseconds since 1970. */
export function timeHeader(headers: readonly RecordHeader[], name: string): number | null {
  const text = headerText(headers, name) ?? '';
  return /^ *\d{1,16} *$/.test(text) && Number.isSafeInteger(Number(text)) ? Number(text) : null;
}

/** Whether its `expires` has passed. Such a message may have been sent with the shortest TTL, which a waiting consumer beats. */
export function hasExpired(delivery: StoredMessage, now: number): boolean {
  return (expiryOf(delivery) || Infinity) <= now && headerText(delivery.headers, EXPIRES) !== null;
}

/** As in ActiveMQ, a negative sequence number closes the group. */
export function endsGroup({ headers }: StoredMessage): boolean {
  return headerText(headers, 'JMSXGroupSeq')?.startsWith('-') === true;
}

/** In milliseconds since 1970; 0: never. A dead letter has no TTL, whatever it was sent with. */
export function expiryOf({ headers, timestamp }: StoredMessage): number {
  if (!headers.some(({ key }) => key === HEADERS.ttl)) return 0;
  const { ttl } = message.readOptions(headers).options;
  return timeHeader(headers, EXPIRES) ?? (ttl === undefined ? 0 : Math.ceil(timestamp + ttl));
}
