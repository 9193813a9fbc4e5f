/** Converts between the JSON of the command line and the plain data of a machine. */
import { CliError, EXIT } from '../exit-code.ts';

export function parseJson(subject: string, text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new CliError(
      EXIT.usage,
      `the ${subject} is not JSON: ${(error as Error).message}`,
      `quote a string twice, as in '"text"'`,
    );
  }
}

export function base64({ buffer, byteOffset, byteLength }: ArrayBufferView): { readonly base64: string } {
  return { base64: Buffer.from(buffer, byteOffset, byteLength).toString('base64') };
}

/** Keeps what `JSON.stringify` would drop or refuse. */
export function toJson(value: unknown, parents: readonly object[] = []): unknown {
  if (typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value))) return String(value);
  if (typeof value !== 'object' || value === null) return value ?? null;
  if (value instanceof Date) return value.toJSON();
  if (value instanceof ArrayBuffer) return base64(new Uint8Array(value));
  if (ArrayBuffer.isView(value)) return base64(value);
  if (parents.includes(value)) return '[Circular]';
  const path = [...parents, value];
  if (Symbol.iterator in value) return Array.from(value as Iterable<unknown>, (item) => toJson(item, path));
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, toJson(item, path)]));
}
