/** QueueDescribe and QueuePeek: what queues exist, their counts, and their unfinished messages. */
import { QUEUE_MODE, queueMode, subscriptionsOf } from '../../../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../../../cluster/metadata/index.ts';
import { API_TABLE, QUEUE_LIMITS } from '../../../../kafka-wire/index.ts';
import type { Decoded, Encodable } from '../../../../kafka-wire/index.ts';
import { queueNames, subscriptionStates } from '../../../../operations/queue-state/index.ts';
import type { SubscriptionState } from '../../../../operations/queue-state/index.ts';
import { MESSAGE_STATES } from '../../../../queue/engine/index.ts';
import type { Operations } from '../../../../queue/operations/index.ts';
import { ok, queueError } from '../../../../queue/service/index.ts';
import type { PeekedMessage, Result } from '../../../../queue/service/index.ts';
import { apiHandler, respond } from '../../server/index.ts';
import type { ApiHandler } from '../../server/index.ts';
import { countThatFits, NO_ERROR, outOfRange, sourceOf, statusOf, topicIdOf } from './queue-responses.ts';
import type { QueueBroker } from './queue-responses.ts';

type Described = Encodable<typeof API_TABLE.queueDescribe.schema.response>['topics'][number];
type Subscription = Described['subscriptions'][number];
type PeekRequest = Decoded<typeof API_TABLE.queuePeek.schema.request>;

function named(counts: Readonly<Record<string, number>>): Subscription['states'] {
  return Object.entries(counts).map(([name, count]) => ({ name, count }));
}

function subscriptionOf(state: SubscriptionState): Subscription {
  return {
    ...state,
    states: named(state.states),
    events: named(state.events),
    finished: named(state.finished),
    forwarded: named(state.forwarded),
    oldestTimestamp: state.oldestTime ?? -1,
    configs: [...state.configs].map(([name, value]) => ({ name, value })),
  };
}

function described(image: MetadataImage, topic: Topic, subscriptions: Result<readonly SubscriptionState[]>): Described {
  return {
    topic: topic.name,
    ...queueNames(topic.name, image.routing),
    mode: queueMode(topic) ?? 'none',
    partitions: topic.partitions.length,
    configs: [...topic.configs].flatMap(([name, value]) =>
      name.startsWith('queue.') && name !== QUEUE_MODE ? { name, value } : [],
    ),
    ...(subscriptions.kind === 'ok'
      ? { subscriptions: subscriptions.value.map(subscriptionOf) }
      : { problem: subscriptions.message, subscriptions: [] }),
  };
}

function describeHandler(broker: QueueBroker): ApiHandler {
  return apiHandler(API_TABLE.queueDescribe, async ({ topic: name, withCounts }, { caller, access }) => {
    const image = broker.image();
    const { topicsByName } = image;
    const one = name === null ? null : topicsByName.get(name);
    if (one === undefined)
      return respond({ ...statusOf(broker, name, queueError('not-found', 'no such topic')), topics: [] });
    // This is how `flotilla/client` declares a queue that exists.
    if (one !== null && !withCounts) broker.queues.keep(one.id);
    const mayDescribe = (topic: string): boolean => access?.allows('describe', 'topic', topic) !== false;
    const isHidden = (group: string): boolean => access?.allows('describe', 'group', group) === false;
    const isListed = (topic: Topic): boolean => queueMode(topic) !== null && mayDescribe(topic.name);
    const wanted = one === null ? [...topicsByName.values()].filter(isListed) : [one];
    wanted.sort((left, right) => (left.name < right.name ? -1 : 1));
    // Clients repeat a request for one queue at another node, but a request for the list at the same node.
    const operations = broker.operations.as(caller, 'QueueDescribe', { evenIfFenced: name === null });
    const view = { ...broker, operations, mayDescribe };
    const topics = await Promise.all(
      wanted.map(async (topic) => {
        if (!withCounts || queueMode(topic) === null) return described(image, topic, ok([]));
        const hasHiddenSubscriptions = [...subscriptionsOf(topic).byGroup.keys()].some(isHidden);
        return { ...described(image, topic, await subscriptionStates(view, topic)), hasHiddenSubscriptions };
      }),
    );
    return respond({ ...NO_ERROR, topics });
  });
}

async function peek(operations: Operations, request: PeekRequest): Promise<Result<readonly PeekedMessage[]>> {
  const { partition, offset, maxMessages: max } = request;
  if (request.state === '') return operations.run('peek', sourceOf(request), { partition, offset });
  const state = MESSAGE_STATES.find((each) => each === request.state);
  if (state === undefined) return queueError('invalid', `state must be one of ${MESSAGE_STATES.join(', ')}`);
  return (
    outOfRange('maxMessages', max, 1, QUEUE_LIMITS.messages) ??
    operations.run('peek', sourceOf(request), { state, max })
  );
}

function peekHandler(broker: QueueBroker): ApiHandler {
  return apiHandler(API_TABLE.queuePeek, async (request, { caller }) => {
    const topicId = topicIdOf(broker, request.topic);
    const peeked = await peek(broker.operations.as(caller, 'QueuePeek'), request);
    if (peeked.kind === 'error') return respond({ ...statusOf(broker, request.topic, peeked), messages: [] });
    const now = broker.clock.wallNow();
    const messages = peeked.value.slice(0, countThatFits(broker, peeked.value, request.maxBytes)).map((message) => ({
      ...message,
      errors: message.errors === undefined ? null : JSON.stringify(message.errors),
      timeLeftMs: Math.max(0, Math.ceil(message.lockLeftMs ?? (message.dueAt ?? now) - now)),
    }));
    return respond({ ...NO_ERROR, messages, topicId });
  });
}

export function inspectHandlers(broker: QueueBroker): readonly ApiHandler[] {
  return [describeHandler(broker), peekHandler(broker)];
}
