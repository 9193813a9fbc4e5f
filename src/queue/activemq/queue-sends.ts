/**
 * One connection's sends in progress to a queue that is created on first use. If the queue is missing or has been replaced, sends are
 * held until none is in flight. They then go to the new queue in their original order.
 */
import type { RoutedMessage, RoutingResult, Session } from '../routing/index.ts';

export type SendResult = Awaited<ReturnType<Session['publish']>>;

export interface QueueSendsPorts {
  readonly session: Pick<Session, 'publish'>;
  /** Undefined if this node knows no replicated queue of that name. */
  readonly topicId: () => string | undefined;
  readonly create: () => Promise<RoutingResult<unknown>>;
  /** Called when no send is left. */
  readonly onEmpty: () => void;
}

interface Held {
  readonly sequence: number;
  readonly message: RoutedMessage;
  readonly resolve: (result: SendResult) => void;
}

export class QueueSends {
  readonly #ports: QueueSendsPorts;
  /** Of the queue that the sends in flight go to. */
  #topicId: string | undefined;
  #sequence = 0;
  #inFlight = 0;
  readonly #held: Held[] = [];

  constructor(ports: QueueSendsPorts) {
    this.#ports = ports;
    this.#topicId = ports.topicId();
  }

  get isHolding(): boolean {
    return this.#held.length > 0;
  }

  /** `unroutable` only if the new queue was deleted too. */
  send(message: RoutedMessage): Promise<SendResult> {
    const sequence = (this.#sequence += 1);
    return new Promise((resolve) => {
      if (this.isHolding) return void this.#held.push({ sequence, message, resolve });
      this.#publish(message, (result) => {
        if (result.kind === 'ok' && result.value === 'unroutable') this.#held.push({ sequence, message, resolve });
        else resolve(result);
      });
    });
  }

  readonly #isSameQueue = (): boolean => this.#ports.topicId() === this.#topicId;

  #publish(message: RoutedMessage, onResult: (result: SendResult) => void): void {
    this.#inFlight += 1;
    void this.#ports.session.publish(message, this.#isSameQueue).then((result) => {
      onResult(result);
      this.#inFlight -= 1;
      if (this.#inFlight > 0) return;
      if (this.isHolding) void this.#release();
      else this.#ports.onEmpty();
    });
  }

  async #release(): Promise<void> {
    const { topicId, create, onEmpty } = this.#ports;
    // Sending to a queue that somebody else has recreated needs no right to create it.
    const created = topicId() === undefined || this.#isSameQueue() ? await create() : null;
    const held = this.#held.splice(0).sort((a, b) => a.sequence - b.sequence);
    if (created?.kind === 'error') {
      for (const { resolve } of held) resolve(created);
      return onEmpty();
    }
    this.#topicId = topicId();
    for (const { message, resolve } of held) this.#publish(message, resolve);
  }
}
