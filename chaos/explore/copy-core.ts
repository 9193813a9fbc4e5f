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
