/** The conditions of a headers exchange's bindings, and the keys by which a message finds those that it may meet. Pure. */
import type { RecordHeader } from '../../../../storage/batch/index.ts';
import { canonical, SQL_FILTER_ARGUMENT } from '../../../cluster/metadata/routing/index.ts';
import type { Arguments } from '../../../cluster/metadata/routing/index.ts';
import { decodeHeader, headerText } from '../../../message/index.ts';

/** A header's name and its text. Null: any value. */
type Condition = readonly [name: string, text: string | null];

/** Every message has this key. */
const ALWAYS = '';

const keyOf = ([name, text]: Condition): string => (text === null ? name : `${name}=${text}`);

function conditionsOf(given: Arguments): { readonly isAny: boolean; readonly conditions: readonly Condition[] } {
  const mode = typeof given['x-match'] === 'string' ? given['x-match'] : 'all';
  const isCompared = (name: string): boolean =>
    !name.startsWith('x-') || (mode.endsWith('-with-x') && name !== 'x-match' && name !== SQL_FILTER_ARGUMENT);
  const conditions = Object.entries(given)
    .filter(([name]) => isCompared(name))
    .map(([name, value]): Condition => [name, value === null || typeof value === 'string' ? value : canonical(value)]);
  return { isAny: mode.startsWith('any'), conditions };
}

export function headersTest(given: Arguments): (headers: readonly RecordHeader[]) => boolean {
  const { isAny, conditions } = conditionsOf(given);
  return (headers) => {
    const isMet = ([name, text]: Condition): boolean =>
      text === null ? headers.some(({ key }) => key === name) : headerText(headers, name) === text;
    return isAny ? conditions.some(isMet) : conditions.every(isMet);
  };
}

/**
 * A message that matches the binding has one of these among its {@link headerKeys}.
 *
 * @param sharing how many bindings have a key already. Of conditions that must all hold, the rarest is chosen.
 */
export function requiredKeys(given: Arguments, sharing: (key: string) => number): readonly string[] {
  const { isAny, conditions } = conditionsOf(given);
  const keys = conditions.map(keyOf);
  return isAny ? keys : [keys.sort((a, b) => sharing(a) - sharing(b))[0] ?? ALWAYS];
}

export function headerKeys(headers: readonly RecordHeader[]): readonly string[] {
  const keys = new Set([ALWAYS]);
  for (const { key, value } of headers) {
    keys.add(key);
    if (value !== null) keys.add(keyOf([key, decodeHeader(value)]));
  }
  return [...keys];
}
