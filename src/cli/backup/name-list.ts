/** Splits the values of a repeatable, comma-separated option into names, and refuses an empty one. */
import { CliError, EXIT } from '../exit-code.ts';

export function nameList(option: string, lists: readonly string[] | undefined): readonly string[] | undefined {
  const names = lists?.flatMap((list) => list.split(',')).map((name) => name.trim());
  if (names?.includes('')) throw new CliError(EXIT.usage, `${option} has an empty name`);
  return names;
}
