/** Lists, creates, configures and deletes the subscriptions of a topic. */
import { queueMode, subscriptionConfigs, subscriptionsOf } from '../../cluster/metadata/index.ts';
import { permittedSubscriptionConfigs } from '../../security/index.ts';
import { mapResult, ok, overlongGroup, queueError, registerSubscription } from '../service/index.ts';
import type { StartPosition } from '../service/index.ts';
import { READ } from './operation.ts';
import type { Operation } from './operation.ts';
import { onPartitions } from './partitions.ts';

export interface Subscribe {
  readonly start: StartPosition;
  /** Only configures an existing subscription. */
  readonly mustExist?: boolean;
  /** Its own `queue.*` configs; null removes one. A change needs ALTER_CONFIGS on the group. */
  readonly configs?: Readonly<Record<string, string | null>>;
}

const CHANGES = { created: 'subscribe to', configured: 'configure', unchanged: null } as const;

/** Those that the caller may describe. */
export const groups: Operation<undefined, readonly string[]> = {
  permission: { topic: 'describe' },
  allowsInternal: true,
  async run(call) {
    if (queueMode(call.topic) !== 'subscriptions') return ok([]);
    const found = await onPartitions(call, (to) => call.context.queues.calls.groups(to, null));
    const isVisible = (group: string): boolean => call.access?.allows('describe', 'group', group) !== false;
    return mapResult(found, (all) => [...new Set(all.flat())].filter(isVisible).sort());
  },
  audit: null,
};

export const subscribe: Operation<Subscribe, keyof typeof CHANGES> = {
  permission: READ,
  requiresGroup: true,
  allowsInternal: true,
  check: ({ group }) => overlongGroup(group),
  async run({ context, topic, group, access }, { start, mustExist = false, configs = {} }) {
    const [image, { calls }] = [context.image(), context.queues];
    if (mustExist) {
      const existing = await onPartitions({ topic }, (to) => calls.groups(to, null));
      if (existing.kind === 'error') return existing;
      if (!existing.value.flat().includes(group))
        return queueError('not-found', `group ${group} has no subscription to topic ${topic.name}`);
    }
    const permitted = access === null ? configs : permittedSubscriptionConfigs(access, image, topic, group, configs);
    if (typeof permitted === 'string') return queueError('denied', permitted);
    const registered = await registerSubscription(context, topic, group, start, permitted);
    if (registered.kind === 'error') return registered;
    const { version } = subscriptionsOf(registered.value);
    const served = await onPartitions({ topic: registered.value }, (to) =>
      calls.subscribe(to, { group, start, version }),
    );
    if (served.kind === 'error') return served;
    const own = subscriptionConfigs(topic, group);
    if (Object.entries(permitted).some(([key, value]) => (own.get(key) ?? null) !== value)) return ok('configured');
    return ok(subscriptionsOf(topic).byGroup.has(group) ? 'unchanged' : 'created');
  },
  audit: { change: (_input, outcome = 'created') => CHANGES[outcome] },
};

export const unsubscribe: Operation<undefined, null> = {
  permission: { topic: 'describe', group: 'delete' },
  requiresGroup: true,
  allowsInternal: true,
  run: async (call) =>
    mapResult(await onPartitions(call, (to) => call.context.queues.calls.unsubscribe(to, call.group)), () => null),
  audit: { change: () => 'unsubscribe from' },
};
