/**
 * Decides which forwarding messages of a subscription are read next, and remembers those that have to wait.
 *
 * A message that waits for a lane or a route is parked in a backlog. If it cannot be, as while its topic is pending, it is
 * postponed: it stays in line, and the line is read again when the obstacle is gone.
 */
import { millis } from '../../../raft/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import type { Subscription } from '../engine/index.ts';
import { Backlogs, NO_ROUTE } from './backlogs.ts';
import type { Owed } from './backlogs.ts';
import type { ForwardingContext } from './context.ts';

export const PAGE_MESSAGES = 1000;
const CHECK_MS = 1000;
/** Messages that no lane will ask for are tried again at about one per millisecond, but all within this time. */
const RETRY_MS_MAX = 60_000;

export class Intake {
  readonly backlogs: Backlogs;
  readonly #context: ForwardingContext;
  readonly #subscription: Subscription;
  readonly #wake: () => void;
  #hasPostponed = false;
  #hasPostponedUnrouted = false;
  /** Messages that had no route, or could not be parked, since the last check. */
  #unrouted = 0;
  #unparked = 0;
  #isWatching = false;
  #backlogsFirst = false;

  constructor(context: ForwardingContext, subscription: Subscription, wake: () => void) {
    this.backlogs = new Backlogs(subscription);
    this.#context = context;
    this.#subscription = subscription;
    this.#wake = wake;
  }

  /** Backlogs and new messages take turns. `room`: see `Backlogs.next`. */
  next(room: (laneKeys: readonly string[]) => number): readonly number[] {
    const parked = (): readonly number[] => this.backlogs.next(room);
    const fresh = (): readonly number[] => this.#subscription.takeForwarding(PAGE_MESSAGES).map(({ offset }) => offset);
    this.#backlogsFirst = !this.#backlogsFirst;
    const offsets = this.#backlogsFirst ? parked() : fresh();
    return offsets.length > 0 ? offsets : this.#backlogsFirst ? fresh() : parked();
  }

  /** Returns false if the message had to be postponed instead. */
  park(offset: number, owed: Owed): boolean {
    if (this.backlogs.park(offset, owed)) return true;
    this.#unparked += 1;
    this.postpone(offset);
    this.#watchMetadata();
    return false;
  }

  parkUnrouted(offset: number): void {
    this.#unrouted += 1;
    this.park(offset, NO_ROUTE);
    this.#watchMetadata();
  }

  /** A message that was read stays where it is, until `retry`. */
  postpone(offset: number): void {
    this.#hasPostponed = true;
    this.#hasPostponedUnrouted ||= this.backlogs.owed(offset)?.lanes.length === 0;
  }

  retry(): void {
    if (!this.#hasPostponed) return;
    this.#hasPostponed = false;
    this.#subscription.rewindForwarding();
    this.backlogs.rewind('routed');
    if (this.#hasPostponedUnrouted) this.backlogs.rewind('unrouted');
    this.#hasPostponedUnrouted = false;
  }

  /** Waits for a change that may give messages a route, or allow them to be parked. */
  #watchMetadata(): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    this.#checkLater(this.#context.image(), CHECK_MS);
  }

  #checkLater(seen: MetadataImage, waitedMs: number): void {
    this.#context.clock.setTimer(millis(CHECK_MS), () => {
      if (this.#subscription.closed) return;
      const image = this.#context.image();
      const mayHelp = (this.#unrouted > 0 && image !== seen) || this.#unparked > 0;
      const isDue = mayHelp && waitedMs >= Math.min(this.#unrouted + this.#unparked, RETRY_MS_MAX);
      const isWaiting = this.#unrouted > 0 || this.#hasPostponed;
      if (isWaiting && !isDue) return this.#checkLater(seen, waitedMs + CHECK_MS);
      this.#isWatching = false;
      this.#unparked = 0;
      this.#unrouted = 0;
      this.backlogs.rewind('unrouted');
      this.retry();
      this.#wake();
    });
  }
}
