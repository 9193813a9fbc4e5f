/** Encodes a struct with long lists in steps, to the same bytes as `codec-encode.ts`. Items are the structs in its arrays, at any depth. */
import type { Steps } from '../../storage/index.ts';
import { compileEncoder, compileField, compileTags, writeLength } from './codec-encode.ts';
import type { FieldPlan, StructPlan } from './plan.ts';
import { WireError } from './wire-error.ts';
import type { Writer } from './writer.ts';

type Struct = Record<string | symbol, unknown>;
/** May stop counting at `limit`. */
export type CountItems = (value: unknown, limit: number) => number;
export type EncodeSteps = (writer: Writer, value: unknown) => Steps<void>;

const ITEMS_PER_STEP = 64;

function itemPlan({ array, type }: FieldPlan): StructPlan | null {
  return array && type.kind === 'struct' ? type.struct : null;
}

/** Null if the struct has no array of structs. */
export function compileCounter(plan: StructPlan): CountItems | null {
  const lists = plan.plain.flatMap((field) => {
    const item = itemPlan(field);
    return item === null ? [] : { name: field.name, countInside: compileCounter(item) };
  });
  if (lists.length === 0) return null;
  return (value, limit) => {
    let count = 0;
    for (const { name, countInside } of lists) {
      const items = (value as Struct | null | undefined)?.[name];
      if (!Array.isArray(items)) continue;
      count += items.length;
      if (countInside === null) continue;
      for (let at = 0; at < items.length && count < limit; at += 1) count += countInside(items[at], limit - count);
    }
    return count;
  };
}

function compileItems(plan: StructPlan): (writer: Writer, items: readonly unknown[]) => Steps<void> {
  const [countInside, encode, encodeSteps] = [compileCounter(plan), compileEncoder(plan), compileStepEncoder(plan)];
  return function* (writer, items) {
    let inStep = 0;
    for (const item of items) {
      const count = 1 + (countInside?.(item, ITEMS_PER_STEP) ?? 0);
      if (count > ITEMS_PER_STEP) yield* encodeSteps(writer, item);
      else encode(writer, item);
      inStep += count;
      if (inStep < ITEMS_PER_STEP) continue;
      inStep = 0;
      yield;
    }
  };
}

/** For values that are objects, as all are that have items. */
export function compileStepEncoder(plan: StructPlan): EncodeSteps {
  const fields = plan.plain.map((field) => {
    const item = itemPlan(field);
    return { field, encode: compileField(field, plan.flexible), encodeItems: item && compileItems(item) };
  });
  const tags = plan.flexible ? compileTags(plan) : null;
  return function* (writer, struct) {
    for (const { field, encode, encodeItems } of fields) {
      const value = (struct as Struct)[field.name];
      try {
        if (encodeItems !== null && Array.isArray(value)) {
          writeLength(writer, value.length, plan.flexible && !field.classic, 4);
          yield* encodeItems(writer, value);
        } else encode(writer, value);
      } catch (error) {
        throw error instanceof WireError ? error.within(field.name) : error;
      }
    }
    tags?.(writer, struct as Struct);
  };
}
