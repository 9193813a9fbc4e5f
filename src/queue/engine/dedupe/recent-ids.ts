/** Deduplication for a temporary queue, which lives in memory and so remembers only its most recent ids. */
import { DEFAULT_DEDUPE_WINDOW_MS, isDedupeId, readOptions } from '../../../message/index.ts';
import type { RecordHeader } from '../../../../storage/batch/index.ts';
import { hashOf } from '../machine/index.ts';

export const RECENT_IDS_MAX = 1000;

export class RecentIds {
  readonly #windows = new Map<number, { readonly end: number; readonly offset: number }>();

  /** Returns `duplicate`, or the offset of the debounced message that this one replaces, or null. */
  claim(headers: readonly RecordHeader[], offset: number, now: number): 'duplicate' | number | null {
    const { debounce, dedupeWindow = DEFAULT_DEDUPE_WINDOW_MS } = readOptions(headers).options;
    // An id is bytes. As UTF-8, different ones can read the same.
    const id = Buffer.from(headers.findLast(isDedupeId)?.value ?? []).toString('latin1');
    const key = hashOf(`${debounce === undefined} ${id}`);
    const earlier = this.#windows.get(key);
    const isOpen = earlier !== undefined && now < earlier.end;
    if (isOpen && debounce === undefined) return 'duplicate';
    this.#windows.delete(key);
    this.#windows.set(key, { end: now + (debounce ?? dedupeWindow), offset });
    const [oldest = key] = this.#windows.keys();
    if (this.#windows.size > RECENT_IDS_MAX) this.#windows.delete(oldest);
    return isOpen ? earlier.offset : null;
  }
}
