/** The fields of a JMS message in terms of record headers. JMS priorities run from 0 to 9, the highest first. */
import { DEFAULT_PRIORITY, HEADERS } from './header-names.ts';

export const JMS_DEFAULT_PRIORITY = 4;

/** The headers that a selector means by these names. */
export const JMS_FIELDS: ReadonlyMap<string, string> = new Map([
  ['JMSCorrelationID', 'correlation-id'],
  ['JMSType', 'type'],
  ['JMSXGroupID', HEADERS.orderKey],
  ['JMSPriority', HEADERS.priority],
]);

/** STOMP and OpenWire both use these. */
export const JMS_HEADERS = {
  /** `text`: the body is text. `transient`: it was not sent as persistent. */
  flags: 'stomp-flags',
  /** The exact expiry, which `flotilla-ttl` only approximates. */
  expires: 'stomp-expires',
  /** The producer's own. */
  timestamp: 'stomp-timestamp',
  /** The type of the body, then ` NAME=TYPE` for each property that is not a string: `text count=int`. */
  types: 'jms-types',
} as const;

/** A filter that starts with this comment is a JMS selector: it has more fields, and respects the types of properties. */
export const JMS_DIALECT = '/*jms*/';
export const JMS_PROPERTY_PREFIX = 'jms-property-';

/** In that dialect, besides {@link JMS_FIELDS}. */
export const JMS_DIALECT_FIELDS: ReadonlyMap<string, string> = new Map([
  ['JMSMessageID', 'message-id'],
  ['JMSTimestamp', JMS_HEADERS.timestamp],
  ['JMSXGroupSeq', 'JMSXGroupSeq'],
]);

/** Clients and filters see the record key under this name. */
export const KEY_PROPERTY = 'flotilla-key';

/** Properties that no header of their name holds. Consumers and filters see the first of these headers that is set. */
export const DERIVED_PROPERTIES: ReadonlyMap<string, readonly string[]> = new Map([
  ['dlqDeliveryFailureCause', [HEADERS.deadLetterError, HEADERS.deadLetterReason]],
]);

const FIELD_HEADERS: ReadonlySet<string> = new Set([
  'message-id',
  'correlation-id',
  'reply-to',
  'type',
  ...Object.values(JMS_HEADERS),
]);

export const isJmsField = (header: string): boolean => FIELD_HEADERS.has(header);

/** The header that holds a JMS property. */
export function jmsPropertyHeader(name: string): string {
  return isJmsField(name) || name.startsWith(JMS_PROPERTY_PREFIX) ? JMS_PROPERTY_PREFIX + name : name;
}

/** What precedes the type of a property in `jms-types`. */
export function jmsTypeLabel(name: string): string {
  return ` ${name.replaceAll(/[ =%]/g, encodeURIComponent)}=`;
}

export function jmsPropertyType(types: string, label: string): string {
  const at = types.indexOf(label);
  if (at < 0) return 'string';
  const end = types.indexOf(' ', at + 1);
  return types.slice(at + label.length, end < 0 ? undefined : end);
}

export function fromJmsPriority(priority: number): number {
  return DEFAULT_PRIORITY + JMS_DEFAULT_PRIORITY - priority;
}

export function toJmsPriority(priority: number): number {
  return Math.min(9, Math.max(0, DEFAULT_PRIORITY + JMS_DEFAULT_PRIORITY - priority));
}
