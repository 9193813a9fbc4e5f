/**
 * Tells a client which temporary destinations exist. It refuses to send to any other.
 *
 * Each one that it is told of takes 128 bytes of session memory. While that is full, it learns of a new one only from a message that
 * has it as `JMSReplyTo`, and that replaces the oldest.
 */
import { DEFAULT_VHOST } from '../../cluster/metadata/routing/index.ts';
import { DESTINATION } from './codec/index.ts';
import type { ConsumerId, Destination } from './codec/index.ts';
import { destinationOfQueue, isSendable, isTemporary, keyOf } from './destination.ts';
import { DONE } from './outcome.ts';
import type { Outcome } from './outcome.ts';
import type { Subscriber, SubscriberContext } from './subscriber.ts';

/** Other protocols' reply queues may never be in the routing table, so the oldest announcement is withdrawn instead. */
const FOREIGN_MAX = 10_000;
const NAME_BYTES = 128;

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
    this.#context.memory.remove((this.#announced.size + this.#foreign.size) * NAME_BYTES);
  }

  /** If memory is short, a destination is announced only once a message asks for a reply to it. */
  onTemporary(name: string, exists: boolean): void {
    const { routing, memory } = this.#context;
    if (exists === this.#announced.has(name)) return;
    if (!exists) {
      this.#withdraw(this.#announced, name);
      memory.remove(NAME_BYTES);
    } else if (routing.queue(DEFAULT_VHOST, name) !== undefined && memory.add(NAME_BYTES))
      this.#add(this.#announced, name);
  }

  announce(replyTo: Destination): void {
    const { watch, memory } = this.#context;
    const name = keyOf(replyTo);
    const isForeign = !watch.temporaries.has(name);
    if (isForeign && (!isTemporary(replyTo) || name !== replyTo.name)) return;
    const names = isForeign ? this.#foreign : this.#announced;
    if (names.delete(name)) return void names.add(name);
    const [oldest] = names;
    if (oldest === undefined) memory.force(NAME_BYTES);
    else if ((isForeign && names.size >= FOREIGN_MAX) || !memory.add(NAME_BYTES)) this.#withdraw(names, oldest);
    this.#add(names, name);
  }

  #add(names: Set<string>, name: string): void {
    names.add(name);
    this.#send(name, DESTINATION.add);
  }

  #withdraw(names: Set<string>, name: string): void {
    names.delete(name);
    this.#send(name, DESTINATION.remove);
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
