/** Message properties as JSON, in the form of RabbitMQ's management API. */
import type { Arguments, ArgumentValue } from '../../queue/routing/index.ts';
import type { AmqpMessages } from '../index.ts';
import { AmqpError } from './codec/amqp-error.ts';
import { textField, VOID } from './codec/field-table.ts';
import type { Field, Table } from './codec/field-table.ts';
import { SHORTSTR_BYTES_MAX } from './codec/frame-writer.ts';
import { decodeProperties } from './codec/properties.ts';
import type { Properties, PropertyName } from './codec/properties.ts';
import { PROPERTIES } from './codec/spec.ts';
import { argumentsOf, isObject } from './header-values.ts';
import { mapProperties, propertiesOf } from './record-mapping.ts';

const JSON_NAMES = (Object.keys(PROPERTIES) as PropertyName[]).map((name): readonly [PropertyName, string] => [
  name,
  name === 'reserved' ? 'cluster_id' : name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
]);

const EXPECTED = {
  shortstr: `a string of at most ${SHORTSTR_BYTES_MAX} bytes`,
  octet: 'an integer from 0 to 255',
  timestamp: 'a whole number of seconds',
  table: `an object whose keys have at most ${SHORTSTR_BYTES_MAX} bytes`,
};

function fieldOf(value: ArgumentValue): Field {
  if (value === null) return VOID;
  if (typeof value === 'string') return textField(value);
  if (typeof value === 'boolean') return { type: 't', value };
  if (typeof value === 'number')
    return Number.isSafeInteger(value) ? { type: 'l', value: BigInt(value) } : { type: 'd', value };
  return Array.isArray(value)
    ? { type: 'A', value: value.map(fieldOf) }
    : { type: 'F', value: tableOfJson(value as Arguments) };
}

function tableOfJson(fields: Arguments): Table {
  return new Map(Object.entries(fields).map(([name, value]) => [name, fieldOf(value)]));
}

const isShort = (text: string): boolean => Buffer.byteLength(text) <= SHORTSTR_BYTES_MAX;

function hasShortKeys(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return true;
  return Object.entries(value).every(([key, each]) => isShort(key) && hasShortKeys(each));
}

/** Undefined if the value does not fit the type. */
function propertyOf(type: keyof typeof EXPECTED, value: ArgumentValue): Properties[PropertyName] {
  if (type === 'shortstr') return typeof value === 'string' && isShort(value) ? Buffer.from(value) : undefined;
  if (type === 'table') {
    if (Array.isArray(value) && value.length === 0) return new Map();
    return isObject(value) && hasShortKeys(value) ? tableOfJson(value as Arguments) : undefined;
  }
  if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 0) return undefined;
  return type === 'timestamp' ? BigInt(value) : value <= 255 ? value : undefined;
}

export const AMQP_MESSAGES: AmqpMessages = {
  fromJson(given) {
    const properties: Record<string, unknown> & Properties = {};
    for (const [name, jsonName] of JSON_NAMES) {
      const value = given[jsonName];
      if (value == null) continue;
      properties[name as string] = propertyOf(PROPERTIES[name], value);
      if (properties[name] === undefined) return `properties.${jsonName} must be ${EXPECTED[PROPERTIES[name]]}`;
    }
    const mapped = mapProperties(properties);
    return mapped instanceof AmqpError ? mapped.message : mapped;
  },

  toJson(delivery, deaths, traits) {
    const stored = propertiesOf(delivery, deaths, traits);
    const properties = Buffer.isBuffer(stored) ? decodeProperties(stored) : stored;
    if (properties instanceof AmqpError) throw properties;
    const fields = JSON_NAMES.flatMap(([name, jsonName]): (readonly [string, ArgumentValue])[] => {
      const value = properties[name];
      if (value === undefined) return [];
      if (typeof value !== 'object') return [[jsonName, Number(value)]];
      return [[jsonName, Buffer.isBuffer(value) ? value.toString() : argumentsOf(value)]];
    });
    return Object.fromEntries(fields);
  },
};
