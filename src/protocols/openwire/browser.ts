/** A QueueBrowser: pages through the messages that were in a queue when it opened. A dispatch without a message ends it. */
import type { Filter } from '../../message/index.ts';
import { BrowseCursor } from '../../queue/activemq/index.ts';
import type { PeekedMessage } from '../../queue/service/index.ts';
import { encodeFrame, FRAME_BYTES_MAX } from './codec/index.ts';
import type { CommandOf, ConsumerId, Destination } from './codec/index.ts';
import { describe } from './destination.ts';
import { messageOf, positionId, producedId } from './message-mapping.ts';
import { DONE } from './outcome.ts';
import type { Outcome } from './outcome.ts';
import { validPrefetch } from './subscriber.ts';
import type { Subscriber, SubscriberContext } from './subscriber.ts';

export class Browser implements Subscriber {
  readonly id: ConsumerId;
  readonly #context: SubscriberContext;
  readonly #destination: Destination;
  readonly #cursor: BrowseCursor;
  #prefetch: number;
  #sent = 0;
  #acknowledged = 0;
  #isPulled = false;
  #isReading = true;

  constructor(context: SubscriberContext, info: CommandOf<'ConsumerInfo'>, destination: Destination, filter: Filter) {
    this.id = info.consumerId;
    this.#context = context;
    this.#destination = destination;
    this.#prefetch = validPrefetch(info.prefetch);
    this.#cursor = new BrowseCursor(context.clock, context.queues.topicOf(destination.name), filter);
  }

  async open(): Promise<Outcome> {
    await this.#context.session.flush();
    return this.#read();
  }

  close(): undefined {
    this.#cursor.close();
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
    if (this.#isReading || this.#cursor.state !== 'open' || this.#room < Math.max(1, this.#prefetch / 2)) return;
    void this.#read().then((outcome) => {
      if (outcome.kind === 'error')
        this.#context.connection.fail(`cannot browse ${describe(this.#destination)}: ${outcome.message}`);
    });
  }

  get #room(): number {
    if (!this.#context.mayDeliver() || this.#context.connection.isCongested) return 0;
    return Math.max(Number(this.#isPulled), this.#prefetch - this.#sent + this.#acknowledged);
  }

  async #read(): Promise<Outcome> {
    const { node, connection } = this.#context;
    this.#isReading = true;
    const read = await this.#cursor.read(node.operations.as(connection.login.caller, 'openwire'), this.#dispatch);
    if (read.kind === 'error' || this.#cursor.state === 'closed') return read;
    if (this.#cursor.state === 'end')
      this.#context.write({ kind: 'MessageDispatch', consumerId: this.id, destination: this.#destination });
    this.#isReading = false;
    this.onFlow();
    return DONE;
  }

  readonly #dispatch = (stored: PeekedMessage): boolean => {
    if (this.#room === 0) return false;
    const [{ node, queues, clock }, destination] = [this.#context, this.#destination];
    const topic = queues.topicOf(destination.name);
    const queueId = node.image().topicsByName.get(topic)?.id ?? topic;
    const id = producedId(stored, this.#sent + 1) ?? positionId(stored, queueId, this.#sent + 1);
    const frame = encodeFrame({
      kind: 'MessageDispatch',
      consumerId: this.id,
      destination,
      message: messageOf(stored, id, destination, clock.wallNow()),
    });
    if (frame.length > FRAME_BYTES_MAX) return true;
    this.#sent += 1;
    this.#isPulled = false;
    this.#context.deliver([frame]);
    return true;
  };
}
