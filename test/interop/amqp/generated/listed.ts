/**
 * Keeps a sequence clear of the differences in docs/reference/amqp.md, and of the rarer ones below. It decides from what the client has
 * done and seen, and never from the outcome that is about to be compared.
 */
import type { Held } from './observed-channel.ts';
import { INVALID_ARGUMENTS } from './steps.ts';
import type { QueueOptions, Step, Table } from './steps.ts';

interface KnownQueue {
  readonly options: QueueOptions;
  /** Each message's latest delivery, in the order of their first ones. */
  readonly seen: Map<string, Held>;
  /** Requeued and not delivered again. */
  requeued: Held[];
  /** All that it has had. */
  consumers: number;
}

const isQuorum = (options?: QueueOptions): boolean => options?.arguments['x-queue-type'] === 'quorum';
const isStream = (options?: QueueOptions): boolean => options?.arguments['x-queue-type'] === 'stream';
const rejects = (given: Table): boolean => String(given['x-overflow']).startsWith('reject-publish');
const retriesLater = (options?: QueueOptions): boolean => options?.arguments['x-delayed-retry-type'] !== undefined;
const isInvalid = ({ arguments: given }: QueueOptions): boolean =>
  INVALID_ARGUMENTS.some((invalid) => Object.entries(invalid).every(([name, value]) => given[name] === value));
/** A dead letter that comes back is a new message. */
const idOf = ({ message }: Held): string =>
  `${message.content.toString()} ${message.properties.headers?.['x-death']?.map(({ count }) => count).join() ?? ''}`;

export class ListedDifferences {
  readonly #queues = new Map<string, KnownQueue>();
  #hasPriorities = false;

  get queues(): readonly string[] {
    return [...this.#queues.keys()].sort();
  }

  onDeclared(name: string, options: QueueOptions): void {
    if (!this.#queues.has(name)) this.#queues.set(name, { options, seen: new Map(), requeued: [], consumers: 0 });
  }

  onDeleted(name: string): void {
    this.#queues.delete(name);
  }

  onConsumer(name: string): void {
    const queue = this.#queues.get(name);
    if (queue !== undefined) queue.consumers += 1;
  }

  /** RabbitMQ may not requeue what a single active consumer held, if it took over from another. */
  mayStayHeld(lost: readonly Held[]): boolean {
    return lost.some(({ queue: name }) => {
      const { options, consumers = 0 } = this.#queues.get(name) ?? {};
      return isQuorum(options) && options?.arguments['x-single-active-consumer'] === true && consumers > 1;
    });
  }

  onDelivered(held: Held): void {
    this.#queues.get(held.queue)?.seen.set(idOf(held), held);
  }

  /** All deliveries of a step have arrived. */
  onStepEnd(): void {
    for (const queue of this.#queues.values())
      queue.requeued = queue.requeued.filter((held) => queue.seen.get(idOf(held)) === held);
  }

  /** Of a closed channel's messages, Flotilla dead-letters none before it has failed alone. A clean close counts only the oldest. */
  sparesNeighbours(step: Step, lost: readonly Held[]): boolean {
    return lost.some(({ queue, holder }) => {
      const options = this.#queues.get(queue)?.options;
      const differs = Number(options?.arguments['x-delivery-limit']) >= 0 || (step.op === 'close' && isQuorum(options));
      return differs && lost.filter((other) => other.holder === holder).length > 1;
    });
  }

  /** Consumers get different priorities, because the order in which equal ones take turns is not defined. */
  consumerArguments(queue: string, channel: number): object {
    const options = this.#queues.get(queue)?.options;
    return options?.arguments['x-single-active-consumer'] === true && !isQuorum(options)
      ? {}
      : { 'x-priority': channel };
  }

  /** RabbitMQ's counts of a stream are refreshed only every few seconds. */
  countsMessages(queue: string): boolean {
    return !isStream(this.#queues.get(queue)?.options);
  }

  /** The consumer count of RabbitMQ's quorum queues includes gets and cancelled consumers, and omits inactive ones. */
  countsConsumers(queue: string): boolean {
    return !isQuorum(this.#queues.get(queue)?.options);
  }

  /** RabbitMQ drops a dead letter whose target is full, and one that a delivery limit sends back to its queue. */
  #keepsDeadLetters(added: QueueOptions): boolean {
    const all = [added, ...[...this.#queues.values()].map(({ options }) => options)].map((each) => each.arguments);
    const sendsOn = (given: Table): boolean =>
      'x-dead-letter-exchange' in given && !String(given['x-dead-letter-routing-key']).endsWith('.dead');
    const mayReturn = sendsOn(added.arguments) && !String(added.arguments['x-dead-letter-routing-key']).endsWith('.q1');
    return (
      (mayReturn && Number(added.arguments['x-delivery-limit']) >= 0) ||
      (all.some(sendsOn) && all.some((given) => rejects(given)))
    );
  }

  /** Whether RabbitMQ refuses, ignores or drops something that Flotilla does not. */
  skips(step: Step): boolean {
    const options = 'queue' in step ? this.#queues.get(step.queue)?.options : undefined;
    const isSingle = options?.arguments['x-single-active-consumer'] === true;
    if (step.op === 'declare' && options === undefined) return this.#keepsDeadLetters(step);
    if (step.op === 'declare') {
      const hasTwoFaults = options?.exclusive !== step.exclusive && isInvalid(step);
      return hasTwoFaults || retriesLater(options) || retriesLater(step);
    }
    if (step.op === 'delete') return isQuorum(options) && (step.ifEmpty === true || step.ifUnused === true);
    if (step.op === 'consume') return step.exclusive === true && (isQuorum(options) || isSingle);
    return step.op === 'get' && (isStream(options) || (isSingle && isQuorum(options)));
  }

  /** RabbitMQ drops a requeued message from a full queue even if a consumer could take it. */
  dropsRequeued(requeued: readonly Held[], consumed: readonly string[]): boolean {
    return requeued.some(({ queue }) => {
      const given = this.#queues.get(queue)?.options.arguments ?? {};
      const hasLimit = 'x-max-length' in given || 'x-max-length-bytes' in given;
      return consumed.includes(queue) && hasLimit && !rejects(given);
    });
  }

  /** RabbitMQ requeues several messages one previous consumer at a time, and a waiting consumer gets them in that order. */
  regroups(step: Step, requeued: readonly Held[], consumed: readonly string[]): boolean {
    const holders = (queue: string): number =>
      new Set(requeued.filter((held) => held.queue === queue).map(({ holder }) => holder)).size;
    return (step.op === 'nack' || step.op === 'recover') && consumed.some((queue) => holders(queue) > 1);
  }

  /** RabbitMQ does not expire a message while it waits for its retry. */
  expiresDuringRetry(requeued: readonly Held[]): boolean {
    return requeued.some(({ queue }) => {
      const options = this.#queues.get(queue)?.options;
      return retriesLater(options) && options?.arguments['x-message-ttl'] === 0;
    });
  }

  /**
   * Whether a quorum queue's order may differ after this step. RabbitMQ delivers requeued messages first and in the order of their
   * return, while Flotilla puts each back in its place.
   */
  reorders(step: Step, requeued: readonly Held[]): boolean {
    if (step.op === 'publish' && step.options['priority'] !== undefined) this.#hasPriorities = true;
    let mayDiffer = false;
    for (const [name, queue] of this.#queues) {
      if (!isQuorum(queue.options)) continue;
      const own = requeued.filter((held) => held.queue === name);
      queue.requeued.push(...own);
      const places = queue.requeued.map((held) => [...queue.seen.keys()].indexOf(idOf(held)));
      mayDiffer ||=
        own.some(({ holder }) => holder !== own[0]?.holder) ||
        places.some((place, index) => place < (places[index - 1] ?? 0)) ||
        (this.#hasPriorities && places.length > 0);
    }
    return mayDiffer;
  }
}
