/**
 * The subscriptions of a topic with `queue.mode=subscriptions`. The metadata says which exist and holds their
 * configs. Each partition's leader makes its own log agree (src/queue/engine/partition/subscription-registry.ts).
 */
import { present } from '../../../raft/index.ts';
import type { flotilla } from '../../generated/metadata.js';
import type { SubscriptionStart, Topic, TopicSubscription, TopicSubscriptions } from './image.ts';

export const SUBSCRIPTIONS_PER_TOPIC_MAX = 100;

/** Positions are stored on disk. */
export const SUBSCRIPTION_STARTS: readonly SubscriptionStart[] = ['earliest', 'latest', 'on-attach'];

export interface SubscriptionSet {
  readonly kind: 'subscription-set';
  readonly topicId: string;
  readonly group: string;
  /** Null removes it. */
  readonly subscription: TopicSubscription | null;
}

const NONE: TopicSubscriptions = { version: 0, byGroup: new Map() };
const NO_CONFIGS: ReadonlyMap<string, string> = new Map();

export function subscriptionsOf(topic: Pick<Topic, 'subscriptions'> | undefined): TopicSubscriptions {
  return topic?.subscriptions ?? NONE;
}

/** Only what was set for this pair of topic and group. */
export function subscriptionConfigs(topic: Pick<Topic, 'subscriptions'>, group: string): ReadonlyMap<string, string> {
  return topic.subscriptions?.byGroup.get(group)?.configs ?? NO_CONFIGS;
}

export function withSubscription(topic: Topic, { group, subscription }: SubscriptionSet): Topic {
  const before = subscriptionsOf(topic);
  const byGroup = new Map(before.byGroup);
  if (subscription === null) byGroup.delete(group);
  else byGroup.set(group, subscription);
  // A restored subscription keeps its generation.
  return { ...topic, subscriptions: { version: Math.max(before.version + 1, subscription?.generation ?? 0), byGroup } };
}

type SubscriptionMessage = flotilla.metadata.Subscription.$Properties;
type SubscriptionsMessage = flotilla.metadata.Subscriptions.$Properties;

export function writeSubscription(subscription: TopicSubscription): SubscriptionMessage {
  const { generation, partitions, start, configs } = subscription;
  return {
    generation,
    partitions,
    start: SUBSCRIPTION_STARTS.indexOf(start),
    configs: [...configs].map(([key, value]) => ({ key, value })),
  };
}

export function readSubscription({ generation, partitions, start, configs }: SubscriptionMessage): TopicSubscription {
  return {
    generation: generation ?? 0,
    partitions: partitions ?? 0,
    start: present(SUBSCRIPTION_STARTS[start ?? 0], `subscription start ${start}`),
    configs: new Map((configs ?? []).map(({ key, value }) => [key ?? '', value ?? ''])),
  };
}

export function writeSubscriptions({ subscriptions }: Topic): SubscriptionsMessage | null {
  if (subscriptions === undefined) return null;
  const entries = [...subscriptions.byGroup].map(([group, each]) => ({ group, subscription: writeSubscription(each) }));
  return { version: subscriptions.version, entries };
}

export function readSubscriptions(message: SubscriptionsMessage | null | undefined): Pick<Topic, 'subscriptions'> {
  if (!message) return {};
  const entries = (message.entries ?? []).map(
    ({ group, subscription }) => [group ?? '', readSubscription(present(subscription, 'a subscription'))] as const,
  );
  return { subscriptions: { version: message.version ?? 0, byGroup: new Map(entries) } };
}
