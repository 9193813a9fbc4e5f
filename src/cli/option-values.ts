/** Values of options, checked when the command line is read: a bad one is bad usage, and says what is allowed. */
import { millisecondsOrNull } from '../platform/units/index.ts';
import { CliError, EXIT } from './exit-code.ts';

/** A whole number from `least` to `most`. */
export function wholeNumber(name: string, least: number, most: number): (text: string) => number {
  return (text) => {
    const value = /^-?\d{1,15}$/.test(text) ? Number(text) : Number.NaN;
    if (value >= least && value <= most) return value;
    throw new CliError(EXIT.usage, `${name}: "${text}" is not a whole number from ${least} to ${most}`);
  };
}

/** A duration from `least` to `most`. The limits, the result and a number without a unit are all in `unit`. */
export function duration(name: string, unit: 'ms' | 's', least: number, most: number): (text: string) => number {
  const unitMs = unit === 's' ? 1000 : 1;
  return (text) => {
    const value = (millisecondsOrNull(text, unitMs) ?? Number.NaN) / unitMs;
    if (value >= least && value <= most) return value;
    const expected = `a duration from ${least}${unit} to ${most}${unit}, such as 1.5s or 2m`;
    throw new CliError(EXIT.usage, `${name}: "${text}" is not ${expected}`);
  };
}

/** The value of `--throttle`, in bytes per second. */
export function parseRate(text: string): number {
  const [, amount, prefix = ' ', binary] =
    /^(\d+(?:\.\d+)?) ?(?:([kmg])(i)?)?b?(?:\/s)?$/.exec(text.toLowerCase()) ?? [];
  const rate = Math.ceil(Number(amount) * (binary === undefined ? 1000 : 1024) ** ' kmg'.indexOf(prefix));
  if (Number.isSafeInteger(rate)) return rate;
  throw new CliError(EXIT.usage, `--throttle: "${text}" is not a rate such as 50MB`);
}

/** One of `choices`. */
export function choice<const Choice extends string>(
  name: string,
  choices: readonly Choice[],
): (text: string) => Choice {
  return (text) => {
    const found = choices.find((each) => each === text);
    if (found !== undefined) return found;
    throw new CliError(EXIT.usage, `${name}: "${text}" is not one of ${choices.join(', ')}`);
  };
}

/** Gathers a repeated option. */
export function gather(text: string, before: readonly string[] | undefined): readonly string[] {
  return [...(before ?? []), text];
}

/** Parses repeated `key=value`; the last value of a key wins. */
export function keyValues(texts: readonly string[], option: string): Readonly<Record<string, string>> {
  return Object.fromEntries(keyValuePairs(texts, option));
}

/** Parses repeated `key=value`, keeping order and duplicates. */
export function keyValuePairs(texts: readonly string[], option: string): readonly (readonly [string, string])[] {
  return texts.map((text) => {
    const at = text.indexOf('=');
    if (at <= 0) throw new CliError(EXIT.usage, `${option}: "${text}" is not key=value`);
    return [text.slice(0, at), text.slice(at + 1)] as const;
  });
}
