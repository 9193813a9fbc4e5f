/** Tells a client which temporary destinations exist. It refuses to send to any other. */
import { DEFAULT_VHOST } from '../../cluster/metadata/routing/index.ts';
import { DESTINATION } from './codec/index.ts';
import type { ConsumerId, Destination } from './codec/index.ts';
import { destinationOfQueue, isSendable, isTemporary, keyOf } from './destination.ts';
import { DONE } from './outcome.ts';
import type { Outcome } from './outcome.ts';
import type { Subscriber, SubscriberContext } from './subscriber.ts';

/** Other protocols' reply queues may never be in the routing table, so the oldest announcement is withdrawn instead. */
const FOREIGN_MAX = 10_000;
const FOREIGN_BYTES = 128;

export const isAdvisory = ({ kind, name }: Destination): boolean =>
  kind === 'topic' && name.startsWith('ActiveMQ.Advisory.');
export const isTemporaryAdvisory = ({ name }: Destination): boolean =>
  /^ActiveMQ\.Advisory\.Temp(Queue|Topic)$/.test(name);

export class Advisories implements Subscriber {
  readonly id: ConsumerId;
  readonly #context: SubscriberContext;
  readonly #topics: readonly Destination[];
  readonly #announced = new Set<string>();
  readonly #foreign = new Set<string>();
  #unlisten: (() => void) | null = null;

  constructor(context: SubscriberContext, id: ConsumerId, topics: readonly Destination[]) {
    this.id = id;
    this.#context = context;
    this.#topics = topics;
  }

  open(): Outcome {
    const { watch } = this.#context;
    this.#unlisten = watch.listen(this);
    for (const name of watch.temporaries) this.onTemporary(name, true);
    return DONE;
  }

  close(): undefined {
    this.#unlisten?.();
    this.#context.memory.remove(this.#foreign.size * FOREIGN_BYTES);
  }

  onTemporary(name: string, exists: boolean): void {
    if (exists && this.#context.routing.queue(DEFAULT_VHOST, name) !== undefined) this.#add(this.#announced, name);
    else if (!exists && this.#announced.delete(name)) this.#send(name, DESTINATION.remove);
  }

  announce(replyTo: Destination): void {
    const { watch, memory } = this.#context;
    const name = keyOf(replyTo);
    if (watch.temporaries.has(name)) return this.#add(this.#announced, name);
    if (!isTemporary(replyTo) || name !== replyTo.name) return;
    if (this.#foreign.delete(name)) return void this.#foreign.add(name);
    const [oldest] = this.#foreign;
    if (oldest === undefined) memory.force(FOREIGN_BYTES);
    else if (this.#foreign.size >= FOREIGN_MAX || !memory.add(FOREIGN_BYTES)) {
      this.#foreign.delete(oldest);
      this.#send(oldest, DESTINATION.remove);
    }
    this.#add(this.#foreign, name);
  }

  #add(names: Set<string>, name: string): void {
    if (!names.has(name)) this.#send(name, DESTINATION.add);
    names.add(name);
  }

  #send(queue: string, operation: number): void {
    const subject = destinationOfQueue(queue);
    const destination = this.#topics.find(({ name }) => name.endsWith('Queue') === (subject.kind === 'temp-queue'));
    if (destination === undefined || !isSendable(subject)) return;
    const producerId = { kind: 'ProducerId', connection: 'ID:advisories' } as const;
    const messageId = { kind: 'MessageId', producerId, sequence: this.#context.nextSequence() } as const;
    const advisory = { kind: 'DestinationInfo', destination: subject, operation } as const;
    const message = { kind: 'empty', type: 'Advisory', destination, producerId, messageId, advisory } as const;
    this.#context.write({ kind: 'MessageDispatch', consumerId: this.id, destination, message });
  }
}
