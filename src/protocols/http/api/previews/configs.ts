/** Works out the configs that a change would put in force, for each topic that it reaches, and previews the difference. */
import type { NodeId } from '../../../../../raft/index.ts';
import { alteredConfigs, remergedConfigs, subscriptionsOf } from '../../../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../../../cluster/metadata/index.ts';
import {
  applyRouting,
  invalidChange,
  queueConfigs,
  queueSettings,
} from '../../../../cluster/metadata/routing/index.ts';
import type { RoutingChange } from '../../../../cluster/metadata/routing/index.ts';
import { configValue } from '../../../../operations/index.ts';
import { ApiError } from '../api-error.ts';
import { MERGED_MAX } from '../merging-client.ts';
import type { Effects } from './effects.ts';
import { logEffects } from './log-configs.ts';
import type { Configured } from './log-configs.ts';
import { queueEffects } from './queue-configs.ts';
import { shareEffects } from './share-configs.ts';

/** Enough to fill the merged requests to a few leaders. */
const TOPICS_AT_ONCE = 4 * MERGED_MAX;

/** Null removes a config. */
export type Changes = ReadonlyMap<string, string | null>;

export type PolicyChange = Extract<RoutingChange, { readonly kind: 'set-policy' | 'delete-policy' }>;

export function changesOf(configs: Readonly<Record<string, string | null>> = {}): Changes {
  return new Map(Object.entries(configs).map(([key, text]) => [key, text === null ? null : configValue(key, text)]));
}

function changed(configs: ReadonlyMap<string, string> | undefined, changes: Changes): ReadonlyMap<string, string> {
  return new Map(
    [...new Map([...(configs ?? []), ...changes])].filter((entry): entry is [string, string] => entry[1] !== null),
  );
}

async function compare(effects: Effects, topic: Topic, after: Partial<Configured>): Promise<void> {
  const before = { image: effects.call.node.image(), topic };
  await Promise.all([logEffects, queueEffects].map((find) => find(effects, before, { ...before, ...after })));
}

/** All changes must be valid, here and in the functions below. */
export function topicConfigEffects(effects: Effects, topic: Topic, changes: Changes): Promise<void> {
  const altered = alteredConfigs(effects.call.node.image(), topic, changes, false);
  return compare(effects, topic, { topic: { ...topic, ...altered } });
}

export async function subscriptionConfigEffects(
  effects: Effects,
  topic: Topic,
  group: string,
  changes: Changes,
): Promise<void> {
  const { version, byGroup } = subscriptionsOf(topic);
  const own = byGroup.get(group);
  if (own === undefined) return;
  const subscriptions = {
    version,
    byGroup: new Map(byGroup).set(group, { ...own, configs: changed(own.configs, changes) }),
  };
  await compare(effects, topic, { topic: { ...topic, subscriptions } });
}

function compareAll(effects: Effects, topics: readonly Topic[], image: MetadataImage): Promise<void> {
  return effects.each(
    'topic',
    topics,
    async (topic) => {
      await effects.call.view.budget.nextSlice();
      await compare(effects, topic, { image });
    },
    TOPICS_AT_ONCE,
  );
}

/** @param node null for the whole cluster */
export function brokerConfigEffects(effects: Effects, node: NodeId | null, changes: Changes): Promise<void> {
  const image = effects.call.node.image();
  const { clusterConfigs, brokerConfigs, topicsByName } = image;
  const after =
    node === null
      ? { clusterConfigs: changed(clusterConfigs, changes) }
      : { brokerConfigs: new Map(brokerConfigs).set(node, changed(brokerConfigs.get(node), changes)) };
  const topics = [...topicsByName.values()].filter(({ internal }) => !internal);
  return compareAll(effects, topics, { ...image, ...after });
}

export async function groupConfigEffects(effects: Effects, group: string, changes: Changes): Promise<void> {
  const image = effects.call.node.image();
  const topics = [...image.topicsByName.values()].filter((topic) => subscriptionsOf(topic).byGroup.has(group));
  const groupConfigs = new Map(image.groupConfigs).set(group, changed(image.groupConfigs.get(group), changes));
  const after = { ...image, groupConfigs };
  await Promise.all([compareAll(effects, topics, after), shareEffects(effects, group, after)]);
}

export function policyEffects(effects: Effects, changes: readonly PolicyChange[]): Promise<void> {
  const { routing, topicsByName } = effects.call.node.image();
  const [invalid] = changes.flatMap((change) => invalidChange(change) ?? []);
  if (invalid !== undefined) throw new ApiError(400, invalid);
  const known = changes.filter(({ vhost }) => routing.vhosts.has(vhost));
  const [table, vhosts] = [known.reduce(applyRouting, routing), new Set(known.map(({ vhost }) => vhost))];
  const queues = [...routing.queues.values()].filter(({ vhost }) => vhosts.has(vhost));
  return effects.each('queue', queues, async (queue) => {
    await effects.call.view.budget.nextSlice();
    const topic = topicsByName.get(queue.topic);
    if (topic === undefined) return;
    const [before, after] = [routing, table].map((each) => queueSettings(each, queue).expiresMs ?? Infinity);
    if ((after ?? 0) < (before ?? 0)) {
      const text = `deletes ${effects.label(topic.name)} with its messages once it has been unused for ${after} ms`;
      effects.indirect('deletes', topic.name, null, text);
    }
    const remerged = remergedConfigs(topic, queueConfigs(routing, queue), queueConfigs(table, queue));
    await compare(effects, topic, { topic: { ...topic, ...remerged } });
  });
}
