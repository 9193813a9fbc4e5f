/**
 * Who may configure forwarding. The broker forwards with its own authority, so whoever names a target must be allowed to do the
 * same by hand: write to the target, create it if the broker would, and read the source.
 */
import {
  CONCURRENCY_PER_KEY,
  defaultDeadLetterTopic,
  invalidTopicName,
  listOf,
  QUEUE_MODE,
  RESTRICTED_TARGETS,
  subscriptionConfigs,
  subscriptionsOf,
} from '../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../cluster/metadata/index.ts';
import type { RequestAccess } from './request-access.ts';

export interface ConfigChange {
  readonly type: 'topic' | 'group';
  readonly name: string;
  /** The configs that are set once the change is applied. */
  readonly configs: ReadonlyMap<string, string>;
}

const FORWARD_TOPIC = 'queue.forward.topic';
const DEAD_LETTER_TOPIC = 'queue.dead.letter.topic';
/** These decide whether, when and where the broker moves a subscription's messages. */
const MOVING_KEYS = [DEAD_LETTER_TOPIC, 'queue.dead.letter', 'queue.ttl.ms', 'queue.delivery.limit'];
/** These hold messages back, so that they expire or overflow. */
const HOLDING_KEYS = [
  'queue.paused',
  'queue.rate.limit',
  'queue.rate.period.ms',
  'queue.concurrency',
  CONCURRENCY_PER_KEY,
];
const LIMIT_KEYS = ['queue.max.length', 'queue.max.bytes', 'queue.overflow'];

function usesDefaultDeadLetterTopic(configs: ReadonlyMap<string, string>): boolean {
  const [mode, action = 'topic', target = ''] = [QUEUE_MODE, 'queue.dead.letter', DEAD_LETTER_TOPIC].map((key) =>
    configs.get(key)?.trim(),
  );
  return mode === 'queue' && action === 'topic' && target === '';
}

function deniedTarget(access: RequestAccess, image: MetadataImage, key: string, target: string): string | null {
  if (access.denies('write', 'topic', target)) return `${key} needs the write permission on topic ${target}`;
  return key === DEAD_LETTER_TOPIC && !image.topicsByName.has(target) && access.deniesQueueCreation(target)
    ? `${key} needs the create permission on topic ${target}, which does not exist`
    : null;
}

/** A group's configs reach every topic that it subscribes to, now or later. The reason names none: the caller may not know of it. */
function deniedGroupDefaults(
  access: RequestAccess,
  image: MetadataImage,
  group: string,
  configs: ReadonlyMap<string, string>,
): string | null {
  const key = [...MOVING_KEYS, ...HOLDING_KEYS].find(
    (each) => configs.get(each) !== image.groupConfigs.get(group)?.get(each),
  );
  if (key === undefined) return null;
  if (key === DEAD_LETTER_TOPIC && configs.get(key)?.trim() && !access.allowsAll('read', 'topic'))
    return `${key} of a group needs the read permission on all topics; set it for one subscription instead`;
  for (const topic of image.topicsById.values())
    if (subscriptionsOf(topic).byGroup.has(group) && access.denies('read', 'topic', topic.name))
      return `${key} needs the read permission on every topic that group ${group} subscribes to`;
  return null;
}

/**
 * The configs to store for a caller who may read the topic and the group, or why it may not change them. A caller without the
 * permission to alter configs may still ask for the values that are in effect.
 */
export function permittedSubscriptionConfigs(
  access: RequestAccess,
  image: MetadataImage,
  topic: Topic,
  group: string,
  configs: Readonly<Record<string, string | null>>,
): Readonly<Record<string, string | null>> | string {
  const own = subscriptionConfigs(topic, group);
  const changed = Object.entries(configs).filter(([key, value]) =>
    value === null ? own.has(key) : value !== (own.get(key) ?? image.groupConfigs.get(group)?.get(key)),
  );
  const [first] = changed;
  if (first === undefined) return access.allows('alter-configs', 'group', group) ? configs : {};
  if (access.denies('alter-configs', 'group', group))
    return `${first[0]} needs the alter-configs permission on group ${group}`;
  const target = changed.find(([key]) => key === DEAD_LETTER_TOPIC)?.[1] ?? '';
  return (target === '' ? null : deniedTarget(access, image, DEAD_LETTER_TOPIC, target)) ?? configs;
}

/** A TTL or a limit moves messages too: to a dead-letter topic that the caller may be able to read, or to an exchange. */
function deniedTrigger(access: RequestAccess, image: MetadataImage, { name, configs }: ConfigChange): string | null {
  const before = image.topicsByName.get(name)?.configs;
  const key =
    before && [...MOVING_KEYS, ...HOLDING_KEYS, ...LIMIT_KEYS].find((each) => configs.get(each) !== before.get(each));
  if (!key || !before.has(QUEUE_MODE) || (configs.get('queue.dead.letter')?.trim() ?? 'topic') !== 'topic') return null;
  const groups = ['', ...subscriptionsOf(image.topicsByName.get(name)).byGroup.keys()];
  const targets = groups.map((group) => configs.get(DEAD_LETTER_TOPIC)?.trim() || defaultDeadLetterTopic(name, group));
  const mayReach = image.routing.queues.has(name) || targets.some((target) => access.allows('read', 'topic', target));
  return mayReach && access.denies('read', 'topic', name) ? `${key} needs the read permission on topic ${name}` : null;
}

/**
 * Why the caller may not make this change; null if it may. Targets that the change leaves alone are not checked. A target that an
 * adapter gives every new queue is not the caller's choice, so a client that only sends may create the queue.
 */
export function deniedForwarding(
  access: RequestAccess,
  image: MetadataImage,
  change: ConfigChange,
  chosenBy: 'caller' | 'adapter' = 'caller',
): string | null {
  const { type, name, configs } = change;
  const before =
    type === 'topic'
      ? image.topicsByName.get(name)?.configs
      : (image.groupConfigs.get(name) ?? new Map<string, string>());
  for (const key of [FORWARD_TOPIC, DEAD_LETTER_TOPIC]) {
    const target = configs.get(key)?.trim() ?? '';
    if (target === '' || target === before?.get(key)) continue;
    const denial = deniedTarget(access, image, key, target);
    if (denial !== null) return denial;
    if (chosenBy === 'caller' && access.denies('read', type, name))
      return `${key} needs the read permission on ${type} ${name}`;
  }
  if (type === 'group') return deniedGroupDefaults(access, image, name, configs);
  // The default dead-letter topic belongs to its queue, unless somebody else has created it first.
  const fallback = defaultDeadLetterTopic(name, '');
  const mode = before?.get(QUEUE_MODE) ?? configs.get(QUEUE_MODE) ?? '';
  const adopts =
    usesDefaultDeadLetterTopic(new Map([...configs, [QUEUE_MODE, mode]])) &&
    !usesDefaultDeadLetterTopic(before ?? new Map());
  return adopts && image.topicsByName.has(fallback) && access.denies('write', 'topic', fallback)
    ? `dead letters go to the existing topic ${fallback}, which needs the write permission`
    : deniedTrigger(access, image, change);
}

/**
 * The config to add to a new queue if only a RabbitMQ permission allows one of its targets.
 * @param routed where the default exchange sends its dead letters; `*` if that depends on each message
 */
export function restrictTargets(
  access: RequestAccess | null,
  { name, configs }: Omit<ConfigChange, 'type'>,
  routed = '',
): Readonly<Record<string, string>> {
  if (access === null) return {};
  const direct = access.withoutVhostGrants();
  const named = [routed, ...[FORWARD_TOPIC, DEAD_LETTER_TOPIC].map((key) => configs.get(key)?.trim() ?? '')];
  const isImplied =
    usesDefaultDeadLetterTopic(configs) && !access.allows('create', 'cluster') && access.allowsByVhost('create', name);
  const targets = [...named, isImplied ? defaultDeadLetterTopic(name, '') : ''].filter(
    (target) => target === '*' || (invalidTopicName(target) === null && !direct.allows('write', 'topic', target)),
  );
  const all = new Set([...listOf(configs.get(RESTRICTED_TARGETS) ?? ''), ...targets]);
  return targets.length === 0 ? {} : { [RESTRICTED_TARGETS]: [...all].join(',') };
}
