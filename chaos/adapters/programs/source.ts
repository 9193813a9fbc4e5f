/** A queue or subscription as the consumers of a scenario see it: how to name it, what to do with its messages, and what to check. */
import { SLACK_MS } from '../ledger/fates.ts';
import type { TrackedConsumer, TrackedDelivery, TrackedMessage, TrackedQueue } from '../ledger/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';

export interface SourceOptions {
  /** Default: the queue's name. */
  readonly topic?: string;
  /** Default: the queue's group. */
  readonly group?: string;
  /** Consumers ask only for messages with this tag. */
  readonly tag?: string;
  readonly rejects?: boolean;
  /** Its consumers acknowledge everything at once. */
  readonly behaves?: boolean;
  readonly onDelivery?: (delivery: TrackedDelivery) => void;
}

interface Withheld {
  readonly since: number;
  readonly until: number;
  readonly cause: string;
}

export class Source {
  readonly queue: TrackedQueue;
  readonly topic: string;
  readonly group: string;
  readonly tag: string | undefined;
  readonly #context: ScenarioContext;
  readonly #options: SourceOptions;
  readonly #withheld = new Map<TrackedMessage, Withheld>();
  /** When a kick was last sent. Null stands for any message. */
  readonly #kicks = new Map<TrackedMessage | null, number>();

  constructor(context: ScenarioContext, queue: TrackedQueue, options: SourceOptions = {}) {
    this.queue = queue;
    this.topic = options.topic ?? queue.name;
    this.group = options.group ?? queue.group;
    this.tag = options.tag;
    this.#context = context;
    this.#options = options;
  }

  /** Never during the drain. */
  misbehaves(user: User, oneIn: number): boolean {
    return this.#options.behaves !== true && this.#context.isBusy() && user.oneIn(oneIn);
  }

  drawAction(user: User): 'ack' | 'requeue' | 'reject' {
    if (!this.misbehaves(user, 3)) return 'ack';
    return this.#options.rejects === true && user.oneIn(2) ? 'reject' : 'requeue';
  }

  received(
    consumer: TrackedConsumer,
    body: Buffer,
    headers?: Readonly<Record<string, string | undefined>>,
  ): TrackedDelivery | null {
    const { ledger, health } = this.#context;
    const delivery = consumer.received(body, headers);
    if (delivery === null) return null;
    const { message, at } = delivery;
    if (this.tag !== undefined && headers?.['tag'] !== this.tag)
      ledger.report('A3', `${consumer.name} asked for the tag ${this.tag}, and received ${message.id}`);
    const withheld = this.#withheld.get(message);
    const kickedAt = Math.max(...[message, null].map((each) => this.#kicks.get(each) ?? -Infinity));
    const isWithheld = withheld !== undefined && at + SLACK_MS < withheld.until && kickedAt + SLACK_MS < withheld.since;
    if (isWithheld && health.isCalm(withheld.since, at))
      ledger.report('A5', `${consumer.name} received ${message.id} at ${at.toFixed(1)} ms, despite ${withheld.cause}`);
    this.#options.onDelivery?.(delivery);
    return delivery;
  }

  /** Call it before a request that makes this message ready, or with null any message. */
  kick(message: TrackedMessage | null): void {
    this.#kicks.set(message, this.#context.ledger.now());
  }

  /** The broker has confirmed a request that was sent at `since`, and that keeps the message from all consumers for a time. */
  withhold(message: TrackedMessage, since: number, milliseconds: number, cause: string): void {
    this.#withheld.set(message, { since, until: since + milliseconds, cause: `${cause} at ${since.toFixed(1)} ms` });
  }
}
