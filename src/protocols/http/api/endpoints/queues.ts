/** Endpoints that list, describe, create, delete and purge queues and subscriptions. */
import { Type } from '@sinclair/typebox';
import type { Static } from '@sinclair/typebox';
import { QUEUE_MODE, queueMode } from '../../../../cluster/metadata/index.ts';
import type { Topic } from '../../../../cluster/metadata/index.ts';
import { configValue, queueAccounting } from '../../../../operations/index.ts';
import { subscriptionStates } from '../../../../operations/queue-state/index.ts';
import type { SubscriptionState } from '../../../../operations/queue-state/index.ts';
import type { Queues as QueueService } from '../../../../queue/service/index.ts';
import { onTopic } from '../../route.ts';
import { endpoint, pageOf } from '../endpoint.ts';
import type { ApiCall } from '../endpoint.ts';
import { queuesOf, requireQueue, sourceOf, valueOf } from '../queue-calls.ts';
import {
  Count,
  Done,
  input,
  Name,
  NewTopic,
  Page,
  Queue,
  Queues,
  Search,
  Subscribe,
  SubscriptionGroup,
} from '../schemas/index.ts';
import type { Subscription } from '../schemas/index.ts';
import { CreatedTopic, createTopic, liveLeader, topicOf } from './topics.ts';

const SUBSCRIPTIONS_MAX = 125;

function subscriptionJson(state: SubscriptionState): Static<typeof Subscription> {
  const { group, bytes, consumers, oldestTime, finished, deadLetterQueues } = state;
  const { ready = 0, delayed = 0, acquired = 0, buried = 0, forwarding = 0 } = state.states;
  return {
    group: group === '' ? null : group,
    ...{ ready, delayed, acquired, buried, forwarding, bytes, consumers, oldestTime, finished },
    accounting: queueAccounting(state),
    deadLetterQueue: deadLetterQueues[0] ?? null,
    deadLetterQueues: [...deadLetterQueues],
    configs: Object.fromEntries(state.configs),
  };
}

/** A queue whose leaders do not respond in time gets an error instead of counts. */
async function describeQueue(
  { node, allows }: ApiCall,
  queues: QueueService,
  topic: Topic,
): Promise<Static<typeof Queue>> {
  const { name, partitions, configs } = topic;
  const facts = {
    topic: name,
    mode: queueMode(topic) ?? 'queue',
    partitions: partitions.length,
    traced: configs.get('queue.trace') === 'true',
  };
  const leaderless = partitions.find((each) => liveLeader(node.image(), each) === null);
  if (leaderless !== undefined)
    return { ...facts, subscriptions: [], error: `partition ${leaderless.index} has no leader` };
  const mayDescribe = (other: string): boolean => allows('describe', 'topic', other);
  const view = {
    clock: node.options.ports.clock,
    image: () => node.image(),
    routing: node.routing,
    queues,
    mayDescribe,
  };
  const states = await subscriptionStates(view, topic, SUBSCRIPTIONS_MAX);
  return states.kind === 'ok'
    ? { ...facts, subscriptions: states.value.map(subscriptionJson), error: null }
    : { ...facts, subscriptions: [], error: states.message };
}

const list = endpoint({
  method: 'GET',
  path: '/queues',
  summary: 'List queues and topics with subscriptions, with their counts by state',
  requires: 'filtered',
  needs: 'nothing; it lists the queues with describe',
  query: input({ search: Search, ...Page }),
  returns: Queues,
  async handle(call) {
    const queues = await queuesOf(call);
    const search = call.query.search.toLowerCase();
    const all = [...call.node.image().topicsByName.values()]
      .filter((topic) => queueMode(topic) !== null && topic.name.toLowerCase().includes(search))
      .filter(({ name }) => call.allows('describe', 'topic', name))
      .sort((left, right) => (left.name < right.name ? -1 : 1));
    return {
      total: all.length,
      queues: await Promise.all(pageOf(all, call.query).map((topic) => describeQueue(call, queues, topic))),
    };
  },
});

const describe = endpoint({
  method: 'GET',
  path: '/queues/:topic',
  summary: 'Counts of a queue or of each subscription, and where the messages went',
  requires: onTopic('describe'),
  returns: Queue,
  async handle(call) {
    const queues = await queuesOf(call);
    requireQueue(call, queues);
    return describeQueue(call, queues, topicOf(call));
  },
});

const create = endpoint({
  method: 'POST',
  path: '/queues',
  summary: 'Create a queue, by default with one partition',
  requires: 'filtered',
  needs: 'create on the topic or the cluster',
  body: NewTopic,
  returns: CreatedTopic,
  handle: (call) =>
    createTopic(call, { partitions: 1, ...call.body, configs: { [QUEUE_MODE]: 'queue', ...call.body.configs } }),
});

const subscribe = endpoint({
  method: 'POST',
  path: '/queues/:topic/subscriptions',
  summary: "Create a group's subscription, or change its queue.* configs",
  requires: onTopic('read'),
  needs: 'read on the topic and the group; to change configs, alter-configs on the group',
  audited: true,
  body: Subscribe,
  returns: Done,
  async handle(call) {
    const { group, from = 'latest', configs = {} } = call.body;
    const changes = Object.fromEntries(
      Object.entries(configs).map(([key, text]) => [key, text === null ? null : configValue(key, text)]),
    );
    valueOf(await (await queuesOf(call)).subscribe({ topic: call.param('topic'), group }, from, changes));
    return { ok: true } as const;
  },
});

const unsubscribe = endpoint({
  method: 'DELETE',
  path: '/queues/:topic/subscriptions',
  summary: 'Delete a subscription with its unfinished messages and its configs',
  requires: onTopic('describe'),
  needs: 'describe on the topic, and delete on the group',
  audited: true,
  query: input({ group: Name }),
  returns: Done,
  async handle(call) {
    valueOf(await (await queuesOf(call)).unsubscribe({ topic: call.param('topic'), group: call.query.group }));
    return { ok: true } as const;
  },
});

const purge = endpoint({
  method: 'POST',
  path: '/queues/:topic/purge',
  summary: 'Discard the messages that no consumer holds',
  requires: onTopic('delete'),
  audited: true,
  query: input({ group: SubscriptionGroup }),
  returns: Type.Object({ purged: Count }),
  handle: async (call) => ({ purged: valueOf(await (await queuesOf(call)).purge(sourceOf(call))) }),
});

export const QUEUE_ENDPOINTS = [list, create, describe, subscribe, unsubscribe, purge];
