/** Erases the messages of an internal queue whose destination was deleted. */
import type { RecordHeader } from '../../../storage/batch/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import type { Clock } from '../../platform/ports/index.ts';
import type { QueueEngine, Subscription } from '../engine/index.ts';

export const ORPHAN_CHECK_MS = 5000;
const PAUSE_FACTOR = 10;
const PAUSE_MAX_MS = 86_400_000;
const PAGE_MESSAGES = 256;
const PAGE_BYTES = 1 << 20;

/** A sweep reads the whole queue, and erasing copies it. The pause after one is a multiple of its duration. */
export function pauseAfterSweep(clock: Clock, startedAt: number): Promise<void> {
  return sleep(clock, Math.min(PAUSE_MAX_MS, Math.ceil(PAUSE_FACTOR * (clock.now() - startedAt))));
}

/** False if it has to be repeated. `note` is set from the first deletion until the bytes are erased. */
export async function eraseOrphans(
  engine: QueueEngine,
  subscription: Subscription,
  note: string,
  isOrphan: (headers: readonly RecordHeader[]) => boolean,
): Promise<boolean> {
  const { partition, group } = subscription;
  for (let from = 0, end = partition.logEnd; from < end;) {
    const offsets = subscription.list(null, from, PAGE_MESSAGES).map(({ offset }) => offset);
    const messages = await subscription.peek(offsets, PAGE_BYTES);
    if (messages === null) return false;
    const orphans = messages.filter(({ record }) => isOrphan(record.headers));
    if (orphans.length > 0) subscription.putNote(note, Uint8Array.of(1));
    if ((await subscription.delete(orphans.map(({ offset }) => offset))) === null) return false;
    from = (messages.at(-1)?.offset ?? offsets.at(-1) ?? end) + 1;
  }
  if (!subscription.notes.has(note)) return true;
  if ((await engine.leader(partition)?.history.erase(group, Infinity)) !== 'erased') return false;
  subscription.putNote(note, null);
  return true;
}
