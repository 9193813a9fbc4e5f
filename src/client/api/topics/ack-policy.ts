/** Whether a consumer's messages need a `tx.ack`, and the warning for a consumer that acknowledges only some of them. */
import type { Message } from './topic-types.ts';

export class AckPolicy {
  /** Set by `commit: 'transaction'`. */
  readonly isRequired: boolean;
  readonly #onWarning: (message: string) => void;
  /** The id of the first message that was finished without an ack. */
  #unacknowledged: string | null = null;
  #usesAck = false;

  constructor(isRequired: boolean, onWarning: (message: string) => void) {
    this.isRequired = isRequired;
    this.#onWarning = onWarning;
  }

  /** @param passed a message that the transaction covered without naming it */
  onCommitted(passed: Message | undefined): void {
    if (!this.#usesAck) {
      this.#usesAck = true;
      this.#warnIfMixed();
    }
    if (passed !== undefined) this.onUnacknowledged(passed);
  }

  onUnacknowledged(message: Message): void {
    if (this.#unacknowledged !== null) return;
    this.#unacknowledged = message.id;
    this.#warnIfMixed();
  }

  #warnIfMixed(): void {
    if (!this.#usesAck || this.#unacknowledged === null) return;
    this.#onWarning(
      `this consumer uses tx.ack, but commits message ${this.#unacknowledged} without one. If its handler caught an error, ` +
        `the message is skipped. Pass commit: 'transaction' to have such messages handled again`,
    );
  }
}
