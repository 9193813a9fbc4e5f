/** What new `queue.*` configs do to the messages that a queue or subscription already holds. */
import { queueMode, subscriptionsOf } from '../../../../cluster/metadata/index.ts';
import type { SubscriptionState } from '../../../../operations/queue-state/index.ts';
import { subscriptionPolicy } from '../../../../queue/engine/index.ts';
import { historyOf, messagesIn, sourceLabel, statesOf } from './contents.ts';
import { counted } from './effects.ts';
import type { Effects } from './effects.ts';
import type { Configured } from './log-configs.ts';
import { relativesOfQueues, topicOfJob } from './relatives.ts';

type Policy = ReturnType<typeof subscriptionPolicy>;

interface Facts {
  readonly state: SubscriptionState;
  readonly after: Policy;
  readonly partitions: number;
}

interface Rule {
  readonly applies: (before: Policy, after: Policy) => boolean;
  readonly kind: 'deletes' | 'fails' | 'stops' | 'warning';
  /** The messages that it affects, or an upper bound. Nothing is reported for 0. */
  readonly count: (facts: Facts) => number;
  readonly text: (messages: string, after: Policy) => string;
  /** The states of the jobs that it can end at once, which fails their parents. */
  readonly ends?: readonly string[];
}

const QUEUED = ['ready', 'delayed'];
const FATES = { topic: 'dead-letters', bury: 'buries', drop: 'drops' };

const isLower = (before: number | null, after: number | null): boolean => (after ?? Infinity) < (before ?? Infinity);
const inStates =
  (...states: readonly string[]): Rule['count'] =>
  ({ state }) =>
    messagesIn(state, states);
const isStopped = ({ isPaused, limits, concurrencyPerKey }: Policy): boolean =>
  isPaused === true || [limits?.rate, limits?.concurrency, concurrencyPerKey].includes(0);

function overflowOf({ state, after: { lengthMax, bytesMax }, partitions }: Facts): number {
  const queued = messagesIn(state, QUEUED);
  // The limits are for each partition, and one partition may hold all messages.
  const byLength = queued - (lengthMax ?? Infinity);
  const byBytes = state.bytes > (bytesMax ?? Infinity) ? queued : 0;
  return Math.min(messagesIn(state, partitions === 1 ? ['ready'] : QUEUED), Math.max(0, byLength, byBytes));
}

const isTighter = (before: Policy, after: Policy): boolean =>
  isLower(before.lengthMax, after.lengthMax) ||
  isLower(before.bytesMax, after.bytesMax) ||
  (after.bytesMax !== null && before.countsValueBytes === true && after.countsValueBytes !== true);

const RULES: readonly Rule[] = [
  {
    applies: (before, after) => isLower(before.ttlMs, after.ttlMs),
    kind: 'fails',
    count: ({ state }) => messagesIn(state, QUEUED),
    text: (messages, { deadLetter }) =>
      `${FATES[deadLetter]} up to ${messages}, as soon as they are older than the new TTL`,
    ends: QUEUED,
  },
  {
    applies: (before, after) =>
      after.overflow === 'drop-head' && (before.overflow !== 'drop-head' || isTighter(before, after)),
    kind: 'fails',
    count: overflowOf,
    text: (messages, { deadLetter }) => `${FATES[deadLetter]} up to ${messages}, which exceed the limit`,
    ends: ['ready'],
  },
  {
    applies: (before, after) => after.overflow !== 'drop-head' && isTighter(before, after),
    kind: 'stops',
    count: overflowOf,
    text: (messages) => `refuses new messages until up to ${messages} have left`,
  },
  {
    applies: (before, after) =>
      (after.tagFilter !== null && after.tagFilter !== before.tagFilter) ||
      (after.sqlFilter !== null && after.sqlFilter !== before.sqlFilter),
    kind: 'deletes',
    count: inStates(...QUEUED),
    text: (messages) => `discards up to ${messages}, unless they match the new filter`,
    ends: QUEUED,
  },
  {
    applies: (before, after) => isLower(before.deliveryLimit, after.deliveryLimit),
    kind: 'warning',
    count: inStates('delayed', 'acquired'),
    text: (messages) => `leaves fewer attempts to up to ${messages} that are running or delayed`,
  },
  {
    applies: (before, after) => after.deadLetter === 'drop' && before.deadLetter !== 'drop',
    kind: 'warning',
    count: ({ state }) => messagesIn(state),
    text: (messages) => `drops any of the ${messages} that fails, instead of keeping it`,
  },
  {
    applies: (before, after) => after.forwardTopic !== null && after.forwardTopic !== before.forwardTopic,
    kind: 'stops',
    count: inStates(...QUEUED),
    text: (messages) => `moves ${messages} to the forwarding topic, instead of delivering them`,
    ends: QUEUED,
  },
  {
    applies: (before, after) => isStopped(after) && !isStopped(before),
    kind: 'stops',
    count: inStates(...QUEUED),
    text: (messages) => `stops the delivery of ${messages}`,
  },
];

export async function queueEffects(effects: Effects, before: Configured, after: Configured): Promise<void> {
  const { topic } = after;
  if (queueMode(topic) === null) return;
  const groups = queueMode(topic) === 'queue' ? [''] : [...subscriptionsOf(topic).byGroup.keys()];
  const changes = groups.flatMap((group) => {
    const [old, policy] = [
      subscriptionPolicy(before.image, before.topic, group),
      subscriptionPolicy(after.image, topic, group),
    ];
    const rules = RULES.filter(({ applies }) => applies(old, policy));
    const losesHistory = (policy.historyMs ?? 0) < (old.historyMs ?? 0);
    return rules.length === 0 && !losesHistory ? [] : { group, policy, rules, losesHistory };
  });
  if (changes.length === 0) return;
  await effects.part(`the messages of ${effects.label(topic.name)}`, topic.name, async () => {
    const [states, now] = [await statesOf(effects, topic), Math.floor(effects.call.node.options.ports.clock.wallNow())];
    const ended = new Set<string>();
    for (const { group, policy, rules, losesHistory } of changes) {
      const [state, label] = [states.find((each) => each.group === group), sourceLabel(effects, topic.name, group)];
      if (state === undefined) continue;
      for (const { kind, count: countOf, text, ends = [] } of rules) {
        const count = countOf({ state, after: policy, partitions: topic.partitions.length });
        if (count === 0) continue;
        effects.indirect(kind, topic.name, count, text(`${counted(count, 'message')} of ${label}`, policy));
        // Only a message that fails can be buried.
        if (kind !== 'fails' || policy.deadLetter !== 'bury') for (const each of ends) ended.add(each);
      }
      const lost = losesHistory
        ? await historyOf(effects, { topic: topic.name, group }, now - (policy.historyMs ?? 0))
        : null;
      if (lost?.count)
        effects.indirect('deletes', topic.name, lost.count, `deletes ${lost.text} from the history of ${label}`);
    }
    const includes = (id: string, state: string): boolean => topicOfJob(id) === topic.name && ended.has(state);
    if (ended.size > 0) await relativesOfQueues(effects, [topic], { includes, isUncertain: true });
  });
}
