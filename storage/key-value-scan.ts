/** Reads a whole key-value store that may be damaged. Both functions reject with the store's error. */
import type { KeyValueEntries, KeyValueReader } from './key-value.ts';

const SCAN_ENTRIES = 256;

/** False: `visit` has ended the scan, or a key has repeated. Corrupt keys can be out of order, which would make the scan loop. */
export async function scan(
  store: KeyValueReader,
  visit: (key: string, value: Uint8Array) => boolean,
): Promise<boolean> {
  const seen = new Set<string>();
  for (let from: string | null = ''; from !== null;) {
    const entries = await store.range({ from, limit: SCAN_ENTRIES });
    for (const [key, value] of entries) {
      if (seen.has(key) || !visit(key, value)) return false;
      seen.add(key);
    }
    const last = entries[SCAN_ENTRIES - 1];
    from = last === undefined ? null : `${last[0]}\0`;
  }
  return true;
}

/** Whether the store has these entries and no others. */
export async function holdsExactly(store: KeyValueReader, entries: KeyValueEntries): Promise<boolean> {
  let count = 0;
  const isEqual = await scan(store, (key, value) => {
    const expected = entries.get(key);
    count += 1;
    return expected !== undefined && Buffer.compare(expected, value) === 0;
  });
  return isEqual && count === entries.size;
}
