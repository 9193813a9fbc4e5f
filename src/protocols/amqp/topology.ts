/** The exchange and queue methods of a channel, each a call to routing. */
import type { BindingDeclaration, RoutingResult } from '../../queue/routing/index.ts';
import { amqpErrorOf } from './channel-context.ts';
import type { ChannelContext, Outcome } from './channel-context.ts';
import { AmqpError } from './codec/amqp-error.ts';
import type { Fields, Method, MethodName } from './codec/methods.ts';
import { argumentsOf } from './header-values.ts';

type ExchangeMethod = Method<`exchange.${'declare' | 'delete' | 'bind' | 'unbind'}`>;
type QueueMethod = Method<`queue.${'declare' | 'delete' | 'purge' | 'bind' | 'unbind'}`>;

const COUNT_MAX = 2 ** 32 - 1;
const nothing = (): Record<string, never> => ({});
const counted = (count: number): { readonly messageCount: number } => ({ messageCount: Math.min(count, COUNT_MAX) });

export class Topology {
  readonly #channel: ChannelContext;
  #lastQueue = '';

  constructor(channel: ChannelContext) {
    this.#channel = channel;
  }

  /** An empty name means the queue that this channel declared last. */
  withQueue(name: string, work: (queue: string) => Promise<Outcome>): Promise<Outcome> | Outcome {
    const queue = name || this.#lastQueue;
    return queue === '' ? new AmqpError('NOT_FOUND', 'no previously declared queue') : work(queue);
  }

  async onExchange(method: ExchangeMethod): Promise<Outcome> {
    const { session } = this.#channel;
    if (method.name === 'exchange.delete') {
      const deleted = await session.deleteExchange(method.exchange, { ifUnused: method.ifUnused });
      return this.#respond(method, deleted, 'exchange.delete-ok', nothing);
    }
    const values = argumentsOf(method.arguments);
    if (method.name === 'exchange.declare') {
      const { exchange: name, type, durable, autoDelete, internal } = method;
      const declared = method.passive
        ? session.checkExchange(name)
        : await session.declareExchange({ name, type, durable, autoDelete, internal, arguments: values });
      return this.#respond(method, declared, 'exchange.declare-ok', nothing);
    }
    const { source, destination, routingKey } = method;
    return this.#bind(method, { source, destinationType: 'exchange', destination, routingKey, arguments: values });
  }

  onQueue(method: QueueMethod): Promise<Outcome> | Outcome {
    if (method.name === 'queue.declare' && !method.passive) return this.#declare(method, method.queue);
    return this.withQueue(method.queue, (queue) => this.#onNamedQueue(method, queue));
  }

  async #onNamedQueue(method: QueueMethod, queue: string): Promise<Outcome> {
    const { session } = this.#channel;
    if (method.name === 'queue.declare') return this.#declare(method, queue);
    if (method.name === 'queue.purge')
      return this.#respond(method, await session.purge(queue), 'queue.purge-ok', counted);
    if (method.name === 'queue.delete') {
      const deleted = await session.deleteQueue(queue, { ifUnused: method.ifUnused, ifEmpty: method.ifEmpty });
      return this.#respond(method, deleted, 'queue.delete-ok', counted);
    }
    return this.#bind(method, {
      source: method.exchange,
      destinationType: 'queue',
      destination: queue,
      routingKey: method.queue === '' && method.routingKey === '' ? queue : method.routingKey,
      arguments: argumentsOf(method.arguments),
    });
  }

  async #declare(method: Method<'queue.declare'>, name: string): Promise<Outcome> {
    const { session } = this.#channel;
    const { durable, exclusive, autoDelete } = method;
    const declared = await (method.passive
      ? session.checkQueue(name)
      : session.declareQueue({ name, durable, exclusive, autoDelete, arguments: argumentsOf(method.arguments) }));
    if (declared.kind === 'ok') this.#lastQueue = declared.value.name;
    return this.#respond(method, declared, 'queue.declare-ok', (status) => ({
      queue: status.name,
      ...counted(status.messages),
      consumerCount: status.consumers,
    }));
  }

  async #bind(
    method: Method<`${'exchange' | 'queue'}.${'bind' | 'unbind'}`>,
    binding: BindingDeclaration,
  ): Promise<Outcome> {
    const { session } = this.#channel;
    const result = await (method.name.endsWith('.bind') ? session.bind(binding) : session.unbind(binding));
    return this.#respond(method, result, `${method.name}-ok`, nothing);
  }

  #respond<Value, Name extends MethodName>(
    request: ExchangeMethod | QueueMethod,
    result: RoutingResult<Value>,
    name: Name,
    fields: (value: Value) => Fields<Name>,
  ): Outcome {
    const { output, id, isOpen } = this.#channel;
    if (result.kind === 'error') return amqpErrorOf(result);
    if (isOpen() && !('noWait' in request && request.noWait)) output.method(id, name, fields(result.value));
    return undefined;
  }
}
