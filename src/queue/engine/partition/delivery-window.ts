/**
 * Limits the scattered messages that one subscription has between their acquisition and their delivery.
 *
 * Each of them costs index pages and a block of the log, however small it is. The credit of a thousand consumers would otherwise
 * be served in one turn, and come back as one burst of settlements. Those who find the window full wait in order, behind the
 * node's other work.
 */
import type { WorkBudget } from '../../../../storage/index.ts';
import type { Grant } from '../machine/index.ts';

/** The last consumer may exceed it. */
const RUNS_MAX = 256;
/** A run this close behind the previous one shares its page and block. Control records lie between ordinary messages. */
const NEAR_OFFSETS = 4;
const NEAR_WEIGHT = 1 / 16;

export class DeliveryWindow {
  readonly #budget: Pick<WorkBudget, 'later'>;
  /** With the number of messages that each wants. */
  readonly #waiting = new Map<() => void, number>();
  #runs = 0;
  #lastOffset = 0;
  #isWaking = false;

  constructor(budget: Pick<WorkBudget, 'later'>) {
    this.#budget = budget;
  }

  get isOpen(): boolean {
    return this.room > 0 && this.#waiting.size === 0;
  }

  get runs(): number {
    return this.#runs;
  }

  get room(): number {
    return RUNS_MAX - this.#runs;
  }

  /** A callback that is waiting already keeps its place. */
  wait(count: number, onTurn: () => void): void {
    this.#waiting.set(onTurn, count);
    this.#wakeLater();
  }

  /** Returns what to pass to `leave`. */
  enter(grants: readonly Pick<Grant, 'first' | 'last'>[]): number {
    let runs = 0;
    for (const { first, last } of grants) {
      runs += first >= this.#lastOffset && first - this.#lastOffset <= NEAR_OFFSETS ? NEAR_WEIGHT : 1;
      this.#lastOffset = last;
    }
    this.#runs += runs;
    return runs;
  }

  leave(runs: number): void {
    this.#runs -= runs;
    this.#wakeLater();
  }

  #wakeLater(): void {
    if (this.#isWaking || this.#waiting.size === 0 || this.room <= 0) return;
    this.#isWaking = true;
    this.#budget.later(this.#wake);
  }

  readonly #wake = (): void => {
    let { room } = this;
    for (const [onTurn, count] of this.#waiting) {
      if (room <= 0) break;
      room -= count;
      this.#waiting.delete(onTurn);
      onTurn();
    }
    // They may find fewer messages than they want. Asked for from here, the next call would come before they have looked.
    void Promise.resolve().then(() => {
      this.#isWaking = false;
      this.#wakeLater();
    });
  };
}
