/** A QueueBrowser: pages through the messages that were in a queue when it opened. A dispatch without a message ends it. */
import { filterHeaders } from '../../message/index.ts';
import type { Filter } from '../../message/index.ts';
import { hasExpired } from '../../queue/activemq/index.ts';
import type { MessageId, PeekedMessage } from '../../queue/service/index.ts';
import { encodeFrame, FRAME_BYTES_MAX } from './codec/index.ts';
import type { CommandOf, ConsumerId, Destination } from './codec/index.ts';
import { describe } from './destination.ts';
import { messageOf, positionId, producedId } from './message-mapping.ts';
import { DONE } from './outcome.ts';
import type { Outcome } from './outcome.ts';
import { validPrefetch } from './subscriber.ts';
import type { Subscriber, SubscriberContext } from './subscriber.ts';

const PAGE_MESSAGES = 200;
const VISIBLE: ReadonlySet<PeekedMessage['state']> = new Set(['ready', 'acquired']);
/** A leader's clock may be a little ahead of this node's. */
const CLOCK_SLACK_MS = 1000;

export class Browser implements Subscriber {
  readonly id: ConsumerId;
  readonly #context: SubscriberContext;
  readonly #destination: Destination;
  readonly #filter: Filter;
  readonly #endsAt: number;
  #prefetch: number;
  /** Null at the end. */
  #next: MessageId | null = { partition: 0, offset: 0 };
  #sent = 0;
  #acknowledged = 0;
  #isPulled = false;
  #isReading = true;

  constructor(context: SubscriberContext, info: CommandOf<'ConsumerInfo'>, destination: Destination, filter: Filter) {
    this.id = info.consumerId;
    this.#context = context;
    this.#destination = destination;
    this.#filter = filter;
    this.#prefetch = validPrefetch(info.prefetch);
    this.#endsAt = context.clock.wallNow() + CLOCK_SLACK_MS;
  }

  async open(): Promise<Outcome> {
    await this.#context.session.flush();
    return this.#read();
  }

  close(): undefined {
    this.#next = null;
  }

  acknowledge({ last }: CommandOf<'MessageAck'>): Outcome {
    this.#acknowledged = Math.max(this.#acknowledged, last.brokerSequence);
    this.onFlow();
    return DONE;
  }

  pull(): void {
    this.#isPulled = true;
    this.onFlow();
  }

  setPrefetch(prefetch: number): void {
    this.#prefetch = validPrefetch(prefetch);
    this.onFlow();
  }

  onFlow(): void {
    if (this.#isReading || this.#next === null || this.#room < Math.max(1, this.#prefetch / 2)) return;
    void this.#read().then((outcome) => {
      if (outcome.kind === 'error')
        this.#context.connection.fail(`cannot browse ${describe(this.#destination)}: ${outcome.message}`);
    });
  }

  get #room(): number {
    if (!this.#context.mayDeliver() || this.#context.connection.isCongested) return 0;
    return Math.max(Number(this.#isPulled), this.#prefetch - this.#sent + this.#acknowledged);
  }

  /** What the client has no room for is read again later, so nothing is buffered. */
  async #read(): Promise<Outcome> {
    const { node, connection, queues } = this.#context;
    const topic = queues.topicOf(this.#destination.name);
    this.#isReading = true;
    const page = await node.operations
      .as(connection.login.caller, 'openwire')
      .run('browse', { topic }, { max: PAGE_MESSAGES, from: this.#next ?? undefined });
    if (this.#next === null) return DONE;
    if (page.kind === 'error' && page.code !== 'not-found') return page;
    const queueId = node.image().topicsByName.get(topic)?.id ?? topic;
    this.#next = page.kind === 'error' ? null : (this.#dispatch(page.value.messages, queueId) ?? page.value.next);
    if (this.#next === null)
      this.#context.write({ kind: 'MessageDispatch', consumerId: this.id, destination: this.#destination });
    this.#isReading = false;
    this.onFlow();
    return DONE;
  }

  /** Returns where to go on, if not after these. */
  #dispatch(messages: readonly PeekedMessage[], queueId: string): MessageId | null {
    const [destination, now] = [this.#destination, this.#context.clock.wallNow()];
    for (const stored of messages) {
      const { partition, offset, state } = stored;
      if (stored.appendedAt > this.#endsAt) return { partition: partition + 1, offset: 0 };
      if (!VISIBLE.has(state) || hasExpired(stored, now) || !this.#filter.matches(filterHeaders(stored))) continue;
      if (this.#room === 0) return { partition, offset };
      const id = producedId(stored, this.#sent + 1) ?? positionId(stored, queueId, this.#sent + 1);
      const frame = encodeFrame({
        kind: 'MessageDispatch',
        consumerId: this.id,
        destination,
        message: messageOf(stored, id, destination, now),
      });
      if (frame.length > FRAME_BYTES_MAX) continue;
      this.#sent += 1;
      this.#isPulled = false;
      this.#context.deliver([frame]);
    }
    return null;
  }
}
