/** The patterns with which a backup excludes topics and a restore selects them. */
import { queueNameOfTopic } from '../cluster/metadata/index.ts';

/** `*` stands for any text. A pattern matches a queue by its own name too, and an internal topic only if it starts as the topic does. */
export function matchesTopic(pattern: string, name: string, internal = name.startsWith('__')): boolean {
  return (
    (!internal || pattern.startsWith('__')) &&
    [name, queueNameOfTopic(name) ?? name].some((each) => matchesGlob(each, pattern))
  );
}

function matchesGlob(name: string, pattern: string): boolean {
  const [first = '', ...rest] = pattern.split('*');
  const last = rest.pop();
  if (last === undefined || !name.startsWith(first)) return name === pattern;
  let at = first.length;
  for (const part of rest) {
    const found = name.indexOf(part, at);
    if (found < 0) return false;
    at = found + part.length;
  }
  return name.length - last.length >= at && name.endsWith(last);
}
