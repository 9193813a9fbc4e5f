/** Names what a leaking client creates: its names usually share a prefix, followed by a counter or a random id. */

const NAMES_MAX = 10_000;
const PREFIX_LENGTH_MAX = 40;

/** Such as `9000 groups, most named "app-*"`. Reads at most {@link NAMES_MAX} names. */
export function describeNames(count: number, noun: string, names: Iterable<string>): string {
  const prefix = commonestPrefix(names);
  return prefix === '' ? `${count} ${noun}` : `${count} ${noun}, most named ${JSON.stringify(`${prefix}*`)}`;
}

/** The longest prefix that more than half of the names have, without the digits that it ends with. */
function commonestPrefix(names: Iterable<string>): string {
  const sample: string[] = [];
  for (const name of names) if (sample.push(name) === NAMES_MAX) break;
  // Names with a common prefix are adjacent once sorted, so a majority includes the median.
  const median = sample.sort()[sample.length >> 1] ?? '';
  const isCommon = (prefix: string): boolean =>
    sample.filter((name) => name.startsWith(prefix)).length > Math.max(1, sample.length / 2);
  let length = 0;
  while (length < Math.min(median.length, PREFIX_LENGTH_MAX) && isCommon(median.slice(0, length + 1))) length += 1;
  return median.slice(0, length).replace(/\d+$/, '');
}
