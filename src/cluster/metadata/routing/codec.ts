/** Protobuf encoding of routing changes. A snapshot stores the table as the changes that recreate it. Arguments are JSON. */
import { present } from '../../../../raft/index.ts';
import type { flotilla } from '../../../generated/metadata.js';
import { applyRouting, emptyRouting } from './table.ts';
import type { RoutingTable } from './table.ts';
import { EXCHANGE_TYPES, PARAMETER_COMPONENTS, POLICY_TARGETS } from './types.ts';
import type {
  Arguments,
  ArgumentValue,
  Binding,
  DeclaredQueue,
  Exchange,
  ParameterId,
  Policy,
  RoutingChange,
} from './types.ts';

type ChangeMessage = flotilla.metadata.RoutingChange.$Properties;
type StateMessage = flotilla.metadata.RoutingState.$Properties;
type Part<Field extends keyof ChangeMessage> = NonNullable<ChangeMessage[Field]>;

function withJson<Entry extends { readonly arguments: Arguments }>(
  entry: Entry,
): Omit<Entry, 'arguments'> & { argumentsJson: string } {
  return { ...entry, argumentsJson: JSON.stringify(entry.arguments) };
}

export function writeRoutingChange(change: RoutingChange): ChangeMessage {
  switch (change.kind) {
    case 'create-vhost':
      return { createVhost: { vhost: change.vhost, instance: change.instance ?? null } };
    case 'delete-vhost':
      return { deleteVhost: { vhost: change.vhost } };
    case 'set-policy': {
      const policy = {
        ...change.policy,
        vhost: change.vhost,
        definitionJson: JSON.stringify(change.policy.definition),
      };
      return change.operator ? { setOperatorPolicy: policy } : { setPolicy: policy };
    }
    case 'delete-policy': {
      const policy = { vhost: change.vhost, name: change.name };
      return change.operator ? { deleteOperatorPolicy: policy } : { deletePolicy: policy };
    }
    case 'set-parameter':
      return { setParameter: { ...change.parameter, valueJson: JSON.stringify(change.parameter.value) } };
    case 'delete-parameter':
      return { deleteParameter: change.parameter };
    case 'declare-exchange':
      return { declareExchange: withJson(change.exchange) };
    case 'delete-exchange':
      return { deleteExchange: { vhost: change.vhost, name: change.name } };
    case 'declare-queue': {
      const configs = Object.entries(change.queue.configs).map(([key, value]) => ({ key, value }));
      return { declareQueue: { ...withJson(change.queue), configs } };
    }
    case 'delete-queue':
      return { deleteQueue: { name: change.topic } };
    case 'bind':
      return { bind: withJson(change.binding) };
    case 'unbind':
      return { unbind: withJson(change.binding) };
  }
}

/** Throws for a change or value that this version does not know. */
export function readRoutingChange(message: ChangeMessage): RoutingChange {
  const { createVhost, deleteVhost, setPolicy, deletePolicy, declareExchange, deleteExchange } = message;
  if (createVhost) return vhostCreation(createVhost.vhost ?? '', createVhost.instance);
  if (deleteVhost) return { kind: 'delete-vhost', vhost: deleteVhost.vhost ?? '' };
  if (setPolicy) return { kind: 'set-policy', vhost: setPolicy.vhost ?? '', policy: readPolicy(setPolicy) };
  if (deletePolicy) return { kind: 'delete-policy', ...readName(deletePolicy) };
  const { setOperatorPolicy, deleteOperatorPolicy, setParameter, deleteParameter } = message;
  if (setOperatorPolicy)
    return {
      kind: 'set-policy',
      vhost: setOperatorPolicy.vhost ?? '',
      policy: readPolicy(setOperatorPolicy),
      operator: true,
    };
  if (deleteOperatorPolicy) return { kind: 'delete-policy', ...readName(deleteOperatorPolicy), operator: true };
  if (setParameter) {
    const value = JSON.parse(setParameter.valueJson ?? '') as ArgumentValue;
    return { kind: 'set-parameter', parameter: { ...readParameterId(setParameter), value } };
  }
  if (deleteParameter) return { kind: 'delete-parameter', parameter: readParameterId(deleteParameter) };
  if (declareExchange) return { kind: 'declare-exchange', exchange: readExchange(declareExchange) };
  if (deleteExchange) return { kind: 'delete-exchange', ...readName(deleteExchange) };
  if (message.declareQueue) return { kind: 'declare-queue', queue: readQueue(message.declareQueue) };
  if (message.deleteQueue) return { kind: 'delete-queue', topic: message.deleteQueue.name ?? '' };
  if (message.bind) return { kind: 'bind', binding: readBinding(message.bind) };
  return { kind: 'unbind', binding: readBinding(present(message.unbind, 'a known kind of routing change')) };
}

function vhostCreation(vhost: string, instance: string | null | undefined): RoutingChange {
  return { kind: 'create-vhost', vhost, ...(instance ? { instance } : {}) };
}

function readName({ vhost, name }: Pick<Part<'deletePolicy'>, 'vhost' | 'name'>): { vhost: string; name: string } {
  return { vhost: vhost ?? '', name: name ?? '' };
}

function readArguments(json: string | null | undefined): Arguments {
  const value: unknown = JSON.parse(json ?? '');
  return present(typeof value === 'object' ? (value as Arguments | null) : null, 'a table of arguments');
}

function known<Value>(values: readonly Value[], text: string | null | undefined): Value {
  return present(
    values.find((value) => value === text),
    `a known value instead of ${text}`,
  );
}

function readPolicy({ name, pattern, applyTo, priority, definitionJson }: Part<'setPolicy'>): Policy {
  return {
    name: name ?? '',
    pattern: pattern ?? '',
    applyTo: known(POLICY_TARGETS, applyTo),
    priority: priority ?? 0,
    definition: readArguments(definitionJson),
  };
}

function readParameterId({ component, owner, name }: Part<'setParameter'>): ParameterId {
  return { component: known(PARAMETER_COMPONENTS, component), owner: owner ?? '', name: name ?? '' };
}

function readExchange(message: Part<'declareExchange'>): Exchange {
  return {
    ...readName(message),
    type: known(EXCHANGE_TYPES, message.type),
    durable: message.durable ?? false,
    autoDelete: message.autoDelete ?? false,
    internal: message.internal ?? false,
    arguments: readArguments(message.argumentsJson),
    ...(message.instance ? { instance: message.instance } : {}),
  };
}

function readQueue(message: Part<'declareQueue'>): DeclaredQueue {
  const { home } = message;
  return {
    vhost: message.vhost ?? '',
    name: message.name ?? '',
    topic: message.topic ?? '',
    durable: message.durable ?? false,
    autoDelete: message.autoDelete ?? false,
    arguments: readArguments(message.argumentsJson),
    configs: Object.fromEntries((message.configs ?? []).map(({ key, value }) => [key ?? '', value ?? ''])),
    home: home ? { node: home.node ?? 0, incarnation: home.incarnation ?? '', id: home.id ?? 0 } : null,
  };
}

function readBinding(message: Part<'bind'>): Binding {
  return {
    vhost: message.vhost ?? '',
    source: message.source ?? '',
    destination: message.destination ?? '',
    topic: message.topic || null,
    routingKey: message.routingKey ?? '',
    arguments: readArguments(message.argumentsJson),
  };
}

/** Null if routing was never used, so that such a snapshot has no new field. */
export function writeRouting(table: RoutingTable): StateMessage | null {
  const { version } = table;
  return version === 0 ? null : { version, changes: routingChanges(table).map(writeRoutingChange) };
}

/** The changes that make this table from an empty one. */
export function routingChanges({
  vhosts,
  vhostInstances,
  parameters,
  exchanges,
  queues,
  bindings,
}: RoutingTable): readonly RoutingChange[] {
  const changes: RoutingChange[] = [];
  for (const [vhost, policies] of vhosts) {
    changes.push(vhostCreation(vhost, vhostInstances.get(vhost)));
    for (const policy of policies.byName.values()) changes.push({ kind: 'set-policy', vhost, policy });
    for (const policy of policies.operator.byName.values())
      changes.push({ kind: 'set-policy', vhost, policy, operator: true });
  }
  for (const parameter of parameters.values()) changes.push({ kind: 'set-parameter', parameter });
  for (const exchange of exchanges.values()) changes.push({ kind: 'declare-exchange', exchange });
  for (const queue of queues.values()) changes.push({ kind: 'declare-queue', queue });
  for (const binding of bindings.values()) changes.push({ kind: 'bind', binding });
  return changes;
}

export function readRouting(message: StateMessage | null | undefined): RoutingTable {
  const table = (message?.changes ?? []).map(readRoutingChange).reduce(applyRouting, emptyRouting());
  return { ...table, version: message?.version ?? 0 };
}
