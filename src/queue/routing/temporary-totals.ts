/** What all temporary queues of a node hold, and how many messages they have discarded without an acknowledgement. */
import type { Death } from './envelope.ts';

/** `deleted`: its queue ended. `undeliverable`: its queue or node was gone, or it was a dead letter and a target refused it. */
export type DiscardReason = Death['reason'] | 'memory' | 'purged' | 'deleted' | 'undeliverable';

export class TemporaryTotals {
  bytes = 0;
  readonly discarded = new Map<DiscardReason, number>();

  discard(reason: DiscardReason, count = 1): void {
    if (count > 0) this.discarded.set(reason, (this.discarded.get(reason) ?? 0) + count);
  }
}
