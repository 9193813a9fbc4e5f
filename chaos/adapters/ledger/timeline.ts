/** What a client knows about state that it changes with requests, whose effects fall somewhere between request and response. */

/** One request. Without `done` or `refused` its outcome is unknown: it may take effect at any later time, or never. */
export class Operation {
  readonly start: number;
  end = Infinity;
  isRefused = false;
  readonly #now: () => number;

  constructor(now: () => number) {
    this.#now = now;
    this.start = now();
  }

  done(): void {
    this.end = this.#now();
  }

  /** The broker said that it had no effect. */
  refused(): void {
    this.isRefused = true;
  }
}

/** A value that requests set, such as a binding or a policy. */
export class Timeline<Value> {
  readonly #now: () => number;
  readonly #writes: { readonly value: Value; readonly operation: Pick<Operation, 'start' | 'end' | 'isRefused'> }[];
  /** The value that was requested last. */
  latest: Value;

  constructor(now: () => number, initial: Value) {
    this.#now = now;
    this.#writes = [{ value: initial, operation: { start: -1, end: -1, isRefused: false } }];
    this.latest = initial;
  }

  /** Call it before sending the request. */
  set(value: Value): Operation {
    const operation = new Operation(this.#now);
    this.#writes.push({ value, operation });
    this.latest = value;
    return operation;
  }

  /** Every value that it may have had at some time in this span. */
  possible(from: number, until: number): readonly Value[] {
    const writes = this.#writes.filter(({ operation }) => !operation.isRefused && operation.start <= until);
    const replacedBy = Math.max(-1, ...writes.map(({ operation }) => (operation.end < from ? operation.start : -1)));
    return writes
      .filter(({ operation }, index) =>
        index === 0 ? replacedBy < 0 : operation.end > replacedBy || operation.start === replacedBy,
      )
      .map(({ value }) => value);
  }
}
