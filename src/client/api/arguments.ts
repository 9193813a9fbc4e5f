/** Checks the arguments of the public API, which JavaScript callers pass without a compiler's help. */
import { millisecondsOrNull } from '../../platform/units/index.ts';

function shown(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value.slice(0, 80));
  return typeof value === 'number' || typeof value === 'boolean' || value === null ? String(value) : typeof value;
}

export function invalid(field: string, expected: string, value: unknown): TypeError {
  return new TypeError(`${field} must be ${expected}, got ${shown(value)}`);
}

/** A misspelt option must not be ignored: `{ dealy: '1h' }` would deliver at once. */
export function checkOptions(what: string, options: unknown, known: readonly string[]): void {
  if (typeof options !== 'object' || options === null) throw invalid(`the options of ${what}`, 'an object', options);
  for (const name in options)
    if (!known.includes(name)) throw new TypeError(`${what} has no option "${name}"; it takes ${known.join(', ')}`);
}

export function text(field: string, value: unknown): string {
  if (typeof value === 'string' && value !== '') return value;
  throw invalid(field, 'a non-empty string', value);
}

export function integer(field: string, value: unknown, least: number, most: number): number {
  if (typeof value === 'number' && Number.isInteger(value) && value >= least && value <= most) return value;
  throw invalid(field, `an integer from ${least} to ${most}`, value);
}

export function oneOf<const Choice extends string>(field: string, value: unknown, choices: readonly Choice[]): Choice {
  const found = choices.find((choice) => choice === value);
  if (found === undefined) throw invalid(field, `one of ${choices.join(', ')}`, value);
  return found;
}

export function flag(field: string, value: unknown): boolean {
  if (typeof value !== 'boolean') throw invalid(field, 'true or false', value);
  return value;
}

export function checkFunction(field: string, value: unknown): void {
  if (typeof value !== 'function') throw invalid(field, 'a function', value);
}

export function milliseconds(field: string, value: unknown): number {
  const amount = typeof value === 'string' ? millisecondsOrNull(value) : value;
  if (typeof amount === 'number' && amount >= 0 && amount <= Number.MAX_SAFE_INTEGER) return Math.ceil(amount);
  throw invalid(field, 'a number of milliseconds or a duration such as "90s", "10m" or "1h30m"', value);
}

export function durationWithin(field: string, value: unknown, least = 1, most = 0x7fff_ffff): number | undefined {
  return value === undefined
    ? undefined
    : integer(`${field} (in milliseconds)`, milliseconds(field, value), least, most);
}

/** Milliseconds since 1970, from a number or a `Date`. */
export function instant(field: string, value: unknown): number {
  const time = typeof value === 'object' && value !== null ? value.valueOf() : value;
  if (typeof time === 'number' && time >= 0 && time <= Number.MAX_SAFE_INTEGER) return Math.ceil(time);
  throw invalid(field, 'a Date or milliseconds since 1970', time);
}
