/** A limit that the tiers of a node share. Its last quarter is kept for those that hold no turn, so one that hangs stops no other. */
import { onAbort } from '../../../platform/ports/index.ts';
import type { Lane } from '../../../platform/ports/index.ts';

export type Turns = Pick<Lane, 'enter' | 'leave'>;

interface Waiter {
  readonly owner: string;
  readonly end: (hasTurn: boolean) => void;
}

export class SharedLane {
  readonly #reserved: number;
  readonly #held = new Map<string, number>();
  /** Oldest first. */
  readonly #waiting = new Set<Waiter>();
  #free: number;

  constructor(turnsMax: number) {
    this.#free = turnsMax;
    this.#reserved = Math.ceil(turnsMax / 4);
  }

  of(owner: string): Turns {
    return { enter: (signal) => this.#enter(owner, signal), leave: () => this.#leave(owner) };
  }

  #enter(owner: string, signal: AbortSignal): Promise<boolean> {
    if (signal.aborted || this.#take(owner)) return Promise.resolve(!signal.aborted);
    return new Promise((resolve) => {
      const end = (hasTurn: boolean): void => {
        this.#waiting.delete(waiter);
        unlisten();
        resolve(hasTurn);
      };
      const waiter = { owner, end };
      this.#waiting.add(waiter);
      const unlisten = onAbort(signal, () => end(false));
    });
  }

  #take(owner: string): boolean {
    const held = this.#held.get(owner) ?? 0;
    if (this.#free <= (held === 0 ? 0 : this.#reserved)) return false;
    this.#free -= 1;
    this.#held.set(owner, held + 1);
    return true;
  }

  #leave(owner: string): void {
    const held = (this.#held.get(owner) ?? 1) - 1;
    if (held === 0) this.#held.delete(owner);
    else this.#held.set(owner, held);
    this.#free += 1;
    for (const waiter of this.#waiting) if (this.#take(waiter.owner)) return waiter.end(true);
  }
}
