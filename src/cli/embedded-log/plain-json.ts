/** Converts between the JSON of the command line and the plain data of a machine. */
import { CliError, EXIT } from '../exit-code.ts';

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.e+-]*/gi;

const digitsOf = (number: string): string => number.replaceAll(/e.*|\D/gi, '').replaceAll(/^0+|(?<!0)0+$/g, '');

/** A fraction becomes the nearest double, as in any program. Beyond 2^53, that would change whole units. */
function isKept(literal: string): boolean {
  const [value, digits] = [Number(literal), digitsOf(literal)];
  if (Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value !== 0 || digits === '';
  return Number.isFinite(value) && [value, BigInt(value)].some((form) => digitsOf(String(form)) === digits);
}

export function parseJson(subject: string, text: string): unknown {
  const value = parseSyntax(subject, text);
  const lost = text.match(STRING_OR_NUMBER)?.find((token) => !token.startsWith('"') && !isKept(token));
  if (lost === undefined) return value;
  const message = `the number ${lost.slice(0, 100)} in the ${subject} would be rounded to ${Number(lost)}`;
  throw new CliError(EXIT.usage, message, 'pass it as a string');
}

function parseSyntax(subject: string, text: string): unknown {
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
