/** A bounded list of checks by offset. Requests for one offset are merged, and a check that fails is repeated. */
import { millis } from '../../../../raft/index.ts';
import type { Clock, Timer } from '../../../platform/ports/index.ts';

/** The next sweep finds what does not fit. */
const LISTED_MAX = 10_000;
const RUNNING_MAX = 256;
const RETRY = millis(1000);

export class CheckList<Reason> {
  readonly #clock: Clock;
  readonly #check: (offset: number, reason: Reason) => Promise<boolean>;
  readonly #merge: (earlier: Reason, later: Reason) => Reason;
  readonly #due = new Map<number, Reason>();
  readonly #failed = new Map<number, Reason>();
  readonly #running = new Set<number>();
  #retry: Timer | null = null;
  #isDeferred = false;
  #closed = false;

  /** `check` resolves to false if it must be repeated. */
  constructor(
    clock: Clock,
    check: (offset: number, reason: Reason) => Promise<boolean>,
    merge: (earlier: Reason, later: Reason) => Reason = (_earlier, later) => later,
  ) {
    this.#clock = clock;
    this.#check = check;
    this.#merge = merge;
  }

  /** The check starts in a later turn. */
  add(offset: number, reason: Reason): void {
    this.#list(this.#due, offset, reason);
    this.#defer();
  }

  /** Resolves after the first attempt. */
  async run(offset: number, reason: Reason): Promise<void> {
    if (this.#closed || (await this.#check(offset, reason)) || this.#closed) return;
    this.#list(this.#failed, offset, reason);
    this.#retry ??= this.#clock.setTimer(RETRY, () => {
      this.#retry = null;
      for (const [failed, why] of this.#failed) this.add(failed, why);
      this.#failed.clear();
    });
  }

  close(): void {
    this.#closed = true;
    this.#retry?.cancel();
    this.#due.clear();
    this.#failed.clear();
  }

  #list(list: Map<number, Reason>, offset: number, reason: Reason): void {
    const earlier = list.get(offset);
    if (earlier !== undefined) list.set(offset, this.#merge(earlier, reason));
    else if (list.size < LISTED_MAX && !this.#closed) list.set(offset, reason);
  }

  #defer(): void {
    if (this.#isDeferred || this.#due.size === 0) return;
    this.#isDeferred = true;
    this.#clock.defer(() => {
      this.#isDeferred = false;
      for (const [offset, reason] of this.#due) {
        if (this.#running.size >= RUNNING_MAX) break;
        if (!this.#running.has(offset)) void this.#start(offset, reason);
      }
    });
  }

  async #start(offset: number, reason: Reason): Promise<void> {
    this.#due.delete(offset);
    this.#running.add(offset);
    await this.run(offset, reason);
    this.#running.delete(offset);
    this.#defer();
  }
}
