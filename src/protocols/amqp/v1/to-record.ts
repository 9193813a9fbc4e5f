/**
 * Maps a message to a record. docs/reference/amqp-1.0.md has the table.
 * The headers are those that the same message would have over OpenWire if a JMS client sent it, and otherwise over 0-9-1.
 */
import { keptCopy } from '../../../../storage/batch/index.ts';
import type { RecordHeader } from '../../../../storage/batch/index.ts';
import * as options from '../../../message/index.ts';
import { JMS_HEADERS, textHeader } from '../../../message/index.ts';
import * as activemq from '../../../queue/activemq/index.ts';
import { AmqpError } from '../codec/amqp-error.ts';
import type { Field } from '../codec/field-table.ts';
import { SHORTSTR_BYTES_MAX } from '../codec/frame-writer.ts';
import type { Properties } from '../codec/properties.ts';
import { headerValueOf } from '../header-values.ts';
import { mapProperties } from '../record-mapping.ts';
import type { MappedProperties } from '../record-mapping.ts';
import { DESTINATION_KINDS, parseAddress } from './addresses.ts';
import type { Address } from './addresses.ts';
import type { Annotation, Sections } from './codec/sections.ts';
import { Fault, numberOf, textOf, typedOf } from './codec/values.ts';
import type { Value } from './codec/values.ts';
import { quoted, unsupported } from './faults.ts';
import { fieldOf, uuidText } from './field-values.ts';
import { wrap } from './wrapping.ts';

export const JMS_ANNOTATIONS = {
  type: 'x-opt-jms-msg-type',
  destination: 'x-opt-jms-dest',
  replyTo: 'x-opt-jms-reply-to',
} as const;
export const DELAY_ANNOTATIONS = { time: 'x-opt-delivery-time', delay: 'x-opt-delivery-delay' } as const;
/** The `type` of a message whose value is its encoded body sections. */
export const ENCODED_TYPE = 'amqp-1.0';
export const SERIALIZED_OBJECT = 'application/x-java-serialized-object';

/** Each delivery gets its own. */
export const BROKER_ANNOTATION =
  /^x-(exchange|routing-key|stream-offset|acquired-count|opt-deaths|(first|last)-death-.*)$/;
const JMS_TYPES: Readonly<Record<string, string>> = {
  ...{ byte: 'byte', short: 'short', int: 'int', long: 'long', float: 'float', double: 'double', char: 'char' },
  ...{ ubyte: 'short', ushort: 'int', uint: 'long', ulong: 'long', binary: 'bytes' },
};

export interface Mapped extends MappedProperties {
  readonly amqp1: Buffer | undefined;
  /** It would be the same at any other time. */
  readonly isTimeless: boolean;
}

export const annotationOf = ({ annotations }: Sections, wanted: string): Value | undefined =>
  annotations.find(({ name }) => name === wanted)?.value;

/** The kind of destination that a JMS client has noted for an address. */
export const kindIn = (sections: Sections, annotation: string): activemq.Destination['kind'] =>
  DESTINATION_KINDS[numberOf(annotationOf(sections, annotation)) ?? 0] ?? 'queue';

function idText(id: Value): string | null {
  const typed = typedOf(id);
  if (typed?.type === 'uuid') return `urn:uuid:${uuidText(typed.value)}`;
  return typed?.type === 'ulong' ? String(typed.value) : textOf(id);
}

/** As the other protocols write it. */
function replyToOf(sections: Sections): string | null {
  const text = sections.properties?.replyTo ?? null;
  const address = text === null ? null : parseAddress(text, kindIn(sections, JMS_ANNOTATIONS.replyTo));
  if (address === null || address instanceof Fault) return text;
  if (address.destination !== null) return activemq.storedReplyTo(address.destination);
  return address.exchange === '' ? address.routingKey : text;
}

function delayOf(sections: Sections, isActiveMq: boolean, now: number): number | Fault {
  const given = isActiveMq ? sections.applicationProperties : null;
  const textIn = (name: string): string => headerValueOf(fieldOf(given?.get(name) ?? null))?.toString() ?? '0';
  const repeat = given && activemq.REPEAT_OPTIONS.find((name) => !/^0?$/.test(textIn(name)));
  if (typeof repeat === 'string') return unsupported(`the property ${repeat}`);
  const time = numberOf(annotationOf(sections, DELAY_ANNOTATIONS.time));
  const relative = numberOf(annotationOf(sections, DELAY_ANNOTATIONS.delay)) ?? Number(textIn(activemq.DELAY));
  const delay = Math.ceil(time === null ? relative : Math.max(0, time - now));
  return delay >= 0 && delay <= options.DURATION_MAX_MS
    ? delay
    : new Fault('invalid-field', `a delay must be from 0 to ${options.DURATION_MAX_MS} ms`);
}

/** What `jms-types` says of the properties. */
function propertyTypes({ applicationProperties }: Sections): string {
  let types = '';
  for (const [name, value] of applicationProperties ?? []) {
    const type = typeof value === 'boolean' ? 'boolean' : JMS_TYPES[typedOf(value)?.type ?? ''];
    if (type !== undefined) types += options.jmsTypeLabel(name) + type;
  }
  return types;
}

function bodyType(sections: Sections): string {
  const { form, properties } = sections;
  if (form === 'none') return numberOf(annotationOf(sections, JMS_ANNOTATIONS.type)) === 5 ? 'text' : 'empty';
  if (form === 'string' || (form === 'data' && /^(text\/|application\/json\b)/.test(properties?.contentType ?? '')))
    return 'text';
  return form === 'data' && properties?.contentType === SERIALIZED_OBJECT ? 'object' : 'bytes';
}

function jmsRecord(sections: Sections): MappedProperties {
  const { header, properties, applicationProperties, form } = sections;
  const fields = {
    'message-id': idText(properties?.messageId ?? null),
    'correlation-id': idText(properties?.correlationId ?? null),
    'reply-to': replyToOf(sections),
    type: properties?.subject,
    [JMS_HEADERS.timestamp]: properties?.creationTime,
    // JMS has a signed number here.
    JMSXGroupSeq: (properties?.groupSequence ?? 0) | 0 || null,
    'amqp-type': form === 'encoded' ? ENCODED_TYPE : null,
  };
  const headers = activemq.flagHeaders(form === 'string', header?.durable === true);
  for (const [name, value] of Object.entries(fields)) if (value != null) headers.push(textHeader(name, value));
  let key: Buffer | null = null;
  for (const [name, value] of applicationProperties ?? []) {
    if (name === options.KEY_PROPERTY) key = headerValueOf(fieldOf(value));
    else if (name !== activemq.DELAY)
      headers.push({ key: options.jmsPropertyHeader(name), value: headerValueOf(fieldOf(value)) });
  }
  headers.push(textHeader(JMS_HEADERS.types, bodyType(sections) + propertyTypes(sections)));
  const userId = properties?.userId?.length ? keptCopy(properties.userId) : undefined;
  const unset = { cc: undefined, bcc: undefined, priority: undefined, ttlMs: undefined, delayMs: undefined };
  return { key, headers, userId, ...unset };
}

function amqpRecord(sections: Sections, annotations: readonly Annotation[]): MappedProperties | Fault {
  const { header, properties: given, applicationProperties, form } = sections;
  const table = new Map<string, Field>();
  const bytesOf = (text: string | null | undefined): Buffer | undefined => (text == null ? undefined : keptCopy(text));
  const idOf = (id: Value, fallback: string): Buffer | undefined => {
    const bytes = bytesOf(idText(id));
    if (id === null || (bytes !== undefined && bytes.length <= SHORTSTR_BYTES_MAX)) return bytes;
    return void table.set(fallback, fieldOf(id));
  };
  if (given?.subject != null) table.set('type', fieldOf(given.subject));
  for (const [name, value] of applicationProperties ?? [])
    if (name !== 'CC' && name !== 'BCC') table.set(name, fieldOf(value));
  for (const { name, value } of annotations)
    if (name?.startsWith('x-') === true && name !== 'x-basic-type')
      table.set(name === 'x-cc' ? 'CC' : name, fieldOf(value));
  const properties: Properties = {
    deliveryMode: header?.durable === true ? 2 : 1,
    priority: header?.priority ?? undefined,
    expiration: bytesOf(header?.ttl?.toString()),
    messageId: idOf(given?.messageId ?? null, 'x-message-id'),
    correlationId: idOf(given?.correlationId ?? null, 'x-correlation-id'),
    replyTo: bytesOf(replyToOf(sections)),
    contentType: bytesOf(given?.contentType),
    contentEncoding: bytesOf(given?.contentEncoding),
    userId: given?.userId?.length ? keptCopy(given.userId) : undefined,
    appId: bytesOf(given?.groupId),
    timestamp: (given?.creationTime ?? 0) > 0 ? BigInt(Math.floor((given?.creationTime ?? 0) / 1000)) : undefined,
    type: bytesOf(form === 'encoded' ? ENCODED_TYPE : textOf(annotationOf(sections, 'x-basic-type'))),
    headers: table.size === 0 ? undefined : table,
  };
  const mapped = mapProperties(properties);
  if (mapped instanceof AmqpError)
    return new Fault('invalid-field', mapped.message.replace('CC header', 'x-cc annotation'));
  const types = propertyTypes(sections);
  if (form !== 'string' && types === '') return mapped;
  const hints = activemq.flagHeaders(form === 'string', true);
  if (types !== '') hints.push(textHeader(JMS_HEADERS.types, bodyType(sections) + types));
  return { ...mapped, headers: [...mapped.headers, ...hints] };
}

/** Whether a record without `routing.amqp1` would be delivered as these very bytes. */
function isPlain(
  { form, bareStart, contentStart, contentEnd, header, annotations }: Sections,
  message: Buffer,
): boolean {
  const isNarrow = contentEnd - contentStart < 256;
  const isShortest =
    contentStart - bareStart === (isNarrow ? 5 : 8) && message.readUInt8(bareStart + 3) < 0xb0 === isNarrow;
  return (
    form === 'data' && isShortest && contentEnd === message.length && annotations.length === 0 && header?.ttl == null
  );
}

/** Nothing in the result is a view of `message`. */
export function mapMessage(
  message: Buffer,
  sections: Sections,
  address: Address,
  user: string,
  now: number,
): Mapped | Fault {
  const { header, properties } = sections;
  const claimed = properties?.userId?.toString() || user;
  if (claimed !== user)
    return new Fault('unauthorized-access', `user-id is ${quoted(claimed)}, but the authenticated user is '${user}'`);
  const isJms = annotationOf(sections, JMS_ANNOTATIONS.type) !== undefined;
  const isActiveMq = isJms || address.destination !== null;
  const annotations = sections.annotations.filter(({ name }) => !BROKER_ANNOTATION.test(name ?? ''));
  const record = isJms ? jmsRecord(sections) : amqpRecord(sections, annotations);
  if (record instanceof Fault) return record;
  const delay = delayOf(sections, isActiveMq, now);
  if (delay instanceof Fault) return delay;
  const [ttl, group] = [header?.ttl ?? null, properties?.groupId || null];
  // Proton sends 0 for a time that is not set.
  const expires = Math.max(0, properties?.absoluteExpiryTime ?? 0) || (ttl ? Math.ceil(now + ttl) : 0);
  const priority = Math.min(header?.priority ?? options.JMS_DEFAULT_PRIORITY, 9);
  const added: RecordHeader[] = isActiveMq
    ? activemq.deliveryHeaders({ priority, delay, expires, group }, now)
    : options.optionHeaders({ delay: delay || undefined, orderKey: group ?? undefined });
  return {
    key: record.key,
    headers: added.length === 0 ? record.headers : [...record.headers, ...added],
    cc: record.cc,
    bcc: undefined,
    userId: record.userId,
    priority: isActiveMq ? undefined : record.priority,
    ttlMs: isActiveMq || ttl === null ? undefined : ttl + delay,
    delayMs: record.delayMs,
    amqp1:
      sections.bareStart === sections.bodyStart && isPlain(sections, message)
        ? undefined
        : wrap(message, sections, annotations),
    isTimeless: delay === 0 && (!isActiveMq || expires === 0),
  };
}
