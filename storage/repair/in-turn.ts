/** Runs tasks one after the other. A task's error goes only to its own caller. */
export class InTurn {
  #last: Promise<unknown> | null = null;

  run<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#last === null ? task() : this.#last.then(task, task);
    const clear = (): void => {
      if (this.#last === result) this.#last = null;
    };
    this.#last = result;
    result.then(clear, clear);
    return result;
  }
}
