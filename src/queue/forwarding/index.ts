/** Moves messages from a subscription into another topic exactly once. See docs/internals/forwarding.md. */
import type { Partition } from '../../partition/index.ts';
import type { AppendRequest, ForwardingContext, SourceContext } from './context.ts';
import { Forwarder } from './forwarder.ts';
import { PinRelease } from './pin-release.ts';
import { ForwardTarget } from './target.ts';

export { hasBacklog } from './backlogs.ts';
export type { ForwardingContext } from './context.ts';
export type { ExchangeRouter } from './forward-plan.ts';
export { PER_HOP } from './forward-plan.ts';
export { isOrphanedHalf, unwrapHalf, wrapHalf } from './half-record.ts';
export { eraseOrphans, ORPHAN_CHECK_MS, pauseAfterSweep } from './orphans.ts';
export { salvageEntries } from './salvage.ts';

export class Forwarding {
  readonly #pins: PinRelease;

  constructor(context: ForwardingContext, allowanceMs: number) {
    const target = new ForwardTarget(context);
    let sequence = 0;
    const source: SourceContext = {
      ...context,
      allowanceMs,
      append: context.queues.leaders.define('forward', (partition, request: AppendRequest) =>
        target.append(partition, request),
      ),
      nextSequence: () => (sequence += 1),
    };
    context.engine.onSubscription((subscription) => void new Forwarder(source, subscription).start());
    this.#pins = new PinRelease(context);
  }

  /** A replica on this node has a forwarded batch that may be unsettled. */
  onPinned(partition: Partition): void {
    this.#pins.onPinned(partition);
  }

  close(): void {
    this.#pins.close();
  }
}
