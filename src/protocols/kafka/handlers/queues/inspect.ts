/** QueueDescribe and QueuePeek: what queues exist, their counts, and their unfinished messages. */
import { millis } from '../../../../../raft/index.ts';
import { QUEUE_MODE, queueMode, subscriptionConfigs } from '../../../../cluster/metadata/index.ts';
import type { Topic } from '../../../../cluster/metadata/index.ts';
import { API_TABLE, QUEUE_LIMITS } from '../../../../kafka-wire/index.ts';
import type { Decoded, Encodable } from '../../../../kafka-wire/index.ts';
import type { Timer } from '../../../../platform/ports/index.ts';
import { MESSAGE_STATES } from '../../../../queue/index.ts';
import { sumStats } from './summed-stats.ts';
import { ok, queueError } from '../../../../queue/service/index.ts';
import type { Counts, PeekedMessage, Queues, Result } from '../../../../queue/service/index.ts';
import { apiHandler, respond } from '../../server/index.ts';
import type { ApiHandler } from '../../server/index.ts';
import { countThatFits, NO_ERROR, outOfRange, sourceOf, statusOf } from './queue-responses.ts';
import type { QueueBroker } from './queue-responses.ts';

type Described = Encodable<typeof API_TABLE.queueDescribe.schema.response>['topics'][number];
type Subscription = Described['subscriptions'][number];
type PeekRequest = Decoded<typeof API_TABLE.queuePeek.schema.request>;

/** One queue without a leader must not make the whole list time out. */
const COUNTS_TIMEOUT_MS = 2000;

function named(counts: Readonly<Record<string, number>>): Subscription['states'] {
  return Object.entries(counts).flatMap(([name, count]) => (count === 0 ? [] : { name, count }));
}

function subscriptionOf(topic: Topic, group: string, partitions: readonly Counts[]): Subscription {
  const { counts, events, finished, forwarded, bytes, consumers, oldestAppendedAt } = sumStats(partitions);
  const oldestTimestamp = oldestAppendedAt ?? -1;
  return {
    group,
    states: named(counts),
    events: named(events),
    finished: named(finished),
    bytes,
    consumers,
    oldestTimestamp,
    forwarded: named(forwarded),
    configs: [...subscriptionConfigs(topic, group)].map(([name, value]) => ({ name, value })),
  };
}

async function subscriptionsOf(queues: Queues, topic: Topic): Promise<Result<readonly Subscription[]>> {
  const groups = queueMode(topic) === 'queue' ? ok(['']) : await queues.groups(topic.name);
  if (groups.kind === 'error') return groups;
  const subscriptions: Subscription[] = [];
  for (const group of groups.value) {
    const counts = await queues.counts(sourceOf({ topic: topic.name, group }));
    if (counts.kind === 'error' && group !== '' && counts.code === 'not-found') continue;
    if (counts.kind === 'error') return counts;
    subscriptions.push(subscriptionOf(topic, group, counts.value));
  }
  return ok(subscriptions);
}

function described(topic: Topic, subscriptions: Result<readonly Subscription[]>): Described {
  return {
    topic: topic.name,
    mode: queueMode(topic) ?? 'none',
    partitions: topic.partitions.length,
    configs: [...topic.configs].flatMap(([name, value]) =>
      name.startsWith('queue.') && name !== QUEUE_MODE ? { name, value } : [],
    ),
    ...(subscriptions.kind === 'ok'
      ? { subscriptions: subscriptions.value }
      : { problem: subscriptions.message, subscriptions: [] }),
  };
}

function describeHandler(broker: QueueBroker): ApiHandler {
  return apiHandler(API_TABLE.queueDescribe, async ({ topic: name, withCounts }, { caller, access }) => {
    const { topicsByName } = broker.image();
    const one = name === null ? null : topicsByName.get(name);
    if (one === undefined)
      return respond({ ...statusOf(broker, name, queueError('not-found', 'no such topic')), topics: [] });
    const isListed = (topic: Topic): boolean =>
      queueMode(topic) !== null && access?.allows('describe', 'topic', topic.name) !== false;
    const wanted = one === null ? [...topicsByName.values()].filter(isListed) : [one];
    wanted.sort((left, right) => (left.name < right.name ? -1 : 1));
    const queues = broker.queues.as(caller, 'QueueDescribe');
    let timer: Timer | undefined;
    const late = new Promise<Result<never>>((resolve) => {
      timer = broker.clock.setTimer(millis(COUNTS_TIMEOUT_MS), () =>
        resolve(queueError('unavailable', 'a partition has no leader that responds')),
      );
    });
    const topics = await Promise.all(
      wanted.map(async (topic) =>
        described(
          topic,
          withCounts && queueMode(topic) !== null ? await Promise.race([subscriptionsOf(queues, topic), late]) : ok([]),
        ),
      ),
    );
    timer?.cancel();
    return respond({ ...NO_ERROR, topics });
  });
}

async function peek(queues: Queues, request: PeekRequest): Promise<Result<readonly PeekedMessage[]>> {
  const { partition, offset, maxMessages: max } = request;
  if (request.state === '') return queues.peek(sourceOf(request), { partition, offset });
  const state = MESSAGE_STATES.find((each) => each === request.state);
  if (state === undefined) return queueError('invalid', `state must be one of ${MESSAGE_STATES.join(', ')}`);
  return outOfRange('maxMessages', max, 1, QUEUE_LIMITS.messages) ?? queues.peek(sourceOf(request), { state, max });
}

function peekHandler(broker: QueueBroker): ApiHandler {
  return apiHandler(API_TABLE.queuePeek, async (request, { caller }) => {
    const peeked = await peek(broker.queues.as(caller, 'QueuePeek'), request);
    if (peeked.kind === 'error') return respond({ ...statusOf(broker, request.topic, peeked), messages: [] });
    const now = broker.clock.wallNow();
    const messages = peeked.value.slice(0, countThatFits(broker, peeked.value, request.maxBytes)).map((message) => ({
      ...message,
      timeLeftMs: Math.max(0, Math.ceil(message.lockLeftMs ?? (message.dueAt ?? now) - now)),
    }));
    return respond({ ...NO_ERROR, messages });
  });
}

export function inspectHandlers(broker: QueueBroker): readonly ApiHandler[] {
  return [describeHandler(broker), peekHandler(broker)];
}
