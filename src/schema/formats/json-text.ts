/** JSON with a depth limit and exact 64-bit integers, which `JSON.parse` would round. */
import { checkDepth, stepBudget } from './limits.ts';

export type JsonObject = Readonly<Record<string, unknown>>;

const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/.source;
const STRING_OR_NUMBER = new RegExp(`${STRING}|-?\\d[\\d.eE+-]*`, 'g');
const STRING_OR_SPACE = new RegExp(`(${STRING})|\\s+`, 'g');
const LARGE_INTEGER = /^-?\d{16,20}$/;

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Ignores inherited properties, since users choose the names. */
export function member(object: JsonObject, name: string): unknown {
  return Object.hasOwn(object, name) ? object[name] : undefined;
}

/** A parsed value can take a hundred times the memory of its text, so the limits are checked first. True: it has white space. */
function checkSize(text: string): boolean {
  const budget = stepBudget('reading the JSON');
  let [depth, isInString, hasSpace] = [0, false, false];
  for (let at = 0; at < text.length; at += 1) {
    const character = text.charAt(at);
    if (character === '"') isInString = !isInString;
    else if (character === '\\') at += 1;
    else if (isInString) continue;
    else if (character === ',') budget.spend();
    else if (character === '{' || character === '[') {
      budget.spend();
      checkDepth((depth += 1));
    } else if (character === '}' || character === ']') depth -= 1;
    else hasSpace ||= character <= ' ';
  }
  return hasSpace;
}

/** Unterminated strings and comments match too, which keeps the work linear. They stay for `JSON.parse` to refuse. */
const STRING_OR_COMMENT = /"[^"\\]*(?:\\[^][^"\\]*)*"?|(\/\/[^\r\n]*|\/\*[^]*?\*\/)|\/\*[^]*/g;

/** Blanks them, so that positions in error messages stay right. */
export function withoutComments(text: string): string {
  return text.replaceAll(STRING_OR_COMMENT, (token, comment: string | undefined) =>
    comment === undefined ? token : ' '.repeat(token.length),
  );
}

/** Checks the text and removes its white space. */
export function compactJson(text: string): string {
  const hasSpace = checkSize(text);
  JSON.parse(text);
  return hasSpace ? text.replaceAll(STRING_OR_SPACE, '$1') : text;
}

/** `exact` has the shape of `value`, with the digits of each large integer as a string. */
function withBigInts(value: unknown, exact: unknown): unknown {
  if (typeof value === 'number') return typeof exact === 'string' ? BigInt(exact) : value;
  if (Array.isArray(value)) return value.map((item, at) => withBigInts(item, (exact as unknown[])[at]));
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [key, withBigInts(item, (exact as JsonObject)[key])]),
  );
}

/** The text with each integer that a double cannot hold in quotes. */
export function quoteLargeIntegers(compact: string): string {
  return compact.replaceAll(STRING_OR_NUMBER, (token) =>
    LARGE_INTEGER.test(token) && !Number.isSafeInteger(Number(token)) ? `"${token}"` : token,
  );
}

/** Integers beyond 2^53 of up to 20 digits become bigints. */
export function parseJson(text: string): unknown {
  const compact = compactJson(text);
  const quoted = quoteLargeIntegers(compact);
  return quoted === compact ? JSON.parse(compact) : withBigInts(JSON.parse(compact), JSON.parse(quoted));
}

export function sortedEntries(object: JsonObject): [string, unknown][] {
  return Object.entries(object).sort(([left], [right]) => (left < right ? -1 : 1));
}

export function stringifyJson(value: unknown, entriesOf: typeof sortedEntries = Object.entries): string {
  if (typeof value === 'bigint') return String(value);
  if (Array.isArray(value)) return `[${value.map((item) => stringifyJson(item, entriesOf)).join(',')}]`;
  if (value === Infinity || value === -Infinity) throw new Error('a number is too large');
  if (!isObject(value)) return JSON.stringify(value);
  const entries = entriesOf(value).filter(([, item]) => item !== undefined);
  return `{${entries.map(([key, item]) => `${JSON.stringify(key)}:${stringifyJson(item, entriesOf)}`).join(',')}}`;
}
