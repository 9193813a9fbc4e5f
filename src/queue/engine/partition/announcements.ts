/**
 * Tells consumers that ask for their messages that one is ready. Telling all of them would cost each message a request of every
 * idle consumer. So a round tells a few, and one more for each message that was taken since the last round. If messages stay
 * ready although nobody takes any, the rounds double. Each indexed selector has rounds of its own.
 *
 * A consumer keeps its place in line until it gets a message. If those behind it are always faster, it is told before them.
 */
import { millis } from '../../../../raft/index.ts';
import type { Clock, Timer } from '../../../../storage/index.ts';
import { CAUSE_CODES } from '../machine/index.ts';
import type { MachineConsumer, SubscriptionMachine } from '../machine/index.ts';

const ROUND_MIN = 3;
/** How long the consumers of a round have before others are told. */
const ROUND_MS = millis(10);

/** Only such a consumer counts towards a round. */
const willTake = ({ status, isStuck, options }: MachineConsumer): boolean =>
  status.hasRoom && !isStuck && (options.selector === undefined || options.selectorKey !== undefined);

interface Watcher {
  /** Null from an announcement until it watches again. */
  announce: (() => boolean) | null;
  /** The announcements since its last message. Equally fast consumers move to the front within a round's size. */
  told: number;
}

export class Announcements {
  readonly #clock: Clock;
  readonly #askForRound: () => void;
  readonly #watchers = new WeakMap<MachineConsumer, Watcher>();
  #timer: Timer | null = null;
  #isLate = false;
  #size = ROUND_MIN;
  #delivered = Infinity;

  constructor(clock: Clock, askForRound: () => void) {
    this.#clock = clock;
    this.#askForRound = askForRound;
  }

  /** See `Consumer.watch`. */
  watch(machine: SubscriptionMachine, consumer: MachineConsumer, announce: (() => boolean) | null): void {
    const watcher = this.#watchers.get(consumer) ?? { announce, told: 0 };
    watcher.announce = announce;
    this.#watchers.set(consumer, watcher);
    if (announce !== null) machine.setWatching(consumer, true);
  }

  /** The consumer has taken messages, and goes to the back. */
  onServed(machine: SubscriptionMachine, consumer: MachineConsumer): void {
    const watcher = this.#watchers.get(consumer);
    if (watcher === undefined) return;
    watcher.told = 0;
    machine.setWatching(consumer, false);
    if (watcher.announce !== null) machine.setWatching(consumer, true);
  }

  round(machine: SubscriptionMachine): void {
    const delivered = machine.state.totals.events[CAUSE_CODES.delivered] ?? 0;
    const taken = Math.max(0, delivered - this.#delivered);
    this.#delivered = delivered;
    if (taken > 0) this.#size = ROUND_MIN;
    else if (this.#isLate) this.#size *= 2;
    this.#isLate = false;
    const told = new Map<string | undefined, number>();
    const isCutShort = machine.offer((consumer) => {
      const watcher = this.#watchers.get(consumer);
      if (watcher?.announce == null) {
        // It has not come for its last announcement, and must not cost every round a visit.
        machine.setWatching(consumer, false);
        return false;
      }
      if (!watcher.announce() || !willTake(consumer)) return false;
      watcher.told += 1;
      const selector = consumer.options.selectorKey?.text;
      const count = (told.get(selector) ?? 0) + 1;
      told.set(selector, count);
      return count === this.#size + taken || (count === 1 && watcher.told > ROUND_MIN && this.#size === ROUND_MIN);
    });
    if (isCutShort) this.#timer ??= this.#clock.setTimer(ROUND_MS, this.#onLate);
    else this.stop();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#size = ROUND_MIN;
  }

  readonly #onLate = (): void => {
    this.#timer = null;
    this.#isLate = true;
    this.#askForRound();
  };
}
