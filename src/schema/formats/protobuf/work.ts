/** protobufjs visits every declared field of every message, present or not. These checks count that work before it is done. */
import protobuf from 'protobufjs';
import type { Budget } from '../limits.ts';
import { checkDepth, FORMAT_LIMITS } from '../limits.ts';

const LENGTH_DELIMITED = 2;
const START_GROUP = 3;
const END_GROUP = 4;
/** Passing over an absent field is much cheaper than a step. */
const FIELDS_PER_STEP = 8;

const NAMES_COSTS = new WeakMap<protobuf.Field, number>();

/** A byte of input can put the name of a field or of an enum's value into the output. */
function namesCost(field: protobuf.Field): number {
  const known = NAMES_COSTS.get(field);
  if (known !== undefined) return known;
  const values = field.resolvedType instanceof protobuf.Enum ? Object.keys(field.resolvedType.values) : [];
  const cost = Math.max(...[field.name, field.jsonName ?? '', ...values].map(({ length }) => length)) >> 6;
  NAMES_COSTS.set(field, cost);
  return cost;
}

function walk(type: protobuf.Type, reader: protobuf.Reader, budget: Budget, depth: number): void {
  checkDepth(depth);
  budget.spend(1 + type.fieldsArray.length / FIELDS_PER_STEP);
  let packed: protobuf.Type | null = null;
  const payloads: Uint8Array[] = [];
  while (reader.pos < reader.len) {
    budget.spend();
    const tag = reader.uint32();
    const [wireType, field] = [tag & 7, type.fieldsById[tag >>> 3]?.resolve()];
    const names = field === undefined ? 0 : namesCost(field);
    budget.spend(names);
    const nested = field?.resolvedType instanceof protobuf.Type ? field.resolvedType : null;
    if (wireType === END_GROUP) return;
    if (wireType === START_GROUP && nested !== null) walk(nested, reader, budget, depth + 1);
    else if (wireType !== LENGTH_DELIMITED || field === undefined) reader.skipType(wireType);
    else {
      const bytes = reader.bytes();
      if (field.repeated && field.resolvedType instanceof protobuf.Enum) budget.spend(names * bytes.length);
      if (type.fullName === '.google.protobuf.Any' && field.id === 2) payloads.push(bytes);
      else if (type.fullName === '.google.protobuf.Any')
        packed = type.root.lookupType(textOf(bytes).split('/').at(-1) || type.fullName);
      else if (nested === null)
        budget.spend(bytes.length / (field.repeated ? 2 : FORMAT_LIMITS.decodedLength / FORMAT_LIMITS.steps));
      else
        for (const value of field.map ? mapValues(bytes) : [bytes])
          walk(nested, protobuf.Reader.create(value), budget, depth + 1);
    }
  }
  if (packed !== null) for (const payload of payloads) walk(packed, protobuf.Reader.create(payload), budget, depth + 1);
}

const textOf = (bytes: Uint8Array): string => protobuf.util.utf8.read(bytes, 0, bytes.length);

/** An entry without a value stands for an empty message. */
function mapValues(entry: Uint8Array): readonly Uint8Array[] {
  const values: Uint8Array[] = [];
  for (const reader = protobuf.Reader.create(entry); reader.pos < reader.len;) {
    const tag = reader.uint32();
    if (tag === ((2 << 3) | LENGTH_DELIMITED)) values.push(reader.bytes());
    else reader.skipType(tag & 7);
  }
  return values.length === 0 ? [entry.subarray(0, 0)] : values;
}

export function checkDecodingWork(type: protobuf.Type, bytes: Uint8Array, budget: Budget): void {
  walk(type, protobuf.Reader.create(bytes), budget, 0);
}

/** Takes every object in the value for a message with `widest` fields. */
export function checkEncodingWork(value: unknown, widest: number, budget: Budget): void {
  budget.spend();
  if (typeof value !== 'object' || value === null) return;
  if (!Array.isArray(value)) budget.spend(widest / FIELDS_PER_STEP);
  for (const item of Object.values(value)) checkEncodingWork(item, widest, budget);
}
