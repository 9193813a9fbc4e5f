/** The content header frame: body size and message properties. Text properties stay bytes, because clients put binary ids there. */
import { AmqpError } from './amqp-error.ts';
import { readTable, writeInteger, writeTable } from './field-table.ts';
import type { Table } from './field-table.ts';
import { FrameType } from './frame-writer.ts';
import type { FrameWriter } from './frame-writer.ts';
import { METHODS, PROPERTIES } from './spec.ts';
import { WireReader } from './wire-reader.ts';

interface PropertyTypes {
  /** At most 255 bytes. */
  readonly shortstr: Buffer;
  readonly octet: number;
  readonly timestamp: bigint;
  readonly table: Table;
}

export type PropertyName = keyof typeof PROPERTIES;
export type Properties = { -readonly [Name in PropertyName]?: PropertyTypes[(typeof PROPERTIES)[Name]] | undefined };

export const BASIC_CLASS = METHODS['basic.publish'].classId;

const LAYOUT = Object.entries(PROPERTIES).map(([name, type], index) => ({
  name: name as PropertyName,
  type,
  flag: 0x8000 >> index,
}));

function readProperty(reader: WireReader, type: keyof PropertyTypes): PropertyTypes[keyof PropertyTypes] {
  if (type === 'shortstr') return reader.bytes(reader.octet());
  if (type === 'table') return readTable(reader);
  return type === 'octet' ? reader.octet() : reader.bytes(8).readBigUInt64BE();
}

/** Reads the flags and the values. */
export function readProperties(reader: WireReader): Properties {
  const flags = reader.short();
  const properties: Record<string, unknown> = {};
  for (const { name, type, flag } of LAYOUT) if ((flags & flag) !== 0) properties[name] = readProperty(reader, type);
  if (!reader.isAtEnd) throw new AmqpError('FRAME_ERROR', 'the message properties are followed by extra bytes');
  return properties;
}

export function decodeProperties(encoded: Buffer): Properties | AmqpError {
  try {
    return readProperties(new WireReader(encoded));
  } catch (error) {
    if (error instanceof AmqpError) return error;
    throw error;
  }
}

function writeProperty(writer: FrameWriter, value: PropertyTypes[keyof PropertyTypes]): void {
  if (typeof value === 'number') return writer.octet(value);
  if (typeof value === 'bigint') return writeInteger(writer, value, 8);
  if (!Buffer.isBuffer(value)) return writeTable(writer, value);
  writer.octet(value.length);
  writer.bytes(value);
}

function writeProperties(writer: FrameWriter, properties: Properties): void {
  let flags = 0;
  for (const { name, flag } of LAYOUT) if (properties[name] !== undefined) flags |= flag;
  writer.short(flags);
  for (const { name, flag } of LAYOUT) if ((flags & flag) !== 0) writeProperty(writer, properties[name] ?? 0);
}

/** @param properties a buffer holds them encoded already */
export function writeContentHeader(
  writer: FrameWriter,
  channel: number,
  bodyBytes: number,
  properties: Properties | Buffer,
): void {
  writer.beginFrame(FrameType.Header, channel);
  writer.short(BASIC_CLASS);
  writer.short(0);
  writer.longlong(bodyBytes);
  if (Buffer.isBuffer(properties)) writer.bytes(properties);
  else writeProperties(writer, properties);
  writer.endFrame();
}
