/** Unwraps the outcomes of the schema formats for tests. */
import { parseSchema } from '../../../src/schema/formats/index.ts';
import type { Outcome, ParsedSchema, SchemaSource, SchemaType } from '../../../src/schema/formats/index.ts';

export function valueOf<Value>(outcome: Outcome<Value>): Value {
  if (!outcome.ok) throw new Error(outcome.reason);
  return outcome.value;
}

export function bytesOf(outcome: ReturnType<ParsedSchema['encode']>): Buffer {
  const { indexes, payload } = valueOf(outcome);
  return Buffer.concat([indexes, payload]);
}

export function reasonOf(outcome: Outcome<unknown>): string {
  if (outcome.ok) throw new Error('it was accepted');
  return outcome.reason;
}

export function attempt(
  type: SchemaType,
  schema: unknown,
  references: SchemaSource['references'] = [],
): Outcome<ParsedSchema> {
  return parseSchema({ type, schema: typeof schema === 'string' ? schema : JSON.stringify(schema), references });
}

export const parsed = (...args: Parameters<typeof attempt>): ParsedSchema => valueOf(attempt(...args));
