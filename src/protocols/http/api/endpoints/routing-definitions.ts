/**
 * The sections of a definitions file that have RabbitMQ's form: vhosts, policies, exchanges, queues and bindings.
 *
 * An import first plays every change on a copy of the routing table, by the controller's own rules. That finds the faults of a file
 * before anything is changed.
 */
import type { Static } from 'typebox';
import { judgeRouting } from '../../../../cluster/controller/index.ts';
import { invalidTopicConfig, invalidTopicName } from '../../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../../cluster/metadata/index.ts';
import {
  applyRouting,
  findExchange,
  findParameter,
  isStream,
  policiesIn,
} from '../../../../cluster/metadata/routing/index.ts';
import type { DeclaredQueue, Exchange, Policy, RoutingChange } from '../../../../cluster/metadata/routing/index.ts';
import { bindingResource, exchangeResource, topicOfQueue } from '../../../../queue/routing/index.ts';
import type { RoutingResult } from '../../../../queue/routing/index.ts';
import { CLUSTER_RESOURCE } from '../../../../security/index.ts';
import type { Operation } from '../../../../security/index.ts';
import type { ApiCall } from '../endpoint.ts';
import { argumentsOf, inSession, routingOf } from '../routing-calls.ts';
import type { Definitions } from '../schemas/index.ts';
import { demand, skipped } from './import-step.ts';
import type { ImportResult, Step } from './import-step.ts';
import {
  exportedLayers,
  impliedOverridden,
  refusalOfIneffective,
  splitLayers,
  withOverrides,
} from './layer-definitions.ts';
import { exportedMetadata, exportParameters, parameterItems, skippedParameters } from './parameter-definitions.ts';
import type { ParameterItem } from './parameter-definitions.ts';
import { inVhost } from './unsupported-definitions.ts';

type File = Static<typeof Definitions>;
export const ROUTING_SECTIONS = ['vhosts', 'policies', 'exchanges', 'queues', 'bindings'] as const;
type Section = (typeof ROUTING_SECTIONS)[number];
type Item<Name extends Section> = NonNullable<File[Name]>[number];

const RESERVED = 'names that start with amq. belong to the server';

/** Leaves out empty sections, and temporary and server-named queues with their bindings. */
export function exportRouting(call: ApiCall): Pick<File, Section | 'parameters' | 'global_parameters'> {
  const [image, routing, { crypto }] = [call.node.image(), routingOf(call), call.node.security];
  for (const { vhost, name } of image.routing.exchanges.values())
    demand(call, 'describe', 'topic', exchangeResource(crypto, vhost, name));
  for (const { vhost, source } of image.routing.bindings.values())
    demand(call, 'describe', 'topic', exchangeResource(crypto, vhost, source));
  const isKept = (vhost: string, queue: string): boolean =>
    !queue.startsWith('amq.') && image.routing.queues.get(topicOfQueue(crypto, vhost, queue))?.home == null;
  const sections: Required<Pick<File, Section>> = {
    vhosts: routing.vhosts().flatMap((name) => {
      const more = exportedMetadata(image.routing, name);
      return name === '/' && more.metadata === undefined ? [] : [{ name, ...more }];
    }),
    policies: routing.policies().map(({ applyTo, ...policy }) => ({ ...policy, 'apply-to': applyTo })),
    exchanges: routing
      .exchanges()
      .filter(({ name }) => name !== '' && !name.startsWith('amq.'))
      .map(({ autoDelete, policy: _policy, ...exchange }) => ({ ...exchange, auto_delete: autoDelete })),
    queues: routing.queues().flatMap(({ vhost, name, topic, durable, autoDelete, arguments: given }) => {
      const queue = image.routing.queues.get(topic ?? '');
      if (queue === undefined || !isKept(vhost, name)) return [];
      const stored = image.topicsByName.get(queue.topic);
      return [
        {
          vhost,
          name,
          durable,
          auto_delete: autoDelete,
          arguments: given,
          ...(stored && exportedLayers(image, queue, stored)),
        },
      ];
    }),
    bindings: routing
      .bindings()
      .filter(({ vhost, destination, destinationType }) => destinationType === 'exchange' || isKept(vhost, destination))
      .map(({ destinationType, routingKey, ...rest }) => ({
        ...rest,
        destination_type: destinationType,
        routing_key: routingKey,
      })),
  };
  return Object.fromEntries(
    Object.entries({ ...sections, ...exportParameters(image.routing) }).filter(([, items]) => items.length > 0),
  );
}

/** Routing decides when the change is applied. Asking first keeps a denial from stopping an import halfway. */
export function missingPermission({ node, allows }: ApiCall, change: RoutingChange): string | null {
  const exchange = (vhost: string, name: string): string => exchangeResource(node.security.crypto, vhost, name);
  const lacks = (operation: Operation, name: string): string | null =>
    allows(operation, 'topic', name) || (operation === 'create' && allows('create', 'cluster', CLUSTER_RESOURCE))
      ? null
      : `${operation} on topic ${name}`;
  if (change.kind === 'declare-exchange') return lacks('create', exchange(change.exchange.vhost, change.exchange.name));
  if (change.kind === 'declare-queue') return lacks('create', change.queue.topic);
  if (change.kind !== 'bind') return allows('alter', 'cluster', CLUSTER_RESOURCE) ? null : 'alter on the cluster';
  const { vhost, source, destination, topic } = change.binding;
  const mayRead = allows('read', 'topic', bindingResource(node.security.crypto, node.image().routing, change.binding));
  return (
    (mayRead ? null : lacks('read', exchange(vhost, source))) ?? lacks('write', topic ?? exchange(vhost, destination))
  );
}

export class RoutingImport {
  readonly #call: ApiCall;
  readonly #file: File;
  readonly #defaultVhost: string;
  /** As it will be after the steps so far. */
  #image: MetadataImage;
  /** Existing and planned topics. */
  readonly #topics: Set<string>;
  readonly #policies = new Set<string>();

  constructor(call: ApiCall, file: File, vhost: string | undefined) {
    this.#call = call;
    this.#file = file;
    this.#defaultVhost = vhost ?? file.original_vhost_name ?? '/';
    this.#image = call.node.image();
    const names = [...this.#image.topicsByName.keys(), ...(file.topics ?? []).map(({ name }) => name)];
    this.#topics = new Set(names);
  }

  /** The steps of one stage do not depend on each other. Policies come early, so that no queue exists without its policy.
   * Parameters come last, so that no limit or default type applies to the file's own queues. */
  stages(setsParameters: boolean): Step[][] {
    const { vhosts = [], policies = [], exchanges = [], queues = [], bindings = [] } = this.#file;
    const isImplied = [policies, exchanges, queues, bindings].flat().some(({ vhost }) => vhost === undefined);
    const names = new Set([...vhosts.map(({ name }) => name), ...(isImplied ? [this.#defaultVhost] : [])]);
    const parameters = (setsParameters ? parameterItems : skippedParameters)(
      this.#image.routing,
      this.#file,
      this.#defaultVhost,
    );
    return [
      [...names].map((vhost) =>
        this.#step('vhost', vhost, { kind: 'create-vhost', vhost }, () => routingOf(this.#call).createVhost(vhost)),
      ),
      policies.map((item, index) => this.#policy(item, `policies.${index}.definition`)),
      exchanges.map((item, index) => this.#exchange(item, `exchanges.${index}.arguments`)),
      queues.map((item, index) => this.#queue(item, `queues.${index}.arguments`)),
      bindings.map((item, index) => this.#binding(item, `bindings.${index}.arguments`)),
      parameters.map((item) => this.#parameter(item)),
    ];
  }

  /** A parameter that cannot be set does not fail the import. */
  #parameter({ name, change }: ParameterItem): Step {
    if (typeof change === 'string') return skipped('parameter', name, change);
    const [routing, before] = [routingOf(this.#call), this.#image];
    const isPolicy = change.kind === 'set-policy';
    const step = this.#step('parameter', name, change, () =>
      isPolicy ? routing.setPolicy(change.vhost, change.policy, true) : routing.setParameter(change.parameter),
    );
    if (step.error !== null) {
      this.#image = before;
      return skipped('parameter', name, step.error);
    }
    const exists = isPolicy
      ? policiesIn(before.routing, change)?.byName.has(change.policy.name) === true
      : findParameter(before.routing, change.parameter) !== undefined;
    return exists && step.action === 'create' ? { ...step, action: 'update' } : step;
  }

  #step(
    kind: ImportResult['kind'],
    name: string,
    change: RoutingChange,
    apply: () => Promise<RoutingResult<unknown>>,
  ): Step {
    const verdict = judgeRouting(this.#image, { kind: 'change-routing', change });
    if (verdict === 'unchanged') return { kind, name, action: 'unchanged', changes: [], error: null };
    const step = { kind, name, action: 'create', changes: [], error: null } satisfies Step;
    if (verdict !== 'apply') return { ...step, error: verdict.message };
    this.#image = { ...this.#image, routing: applyRouting(this.#image.routing, change) };
    const denial = missingPermission(this.#call, change);
    if (denial !== null) return { ...step, error: `access denied: it needs ${denial}` };
    return { ...step, apply: () => apply().then((result) => (result.kind === 'error' ? result.message : null)) };
  }

  #policy({ vhost = this.#defaultVhost, name, pattern, priority = 0, ...item }: Item<'policies'>, field: string): Step {
    const definition = argumentsOf(field, item.definition);
    const policy: Policy = { name, pattern, priority, applyTo: item['apply-to'] ?? 'all', definition };
    const exists = this.#image.routing.vhosts.get(vhost)?.byName.has(name) === true;
    const isRepeated = this.#policies.has(`${vhost}\0${name}`);
    this.#policies.add(`${vhost}\0${name}`);
    const apply = (): Promise<RoutingResult> => routingOf(this.#call).setPolicy(vhost, policy);
    const step = this.#step('policy', inVhost(name, vhost), { kind: 'set-policy', vhost, policy }, apply);
    if (step.action === 'unchanged' || !exists) return step;
    return {
      ...step,
      action: 'update',
      ...(isRepeated && { error: 'the file defines it twice, with different contents' }),
    };
  }

  #exchange(
    { vhost = this.#defaultVhost, name, durable = true, internal = false, ...item }: Item<'exchanges'>,
    field: string,
  ): Step {
    const shown = inVhost(name, vhost);
    if (name === '' || name.startsWith('amq.'))
      return findExchange(this.#image.routing, vhost, name)?.type === item.type
        ? { kind: 'exchange', name: shown, action: 'unchanged', changes: [], error: null }
        : skipped('exchange', shown, RESERVED);
    // The rules refuse an unknown type by name.
    const type = item.type as Exchange['type'];
    const exchange = {
      vhost,
      name,
      type,
      durable,
      internal,
      autoDelete: item.auto_delete ?? false,
      arguments: argumentsOf(field, item.arguments),
    };
    return this.#step('exchange', shown, { kind: 'declare-exchange', exchange }, () =>
      inSession(this.#call, vhost, (session) => session.declareExchange(exchange)),
    );
  }

  #queue(
    { vhost = this.#defaultVhost, name, durable = true, type = 'classic', configs = {}, ...item }: Item<'queues'>,
    field: string,
  ): Step {
    if (name.startsWith('amq.')) return skipped('queue', inVhost(name, vhost), RESERVED);
    const given = { ...(type !== 'classic' && { 'x-queue-type': type }), ...argumentsOf(field, item.arguments) };
    const declaration = { name, durable, autoDelete: item.auto_delete ?? false, arguments: given, configs };
    const queue = {
      ...declaration,
      vhost,
      topic: topicOfQueue(this.#call.node.security.crypto, vhost, name),
      home: null,
    };
    const overridden = item.overridden ?? (this.#topics.has(queue.topic) ? {} : impliedOverridden(this.#image, queue));
    // An override beats an operator policy, so the permission to declare is not enough.
    const mayOverride = this.#call.allows('alter-configs', 'topic', queue.topic);
    const { declared, overrides } = splitLayers(configs, mayOverride ? overridden : {});
    const step = this.#step('queue', inVhost(name, vhost), { kind: 'declare-queue', queue }, () =>
      inSession(this.#call, vhost, (session) => session.declareQueue({ ...declaration, configs: declared })),
    );
    const mode = isStream(given) ? undefined : 'queue';
    const error =
      step.apply === undefined
        ? step.error
        : (this.#invalidTopic(queue, declared) ?? refusalOfIneffective(mode, Object.entries(declared)));
    const changes = Object.keys(mayOverride ? {} : overridden).map(
      (key) => `${key} is not set as an override: that needs alter-configs`,
    );
    return withOverrides(this.#call, { ...step, changes, error }, queue.topic, overrides, mode);
  }

  #invalidTopic({ topic, configs }: DeclaredQueue, declared: DeclaredQueue['configs']): string | null {
    if (this.#topics.has(topic)) return `the file also lists it under topics, as ${topic}`;
    this.#topics.add(topic);
    const faults = [...Object.entries(configs), ...Object.entries(declared)].map(([key, value]) =>
      invalidTopicConfig(key, value),
    );
    return invalidTopicName(topic) ?? faults.find((fault) => fault !== null) ?? null;
  }

  #binding(
    { vhost = this.#defaultVhost, source, destination, routing_key: routingKey = '', ...item }: Item<'bindings'>,
    field: string,
  ): Step {
    const destinationType = item.destination_type ?? 'queue';
    const shown = inVhost(
      `${source} -> ${destinationType} ${destination} with key ${JSON.stringify(routingKey)}`,
      vhost,
    );
    const isMissing = (exchange: string): boolean =>
      exchange.startsWith('amq.') && findExchange(this.#image.routing, '/', exchange) === undefined;
    if (source === '') return skipped('binding', shown, 'the default exchange reaches every queue by its name');
    if (isMissing(source) || (destinationType === 'queue' ? destination.startsWith('amq.') : isMissing(destination)))
      return skipped('binding', shown, RESERVED);
    const topic =
      destinationType === 'queue' ? topicOfQueue(this.#call.node.security.crypto, vhost, destination) : null;
    const binding = {
      vhost,
      source,
      destination,
      destinationType,
      topic,
      routingKey,
      arguments: argumentsOf(field, item.arguments),
    };
    if (topic !== null) this.#assumeCreated(vhost, destination, topic);
    return this.#step('binding', shown, { kind: 'bind', binding }, () =>
      inSession(this.#call, vhost, (session) => session.bind(binding)),
    );
  }

  /** A topic that an earlier stage of the same import creates can be bound like a queue. */
  #assumeCreated(vhost: string, name: string, topic: string): void {
    const { routing, topicsByName } = this.#image;
    if (!this.#topics.has(topic) || topicsByName.has(topic) || routing.queues.has(topic)) return;
    const queue = { vhost, name, topic, durable: true, autoDelete: false, arguments: {}, configs: {}, home: null };
    this.#image = { ...this.#image, routing: applyRouting(routing, { kind: 'declare-queue', queue }) };
  }
}
