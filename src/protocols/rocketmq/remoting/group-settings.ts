/**
 * The settings of a consumer group (`mqadmin updateSubGroup`). Those that govern leased messages become group configs, which are
 * the defaults of the group's subscriptions.
 *
 * Admin tools send every field, set or not. A field with RocketMQ's default therefore never replaces a config, which an operator
 * may have set.
 */
import { DELAY_LEVELS_MS } from '../../../message/index.ts';
import { OK } from '../../../queue/service/index.ts';
import type { Result } from '../../../queue/service/index.ts';
import { durationsOf } from '../../../cluster/metadata/index.ts';
import { reportIgnored } from '../ignored.ts';
import { deadLetterTopicOf, topicOf } from '../names.ts';
import type { NodeServices } from '../../index.ts';
import type { Client } from './client.ts';
import { isObject } from './json.ts';
import type { JsonObject } from './json.ts';

/** RocketMQ's retries start at the third entry of a customized policy. */
const SKIPPED_STEPS = 2;
/** RocketMQ's exponent stops growing here. */
const EXPONENT_MAX = 32;
const ROCKETMQ_GROUP = 'rocketmq.group';
const DEAD_LETTER_TOPIC = 'queue.dead.letter.topic';
const RETRIES_MAX = 2 ** 31 - 1;
const NO_EFFECT = 'it has no effect';

interface Mapped {
  readonly key: string;
  readonly fallback: string;
  /** Null if the value is invalid. */
  readonly convert: (value: unknown) => string | null;
  readonly expected: string;
  /** The inverse of `convert`. Null if RocketMQ has no such value. */
  readonly show: (config: string) => unknown;
}

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0;
const scheduleText = (steps: readonly number[]): string => steps.map((step) => `${step}ms`).join(',');

function retrySteps({ type, exponentialRetryPolicy, customizedRetryPolicy }: JsonObject): unknown {
  if (type === 'EXPONENTIAL' && isObject(exponentialRetryPolicy)) {
    const { initial = 5000, max = 7_200_000, multiplier = 2 } = exponentialRetryPolicy;
    if (!isCount(initial) || !isCount(max) || !isCount(multiplier)) return null;
    const steps = Array.from({ length: EXPONENT_MAX + 1 }, (_, retry) => Math.min(max, initial * multiplier ** retry));
    return [...new Set(steps)];
  }
  if (type !== undefined && type !== 'CUSTOMIZED' && type !== 'EXPONENTIAL') return null;
  const isCustom = type !== 'EXPONENTIAL' && isObject(customizedRetryPolicy);
  const next = (isCustom ? customizedRetryPolicy['next'] : null) ?? DELAY_LEVELS_MS;
  return Array.isArray(next) ? next.slice(Math.min(SKIPPED_STEPS, next.length - 1)) : null;
}

const MAPPED: ReadonlyMap<string, Mapped> = new Map<string, Mapped>([
  [
    'consumeMessageOrderly',
    {
      key: 'queue.order',
      fallback: 'none',
      convert: (value) => (typeof value === 'boolean' ? (value ? 'key' : 'none') : null),
      expected: 'true or false',
      show: (order) => order !== 'none',
    },
  ],
  [
    'retryMaxTimes',
    {
      key: 'queue.delivery.limit',
      fallback: '17',
      convert: (value) => (isCount(value) ? String(value >= RETRIES_MAX ? -1 : value + 1) : null),
      expected: 'a number of at least 0',
      show: (limit) => (Number(limit) < 0 ? RETRIES_MAX : Math.min(Math.max(0, Number(limit) - 1), RETRIES_MAX)),
    },
  ],
  [
    'groupRetryPolicy',
    {
      key: 'queue.retry.schedule',
      fallback: scheduleText(DELAY_LEVELS_MS.slice(SKIPPED_STEPS)),
      convert: (value) => {
        const steps = isObject(value) ? retrySteps(value) : null;
        const text = Array.isArray(steps) && steps.length > 0 && steps.every(isCount) ? scheduleText(steps) : null;
        return text !== null && durationsOf(text) !== null ? text : null;
      },
      expected: 'a policy of 1 to 100 delays of up to 365 days',
      show: (schedule) => {
        const steps = durationsOf(schedule);
        const next = steps && [...DELAY_LEVELS_MS.slice(0, SKIPPED_STEPS), ...(steps.length > 0 ? steps : [0])];
        return next && { type: 'CUSTOMIZED', customizedRetryPolicy: { next } };
      },
    },
  ],
]);

/** The value that describes Flotilla, as JSON, and what happens instead with any other. */
const FIXED: ReadonlyMap<string, readonly [value: string, effect: string]> = new Map([
  ['consumeEnable', ['true', NO_EFFECT]],
  ['consumeBroadcastEnable', ['true', 'the group can still consume by broadcast']],
  ['notifyConsumerIdsChangedEnable', ['true', 'members are told when others join or leave']],
  ['retryQueueNums', ['1', 'retries use one queue']],
  ['brokerId', ['0', "consumers read from a partition's leader"]],
  ['whichBrokerWhenConsumeSlowly', ['1', "consumers read from a partition's leader"]],
  ['groupSysFlag', ['0', NO_EFFECT]],
  ['consumeTimeoutMinute', ['15', 'a gRPC push consumer keeps a message for up to 3 hours']],
  ['subscriptionDataSet', ['[]', 'consumers send their own filters']],
  ['attributes', ['{}', NO_EFFECT]],
]);

/** RocketMQ does not act on `consumeFromMinEnable` either. */
const WITHOUT_MEANING: readonly string[] = ['groupName', 'consumeFromMinEnable'];

interface Plan {
  readonly changes: { readonly field: string; readonly key: string; readonly value: string }[];
  readonly ignored: (readonly [field: string, effect: string])[];
}

function planOf(settings: JsonObject, configs: ReadonlyMap<string, string> | undefined): Plan {
  const plan: Plan = { changes: [], ignored: [] };
  for (const [field, given] of Object.entries(settings)) {
    if (given === null || WITHOUT_MEANING.includes(field)) continue;
    const mapped = MAPPED.get(field);
    if (mapped === undefined) {
      const [value, effect = NO_EFFECT] = FIXED.get(field) ?? [];
      const text =
        isObject(given) || Array.isArray(given)
          ? Object.keys(given).length === 0
            ? value
            : null
          : JSON.stringify(given);
      if (value === undefined || text !== value) plan.ignored.push([field, effect]);
      continue;
    }
    const { key, fallback, convert, expected } = mapped;
    const value = convert(given);
    if (value === null) plan.ignored.push([field, `it is not ${expected}`]);
    else if (value === (configs?.get(key) ?? fallback)) continue;
    else if (value === fallback) plan.ignored.push([field, `the group's config ${key} stays until it is deleted`]);
    else plan.changes.push({ field, key, value });
  }
  return plan;
}

/** The group's configs that RocketMQ's requests set. */
export function ownConfigKeys(group: string, configs: ReadonlyMap<string, string> | undefined): readonly string[] {
  const keys = [...MAPPED.values()].map(({ key }) => key).filter((key) => configs?.has(key));
  if (configs?.get(ROCKETMQ_GROUP)?.toLowerCase() === 'true') keys.push(ROCKETMQ_GROUP);
  return configs?.get(DEAD_LETTER_TOPIC) === topicOf(deadLetterTopicOf(group)) ? [...keys, DEAD_LETTER_TOPIC] : keys;
}

/** What applies to the group. A config that RocketMQ's fields cannot express is shown as an attribute. */
export function settingsOf(groupName: string, configs: ReadonlyMap<string, string> | undefined): JsonObject {
  const settings: Record<string, unknown> = { groupName, consumeFromMinEnable: true };
  const attributes: Record<string, string> = {};
  for (const [field, [value]] of FIXED) if (value !== '[]') settings[field] = JSON.parse(value);
  for (const [field, { key, fallback, show }] of MAPPED) {
    const config = configs?.get(key) ?? fallback;
    const shown = show(config);
    if (shown === null) attributes[key] = config;
    else settings[field] = shown;
  }
  return { ...settings, attributes };
}

export async function applyGroupSettings(
  node: NodeServices,
  client: Client,
  group: string,
  settings: JsonObject,
): Promise<Result> {
  const { groupConfigs } = node.image();
  const { changes, ignored } = planOf(settings, groupConfigs.get(group));
  // A group with only default settings would leave no trace for `getConsumerConfig`.
  const isUnknown = changes.length + ownConfigKeys(group, groupConfigs.get(group)).length === 0;
  if (isUnknown && client.topics.allowsGroup('alter-configs', group))
    changes.push({ field: 'groupName', key: ROCKETMQ_GROUP, value: 'true' });
  const isAllowed = changes.length === 0 || !client.access.denies('alter-configs', 'group', group);
  if (!isAllowed)
    for (const { field } of changes) ignored.push([field, 'it needs the alter-configs permission on the group']);
  for (const [field, effect] of ignored) reportIgnored(node, field, `group ${group}`, effect);
  return isAllowed && changes.length > 0 ? client.topics.configureGroup(group, changes) : OK;
}
