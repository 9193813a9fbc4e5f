/** Checks a list without the salt in the lost group record. Each entry's hash implies a salt, and the intact ones agree on it. Pure. */
import { emptyPrefix, isValidEntry, LIST_ENTRY_BYTES, prefixOf, readEntry } from '../batch-list/list-entries.ts';
import type { ListEntry } from '../batch-list/list-entries.ts';

/** Of the factor in `mix`, modulo 2^32. */
const INVERSE = 0x0e8b_2f51;

function unmix(mixed: number, value: number): number {
  return Math.imul(mixed ^ (mixed >>> 15) ^ (mixed >>> 30), INVERSE) ^ value;
}

/** Undoes the steps of the entry's hash. */
function impliedSalt({ hash, crc, term, bytes, end, base, previous }: ListEntry): number {
  let sum = hash;
  for (const value of [crc, term, bytes, end, base, previous.end, previous.to, previous.count, previous.hash])
    sum = unmix(sum, value);
  return unmix(sum, 0x464c_424c);
}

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
