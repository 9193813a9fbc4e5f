/** Checks a list without the salt in the lost group record. Each entry's hash implies a salt, and the intact ones agree on it. Pure. */
import {
  emptyPrefix,
  impliedSalt,
  isValidEntry,
  LIST_ENTRY_BYTES,
  prefixOf,
  readEntry,
} from '../batch-list/list-entries.ts';
import type { ListEntry } from '../batch-list/list-entries.ts';

/** Without those of holes. */
export function validEntries(base: number, list: Buffer): readonly ListEntry[] {
  const entries: ListEntry[] = [];
  const votes = new Map<number, number>();
  let previous = emptyPrefix({ base, salt: 0 });
  let best = { salt: 0, count: 0 };
  for (let at = 0; at + LIST_ENTRY_BYTES <= list.length; at += LIST_ENTRY_BYTES) {
    const entry = readEntry(base, previous, list, at);
    previous = prefixOf(entry);
    if (entry.bytes <= 0 || entry.base < entry.previous.end || entry.end <= entry.base) continue;
    entries.push(entry);
    const salt = impliedSalt(entry);
    const count = (votes.get(salt) ?? 0) + 1;
    votes.set(salt, count);
    if (count > best.count) best = { salt, count };
  }
  const key = { base, salt: best.salt };
  return best.count < 2 ? [] : entries.filter((entry) => entry.term >= 0 && isValidEntry(key, entry));
}
