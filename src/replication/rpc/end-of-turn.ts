/** Runs the batched work of streams and their users in one deferred call, in an order that lets all of it leave in the same frame. */
import type { Clock } from '../../platform/ports/index.ts';

/** Settlements leave before the credit that they free. */
export const Phase = { Requests: 0, Consumers: 1, Wire: 2 } as const;

export class EndOfTurn {
  readonly #clock: Clock;
  readonly #phases = [new Set<() => void>(), new Set<() => void>(), new Set<() => void>()] as const;
  #scheduled = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Adding a task that is already waiting does nothing. */
  add(phase: (typeof Phase)[keyof typeof Phase], task: () => void): void {
    this.#phases[phase].add(task);
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#clock.defer(() => this.run());
  }

  /** Also runs the tasks that are added meanwhile. */
  run(): void {
    for (;;) {
      const tasks = this.#phases.find((phase) => phase.size > 0);
      if (tasks === undefined) break;
      for (const task of tasks) {
        tasks.delete(task);
        task();
      }
    }
    this.#scheduled = false;
  }
}
