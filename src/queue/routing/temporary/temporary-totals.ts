/** What all temporary queues of a node hold, and how many messages they have discarded without an acknowledgement. */
import type { NewMessage } from '../../service/index.ts';
import { UserBytes } from '../../service/index.ts';
import type { Death } from '../envelope.ts';

/** `deleted`: its queue ended. `undeliverable`: its queue or node was gone, or it was a dead letter and a target refused it. */
export type DiscardReason =
  | Death['reason']
  | 'memory'
  | 'purged'
  | 'deleted'
  | 'undeliverable'
  | 'duplicate'
  | 'debounced';

/** Heap that a waiting message and each of its headers take besides their bytes. */
const MESSAGE_OVERHEAD = 384;
const HEADER_OVERHEAD = 160;

export function memoryOf({ key, value, headers = [] }: NewMessage): number {
  let bytes = MESSAGE_OVERHEAD + (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers) bytes += HEADER_OVERHEAD + header.key.length + (header.value?.length ?? 0);
  return bytes;
}

export class TemporaryTotals {
  bytes = 0;
  /** By the queues' owners. */
  readonly users = new UserBytes();
  readonly discarded = new Map<DiscardReason, number>();

  discard(reason: DiscardReason, count = 1): void {
    if (count > 0) this.discarded.set(reason, (this.discarded.get(reason) ?? 0) + count);
  }
}
