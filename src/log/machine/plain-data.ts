/** One-off encoding and copying of plain data. Code that runs for each command keeps its own reader and writer. */
import { PlainReader } from './plain-reader.ts';
import { PlainWriter } from './plain-writer.ts';

/** Throws a `NotPlainError` whose path starts with `name`. */
export function encodePlain(value: unknown, name = 'value'): Buffer {
  return new PlainWriter(false).encode(value, name);
}

export function decodePlain(bytes: Buffer): unknown {
  return new PlainReader().decode(bytes);
}

export function copyPlain<Value>(value: Value, name = 'value'): Value {
  return isPrimitive(value) ? value : (decodePlain(encodePlain(value, name)) as Value);
}

/** Whether the value is plain and immutable, and so needs no copy. */
export function isPrimitive(value: unknown): boolean {
  return value === null || (typeof value !== 'object' && typeof value !== 'function' && typeof value !== 'symbol');
}
