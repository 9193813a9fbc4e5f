/** The outcomes of the messages that a session receives. Consecutive acceptances of a turn become one disposition. */
import type { Draft } from './codec/composites.ts';
import type { Output } from './output.ts';

export const ACCEPTED: Draft = { kind: 'accepted' };
export const RELEASED: Draft = { kind: 'released' };

export class Outcomes {
  readonly #output: Output;
  readonly #send: (body: Draft) => void;
  /** The accepted deliveries that have not been reported. */
  #first = 0;
  #count = 0;
  #isFlushDue = false;

  constructor(output: Output, send: (body: Draft) => void) {
    this.#output = output;
    this.#send = send;
  }

  accept(deliveryId: number): void {
    if (deliveryId !== (this.#first + this.#count) >>> 0) this.flush();
    if (this.#count === 0) this.#first = deliveryId;
    this.#count += 1;
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#output.beforeFlush(this.#onFlush);
  }

  settle(deliveryId: number, state: Draft): void {
    this.flush();
    this.#send({ kind: 'disposition', isReceiver: true, first: deliveryId, settled: true, state });
  }

  flush(): void {
    if (this.#count === 0) return;
    const [first, last] = [this.#first, (this.#first + this.#count - 1) >>> 0];
    this.#count = 0;
    // Some clients count from `first` to `last` without wrapping.
    const ranges =
      first <= last
        ? [{ first, last }]
        : [
            { first, last: 0xffff_ffff },
            { first: 0, last },
          ];
    for (const range of ranges)
      this.#send({ kind: 'disposition', isReceiver: true, ...range, settled: true, state: ACCEPTED });
  }

  readonly #onFlush = (): void => {
    this.#isFlushDue = false;
    this.flush();
  };
}
