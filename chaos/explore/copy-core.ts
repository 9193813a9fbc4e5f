/**
 * A copy of a core, so that from one state several things can happen.
 *
 * A core is plain data: objects, arrays, maps and sets. Its settings are shared, so their source of randomness must keep no state.
 */
import type { CoreState } from '../../raft/index.ts';

/** Fields whose values the core replaces, but never changes. */
const SHARED = new Set(['config', 'assignment', 'baseVoters', 'initialVoters', 'issued', 'votedFor']);

/** Nothing that can change is shared with `core`. */
export function copyCore(core: CoreState): CoreState {
  return copyOf(core) as CoreState;
}

function copyOf(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(copyOf);
  if (value instanceof Map) return new Map([...value].map(([key, entry]) => [key as unknown, copyOf(entry)]));
  if (value instanceof Set) return new Set(value);
  const copy: Record<string, unknown> = { ...value };
  for (const name in copy) {
    const field = copy[name];
    if (typeof field === 'object' && field !== null && !SHARED.has(name)) copy[name] = copyOf(field);
  }
  return copy;
}

/** Lets `core` use the parts of `original` that it has not changed, which saves most of its memory. Neither may change afterwards. */
export function shareUnchanged(core: CoreState, original: CoreState): void {
  isSameAfterSharing(core, original);
}

function isSameAfterSharing(value: unknown, original: unknown): boolean {
  if (value === original) return true;
  if (typeof value !== 'object' || typeof original !== 'object' || value === null || original === null) return false;
  if (value instanceof Set) return false;
  if (value instanceof Map) return original instanceof Map && shareEntries(value, original);
  const [fields, originals] = [value as Record<string, unknown>, original as Record<string, unknown>];
  let same = Object.keys(fields).length === Object.keys(originals).length;
  for (const name in fields) {
    if (!(name in originals) || !isSameAfterSharing(fields[name], originals[name])) same = false;
    else if (fields[name] !== originals[name]) fields[name] = originals[name];
  }
  return same;
}

/** The order of a map's keys is that of the core's effects, so it counts. */
function shareEntries(map: Map<unknown, unknown>, original: ReadonlyMap<unknown, unknown>): boolean {
  const keys = original.keys();
  let same = map.size === original.size;
  for (const [key, entry] of map) {
    if (keys.next().value !== key) same = false;
    if (isSameAfterSharing(entry, original.get(key))) map.set(key, original.get(key));
    else same = false;
  }
  return same;
}
