/**
 * Finds or creates the queue that a subscription consumes.
 *
 * | subscription | queue |
 * |---|---|
 * | `/queue/` | the replicated queue of that name; bound to the topic if it is a virtual topic's |
 * | `/topic/` | a temporary queue of its own, bound to the topic |
 * | `/amq/queue/` | the queue of that name, which must exist |
 * | `/exchange/` | as its headers declare it, by default a temporary one; bound with the selector as the binding's filter |
 * | durable | a replicated queue, bound to the topic with the selector as the binding's filter |
 */
import { topicOfQueue } from '../../queue/routing/index.ts';
import type { BindingDeclaration } from '../../queue/routing/index.ts';
import {
  bindingKey,
  durableQueueName,
  exchangeOf,
  formatDestination,
  TOPIC_EXCHANGE,
  virtualTopicOf,
} from './destination.ts';
import { quoted, refusal } from './frame.ts';
import type { Refusal } from './frame.ts';
import type { SubscriptionQueue } from './rabbitmq-headers.ts';
import type { SessionContext } from './session-context.ts';
import type { Outcome } from './step.ts';
import { DURABLE_NAME } from './subscription-request.ts';
import type { SubscriptionRequest } from './subscription-request.ts';

const FILTER = 'x-filter-sql';
const SINGLE_ACTIVE = 'queue.single.active.consumer';
/** A slow topic subscriber loses its oldest messages, as in ActiveMQ's default configuration. It must not stop the publishers. */
const BACKLOG_LIMITS = { 'x-max-length': 20_000, 'x-max-length-bytes': 8 << 20, 'x-overflow': 'drop-head' };
const NO_CLIENT_ID = refusal(`${DURABLE_NAME} needs the header client-id in CONNECT`);

type Found = { readonly kind: 'ok'; readonly value: string } | Refusal;

function topicBinding(queue: string, pattern: string, selector: string | null = null): BindingDeclaration {
  return {
    source: TOPIC_EXCHANGE,
    destinationType: 'queue',
    destination: queue,
    routingKey: bindingKey(pattern),
    arguments: selector === null ? {} : { [FILTER]: selector },
  };
}

async function bound({ session }: SessionContext, binding: BindingDeclaration): Promise<Found> {
  const result = await session.bind(binding);
  return result.kind === 'error' ? result : { kind: 'ok', value: binding.destination };
}

const topicOf = ({ node, vhost }: SessionContext, queue: string): string =>
  topicOfQueue(node.security.crypto, vhost, queue);

function hasSingleActiveConsumer(context: SessionContext, queue: string): boolean {
  return context.node.image().topicsByName.get(topicOf(context, queue))?.configs.get(SINGLE_ACTIVE) === 'true';
}

async function namedQueue(context: SessionContext, { destination, isExclusive }: SubscriptionRequest): Promise<Found> {
  const { name } = destination;
  const created =
    destination.kind === 'queue'
      ? await context.creation.replicated(name, isExclusive ? { [SINGLE_ACTIVE]: 'true' } : {})
      : await context.session.checkQueue(name);
  if (created.kind === 'error') return created;
  if (isExclusive && !hasSingleActiveConsumer(context, name))
    return refusal(
      `activemq.exclusive: the queue ${quoted(name)} exists already; set its config ${SINGLE_ACTIVE}=true`,
    );
  const topic = destination.kind === 'queue' ? virtualTopicOf(name) : null;
  return topic === null ? { kind: 'ok', value: name } : bound(context, topicBinding(name, topic));
}

async function privateQueue(
  context: SessionContext,
  { destination, selector, backlogMax }: SubscriptionRequest,
): Promise<Found> {
  const declaration = {
    name: '',
    durable: false,
    exclusive: true,
    arguments: {
      ...BACKLOG_LIMITS,
      ...(backlogMax > 0 && { 'x-max-length': Math.min(backlogMax, BACKLOG_LIMITS['x-max-length']) }),
    },
    ...(selector !== null && { selector }),
  };
  const created = await context.session.declareQueue(declaration);
  return created.kind === 'error' ? created : bound(context, topicBinding(created.value.name, destination.name));
}

/** A client finds its durable queue again by its destination and subscription id. */
function subscriptionQueueName({ node }: SessionContext, { destination, id }: SubscriptionRequest): string {
  const hash = node.security.crypto.hash('sha256', Buffer.from(JSON.stringify([formatDestination(destination), id])));
  return `stomp-subscription-${hash.toString('hex', 0, 16)}`;
}

async function exchangeQueue(
  context: SessionContext,
  request: SubscriptionRequest,
  queue: SubscriptionQueue,
): Promise<Found> {
  const { destination, selector, isExclusive } = request;
  const source = exchangeOf(destination);
  // A replicated queue outlives the connection, so a subscription that fails should not create one.
  const exists = queue.exclusive ? null : context.session.checkExchange(source);
  if (exists?.kind === 'error') return exists;
  const name = queue.name === '' && queue.durable ? subscriptionQueueName(context, request) : queue.name;
  const isNew = name === '' || !context.node.image().topicsByName.has(topicOf(context, name));
  const created = await context.session.declareQueue({
    ...queue,
    name,
    arguments: {
      ...(queue.exclusive && BACKLOG_LIMITS),
      ...(isExclusive && { 'x-single-active-consumer': true }),
      ...queue.arguments,
    },
  });
  if (created.kind === 'error') return created;
  const binding = { ...topicBinding(created.value.name, '', selector), source, routingKey: destination.name };
  const found = await bound(context, binding);
  // Others may know a queue that the client has named. The client hears of the binding's error, whatever the deletion says.
  if (found.kind === 'error' && isNew && !queue.exclusive && queue.name === '')
    await context.session.deleteQueue(created.value.name, { ifUnused: true, ifEmpty: true });
  return found;
}

/** As in JMS, subscribing with another topic or selector discards the old subscription. */
async function durableQueue(context: SessionContext, name: string, request: SubscriptionRequest): Promise<Found> {
  const binding = topicBinding(name, request.destination.name, request.selector);
  const bindings = context.node.image().routing.byDestination.get(topicOf(context, name))?.values() ?? [];
  const existing = [...bindings].filter(({ source }) => source === TOPIC_EXCHANGE);
  const isSame = existing.some(
    (each) => each.routingKey === binding.routingKey && (each.arguments[FILTER] ?? null) === request.selector,
  );
  const deleted = isSame || existing.length === 0 ? null : await context.session.deleteQueue(name, { ifUnused: true });
  if (deleted?.kind === 'error') return deleted;
  const created = await context.creation.replicated(name);
  return created.kind === 'error' ? created : bound(context, binding);
}

export async function queueOf(context: SessionContext, request: SubscriptionRequest): Promise<Found> {
  const { destination, durableName, declaration } = request;
  if (declaration !== null) return exchangeQueue(context, request, declaration);
  if (destination.kind === 'queue' || destination.kind === 'amq/queue') return namedQueue(context, request);
  if (destination.kind !== 'topic') return context.creation.temporary(destination);
  if (durableName === null) return privateQueue(context, request);
  if (context.clientId === null) return NO_CLIENT_ID;
  return durableQueue(context, durableQueueName(context.clientId, durableName), request);
}

export async function deleteDurable({ session, clientId }: SessionContext, durableName: string): Promise<Outcome> {
  if (clientId === null) return NO_CLIENT_ID;
  return session.deleteQueue(durableQueueName(clientId, durableName), { ifUnused: true });
}
