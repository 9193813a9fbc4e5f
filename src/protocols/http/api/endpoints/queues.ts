/** Endpoints that list, describe, create, delete and purge queues and subscriptions. */
import { Type } from '@sinclair/typebox';
import type { Static } from '@sinclair/typebox';
import { millis } from '../../../../../raft/index.ts';
import { QUEUE_MODE, queueMode, subscriptionConfigs } from '../../../../cluster/metadata/index.ts';
import type { Topic } from '../../../../cluster/metadata/index.ts';
import { configValue, queueAccounting } from '../../../../operations/index.ts';
import { QUEUE_GROUP, subscriptionPolicy } from '../../../../queue/index.ts';
import type { Counts, Queues as QueueService } from '../../../../queue/service/index.ts';
import { onTopic } from '../../route.ts';
import { ApiError } from '../api-error.ts';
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

const COUNTS_TIMEOUT = millis(2000);
const SUBSCRIPTIONS_MAX = 100;

function deadLetterQueue({ node, allows }: ApiCall, topic: Topic, group: string | null): string | null {
  const image = node.image();
  const name = subscriptionPolicy(image, topic, group ?? QUEUE_GROUP).deadLetterTopic;
  return image.topicsByName.has(name) && allows('describe', 'topic', name) ? name : null;
}

/** Zeros are left out. */
function sumByName(parts: readonly (Readonly<Record<string, number>> | undefined)[]): Record<string, number> {
  const sums: Record<string, number> = {};
  for (const [name, count] of parts.flatMap((each) => Object.entries(each ?? {})))
    if (count > 0) sums[name] = (sums[name] ?? 0) + count;
  return sums;
}

function total(
  partitions: readonly Counts[],
): Omit<Static<typeof Subscription>, 'group' | 'deadLetterQueue' | 'configs'> {
  const sum = (field: 'counts' | 'events' | 'finished' | 'forwarded'): Record<string, number> =>
    sumByName(partitions.map((each) => each[field]));
  const totals = {
    states: sum('counts'),
    events: sum('events'),
    finished: sum('finished'),
    forwarded: sum('forwarded'),
  };
  const { ready = 0, delayed = 0, acquired = 0, buried = 0, forwarding = 0 } = totals.states;
  const times = partitions.flatMap(({ oldest }) => oldest?.appendedAt ?? []);
  return {
    ready,
    delayed,
    acquired,
    buried,
    forwarding,
    bytes: partitions.reduce((all, { bytes }) => all + bytes, 0),
    consumers: Math.max(0, ...partitions.map(({ consumers }) => consumers)),
    oldestTime: times.length === 0 ? null : Math.min(...times),
    finished: totals.finished,
    accounting: queueAccounting(totals),
  };
}

async function subscriptionsOf(
  call: ApiCall,
  queues: QueueService,
  topic: Topic,
): Promise<Static<typeof Subscription>[]> {
  const leaderless = topic.partitions.find((each) => liveLeader(call.node.image(), each) === null);
  if (leaderless !== undefined) throw new ApiError(503, `partition ${leaderless.index} has no leader`);
  const groups = queueMode(topic) === 'queue' ? [null] : valueOf(await queues.groups(topic.name));
  const rows = groups.slice(0, SUBSCRIPTIONS_MAX).map(async (group) => ({
    group,
    ...total(valueOf(await queues.counts({ topic: topic.name, ...(group !== null && { group }) }))),
    deadLetterQueue: deadLetterQueue(call, topic, group),
    configs: Object.fromEntries(subscriptionConfigs(topic, group ?? QUEUE_GROUP)),
  }));
  return Promise.all(rows);
}

/** A queue whose leaders do not respond in time gets an error instead of counts. */
function describeQueue(call: ApiCall, queues: QueueService, topic: Topic): Promise<Static<typeof Queue>> {
  const { name, partitions, configs } = topic;
  const facts = {
    topic: name,
    mode: queueMode(topic) ?? 'queue',
    partitions: partitions.length,
    traced: configs.get('queue.trace') === 'true',
  };
  return new Promise((resolve, reject) => {
    const fail = (error: string): void => resolve({ ...facts, subscriptions: [], error });
    const timer = call.node.options.ports.clock.setTimer(COUNTS_TIMEOUT, () => fail('a leader did not respond'));
    subscriptionsOf(call, queues, topic)
      .finally(() => timer.cancel())
      .then(
        (subscriptions) => resolve({ ...facts, subscriptions, error: null }),
        (error: unknown) => (error instanceof ApiError ? fail(error.message) : reject(error)),
      );
  });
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
