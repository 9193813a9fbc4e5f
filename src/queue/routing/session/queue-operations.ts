/** Declares, finds, purges and deletes the queues of one owner's virtual host, with the permissions that each needs. */
import { homeInstance, isReachable, lockedQueue, notFound } from '../../../cluster/controller/index.ts';
import { queueMode } from '../../../cluster/metadata/index.ts';
import type { Topic } from '../../../cluster/metadata/index.ts';
import { isStreamTopic, vhostMetadata } from '../../../cluster/metadata/routing/index.ts';
import type { Arguments, DeclaredQueue } from '../../../cluster/metadata/routing/index.ts';
import { compileSqlFilter, FILTER_LIMITS } from '../../../message/index.ts';
import type { Filter } from '../../../message/index.ts';
import { deniedForwarding, restrictTargets } from '../../../security/index.ts';
import type { Action } from '../../../security/index.ts';
import { denied, deniedCreation, deniedRedeclaration, ok } from '../../service/index.ts';
import type { DeleteQueueOptions, QueueCounts, QueueDeclaration, QueueStatus } from '../api.ts';
import { IN_USE, NOT_EMPTY } from '../lifecycle/deletion-check.ts';
import type { Conditions } from '../lifecycle/deletion-check.ts';
import { DIRECT_REPLY, exchangeResource, generatedName, replyNode, topicOfQueue } from '../names.ts';
import { refuseStranger } from './client-limits.ts';
import type { OwnerParts } from '../parts.ts';
import { routingError } from '../result.ts';
import type { RoutingError, RoutingResult } from '../result.ts';
import type { OwnedQueue } from '../temporary/owned-queue.ts';
import { deniedKey, publishResource } from '../key-access.ts';
import { bindVirtualTopic } from '../virtual-topics.ts';

export type FoundQueue =
  | { readonly kind: 'temporary'; readonly owned: OwnedQueue }
  | { readonly kind: 'replicated' | 'stream'; readonly topic: Topic };

/** An auto-delete queue can vanish while it is being declared again. */
const DECLARE_ATTEMPTS = 3;
const NO_COUNTS: QueueCounts = { messages: 0, unacknowledged: 0, consumers: 0 };

export const topicOf = ({ context, vhost }: OwnerParts, name: string): string =>
  topicOfQueue(context.ports.crypto, vhost, name);

export function selectorOf(text: string | undefined): RoutingResult<Filter | null> {
  const filter = text === undefined ? null : compileSqlFilter(text, FILTER_LIMITS.selectorBytes);
  return filter?.kind === 'invalid' ? routingError('invalid', `selector: ${filter.reason}`) : ok(filter);
}

/** A queue whose declaration is under way is not the owner's yet: the name may be another queue's. */
function ownedQueue({ owned, context }: OwnerParts, name: string): OwnedQueue | undefined {
  const queue = owned.get(name);
  if (queue?.isDeferred === true) return queue;
  const home = queue && context.image().routing.queues.get(queue.entry.topic)?.home;
  return queue && home && homeInstance(home) === homeInstance(queue.entry.home) ? queue : undefined;
}

/** Checks the permission, and that the queue is not another connection's. */
export function refuseAccess(parts: OwnerParts, name: string, operation: Action): RoutingError | null {
  const owned = ownedQueue(parts, name);
  const topic = topicOf(parts, name);
  if (owned !== undefined) return owned.serverNamed ? null : denied(parts.access, operation, topic);
  const image = parts.context.image();
  const home = image.routing.queues.get(topic)?.home;
  return (
    denied(parts.access, operation, topic) ?? (home && isReachable(image, home) ? lockedQueue(parts.vhost, name) : null)
  );
}

export function findQueue(parts: OwnerParts, name: string, operation: Action): FoundQueue | RoutingError {
  const refusal = refuseAccess(parts, name, operation);
  if (refusal !== null) return refusal;
  const owned = ownedQueue(parts, name);
  if (owned !== undefined) return { kind: 'temporary', owned };
  return findReplicated(parts, name);
}

function findReplicated(parts: OwnerParts, name: string): FoundQueue | RoutingError {
  const { topicsByName, routing } = parts.context.image();
  const topic = topicsByName.get(topicOf(parts, name));
  if (topic !== undefined && isStreamTopic(routing, topic.name)) return { kind: 'stream', topic };
  return topic !== undefined && queueMode(topic) === 'queue'
    ? { kind: 'replicated', topic }
    : notFound('queue', parts.vhost, name);
}

export function notForStreams({ vhost }: OwnerParts, name: string, operation: string): RoutingError {
  return routingError('unsupported', `${operation} not supported by stream queue '${name}' in vhost '${vhost}'`);
}

export function explain({ vhost }: OwnerParts, name: string, error: RoutingError): RoutingError {
  return error.code === 'not-found' ? notFound('queue', vhost, name) : error;
}

/** Counts as a use of the queue. */
export async function statusOf(
  parts: OwnerParts,
  name: string,
  found: FoundQueue | RoutingError,
): Promise<RoutingResult<QueueStatus>> {
  if (found.kind === 'error') return found;
  if (found.kind === 'temporary') {
    found.owned.queue.touch();
    return ok({ name, ...found.owned.queue.counts() });
  }
  const counts = await (found.kind === 'stream'
    ? parts.streams.counts(found.topic)
    : parts.keepers.counts(found.topic, true));
  return counts.kind === 'ok' ? ok({ name, ...counts.value }) : explain(parts, name, counts);
}

export function checkQueue(parts: OwnerParts, name: string): Promise<RoutingResult<QueueStatus>> {
  const isReply = name === DIRECT_REPLY || replyNode(name) !== null;
  return isReply
    ? Promise.resolve(ok({ ...NO_COUNTS, name, consumers: 1 }))
    : statusOf(parts, name, findQueue(parts, name, 'describe'));
}

function forwardingConfigs({ configs }: DeclaredQueue): ReadonlyMap<string, string> {
  return new Map(Object.entries({ 'queue.dead.letter': 'drop', ...configs, 'queue.mode': 'queue' }));
}

/**
 * What dead-lettering to the queue's exchange needs write on; null without one. `*`: a RabbitMQ permission on the default exchange
 * allows it, but in `/` a message's own key could also name a Kafka topic.
 */
function deadLetterResource({ access, context, vhost }: OwnerParts, entry: DeclaredQueue): string | null {
  const { 'x-dead-letter-exchange': exchange, 'x-dead-letter-routing-key': key } = entry.arguments;
  if (typeof exchange !== 'string') return null;
  if (typeof key === 'string') return publishResource(context.ports.crypto, vhost, exchange, key);
  const resource = exchangeResource(context.ports.crypto, vhost, exchange);
  return exchange === '' && access.isUnmatched('write', resource) && access.allowsByVhost('write', entry.topic)
    ? '*'
    : resource;
}

/** The broker dead-letters with its own authority, so whoever sets it up must be allowed to do the same by hand. */
function deniedDeadLettering(parts: OwnerParts, entry: DeclaredQueue, mayRead: boolean): RoutingError | null {
  const { access, context } = parts;
  const configs = forwardingConfigs(entry);
  const denial = deniedForwarding(access, context.image(), { type: 'topic', name: entry.topic, configs }, 'adapter');
  if (denial !== null) return routingError('denied', denial);
  const target = deadLetterResource(parts, entry);
  if (target === null) return null;
  return (
    (target === '*' ? null : deniedKey(parts.access, 'write', target)) ??
    (mayRead ? null : denied(parts.access, 'read', entry.topic))
  );
}

function refuseDeclaration(
  parts: OwnerParts,
  entry: DeclaredQueue,
  { name: given, exclusive, ifMissing }: QueueDeclaration,
): RoutingError | null {
  const { name, topic } = entry;
  const image = parts.context.image();
  const home = image.routing.queues.get(topic)?.home;
  const exists = home ? isReachable(image, home) : image.topicsByName.has(topic);
  if (exists && ownedQueue(parts, name) !== undefined) return refuseAccess(parts, name, 'describe');
  // A queue that the caller may not describe is refused like a missing one.
  if (exists && parts.access.allows('describe', 'topic', topic))
    return (
      (ifMissing === true ? null : deniedRedeclaration(parts.access, topic)) ?? refuseAccess(parts, name, 'describe')
    );
  if (given.startsWith('amq.')) return routingError('denied', `queue name '${name}' contains reserved prefix 'amq.*'`);
  const isPrivate = given === '' && exclusive === true;
  const denial =
    (isPrivate ? refuseStranger(parts, parts.vhost) : deniedCreation(parts.access, topic)) ??
    deniedDeadLettering(parts, entry, isPrivate);
  return denial ?? (exists ? denied(parts.access, 'describe', topic) : null);
}

async function declareTemporary(
  parts: OwnerParts,
  entry: DeclaredQueue,
  declaration: QueueDeclaration,
): Promise<RoutingResult<unknown>> {
  const filter = selectorOf(declaration.selector);
  if (filter.kind === 'error') return filter;
  const existing = parts.owned.get(entry.name);
  const owned =
    existing ??
    parts.temporaries.create(
      entry,
      { filter: filter.value, isLossy: declaration.isLossy === true },
      {
        serverNamed: declaration.name === '',
        isDeferred: false,
        siblings: parts.owned,
        access: parts.access,
        endOwner: parts.endOwner,
      },
    );
  const queue = { ...entry, home: owned.entry.home };
  const result = await parts.writer.apply(
    { kind: 'declare-queue', queue },
    { ifMissing: declaration.ifMissing === true },
    parts.access,
  );
  if (result.kind === 'error' && existing === undefined) void parts.temporaries.delete(owned);
  return result;
}

async function declareOnce(
  parts: OwnerParts,
  entry: DeclaredQueue,
  declaration: QueueDeclaration,
): Promise<RoutingResult<QueueStatus>> {
  const { name, topic } = entry;
  const ifMissing = declaration.ifMissing === true;
  const refusal = refuseDeclaration(parts, entry, declaration);
  if (refusal !== null) return refusal;
  if (declaration.exclusive === true || (ifMissing && parts.owned.has(name))) {
    const declared = await declareTemporary(parts, entry, declaration);
    return declared.kind === 'error' ? declared : statusOf(parts, name, findQueue(parts, name, 'describe'));
  }
  const locator = entry.arguments['x-queue-leader-locator'] ?? entry.arguments['x-queue-master-locator'];
  const placement = locator === 'client-local' ? { leader: parts.context.self } : {};
  const created = await parts.writer.apply(
    { kind: 'declare-queue', queue: entry },
    { ifMissing, ...placement },
    parts.access,
  );
  if (created.kind === 'error') return created;
  if (created.value) parts.audit(`create queue ${topic}`);
  const bound = await bindVirtualTopic(parts, entry, created.value);
  if (bound.kind === 'error') return bound;
  if (ifMissing || created.value) return ok({ ...NO_COUNTS, name });
  return statusOf(parts, name, findReplicated(parts, name));
}

/** As in RabbitMQ, the default type of the virtual host is only for queues that every type can hold. An existing queue keeps its type. */
function withDefaultType(parts: OwnerParts, name: string, declaration: QueueDeclaration): Arguments {
  const { durable = true, exclusive = false, autoDelete = false, arguments: given = {} } = declaration;
  const { routing, topicsByName } = parts.context.image();
  const { defaultQueueType } = vhostMetadata(routing, parts.vhost);
  const applies = defaultQueueType !== 'classic' && durable && !exclusive && !autoDelete && declaration.name !== '';
  return applies && !topicsByName.has(topicOf(parts, name)) ? { 'x-queue-type': defaultQueueType, ...given } : given;
}

/** Null if the entry of this queue cannot be deferred. */
function declareDeferred(
  parts: OwnerParts,
  entry: DeclaredQueue,
  declaration: QueueDeclaration,
): RoutingResult<QueueStatus> | null {
  const { temporaries, owned: siblings, access, endOwner } = parts;
  const filter = selectorOf(declaration.selector);
  if (filter.kind === 'error' || !temporaries.deferred.accepts(entry, access)) return null;
  const refusal = refuseDeclaration(parts, entry, declaration);
  if (refusal !== null) return refusal;
  const options = { filter: filter.value, isLossy: declaration.isLossy === true };
  temporaries.create(entry, options, { serverNamed: true, isDeferred: true, siblings, access, endOwner }).queue.touch();
  return ok({ name: entry.name, ...NO_COUNTS });
}

function entryOf(parts: OwnerParts, name: string, declaration: QueueDeclaration): DeclaredQueue {
  const { durable = true, autoDelete = false, configs = {} } = declaration;
  const given = withDefaultType(parts, name, declaration);
  const entry = {
    vhost: parts.vhost,
    name,
    topic: topicOf(parts, name),
    durable,
    autoDelete,
    arguments: given,
    configs,
    home: null,
  };
  const queue = { name: entry.topic, configs: forwardingConfigs(entry) };
  const added = restrictTargets(parts.access, queue, deadLetterResource(parts, entry) ?? '');
  return { ...entry, configs: { ...configs, ...added } };
}

export function checkReplacement(parts: OwnerParts, declaration: QueueDeclaration): RoutingError | null {
  const entry = entryOf(parts, declaration.name, declaration);
  return (
    refuseAccess(parts, entry.name, 'read') ??
    refuseAccess(parts, entry.name, 'bind') ??
    deniedCreation(parts.access, entry.topic) ??
    deniedDeadLettering(parts, entry, false)
  );
}

export async function declareQueue(
  parts: OwnerParts,
  declaration: QueueDeclaration,
): Promise<RoutingResult<QueueStatus>> {
  const { self, ports } = parts.context;
  const deferred =
    declaration.name === '' && declaration.exclusive === true
      ? declareDeferred(parts, entryOf(parts, generatedName(ports.crypto, self), declaration), declaration)
      : null;
  if (deferred !== null) return deferred;
  const entry = entryOf(parts, declaration.name || generatedName(ports.crypto), declaration);
  for (let attempt = 1; ; attempt += 1) {
    const result = await declareOnce(parts, entry, declaration);
    if (
      result.kind === 'ok' ||
      result.code !== 'not-found' ||
      declaration.exclusive === true ||
      attempt === DECLARE_ATTEMPTS
    )
      return result;
  }
}

export async function deleteQueue(
  parts: OwnerParts,
  name: string,
  options: DeleteQueueOptions,
): Promise<RoutingResult<number>> {
  const found = findQueue(parts, name, 'delete');
  const status = await statusOf(parts, name, found);
  if (status.kind === 'error') return status.code === 'not-found' ? ok(0) : status;
  if (found.kind === 'error') return found;
  const { ifEmpty = false, ifUnused = false } = options;
  // A plain topic cannot be sealed, so a condition could not be checked atomically.
  if (found.kind === 'stream' && (ifEmpty || ifUnused))
    return routingError('invalid', notForStreams(parts, name, ifEmpty ? 'if-empty' : 'if-unused').message);
  const { messages, consumers } = found.kind === 'temporary' ? found.owned.queue.counts() : status.value;
  const obstacle = ifUnused && consumers > 0 ? IN_USE : ifEmpty && messages > 0 ? NOT_EMPTY : null;
  const deleted = obstacle ?? (await remove(parts, found, { ifEmpty, ifUnused }));
  if (deleted.kind === 'ok') return ok(deleted.value ?? messages);
  return deleted.code === 'conflict'
    ? routingError('conflict', `queue '${name}' in vhost '${parts.vhost}' ${deleted.message}`)
    : deleted;
}

/** Resolves to the number of ready messages, if it knows that better than the caller. */
async function remove(
  parts: OwnerParts,
  found: FoundQueue,
  conditions: Conditions,
): Promise<RoutingResult<number | null>> {
  const isConditional = conditions.ifEmpty || conditions.ifUnused;
  const apply = async (topic: string, instance: string): Promise<RoutingResult<null>> => {
    const applied = await parts.writer.apply({ kind: 'delete-queue', topic }, { instance });
    return applied.kind === 'ok' ? ok(null) : applied;
  };
  if (found.kind === 'temporary' && found.owned.isDeferred)
    return parts.temporaries.delete(found.owned).then(() => ok(null));
  if (found.kind === 'temporary') {
    const { entry } = found.owned;
    // It ends in the same step as the check, before its entry is removed.
    if (isConditional) void parts.temporaries.delete(found.owned);
    return apply(entry.topic, homeInstance(entry.home));
  }
  const { topic } = found;
  const deleted = await (isConditional
    ? parts.keepers.deletions.delete(topic, conditions)
    : apply(topic.name, topic.id));
  if (deleted.kind === 'ok') parts.audit(`delete queue ${topic.name}`);
  return deleted;
}

export async function purgeQueue(parts: OwnerParts, name: string): Promise<RoutingResult<number>> {
  const found = findQueue(parts, name, 'purge');
  if (found.kind === 'error') return found;
  if (found.kind === 'temporary') return ok(found.owned.queue.purge());
  if (found.kind === 'stream') return notForStreams(parts, name, 'queue.purge');
  const purged = await parts.operations.run('purge', { topic: found.topic.name });
  return purged.kind === 'ok' ? purged : explain(parts, name, purged);
}
