/** Reads what users type: times in the zone and form that the pages show, durations, lists and JSON. */
const TIME_OF_DAY = /^\d{1,2}:\d\d(:\d\d(\.\d+)?)?$/;
const ZONE = /\d:\d\d(:[\d.]+)? ?(Z|UTC|GMT|[+-]\d\d(:?\d\d)?)$/i;

const two = (value: number): string => String(Math.floor(value)).padStart(2, '0');

/** ISO 8601 with the browser's offset, so that it means the same on any node and in a shared link. */
function zoned(time: number): string {
  const minutes = -new Date(time).getTimezoneOffset();
  const local = new Date(time + minutes * 60_000).toISOString().replace(/(\.000)?Z$/, '');
  return `${local}${minutes < 0 ? '-' : '+'}${two(Math.abs(minutes) / 60)}:${two(Math.abs(minutes) % 60)}`;
}

/** The length of the unit in which a time ends. */
function precisionMs(text: string): number {
  return /:\d\d\.\d/.test(text) ? 1 : /:\d\d:\d\d/.test(text) ? 1000 : 60_000;
}

/**
 * Gives a time without a zone that of the browser, and one without a date today's. The node reads or refuses any other text.
 * @param edge `end` is for an inclusive bound: 07:17:32 then covers all of that second.
 */
export function timeOf(typed: string, edge: 'start' | 'end' = 'start'): string {
  const text = typed.trim();
  const dated = TIME_OF_DAY.test(text) ? `${new Date().toLocaleDateString('sv')} ${text}` : text;
  const [, month, day = '01', rest = ''] = /^(\d{4}-\d\d)(?:-(\d\d))?(?:[T ]\s*(.*))?$/.exec(dated) ?? [];
  if (month === undefined || ZONE.test(rest)) return text;
  const clock = (rest || (edge === 'end' ? '23:59' : '00:00')).replace(/^\d:/, '0$&');
  const date = new Date(`${month}-${day}${TIME_OF_DAY.test(clock) ? 'T' : ' '}${clock}`);
  if (date.getDate() !== Number(day)) return text;
  return zoned(date.getTime() + (edge === 'end' ? precisionMs(clock) - 1 : 0));
}

/** Removes the separators with which the pages print a number, as in 1,000. Any other text stays. */
export function plainNumber(text: string): string {
  return /^\d{1,3}(,\d{3})+(\.\d+)?( ?[a-z]+)?$/i.test(text) ? text.replaceAll(',', '') : text;
}

/** An offset or a time. */
export function positionOf(typed: string): string {
  return timeOf(plainNumber(typed.trim()));
}

/** Undefined if it is empty. The API would read a bare number as milliseconds. */
export function durationOf(label: string, typed: string): string | undefined {
  const text = plainNumber(typed.trim()).replace(/(?<=\d ?)min\b/, 'm');
  if (/^[\d.]+$/.test(text) && Number(text) !== 0)
    throw new Error(`${label}: ${text} has no unit. Write ${text}s, or use ms, m, h or d.`);
  return text || undefined;
}

export function numberOf(text: string): number | undefined {
  const plain = plainNumber(text.trim());
  if (!/^(-?\d+)?$/.test(plain)) throw new Error(`"${plain}" is not a whole number.`);
  return plain === '' ? undefined : Number(plain);
}

/** Separated by commas or spaces. */
export function listOf(text: string): readonly string[] {
  return text.split(/[\s,]+/).filter(Boolean);
}

/** Reads lines of `key=value`. */
export function pairsOf(label: string, text: string): readonly (readonly [string, string])[] {
  return text.split('\n').flatMap((line) => {
    const at = line.indexOf('=');
    if (line.trim() === '') return [];
    if (at < 1) throw new Error(`${label}: "${line}" is not key=value`);
    return [[line.slice(0, at).trim(), line.slice(at + 1).trim()] as const];
  });
}

/** @param advice says what is expected instead */
export function jsonOf(label: string, text: string, advice: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    const [place] = /line \d+ column \d+/.exec(String(error)) ?? [];
    throw new Error(`${label} is not valid JSON${place === undefined ? '' : ` at ${place}`}. ${advice}`, {
      cause: error,
    });
  }
}
