/** Whether the routing table accepts a change, by RabbitMQ's rules. Nodes use this too, to answer a redeclaration themselves. */
import type { NodeId } from '../../../../raft/index.ts';
import { clusterLimit, noMemoryFor, routingBytesMax } from '../../memory/index.ts';
import { isTransient, queueMode, topicConfig } from '../../metadata/index.ts';
import type { MetadataImage, Topic } from '../../metadata/index.ts';
import * as routing from '../../metadata/routing/index.ts';
import type {
  Arguments,
  ArgumentValue,
  Binding,
  DeclaredQueue,
  Exchange,
  QueueHome,
} from '../../metadata/routing/index.ts';
import type { ChangeRouting, RoutingRefusal } from './routing-command.ts';

export type RoutingVerdict = 'apply' | 'unchanged' | RoutingRefusal;

const refuse = (code: RoutingRefusal['code'], message: string): RoutingRefusal => ({ kind: 'error', code, message });

const DEFAULT_EXCHANGE = refuse('denied', 'operation not permitted on the default exchange');
const { ROUTING_LIMITS: LIMITS } = routing;

export function notFound(type: 'queue' | 'exchange', vhost: string, name: string): RoutingRefusal {
  return refuse('not-found', `no ${type} '${name}' in vhost '${vhost}'`);
}

export function lockedQueue(vhost: string, name: string): RoutingRefusal {
  return refuse(
    'locked',
    `cannot obtain exclusive access to locked queue '${name}' in vhost '${vhost}'. It could be originally declared on another ` +
      'connection or the exclusive property value does not match that of the original declaration.',
  );
}

export function unknownVhost(vhost: string): RoutingRefusal {
  return refuse('not-found', `vhost ${vhost} not found`);
}

/** While its node is fenced, a temporary queue gets no messages and its name is free. */
export function isReachable(image: MetadataImage, { node, incarnation }: QueueHome): boolean {
  const broker = image.brokers.get(node as NodeId);
  return broker?.incarnation === incarnation && !broker.fenced;
}

export const homeInstance = ({ node, incarnation, id }: QueueHome): string => `${node}/${incarnation}/${id}`;

/** Tells apart queues that had the same name at different times. */
export function queueInstance(image: MetadataImage, topic: string): string | undefined {
  const home = image.routing.queues.get(topic)?.home;
  return home ? homeInstance(home) : image.topicsByName.get(topic)?.id;
}

export function judgeRouting(image: MetadataImage, command: ChangeRouting): RoutingVerdict {
  const { change } = command;
  if (change === null) return 'unchanged';
  const invalid = routing.invalidChange(change);
  if (invalid !== null) return refuse('invalid', invalid);
  const table = image.routing;
  switch (change.kind) {
    case 'create-vhost':
      if (table.vhosts.has(change.vhost)) return 'unchanged';
      return table.vhosts.size < LIMITS.vhosts
        ? 'apply'
        : refuse('full', `a cluster has at most ${LIMITS.vhosts} vhosts`);
    case 'delete-vhost':
      if (change.vhost === routing.DEFAULT_VHOST) return refuse('invalid', 'vhost / cannot be deleted');
      return table.vhosts.has(change.vhost) ? 'apply' : 'unchanged';
    case 'set-policy':
      return judgePolicy(image, change, change.policy);
    case 'delete-policy':
      return routing.policiesIn(table, change)?.byName.has(change.name) ? 'apply' : 'unchanged';
    case 'set-parameter':
      return judgeParameter(image, change.parameter);
    case 'delete-parameter':
      return routing.findParameter(table, change.parameter) === undefined ? 'unchanged' : 'apply';
    case 'declare-exchange':
      return judgeExchange(image, change.exchange);
    case 'delete-exchange':
      return judgeExchangeDeletion(image, change, command.ifUnused === true);
    case 'declare-queue':
      return judgeQueue(image, change.queue, command.ifMissing === true);
    case 'delete-queue':
      return judgeQueueDeletion(image, change.topic, command);
    case 'bind':
    case 'unbind':
      return judgeBinding(image, change.kind, change.binding);
  }
}

function admit(image: MetadataImage, vhost: string, bytes: number): RoutingVerdict {
  const { routing: table } = image;
  if (!table.vhosts.has(vhost)) return unknownVhost(vhost);
  const bytesMax = routingBytesMax(image);
  if (bytes <= 0 || table.bytes + bytes <= bytesMax) return 'apply';
  return bytesMax < LIMITS.tableBytes
    ? refuse('full', noMemoryFor('routing', clusterLimit(image, 'routing')))
    : refuse(
        'full',
        `the routing table has reached ${LIMITS.tableBytes} bytes: delete unused bindings, queues or exchanges`,
      );
}

function judgeParameter(image: MetadataImage, parameter: routing.Parameter): RoutingVerdict {
  const existing = routing.findParameter(image.routing, parameter);
  if (existing !== undefined && routing.canonical(existing.value) === routing.canonical(parameter.value))
    return 'unchanged';
  const added = routing.sizeOf(parameter) - (existing === undefined ? 0 : routing.sizeOf(existing));
  return admit(image, routing.belongsToVhost(parameter) ? parameter.owner : routing.DEFAULT_VHOST, added);
}

/** A queue that replaces the entry of its name is not one more. */
function admitQueue(image: MetadataImage, queue: DeclaredQueue): RoutingVerdict {
  const { vhost, name, topic } = queue;
  const limit = routing.limitOf(image.routing, 'vhost-limit', vhost, 'max-queues');
  const others =
    limit === null
      ? []
      : [...image.routing.queues.values()].filter((each) => each.vhost === vhost && each.topic !== topic);
  return limit !== null && others.length >= limit
    ? refuse('conflict', `cannot declare queue '${name}': queue limit in vhost '${vhost}' (${limit}) is reached`)
    : admit(image, vhost, routing.sizeOf(queue));
}

function judgePolicy(image: MetadataImage, scope: routing.PolicyScope, policy: routing.Policy): RoutingVerdict {
  const { vhost } = scope;
  const policies = routing.policiesIn(image.routing, scope);
  if (policies === undefined) return unknownVhost(vhost);
  const existing = policies.byName.get(policy.name);
  if (existing !== undefined && routing.canonical({ ...existing }) === routing.canonical({ ...policy }))
    return 'unchanged';
  const others = policies.without(policy.name);
  const complexMax = LIMITS.complexPoliciesPerVhost;
  if (others.byName.size >= LIMITS.policiesPerVhost)
    return refuse('full', `a vhost has at most ${LIMITS.policiesPerVhost} policies`);
  if (others.complexCount >= complexMax && !routing.isPlainPattern(policy.pattern))
    return refuse(
      'full',
      `a vhost has at most ${complexMax} policies whose pattern has more than text, dots and anchors: use one like ^orders$`,
    );
  return admit(image, vhost, routing.sizeOf(policy) - (existing === undefined ? 0 : routing.sizeOf(existing)));
}

function shown(value: ArgumentValue | undefined): string {
  if (value === undefined) return 'none';
  return `'${typeof value === 'string' ? value : routing.canonical(value)}'`;
}

function compare(owner: string, keys: readonly string[], received: Arguments, current: Arguments): RoutingVerdict {
  const key = keys.find(
    (each) => routing.canonical(received[each] ?? null) !== routing.canonical(current[each] ?? null),
  );
  if (key === undefined) return 'unchanged';
  return refuse(
    'conflict',
    `inequivalent arg '${key}' for ${owner}: received ${shown(received[key])} but current is ${shown(current[key])}`,
  );
}

function judgeExchange(image: MetadataImage, exchange: Exchange): RoutingVerdict {
  const { vhost, name } = exchange;
  if (name === '') return DEFAULT_EXCHANGE;
  const existing = routing.findExchange(image.routing, vhost, name);
  if (existing === undefined)
    return name.startsWith('amq.')
      ? refuse('denied', `exchange name '${name}' contains reserved prefix 'amq.*'`)
      : admit(image, vhost, routing.sizeOf(exchange));
  const fields = ({ type, durable, autoDelete, internal, arguments: given }: Exchange): Arguments => ({
    ...given,
    type,
    durable,
    auto_delete: autoDelete,
    internal,
  });
  const keys = ['type', 'durable', 'auto_delete', 'internal', 'alternate-exchange', 'x-delayed-type'];
  return compare(`exchange '${name}' in vhost '${vhost}'`, keys, fields(exchange), fields(existing));
}

function judgeExchangeDeletion(
  image: MetadataImage,
  { vhost, name }: Pick<Exchange, 'vhost' | 'name'>,
  ifUnused: boolean,
): RoutingVerdict {
  if (name === '') return DEFAULT_EXCHANGE;
  if (name.startsWith('amq.'))
    return refuse('denied', `deletion of system exchange '${name}' in vhost '${vhost}' not allowed`);
  const key = routing.exchangeKey(vhost, name);
  if (!image.routing.exchanges.has(key)) return 'unchanged';
  return ifUnused && image.routing.bySource.has(key)
    ? refuse('conflict', `exchange '${name}' in vhost '${vhost}' in use`)
    : 'apply';
}

function judgeQueueDeletion(image: MetadataImage, topic: string, command: ChangeRouting): RoutingVerdict {
  const { instance, partitions = Infinity, ifUnreachable } = command;
  if (instance === undefined || queueInstance(image, topic) !== instance) return 'unchanged';
  const home = image.routing.queues.get(topic)?.home;
  if (home) return ifUnreachable === true && isReachable(image, home) ? 'unchanged' : 'apply';
  if (command.ifTransient === true && !isTransient(image.topicsById.get(instance)))
    return refuse('conflict', `topic ${topic} became an ordinary queue during its deletion`);
  return (image.topicsById.get(instance)?.partitions.length ?? 0) > partitions
    ? refuse('conflict', `topic ${topic} got new partitions during its deletion`)
    : 'apply';
}

function judgeQueue(image: MetadataImage, queue: DeclaredQueue, ifMissing: boolean): RoutingVerdict {
  const { vhost, name, home } = queue;
  if (home !== null && image.brokers.get(home.node as NodeId)?.incarnation !== home.incarnation)
    return refuse('invalid', `node ${home.node} has restarted`);
  const entry = image.routing.queues.get(queue.topic);
  const isSameHome = entry?.home && home ? homeInstance(entry.home) === homeInstance(home) : entry?.home === home;
  const existing = entry?.home && !isSameHome && !isReachable(image, entry.home) ? undefined : entry;
  if (existing === undefined) {
    const topic = image.topicsByName.get(queue.topic);
    return topic === undefined ? admitQueue(image, queue) : judgeForeignQueue(image, topic, queue, ifMissing);
  }
  if (!isSameHome) return lockedQueue(vhost, name);
  if (ifMissing) return 'unchanged';
  const fields = ({ durable, autoDelete, arguments: given }: DeclaredQueue): Arguments => ({
    // RabbitMQ exports a vhost's default type with each queue, while applications declare the queue without it.
    'x-queue-type': existing.arguments['x-queue-type'] ?? 'classic',
    ...given,
    durable: durable && home === null,
    auto_delete: autoDelete,
  });
  const keys = ['durable', 'auto_delete', ...routing.COMPARED_QUEUE_ARGUMENTS, 'x-queue-type'];
  if (routing.isStream(existing.arguments)) keys.push(...routing.STREAM_ARGUMENTS);
  return compare(`queue '${name}' in vhost '${vhost}'`, keys, fields(queue), fields(existing));
}

/** A queue that another protocol created is equivalent if it already behaves as the declaration asks. */
function judgeForeignQueue(
  image: MetadataImage,
  topic: Topic,
  queue: DeclaredQueue,
  ifMissing: boolean,
): RoutingVerdict {
  const owner = `queue '${queue.name}' in vhost '${queue.vhost}'`;
  if (routing.isStream(queue.arguments))
    return refuse('conflict', `cannot declare ${owner} as a stream: topic ${topic.name} exists and is not one`);
  if (queueMode(topic) !== 'queue' || topic.internal)
    return refuse('conflict', `cannot declare ${owner}: topic ${topic.name} was not created with queue.mode=queue`);
  if (queue.home !== null) return lockedQueue(queue.vhost, queue.name);
  if (ifMissing) return 'unchanged';
  const configs = routing.argumentsConfigs(queue.arguments);
  const current = Object.fromEntries([...configs.keys()].map((key) => [key, topicConfig(image, topic, key)]));
  const received = { ...queue.arguments, ...Object.fromEntries(configs), auto_delete: queue.autoDelete };
  const keys = ['auto_delete', 'x-expires', 'x-dead-letter-exchange', ...configs.keys()];
  return compare(owner, keys, received, { ...current, auto_delete: false });
}

function judgeBinding(image: MetadataImage, kind: 'bind' | 'unbind', binding: Binding): RoutingVerdict {
  const { vhost, source, destination, topic } = binding;
  const table = image.routing;
  if (source === '' || (topic === null && destination === '')) return DEFAULT_EXCHANGE;
  const exists = table.bindings.has(routing.bindingKey(binding));
  if (kind === 'unbind') return exists ? 'apply' : 'unchanged';
  if (exists) return 'unchanged';
  for (const name of topic === null ? [source, destination] : [source])
    if (routing.findExchange(table, vhost, name) === undefined) return notFound('exchange', vhost, name);
  if (topic !== null && !table.queues.has(topic) && image.topicsByName.get(topic)?.internal !== false)
    return notFound('queue', vhost, destination);
  const exchange = routing.findExchange(table, vhost, source);
  const invalid = exchange === undefined ? null : routing.invalidWeight(exchange, binding.routingKey);
  return invalid === null ? admit(image, vhost, routing.sizeOf(binding)) : refuse('invalid', invalid);
}
