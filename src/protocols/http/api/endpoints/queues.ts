/** Endpoints that list, describe, create, delete and purge queues and subscriptions. */
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { inSlices, mapRows, sortRows } from '../../../../../storage/index.ts';
import { sharedReads } from '../../../../client/index.ts';
import type { SharedReads } from '../../../../client/index.ts';
import { QUEUE_MODE, queueMode, subscriptionsOf } from '../../../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../../../cluster/metadata/index.ts';
import { finishedCounts, PURGED_STATES } from '../../../../message/index.ts';
import { byQueueName, configValue, matchesQueue, queueAccounting, queueNames } from '../../../../operations/index.ts';
import type { QueueFilter } from '../../../../operations/index.ts';
import {
  deadLetterCounter,
  deadLetterSources,
  isDeadLetterQueue,
  subscriptionStates,
} from '../../../../operations/queue-state/index.ts';
import type { DeadLetterCounter, QueueView, SubscriptionState } from '../../../../operations/queue-state/index.ts';
import { CLUSTER_RESOURCE } from '../../../../security/index.ts';
import { liveLeader } from '../../health-facts.ts';
import { ApiError } from '../api-error.ts';
import { endpoint, pageOf } from '../endpoint.ts';
import type { ApiCall } from '../endpoint.ts';
import { subscriptionInstance, topicInstance } from '../instances.ts';
import { caveats, changeResult } from '../outcomes.ts';
import {
  forOperation,
  namesOf,
  operate,
  operationsOf,
  queuesOf,
  requireQueue,
  sourceOf,
  valueOf,
  viewOf,
} from '../queue-calls.ts';
import {
  Changed,
  Count,
  Done,
  Duration,
  input,
  Name,
  NewTopic,
  oneOf,
  Page,
  Queue,
  Queues,
  QueueTotals,
  Search,
  Subscribe,
  SubscriptionGroup,
} from '../schemas/index.ts';
import type { Subscription } from '../schemas/index.ts';
import { milliseconds } from './messages.ts';
import {
  ineffectivePolicy,
  POLICY_SCOPE,
  subscriptionCaveats,
  SUBSCRIPTIONS_MAX,
  totalCaveat,
  unlistedSubscriptions,
} from './queue-caveats.ts';
import { flowJson } from './queue-flow.ts';
import { CreatedTopic, createTopic, topicOf } from './topics.ts';

const SOURCES_MAX = 100;
/** Sorting by a count asks the leaders of every queue that matches. */
const SORTED_MAX = 5000;
const SORT_BATCH = 500;
const COUNT_ORDERS = [
  'ready',
  'acquired',
  'delayed',
  'buried',
  'waiting',
  'deadLetters',
  'oldest',
  'consumers',
] as const;

async function subscriptionJson(
  image: MetadataImage,
  topic: Topic,
  state: SubscriptionState,
  countIn: DeadLetterCounter,
): Promise<Static<typeof Subscription>> {
  const { group, bytes, consumers, oldestTime, events, finished, deadLetterQueues } = state;
  const { ready = 0, delayed = 0, acquired = 0, buried = 0, waiting = 0, forwarding = 0 } = state.states;
  const accounting = queueAccounting(state);
  const deadLettersHidden = state.hasHiddenTarget && accounting.deadLettered > 0;
  const counts = {
    group: group === '' ? null : group,
    instance: subscriptionInstance(topic, group),
    ...{ ready, delayed, acquired, buried, waiting, forwarding, bytes, consumers, oldestTime, events, finished },
    ...finishedCounts(state),
    accounting,
    ...flowJson(image, topic, group),
    deadLetters: deadLettersHidden && deadLetterQueues.length === 0 ? null : await countIn(deadLetterQueues),
    deadLettersHidden,
    deadLetterQueue: deadLetterQueues[0] ?? null,
    deadLetterQueues: [...deadLetterQueues],
    configs: Object.fromEntries(state.configs),
  };
  return { ...counts, caveats: subscriptionCaveats(counts, state) };
}

/** A queue whose leaders do not respond in time gets an error instead of counts. */
async function describeQueue(
  call: ApiCall,
  view: QueueView,
  topic: Topic,
  countIn: DeadLetterCounter = deadLetterCounter(view),
): Promise<Static<typeof Queue>> {
  const { name, partitions, configs } = topic;
  const unlisted = unlistedSubscriptions(call, topic);
  const facts = {
    unlisted,
    notes: unlisted === null ? [] : [unlisted.reason],
    ...namesOf(call, name),
    instance: topicInstance(topic),
    mode: queueMode(topic) ?? 'queue',
    partitions: partitions.length,
    traced: configs.get('queue.trace') === 'true',
    isDeadLetterQueue: isDeadLetterQueue(view, name),
    deadLetterSources: deadLetterSources(view, name)
      .filter(view.mayDescribe)
      .slice(0, SOURCES_MAX)
      .map((source) => namesOf(call, source)),
  };
  const leaderless = partitions.find((each) => liveLeader(view.image(), each) === null);
  if (leaderless !== undefined)
    return { ...facts, subscriptions: [], error: `partition ${leaderless.index} has no leader` };
  const states = await subscriptionStates(view, topic, SUBSCRIPTIONS_MAX);
  return states.kind === 'ok'
    ? {
        ...facts,
        subscriptions: await Promise.all(
          states.value.map((each) => subscriptionJson(view.image(), topic, each, countIn)),
        ),
        error: null,
      }
    : { ...facts, subscriptions: [], error: states.message };
}

/** A dead-letter queue that passes none on counts those that it holds. */
function holdsLetters(queue: Static<typeof Queue>, counts: Static<typeof Subscription>): boolean {
  return queue.isDeadLetterQueue && counts.deadLetterQueues.length === 0;
}

/** That of its highest subscription. */
function weightOf(queue: Static<typeof Queue>, order: (typeof COUNT_ORDERS)[number]): number {
  const weights = queue.subscriptions.map((each) => {
    if (order === 'oldest') return each.oldestTime === null ? 0 : Number.MAX_SAFE_INTEGER - each.oldestTime;
    return order === 'deadLetters' && holdsLetters(queue, each) ? each.accounting.pending : (each[order] ?? 0);
  });
  return Math.max(0, ...weights);
}

const FILTER = {
  search: { ...Search, description: 'Only those whose own or stored name contains this text.' },
  name: Type.Optional({ ...Name, description: 'Only those with exactly this displayName.' }),
  vhost: Type.Optional({ ...Name, description: 'Default: all virtual hosts.' }),
};

/** Those that the caller may describe, by name. */
async function matchingQueues(call: ApiCall<QueueFilter>): Promise<readonly Topic[]> {
  const [{ topicsByName, routing }, { vhost }] = [call.node.image(), call.query];
  if (vhost !== undefined && !routing.vhosts.has(vhost) && call.allows('describe', 'cluster', CLUSTER_RESOURCE))
    throw new ApiError(404, `vhost ${vhost} not found`);
  const matching = mapRows(topicsByName.values(), (topic) => {
    if (queueMode(topic) === null || !call.allows('describe', 'topic', topic.name)) return undefined;
    const names = queueNames(topic.name, routing);
    return matchesQueue(topic.name, names, call.query) ? { topic, ...names } : undefined;
  });
  const { budget } = call.view;
  return (await inSlices(budget, sortRows(await inSlices(budget, matching), byQueueName))).map(({ topic }) => topic);
}

async function describeAll(call: ApiCall, topics: readonly Topic[]): Promise<Static<typeof Queue>[]> {
  if (topics.length > SORTED_MAX)
    throw new ApiError(
      400,
      `${topics.length} queues match, and at most ${SORTED_MAX} can be sorted or summed; narrow the search`,
    );
  const view = viewOf(call);
  const countIn = deadLetterCounter(view);
  // Most of the work is in promise jobs, so each queue waits for the scheduler instead of asking it.
  const inTurn = (topic: Topic) => call.view.budget.nextSlice().then(() => describeQueue(call, view, topic, countIn));
  const queues: Static<typeof Queue>[] = [];
  for (let at = 0; at < topics.length; at += SORT_BATCH)
    queues.push(...(await Promise.all(topics.slice(at, at + SORT_BATCH).map(inTurn))));
  return queues;
}

const list = endpoint({
  method: 'GET',
  path: '/queues',
  summary: 'List queues and topics with subscriptions, with their counts by state',
  requires: 'filtered',
  needs: 'nothing; it lists the queues with describe',
  query: input({
    ...FILTER,
    sort: oneOf(['name', ...COUNT_ORDERS], {
      default: 'name',
      description: `Counts descend, and sort at most ${SORTED_MAX} queues.`,
    }),
    ...Page,
  }),
  returns: Queues,
  async handle(call) {
    await queuesOf(call);
    const [all, { sort }] = [await matchingQueues(call), call.query];
    if (sort === 'name') return { total: all.length, queues: await describeAll(call, pageOf(all, call.query)) };
    const queues = await describeAll(call, all);
    const sorting = sortRows(queues, (left, right) => weightOf(right, sort) - weightOf(left, sort));
    return { total: all.length, queues: pageOf(await inSlices(call.view.budget, sorting), call.query) };
  },
});

const TOTALS = new WeakMap<ApiCall['node'], SharedReads<readonly Static<typeof Queue>[]>>();

const totals = endpoint({
  method: 'GET',
  path: '/queue-totals',
  summary: `Counts by state, summed over at most ${SORTED_MAX} queues`,
  requires: 'filtered',
  needs: 'nothing; it counts the queues with describe',
  query: input(FILTER),
  returns: QueueTotals,
  async handle(call) {
    await queuesOf(call);
    const { node, caller, query } = call;
    const shared = TOTALS.getOrInsertComputed(node, () => sharedReads(node.options.ports.clock));
    const queues = await shared(JSON.stringify([caller.principal, caller.host, query]), async () =>
      describeAll(call, await matchingQueues(call)),
    );
    const total = (state: 'ready' | 'acquired' | 'delayed' | 'buried' | 'waiting' | 'deadLetters') => {
      const countOf = (queue: Static<typeof Queue>, each: Static<typeof Subscription>): number => {
        if (state === 'deadLetters') return holdsLetters(queue, each) ? each.accounting.pending : 0;
        return holdsLetters(queue, each) ? 0 : each[state];
      };
      const sums = queues.map((queue) => queue.subscriptions.reduce((sum, each) => sum + countOf(queue, each), 0));
      return {
        messages: sums.reduce((sum, each) => sum + each, 0),
        queues: sums.filter((each) => each > 0).length,
        caveats: caveats({ messages: totalCaveat(queues, state) }),
      };
    };
    return {
      ready: total('ready'),
      acquired: total('acquired'),
      delayed: total('delayed'),
      buried: total('buried'),
      waiting: total('waiting'),
      deadLetters: total('deadLetters'),
      deadLettersHidden: queues.filter(({ subscriptions }) => subscriptions.some((each) => each.deadLettersHidden))
        .length,
      uncounted: queues.filter(({ error }) => error !== null).length,
    };
  },
});

const describe = endpoint({
  method: 'GET',
  path: '/queues/:topic',
  summary: 'Counts of a queue or of each subscription, and where the messages went',
  requires: forOperation('counts'),
  returns: Queue,
  async handle(call) {
    const queues = await queuesOf(call);
    requireQueue(call, queues);
    const topic = topicOf(call);
    const queue = await describeQueue(call, viewOf(call), topic);
    const policy = call.allows('describe', 'cluster', CLUSTER_RESOURCE)
      ? ineffectivePolicy(call.node.image(), topic)
      : null;
    if (policy !== null)
      queue.notes.push(`policy ${policy} does not apply: ${POLICY_SCOPE}; set this queue's configs instead`);
    if (queue.subscriptions.some(({ caveats }) => caveats.accounting !== undefined))
      queue.notes.push('an accepted loss removed messages of this queue, so its totals may be too low');
    return queue;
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
  requires: forOperation('subscribe'),
  needs: 'read on the topic and the group; to change configs, alter-configs on the group',
  body: Subscribe,
  returns: Changed,
  async handle(call) {
    const { group, from = 'latest', configs = {} } = call.body;
    const changes = Object.fromEntries(
      Object.entries(configs).map(([key, text]) => [key, text === null ? null : configValue(key, text)]),
    );
    const topic = call.node.image().topicsByName.get(call.param('topic'));
    const existed = topic !== undefined && subscriptionsOf(topic).byGroup.has(group);
    const outcome = valueOf(
      await (
        await operationsOf(call)
      ).run('subscribe', { topic: call.param('topic'), group }, { start: from, configs: changes }),
    );
    const isLate = existed && from === 'earliest';
    const result = changeResult(
      outcome !== 'unchanged',
      `group ${group} is already subscribed${Object.keys(changes).length === 0 ? '' : ' with these configs'}`,
      isLate ? 'an existing subscription keeps its position; unsubscribe first to get the stored messages again' : null,
    );
    return existed && outcome === 'configured'
      ? { ...result, note: `changed the existing subscription of ${group}` }
      : result;
  },
});

const unsubscribe = endpoint({
  method: 'DELETE',
  path: '/queues/:topic/subscriptions',
  summary: 'Delete a subscription with its unfinished messages and its configs',
  requires: forOperation('unsubscribe'),
  needs: 'describe on the topic, and delete on the group',
  query: input({ group: Name }),
  returns: Done,
  async handle(call) {
    await operate(call, 'unsubscribe');
    return { ok: true } as const;
  },
});

const purge = endpoint({
  method: 'POST',
  path: '/queues/:topic/purge',
  summary: 'Discard the messages that no consumer holds, or the jobs of one state or age',
  requires: forOperation('purge'),
  needs: 'delete on the topic of a queue; for a subscription, read on the topic and delete on the group',
  query: input({
    group: SubscriptionGroup,
    state: Type.Optional(oneOf(PURGED_STATES, { description: 'Default: ready, delayed, buried and waiting.' })),
    olderThan: Type.Optional({
      ...Duration,
      description: 'Only jobs that were sent, or else finished, longer ago than this.',
    }),
    cursor: Type.Optional(
      Type.String({ description: 'Purges in steps: send `start`, and then each returned cursor until it is null.' }),
    ),
  }),
  returns: Type.Object({
    purged: Count,
    total: Type.Optional(Count),
    cursor: Type.Optional(Type.Union([Type.String(), Type.Null()])),
  }),
  async handle(call) {
    const { cursor, state, olderThan } = call.query;
    if (state !== undefined || olderThan !== undefined) {
      const [operations, source] = [await operationsOf(call), sourceOf(call)];
      const options = {
        state,
        olderThanMs: olderThan === undefined ? undefined : milliseconds('olderThan', olderThan),
      };
      const send = async (from?: string) =>
        valueOf(await operations.run('purgeByState', source, { ...options, cursor: from }));
      let step = await send(cursor === 'start' ? undefined : cursor);
      if (cursor !== undefined) return { purged: step.count, total: step.total, cursor: step.cursor };
      while (step.cursor !== null) step = await send(step.cursor);
      return { purged: step.count };
    }
    if (cursor === undefined) return { purged: await operate(call, 'purge') };
    const { count, ...rest } = await operate(call, 'purgeStep', { cursor: cursor === 'start' ? undefined : cursor });
    return { purged: count, ...rest };
  },
});

export const QUEUE_ENDPOINTS = [list, totals, create, describe, subscribe, unsubscribe, purge];
