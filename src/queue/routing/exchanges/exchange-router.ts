/** Tells the forwarder where the dead letters of a queue with a dead-letter exchange go, and the due messages of delayed exchanges. */
import { queueSettings } from '../../../cluster/metadata/routing/index.ts';
import type { ExchangeRouter } from '../../forwarding/index.ts';
import { queueError } from '../../service/index.ts';
import type { QueueError } from '../../service/index.ts';
import type { RoutedMessage } from '../api.ts';
import { NONE, publishedHeaders, withPriority } from './copy-headers.ts';
import type { Death } from '../envelope.ts';
import { DELAYED_TOPIC } from '../names.ts';
import type { NodeParts } from '../parts.ts';
import { heldHeader, holderState, routeDeadLetter, routeHeld } from './rerouting.ts';
import type { Rerouted } from './rerouting.ts';
import type { Route } from './routes.ts';

const REASONS: Readonly<Record<string, Death['reason']>> = {
  rejected: 'rejected',
  attempts: 'delivery_limit',
  expired: 'expired',
  overflow: 'maxlen',
};

function reroute(
  { context, routes }: NodeParts,
  ...[source, { cause, record }, carried]: Parameters<ExchangeRouter>
): (Rerouted & { readonly keepUnrouted?: boolean }) | null {
  const { routing, topicsByName } = context.image();
  if (source.topic === DELAYED_TOPIC && topicsByName.get(DELAYED_TOPIC)?.internal === true) {
    const holder = holderState(context.image(), record.headers);
    const held = routeHeld(routes, carried());
    return holder === 'exists' ? held : { ...held, targets: NONE, keepUnrouted: holder === 'unknown' };
  }
  const queue = routing.queues.get(source.topic);
  const reason = REASONS[cause];
  if (queue?.home !== null || reason === undefined) return null;
  const dying = {
    queue,
    settings: queueSettings(routing, queue),
    reason,
    time: context.ports.clock.wallNow(),
    headers: record.headers,
  };
  // A policy may have removed the exchange after the message died.
  const dropped = source.policy.deadLetter === 'drop' ? { targets: [], headers: carried(), priority: undefined } : null;
  const routed = routeDeadLetter(routes, dying, carried());
  return routed === null ? dropped : { ...routed, keepUnrouted: dying.settings.deadLetterAtLeastOnce };
}

export function exchangeRouter(parts: NodeParts): ExchangeRouter {
  return (source, message, carried) => {
    const rerouted = reroute(parts, source, message, carried);
    if (rerouted === null) return null;
    const { targets, headers, priority, keepUnrouted = false } = rerouted;
    // A dead letter that must not be lost waits until the table shows that its target exists.
    const temporary = targets.filter((target) => target.temporary !== null && !(keepUnrouted && target.isUnlisted));
    const byTopic = new Map(priority === undefined ? [] : targets.map((target) => [target.topic, target]));
    return {
      topics: targets.filter((target) => target.temporary === null).map(({ topic }) => topic),
      keepUnrouted,
      headersFor: (topic) =>
        priority === undefined ? headers : withPriority(headers, priority, byTopic.get(topic) ?? { priorityMax: 0 }),
      sendTemporary:
        temporary.length === 0
          ? null
          : () => parts.publisher.sendUnconfirmed({ ...rerouted, targets: temporary }, message.record),
    };
  };
}

/** Refuses a delayed message that a topic behind its delayed exchanges, by the bindings of now, would refuse when it is due. */
export function refuseHeld(
  { context, routes }: Pick<NodeParts, 'context' | 'routes'>,
  vhost: string,
  route: Route,
  message: RoutedMessage,
): Promise<QueueError> | null {
  const { key = null, value, ttlMs, bcc = NONE } = message;
  const published = publishedHeaders(message, route);
  for (const exchange of route.holders) {
    const { targets, headers } = routeHeld(routes, [
      ...published,
      heldHeader(context.image(), vhost, exchange, ttlMs, bcc),
    ]);
    for (const { topic, temporary } of targets) {
      const refusal =
        temporary === null ? context.engine.forwardCheck.refuseMessage(topic, { key, value, headers }) : null;
      if (refusal !== null) return Promise.resolve(queueError(refusal.code, refusal.message));
    }
  }
  return null;
}
