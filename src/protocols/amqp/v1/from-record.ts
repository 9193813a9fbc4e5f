/** Converts a record that no AMQP 1.0 client has sent, from what 0-9-1 would show of it. docs/reference/amqp-1.0.md has the table. */
import { isUtf8 } from 'node:buffer';
import * as jms from '../../../message/index.ts';
import { HEADERS, headerText, JMS_HEADERS } from '../../../message/index.ts';
import * as activemq from '../../../queue/activemq/index.ts';
import { ROUTING_HEADERS } from '../../../queue/routing/index.ts';
import type { StoredMessage } from '../../../queue/service/index.ts';
import type { Field } from '../codec/field-table.ts';
import type { Properties } from '../codec/properties.ts';
import { fieldOfHeader } from '../header-values.ts';
import { asBuffer, propertiesOf } from '../record-mapping.ts';
import { DESTINATION_KINDS, destinationAddress, queueAddress } from './addresses.ts';
import { writeComposite } from './codec/composites.ts';
import type { DraftOf } from './codec/composites.ts';
import { Encoder } from './codec/encoder.ts';
import { readSections } from './codec/sections.ts';
import { Section } from './codec/spec.ts';
import { caught, Code, Fault, mapOf, symbol } from './codec/values.ts';
import type { Value } from './codec/values.ts';
import { valueOf } from './field-values.ts';
import { BROKER_ANNOTATION, ENCODED_TYPE, JMS_ANNOTATIONS, SERIALIZED_OBJECT } from './to-record.ts';
import type { Wrapping } from './wrapping.ts';

const EMPTY = Buffer.alloc(0);
const UUID = /^urn:uuid:([\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})$/i;
const GROUP_SEQUENCE = 'JMSXGroupSeq';
/** 0-9-1's letter for each type in `jms-types`. */
const LETTERS: ReadonlyMap<string, string> = new Map(
  Object.entries({ boolean: 't', byte: 'b', short: 's', int: 'I', long: 'l', float: 'f', double: 'd', bytes: 'x' }),
);
/** The values of `x-opt-jms-msg-type` whose bodies are the same over OpenWire. */
const MESSAGE_TYPES: ReadonlyMap<string, number> = new Map(Object.entries({ empty: 0, object: 1, bytes: 3, text: 5 }));

export interface Reader {
  readonly isJms: boolean;
  /** Null for RabbitMQ's addresses. */
  readonly destination: activemq.Destination | null;
}

interface Parts {
  readonly annotations: Map<string, Value>;
  readonly application: Map<string, Value>;
  /** `jms-types`, and whether a JMS or STOMP client has sent it. */
  readonly types: string;
  readonly isFromJms: boolean;
}

function idOf(bytes: Buffer | undefined): Value {
  if (bytes === undefined) return null;
  const uuid = UUID.exec(bytes.toString('latin1'))?.[1];
  if (uuid !== undefined) return { type: 'uuid', value: Buffer.from(uuid.replaceAll('-', ''), 'hex') };
  return valueOf({ type: 'S', value: bytes });
}

function addHeader({ annotations, application, types, isFromJms }: Parts, key: string, given: Field): void {
  const isField = key === 'type' || key === GROUP_SEQUENCE || key === 'JMSXUserID' || activemq.isHidden(key);
  if (key === JMS_HEADERS.types || key === HEADERS.orderKey || (isFromJms && isField)) return;
  const name = isFromJms && key.startsWith(jms.JMS_PROPERTY_PREFIX) ? key.slice(jms.JMS_PROPERTY_PREFIX.length) : key;
  const letter = types === '' ? undefined : LETTERS.get(jms.jmsPropertyType(types, jms.jmsTypeLabel(name)));
  const field = letter !== undefined && Buffer.isBuffer(given.value) ? fieldOfHeader(given.value, letter) : given;
  if (name === 'CC' && field.type === 'A') annotations.set('x-cc', valueOf(field));
  else if (name.startsWith('x-') && !isFromJms) annotations.set(name, valueOf(field));
  else if (field.type !== 'A' && field.type !== 'F') application.set(name, valueOf(field));
}

function replyToOf(stored: string | undefined, reader: Reader, { annotations }: Parts): string | undefined {
  if (stored === undefined) return undefined;
  const destination = activemq.destinationOfReplyTo(stored);
  if (reader.isJms)
    annotations.set(JMS_ANNOTATIONS.replyTo, { type: 'byte', value: DESTINATION_KINDS.indexOf(destination.kind) });
  if (reader.destination === null && !activemq.isTopic(destination)) return queueAddress(activemq.keyOf(destination));
  return reader.isJms && destination.kind === 'topic' ? destination.name : destinationAddress(destination);
}

/** A JMS consumer of a wildcard learns the topic from it. */
function toOf({ headers }: StoredMessage, reader: Reader, parts: Parts): string | null {
  const topic =
    parts.isFromJms && reader.destination?.kind === 'topic' ? headerText(headers, ROUTING_HEADERS.key) : null;
  if (topic !== null) parts.annotations.set(JMS_ANNOTATIONS.destination, { type: 'byte', value: 1 });
  return topic;
}

function propertiesSection(
  stored: StoredMessage,
  shown: Properties,
  reader: Reader,
  parts: Parts,
): DraftOf<'properties'> {
  const { headers } = stored;
  const { isFromJms, types } = parts;
  const seconds =
    shown.timestamp === undefined ? null : Math.min(Number(shown.timestamp) * 1000, Number.MAX_SAFE_INTEGER);
  return {
    kind: 'properties',
    messageId: idOf(shown.messageId),
    userId: shown.userId,
    to: toOf(stored, reader, parts),
    subject: isFromJms ? headerText(headers, 'type') : null,
    replyTo: replyToOf(shown.replyTo?.toString(), reader, parts),
    correlationId: idOf(shown.correlationId),
    contentType: /^object\b/.test(types) ? SERIALIZED_OBJECT : shown.contentType?.toString(),
    contentEncoding: shown.contentEncoding?.toString(),
    absoluteExpiryTime: (isFromJms && activemq.expiryOf(stored)) || null,
    creationTime: activemq.timeHeader(headers, JMS_HEADERS.timestamp) ?? seconds,
    groupId: headerText(headers, HEADERS.orderKey) ?? shown.appId?.toString(),
    groupSequence: (isFromJms && Number(headerText(headers, GROUP_SEQUENCE)) >>> 0) || null,
  };
}

function isEncodedBody(value: Buffer): boolean {
  const sections = caught(() => readSections(value));
  return !(sections instanceof Fault) && sections.bodyStart === 0 && sections.contentEnd > 0;
}

export function writeDataPrefix(encoder: Encoder, bytes: number): void {
  encoder.descriptor(Section.data);
  encoder.sized(Code.binary8, bytes);
}

function writeBodyPrefix(encoder: Encoder, { value, headers }: StoredMessage, types: string): void {
  const isText = /^text\b/.test(types) || headerText(headers, JMS_HEADERS.flags)?.includes('text') === true;
  if (value !== null && !(isText && isUtf8(value))) return writeDataPrefix(encoder, value.length);
  encoder.descriptor(Section.value);
  if (value === null) encoder.value(null);
  else encoder.sized(Code.string8, value.length);
}

export function convert(stored: StoredMessage, reader: Reader): Wrapping {
  const { key, headers, offset, value } = stored;
  const encoded = propertiesOf({ key, headers, offset, attempts: 1 }, []);
  const shown: Properties = Buffer.isBuffer(encoded) ? {} : encoded;
  const types = headerText(headers, JMS_HEADERS.types) ?? '';
  const isFromJms = headers.some((header) => header.key === JMS_HEADERS.types || header.key === JMS_HEADERS.flags);
  const parts: Parts = { annotations: new Map(), application: new Map(), types, isFromJms };
  const { annotations, application } = parts;
  for (const [name, field] of shown.headers ?? []) addHeader(parts, name, field);
  const type = shown.type?.toString();
  const isEncoded = type === ENCODED_TYPE && value !== null && isEncodedBody(asBuffer(value));
  if (type !== undefined && !isEncoded) annotations.set('x-basic-type', type);
  const messageType = MESSAGE_TYPES.get(types.split(' ', 1)[0] ?? '');
  if (messageType !== undefined && reader.isJms)
    annotations.set(JMS_ANNOTATIONS.type, { type: 'byte', value: messageType });
  const encoder = new Encoder();
  const properties = propertiesSection(stored, shown, reader, parts);
  if (Object.values(properties).filter((field) => field != null).length > 1) writeComposite(encoder, properties);
  if (application.size > 0) {
    encoder.descriptor(Section.applicationProperties);
    encoder.value(mapOf(application));
  }
  if (!isEncoded) writeBodyPrefix(encoder, stored, types);
  const front = encoder.take();
  const own = [...annotations].filter(([name]) => !BROKER_ANNOTATION.test(name));
  for (const [name, item] of own) {
    encoder.value(symbol(name));
    encoder.value(item);
  }
  return { annotationCount: own.length, annotations: encoder.take(), front, tail: EMPTY };
}
