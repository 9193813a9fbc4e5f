/** Endpoints that say what a change would delete, fail or stop. Each needs the permission of its change, and changes nothing. */
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { nodeId } from '../../../../../raft/index.ts';
import { AdminClient, GroupAdmin, messageId } from '../../../../client/index.ts';
import type { ResourceName } from '../../../../client/index.ts';
import { judgeRouting } from '../../../../cluster/controller/index.ts';
import {
  invalidClusterConfig,
  invalidGroupConfig,
  invalidTopicConfig,
  queueMode,
} from '../../../../cluster/metadata/index.ts';
import { DEFAULT_VHOST, invalidChange } from '../../../../cluster/metadata/routing/index.ts';
import { isFinishedState, PURGED_STATES } from '../../../../message/index.ts';
import type { OperationName } from '../../../../queue/operations/index.ts';
import { exchangeResource, topicOfQueue } from '../../../../queue/routing/index.ts';
import { CLUSTER_RESOURCE } from '../../../../security/index.ts';
import { onCluster, onTopic } from '../../route.ts';
import { ApiError } from '../api-error.ts';
import { endpoint } from '../endpoint.ts';
import type { ApiCall } from '../endpoint.ts';
import { refuseMirroredDeletion, refuseMirroredGroup } from '../mirrored-changes.ts';
import { mayOperate } from '../permissions.ts';
import {
  changesOf,
  brokerConfigEffects,
  groupConfigEffects,
  policyEffects,
  subscriptionConfigEffects,
  topicConfigEffects,
} from '../previews/configs.ts';
import type { Changes, PolicyChange } from '../previews/configs.ts';
import { deletionEffects, erasureEffects, finishedEffects, purgeEffects, unfinishedOf } from '../previews/deletions.ts';
import { counted, Effects } from '../previews/effects.ts';
import { relativesOfJob } from '../previews/relatives.ts';
import { removalEffects } from '../previews/routing.ts';
import { vhostEffects } from '../previews/vhosts.ts';
import { aclEffects, userEffects } from '../previews/access.ts';
import { queuesOf, requireQueue } from '../queue-calls.ts';
import { argumentsOf } from '../routing-calls.ts';
import * as schemas from '../schemas/index.ts';
import { ConfigChanges, Duration, input, Name, oneOf, SubscriptionGroup } from '../schemas/index.ts';
import { setsParameters } from './definitions.ts';
import { activeMembers, onGroup } from './groups.ts';
import { splitLayers } from './layer-definitions.ts';
import { milliseconds } from './messages.ts';
import { parameterItems } from './parameter-definitions.ts';
import { missingPermission } from './routing-definitions.ts';
import { topicOf } from './topics.ts';

const PREVIEW = { method: 'POST', changesNothing: true, returns: schemas.Preview } as const;
const OF_QUEUE = { ...PREVIEW, requires: onTopic('describe'), needs: 'what the change needs' } as const;
const ADMINISTERS = { ...PREVIEW, requires: onCluster('alter') } as const;
const NOT_HELD = ['ready', 'delayed', 'buried', 'waiting'];
const AclList = Type.Optional(Type.Array(schemas.AclEntry, { maxItems: 20_000 }));

/** Throws what the change would be refused with. */
function validate(effects: Effects, resource: ResourceName, changes: Changes): Promise<void> {
  const list = [...changes].map(([key, value]) => ({ key, value }));
  return new AdminClient(effects.call.kafka()).alterConfigs(resource, list, { validateOnly: true });
}

function firstInvalid(changes: Changes, check: (key: string, value: string) => string | null): string | undefined {
  return [...changes].flatMap(([key, value]) => (value === null ? [] : (check(key, value) ?? [])))[0];
}

/** The queue or subscription of an operation. Its group is empty for a queue. */
async function sourceFor(call: ApiCall<{ readonly group?: string }>, operation: OperationName) {
  const [name, { group = '' }] = [call.param('topic'), call.query];
  if (!mayOperate(call, operation, name, group)) throw new ApiError(403, `access denied: not allowed on ${name}`);
  requireQueue(call, await queuesOf(call));
  const topic = topicOf(call);
  if ((queueMode(topic) === 'queue') !== (group === ''))
    throw new ApiError(
      400,
      group === '' ? `${name} has subscriptions: name one with group` : `${name} is a queue: leave out group`,
    );
  return { topic, group };
}

function policyChange(
  vhost: string,
  { name, pattern, applyTo = 'all', priority = 0, definition }: Static<typeof schemas.NewPolicy>,
): PolicyChange {
  return {
    kind: 'set-policy',
    vhost,
    policy: { name, pattern, applyTo, priority, definition: argumentsOf('definition', definition) },
  };
}

async function checkMirrors(effects: Effects, topics: readonly string[]): Promise<void> {
  if ((await refuseMirroredGroup(effects.call, effects.call.param('group'), topics)) === 'unknown')
    effects.unknown('whether a mirror undoes this', 'the controller could not tell');
}

/** Items that are invalid are left out: the dry run or the import itself refuses them. */
function importEffects(
  effects: Effects,
  file: Static<typeof schemas.Definitions>,
  withParameters: boolean,
): Promise<unknown> {
  const { topicsByName, routing } = effects.call.node.image();
  const defaultVhost = file.original_vhost_name ?? DEFAULT_VHOST;
  const items = [
    ...(file.topics ?? []).map((each) => ({ ...each, topic: each.name, group: '' })),
    ...(file.subscriptions ?? []),
    // Of a queue that exists, an import changes only the overrides.
    ...(file.queues ?? []).flatMap(({ vhost = defaultVhost, name, configs = {}, overridden }) => {
      if (overridden === undefined) return [];
      const topic = topicOfQueue(effects.call.node.security.crypto, vhost, name);
      return { topic, group: '', configs: splitLayers(configs, overridden).overrides };
    }),
  ];
  const ofCluster = changesOf(file.clusterConfigs);
  const policies = (file.policies ?? []).map(({ vhost = defaultVhost, ...policy }) =>
    policyChange(vhost, { ...policy, applyTo: policy['apply-to'] ?? 'all' }),
  );
  const operatorPolicies = (): PolicyChange[] =>
    (withParameters ? parameterItems(routing, file, defaultVhost) : []).flatMap(({ change }) =>
      typeof change !== 'string' && change.kind === 'set-policy' && invalidChange(change) === null ? change : [],
    );
  return Promise.all([
    effects.each('item', items, async ({ topic: name, group, configs }) => {
      const [topic, changes] = [topicsByName.get(name), changesOf(configs)];
      const isVisible = effects.call.allows('describe-configs', 'topic', name);
      if (topic === undefined || !isVisible || firstInvalid(changes, invalidTopicConfig) !== undefined) return;
      await (group === ''
        ? topicConfigEffects(effects, topic, changes)
        : subscriptionConfigEffects(effects, topic, group, changes));
    }),
    ofCluster.size > 0 &&
      effects.call.allows('alter-configs', 'cluster', CLUSTER_RESOURCE) &&
      firstInvalid(ofCluster, invalidClusterConfig) === undefined &&
      brokerConfigEffects(effects, null, ofCluster),
    effects.each('group', file.groups ?? [], async ({ name, configs }) => {
      const changes = changesOf(configs);
      if (
        effects.call.allows('alter-configs', 'group', name) &&
        firstInvalid(changes, invalidGroupConfig) === undefined
      )
        await groupConfigEffects(effects, name, changes);
    }),
    effects.call.allows('alter', 'cluster', CLUSTER_RESOURCE) &&
      Promise.all([
        effects.part('the effects of the policies', null, () =>
          policyEffects(effects, [...policies, ...operatorPolicies()]),
        ),
        aclEffects(effects, file.acls ?? [], []),
      ]),
  ]);
}

const OF_TOPICS = [
  endpoint({
    ...PREVIEW,
    path: '/preview/topics/:topic/delete',
    summary: 'Preview the deletion of a topic or queue',
    requires: onTopic('delete'),
    handle: (call) =>
      Effects.of(call, async (effects) => {
        const topic = topicOf(call);
        const warning = await refuseMirroredDeletion(call, topic);
        if (warning !== null)
          effects.indirect('warning', topic.name, null, `loses the records that the source no longer has: ${warning}`);
        await Promise.all([
          deletionEffects(effects, [topic]),
          removalEffects(effects, { kind: 'delete-queue', topic: topic.name }),
        ]);
      }),
  }),
  endpoint({
    ...PREVIEW,
    path: '/preview/topics/:topic/configs',
    summary: "Preview a change of a topic's configs",
    requires: onTopic('alter-configs'),
    body: ConfigChanges,
    handle: (call) =>
      Effects.of(call, async (effects) => {
        const [topic, changes] = [topicOf(call), changesOf(call.body)];
        await validate(effects, { kind: 'topic', name: topic.name }, changes);
        await topicConfigEffects(effects, topic, changes);
      }),
  }),
  endpoint({
    ...PREVIEW,
    path: '/preview/cluster/configs',
    summary: 'Preview a change of the configs of the cluster or one node, which are the defaults of topics',
    requires: onCluster('alter-configs'),
    query: input({
      node: Type.Optional(Type.Integer({ minimum: 0, maximum: 2 ** 31 - 1, description: 'Default: the cluster.' })),
    }),
    body: ConfigChanges,
    handle: (call) =>
      Effects.of(call, async (effects) => {
        const [node, changes] = [call.query.node === undefined ? null : nodeId(call.query.node), changesOf(call.body)];
        if (node !== null && !call.node.image().brokers.has(node)) throw new ApiError(404, `there is no node ${node}`);
        await validate(effects, { kind: 'broker', node }, changes);
        await brokerConfigEffects(effects, node, changes);
      }),
  }),
];

const OF_QUEUES = [
  endpoint({
    ...OF_QUEUE,
    path: '/preview/queues/:topic/purge',
    summary: 'Preview a purge',
    query: input({
      group: SubscriptionGroup,
      state: Type.Optional(oneOf(PURGED_STATES)),
      olderThan: Type.Optional(Duration),
      eraseHistory: Type.Boolean({ default: false, description: 'Together with an erasure of the history.' }),
    }),
    async handle(call) {
      const { state, olderThan } = call.query;
      if (olderThan !== undefined) milliseconds('olderThan', olderThan);
      const { topic, group } = await sourceFor(call, (state ?? olderThan) === undefined ? 'purge' : 'purgeByState');
      const purge = { group, states: state === undefined ? NOT_HELD : [state], isPartial: olderThan !== undefined };
      return Effects.of(call, (effects) =>
        Promise.all([
          state !== undefined && isFinishedState(state)
            ? finishedEffects(effects, topic, purge, state)
            : purgeEffects(effects, topic, purge),
          call.query.eraseHistory && erasureEffects(effects, topic, group),
        ]),
      );
    },
  }),
  endpoint({
    ...OF_QUEUE,
    path: '/preview/queues/:topic/cancel',
    summary: 'Preview the cancellation of a job',
    query: input({
      group: SubscriptionGroup,
      running: Type.Boolean({ default: true, description: 'Also if a consumer holds it.' }),
    }),
    body: schemas.MessageId,
    async handle(call) {
      const { topic, group } = await sourceFor(call, 'cancel');
      const id = messageId({ topic: topic.name, ...call.body });
      return Effects.of(call, async (effects) => {
        const found = await call.node.operations.internal.run('peek', { topic: topic.name, group }, call.body);
        if (found.kind === 'error' ? found.code === 'not-found' : found.value.length === 0)
          throw new ApiError(404, `${id} is finished or does not exist`);
        if (found.kind === 'ok' && found.value[0]?.state === 'acquired' && !call.query.running)
          throw new ApiError(404, `${id} is running, and is cancelled only with running`);
        if (group === '') await relativesOfJob(effects, id);
      });
    },
  }),
  endpoint({
    ...OF_QUEUE,
    path: '/preview/queues/:topic/erase-history',
    summary: "Preview the erasure of a queue's history",
    query: input({ group: SubscriptionGroup }),
    async handle(call) {
      const { topic, group } = await sourceFor(call, 'eraseHistory');
      return Effects.of(call, (effects) => erasureEffects(effects, topic, group));
    },
  }),
  endpoint({
    ...OF_QUEUE,
    path: '/preview/queues/:topic/unsubscribe',
    summary: 'Preview the deletion of a subscription',
    query: input({ group: Name }),
    async handle(call) {
      const { topic, group } = await sourceFor(call, 'unsubscribe');
      return Effects.of(call, (effects) =>
        effects.part('its messages', topic.name, () => unfinishedOf(effects, topic, group)),
      );
    },
  }),
  endpoint({
    ...OF_QUEUE,
    path: '/preview/queues/:topic/subscription-configs',
    summary: "Preview a change of a subscription's own configs",
    query: input({ group: Name }),
    body: ConfigChanges,
    async handle(call) {
      const [{ topic, group }, changes] = [await sourceFor(call, 'subscribe'), changesOf(call.body)];
      const invalid = firstInvalid(changes, invalidTopicConfig);
      if (invalid !== undefined) throw new ApiError(400, invalid);
      return Effects.of(call, (effects) => subscriptionConfigEffects(effects, topic, group, changes));
    },
  }),
];

const OF_GROUPS = [
  endpoint({
    ...PREVIEW,
    path: '/preview/groups/:group/configs',
    summary: "Preview a change of a group's configs, which are the defaults of its subscriptions",
    requires: onGroup('alter-configs'),
    body: ConfigChanges,
    handle: (call) =>
      Effects.of(call, async (effects) => {
        const [name, changes] = [call.param('group'), changesOf(call.body)];
        await validate(effects, { kind: 'group', name }, changes);
        await groupConfigEffects(effects, name, changes);
      }),
  }),
  endpoint({
    ...PREVIEW,
    path: '/preview/groups/:group/delete',
    summary: 'Preview the deletion of a group',
    requires: onGroup('delete'),
    handle: (call) =>
      Effects.of(call, async (effects) => {
        const [group, groups] = [call.param('group'), new GroupAdmin(call.kafka())];
        const { members, protocolType } = await groups.describe(group);
        if (members.length > 0) throw new ApiError(409, activeMembers(group, members.length));
        const offsets = await (protocolType === 'share' ? groups.shareOffsets(group) : groups.offsets(group));
        const topics = Map.groupBy<string, { readonly topic: string }>(offsets, ({ topic }) => topic);
        await checkMirrors(effects, [...topics.keys()]);
        for (const [topic, { length }] of topics)
          effects.direct(
            'deletes',
            topic,
            length,
            `deletes its position in ${counted(length, 'partition')} of ${effects.label(topic)}`,
          );
      }),
  }),
  endpoint({
    ...PREVIEW,
    path: '/preview/groups/:group/offsets',
    summary: "Check that no mirror would undo a change of a group's offsets in these topics",
    requires: onGroup('read'),
    body: input({ topics: Type.Array(Name, { maxItems: 10_000 }) }),
    handle: (call) =>
      Effects.of(call, (effects) =>
        checkMirrors(
          effects,
          call.body.topics.filter((topic) => effects.mayDescribe(topic)),
        ),
      ),
  }),
];

const OF_ROUTING = [
  endpoint({
    ...PREVIEW,
    path: '/preview/exchanges/:exchange/delete',
    summary: 'Preview the deletion of an exchange',
    requires: onCluster('describe'),
    needs: 'what the change needs',
    query: input({
      vhost: schemas.Vhost,
      ifUnused: Type.Boolean({ default: false, description: 'As for the deletion.' }),
    }),
    handle: (call) =>
      Effects.of(call, async (effects) => {
        const [{ vhost, ifUnused }, name] = [call.query, call.param('exchange')];
        const resource = exchangeResource(call.node.security.crypto, vhost, name);
        if (!call.allows('delete', 'topic', resource))
          throw new ApiError(403, `access denied: it needs delete on topic ${resource}`);
        await call.node.routing.syncTable();
        const change = { kind: 'delete-exchange', vhost, name } as const;
        const verdict = judgeRouting(call.node.image(), { kind: 'change-routing', change, ifUnused });
        if (typeof verdict !== 'string') throw new ApiError(409, verdict.message);
        await removalEffects(effects, change);
      }),
  }),
  endpoint({
    ...PREVIEW,
    path: '/preview/bindings/delete',
    summary: 'Preview the deletion of a binding',
    requires: onCluster('describe'),
    needs: 'what the change needs',
    query: input({ vhost: schemas.Vhost }),
    body: schemas.NewBinding,
    handle: (call) =>
      Effects.of(call, async (effects) => {
        const [{ vhost }, { source, destination, destinationType, routingKey = '' }] = [call.query, call.body];
        const topic =
          destinationType === 'exchange' ? null : topicOfQueue(call.node.security.crypto, vhost, destination);
        const binding = {
          vhost,
          source,
          destination,
          topic,
          routingKey,
          arguments: argumentsOf('arguments', call.body.arguments),
        };
        const missing = missingPermission(call, { kind: 'bind', binding });
        if (missing !== null) throw new ApiError(403, `access denied: it needs ${missing}`);
        await call.node.routing.syncTable();
        await removalEffects(effects, { kind: 'unbind', binding });
      }),
  }),
];

const OF_CLUSTER = [
  endpoint({
    ...ADMINISTERS,
    path: '/preview/users/:user/delete',
    summary: 'Preview the deletion of a user',
    handle: (call) => Effects.of(call, (effects) => userEffects(effects, call.param('user'))),
  }),
  endpoint({
    ...PREVIEW,
    path: '/preview/acls',
    summary: 'Preview the addition and removal of ACLs',
    requires: onCluster('describe'),
    body: input({ add: AclList, remove: AclList }),
    handle: (call) => Effects.of(call, (effects) => aclEffects(effects, call.body.add ?? [], call.body.remove ?? [])),
  }),
  endpoint({
    ...ADMINISTERS,
    path: '/preview/vhosts/:vhost/delete',
    summary: 'Preview the deletion of a virtual host',
    handle: (call) => Effects.of(call, (effects) => vhostEffects(effects, call.param('vhost'))),
  }),
  endpoint({
    ...ADMINISTERS,
    path: '/preview/policies',
    summary: 'Preview a new or replaced policy',
    query: input({ vhost: schemas.Vhost }),
    body: schemas.NewPolicy,
    handle: (call) =>
      Effects.of(call, (effects) => policyEffects(effects, [policyChange(call.query.vhost, call.body)])),
  }),
  endpoint({
    ...ADMINISTERS,
    path: '/preview/policies/:policy/delete',
    summary: 'Preview the deletion of a policy, which may put another one in force',
    query: input({ vhost: schemas.Vhost }),
    handle: (call) =>
      Effects.of(call, (effects) =>
        policyEffects(effects, [{ kind: 'delete-policy', vhost: call.query.vhost, name: call.param('policy') }]),
      ),
  }),
  endpoint({
    ...ADMINISTERS,
    path: '/preview/mirrors/:mirror/delete',
    summary: 'Preview the deletion of a mirror with its read-only topics',
    handle(call) {
      const topics = [...call.node.image().topicsByName.values()].filter(
        ({ importing }) => importing?.kind === 'mirror' && importing.name === call.param('mirror'),
      );
      return Effects.of(call, (effects) => deletionEffects(effects, topics));
    },
  }),
  endpoint({
    ...PREVIEW,
    path: '/preview/definitions',
    summary: 'Preview what the configs, policies and ACLs of an import do to existing topics',
    requires: onCluster('describe'),
    query: input({ parameters: Type.Boolean({ default: false, description: 'As for the import.' }) }),
    body: schemas.Definitions,
    handle: (call) => Effects.of(call, (effects) => importEffects(effects, call.body, setsParameters(call))),
  }),
];

export const PREVIEW_ENDPOINTS = [...OF_TOPICS, ...OF_QUEUES, ...OF_GROUPS, ...OF_ROUTING, ...OF_CLUSTER];
