/** Routing for one caller: connections, listings, virtual hosts and policies. */
import { isReachable, notFound } from '../../cluster/controller/index.ts';
import { queueMode } from '../../cluster/metadata/index.ts';
import {
  builtInExchanges,
  DEFAULT_VHOST,
  ignoredPolicyKeys,
  policyOfExchange,
  policyOfQueue,
} from '../../cluster/metadata/routing/index.ts';
import type { Policy, RoutingChange } from '../../cluster/metadata/routing/index.ts';
import { queueNameOfTopic } from '../service/index.ts';
import { denied } from '../service/denials.ts';
import type * as api from './api.ts';
import { applyAudited } from './exchange-operations.ts';
import { exchangeResource, topicOfQueue } from './names.ts';
import type { CallerParts } from './parts.ts';
import { routingError } from './result.ts';
import type { RoutingResult } from './result.ts';

function sorted<Item extends { readonly vhost: string }>(
  items: readonly Item[],
  vhost: string | undefined,
  keyOf: (item: Item) => string,
): Item[] {
  return items
    .filter((item) => vhost === undefined || item.vhost === vhost)
    .map((item) => ({ item, key: `${item.vhost}\0${keyOf(item)}` }))
    .sort((left, right) => Number(left.key > right.key) - Number(left.key < right.key))
    .map(({ item }) => item);
}

export class CallerRouting implements api.Routing {
  readonly connect: api.Routing['connect'];
  readonly #parts: CallerParts;

  constructor(parts: CallerParts, connect: api.Routing['connect']) {
    this.#parts = parts;
    this.connect = connect;
  }

  vhosts(): readonly string[] {
    return [...this.#parts.context.image().routing.vhosts.keys()].sort();
  }

  exchanges(vhost?: string): readonly api.ExchangeInfo[] {
    const table = this.#parts.context.image().routing;
    const all = [...this.vhosts().flatMap(builtInExchanges), ...table.exchanges.values()];
    return sorted(all, vhost, ({ name }) => name)
      .filter((exchange) => this.#showsExchange(exchange.vhost, exchange.name))
      .map((exchange) => ({ ...exchange, policy: policyOfExchange(table, exchange)?.name ?? null }));
  }

  bindings(vhost?: string): readonly api.BindingInfo[] {
    const all = [...this.#parts.context.image().routing.bindings.values()];
    return sorted(all, vhost, ({ source, destination, routingKey }) => `${source}\0${destination}\0${routingKey}`)
      .filter((binding) => this.#showsExchange(binding.vhost, binding.source))
      .filter((binding) =>
        binding.topic === null ? this.#showsExchange(binding.vhost, binding.destination) : this.#shows(binding.topic),
      )
      .map(({ topic, ...binding }) => ({ ...binding, destinationType: topic === null ? 'exchange' : 'queue' }));
  }

  queues(vhost?: string): readonly api.RoutedQueueInfo[] {
    const image = this.#parts.context.image();
    const table = image.routing;
    const declared = [...table.queues.values()]
      .filter(({ topic, home }) => this.#shows(topic) && (home === null || isReachable(image, home)))
      .map((queue): api.RoutedQueueInfo => {
        const { configs: _configs, home, topic, ...fields } = queue;
        const place = { topic: home === null ? topic : null, node: home?.node ?? null, exclusive: home !== null };
        return { ...fields, ...place, policy: policyOfQueue(table, queue)?.name ?? null };
      });
    const foreign = this.#parts.queues.list().flatMap(({ topic }): api.RoutedQueueInfo[] => {
      const name = table.queues.has(topic) ? null : queueNameOfTopic(topic);
      const fixed = { node: null, durable: true, exclusive: false, autoDelete: false, arguments: {}, policy: null };
      return name === null ? [] : [{ vhost: DEFAULT_VHOST, name, topic, ...fixed }];
    });
    return sorted([...declared, ...foreign], vhost, ({ name }) => name);
  }

  policies(vhost?: string): readonly (Policy & { readonly vhost: string })[] {
    const vhosts = this.#parts.access.allows('describe', 'cluster')
      ? [...this.#parts.context.image().routing.vhosts]
      : [];
    const all = vhosts.flatMap(([owner, policies]) =>
      [...policies.byName.values()].map((policy) => ({ ...policy, vhost: owner })),
    );
    return sorted(all, vhost, ({ name }) => name);
  }

  async counts(vhost: string, queue: string): Promise<RoutingResult<api.QueueCounts>> {
    const { context, temporaries, keepers } = this.#parts;
    const name = topicOfQueue(context.ports.crypto, vhost, queue);
    const denial = denied(this.#parts.access, 'describe', name);
    if (denial !== null) return denial;
    const home = context.image().routing.queues.get(name)?.home;
    if (home && isReachable(context.image(), home)) return temporaries.counts(home);
    const topic = context.image().topicsByName.get(name);
    return topic !== undefined && queueMode(topic) === 'queue'
      ? keepers.counts(topic, false)
      : notFound('queue', vhost, queue);
  }

  createVhost(vhost: string): Promise<RoutingResult> {
    return this.#administer({ kind: 'create-vhost', vhost }, `create vhost ${vhost}`);
  }

  deleteVhost(vhost: string): Promise<RoutingResult> {
    return this.#administer({ kind: 'delete-vhost', vhost }, `delete vhost ${vhost}`);
  }

  async setPolicy(vhost: string, { name, pattern, applyTo, priority, definition }: Policy): Promise<RoutingResult> {
    const policy = { name, pattern, applyTo, priority, definition };
    const result = await this.#administer(
      { kind: 'set-policy', vhost, policy },
      `set policy ${name} in vhost ${vhost}`,
    );
    if (result.kind === 'ok') this.#parts.ignore(ignoredPolicyKeys(definition), 'policy', vhost, name);
    return result;
  }

  deletePolicy(vhost: string, name: string): Promise<RoutingResult> {
    return this.#administer({ kind: 'delete-policy', vhost, name }, `delete policy ${name} in vhost ${vhost}`);
  }

  async #administer(change: RoutingChange, description: string): Promise<RoutingResult> {
    if (this.#parts.access.denies('alter', 'cluster'))
      return routingError('denied', 'not authorized to alter the cluster');
    return applyAudited(this.#parts, change, description);
  }

  #shows(resource: string): boolean {
    return this.#parts.access.allows('describe', 'topic', resource);
  }

  #showsExchange(vhost: string, name: string): boolean {
    return this.#shows(exchangeResource(this.#parts.context.ports.crypto, vhost, name));
  }
}
