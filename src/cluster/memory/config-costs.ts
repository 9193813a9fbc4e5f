/** What configs are charged. There are few keys, so only their long values and the number of groups can grow far. */
import { STATE_KINDS } from './kinds.ts';

type Configs = ReadonlyMap<string, string>;
type GroupConfigs = ReadonlyMap<string, Configs>;

/** Values up to this length are never growth, so that a full node still lets an operator shorten a retention. */
const SHORT_VALUE_LENGTH = 64;

/** The characters by which the values exceed {@link SHORT_VALUE_LENGTH}. */
export function longCharacters(configs: Configs): number {
  let characters = 0;
  for (const { length } of configs.values()) characters += Math.max(0, length - SHORT_VALUE_LENGTH);
  return characters;
}

const totals = new WeakMap<GroupConfigs, number>();

export function groupConfigBytes(groups: GroupConfigs): number {
  const known = totals.get(groups);
  if (known !== undefined) return known;
  const { group, entry, character } = STATE_KINDS.configs.costs;
  let bytes = 0;
  for (const [id, configs] of groups)
    bytes += group + configs.size * entry + (id.length + longCharacters(configs)) * character;
  totals.set(groups, bytes);
  return bytes;
}

/** Whether a change to one group's configs is growth. */
export function addsGroupConfigs(before: Configs, after: Configs): boolean {
  return after.size > 0 && (before.size === 0 || longCharacters(after) > longCharacters(before));
}
