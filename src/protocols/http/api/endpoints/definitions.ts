/** Endpoints that export and import definitions: topics, queues, routing, configs and ACLs. An import only adds and updates. */
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { inSlices, mapRows } from '../../../../../storage/index.ts';
import { AdminClient } from '../../../../client/index.ts';
import type { ResourceName } from '../../../../client/index.ts';
import {
  aclKey,
  describeAcl,
  growthWarning,
  invalidAcl,
  invalidKeyAcl,
  portableConfigs,
  portableOverridden,
  QUEUE_MODE,
  RESTORED_FROM,
  topicReplicationFactor,
  TRANSIENT,
  unmatchedPrincipal,
} from '../../../../cluster/metadata/index.ts';
import type { Acl } from '../../../../cluster/metadata/index.ts';
import { CLUSTER_RESOURCE } from '../../../../security/index.ts';
import type { ResourceType } from '../../../../security/index.ts';
import { onCluster } from '../../route.ts';
import { ApiError, orClientError } from '../api-error.ts';
import { endpoint } from '../endpoint.ts';
import type { ApiCall } from '../endpoint.ts';
import { derivedInstance } from '../instances.ts';
import { Definitions, Imported, input } from '../schemas/index.ts';
import { aclsOf, createAcl } from './acls.ts';
import { mapFew } from './groups.ts';
import { demand, skipped } from './import-step.ts';
import type { ImportResult, Step } from './import-step.ts';
import { refusalOfIneffective, splitLayers, withOverrides } from './layer-definitions.ts';
import { exportRouting, ROUTING_SECTIONS, RoutingImport } from './routing-definitions.ts';
import { exportSchedules, omittedScheduleSteps, scheduleSteps } from './schedule-definitions.ts';
import { withUnits } from './topics.ts';
import { exportSubscriptions, subscriptionStep } from './subscription-definitions.ts';
import { unusedFields } from './unsupported-definitions.ts';
import { userStages } from './user-definitions.ts';

type File = Static<typeof Definitions>;
type TopicItem = NonNullable<File['topics']>[number];
type ImportCall = ApiCall<
  Readonly<Record<'dryRun' | 'users' | 'parameters', boolean> & { vhost?: string; acls?: boolean }>,
  File
>;

function failureOf(work: Promise<unknown>): Promise<string | null> {
  return orClientError(work.then(() => null)).then((error) => error?.message ?? null);
}

function sorted<Value>(entries: Iterable<readonly [string, Value]>): readonly (readonly [string, Value])[] {
  return [...entries].sort(([left], [right]) => (left < right ? -1 : 1));
}

const exportAll = endpoint({
  method: 'GET',
  path: '/definitions',
  summary: 'Export topics, queues, exchanges, bindings, policies, configs and ACLs',
  requires: onCluster('describe'),
  needs:
    'describe on the cluster, and describe-configs on it and on every topic and group; read on a queue to include its schedules',
  query: input({
    schedules: Type.Boolean({
      default: true,
      description: 'False: leave out the schedules.',
    }),
  }),
  returns: Definitions,
  async handle(call) {
    const { topicsByName, groupConfigs, clusterConfigs, routing } = call.node.image();
    const configsOf = (
      type: ResourceType,
      name: string,
      configs: ReadonlyMap<string, string>,
    ): Record<string, string> => {
      demand(call, 'describe-configs', type, name);
      return Object.fromEntries(sorted(configs));
    };
    const topics = sorted(topicsByName).filter(([, { internal }]) => !internal);
    // A cluster that imported it would attract the clients of one whose data it lacks.
    const portable = new Map([...clusterConfigs].filter(([key]) => key !== RESTORED_FROM));
    const ofCluster = configsOf('cluster', CLUSTER_RESOURCE, portable);
    const items = mapRows(topics, ([name, topic]) => ({
      name,
      partitions: topic.partitions.length,
      replicationFactor: topicReplicationFactor(topic),
      configs: configsOf('topic', name, portableConfigs(topic)),
      ...(topic.overridden && { overridden: portableOverridden(topic, sorted(topic.overridden)) }),
    }));
    // These read the current metadata, which must be that of `topics`.
    const others = {
      groups: sorted(groupConfigs).map(([name, configs]) => ({ name, configs: configsOf('group', name, configs) })),
      ...exportSubscriptions(
        call,
        topics.map(([, topic]) => topic),
      ),
      acls: aclsOf(call),
      ...exportRouting(call),
    };
    return {
      version: 1 as const,
      clusterConfigs: ofCluster,
      topics: (await inSlices(call.view.budget, items)).filter(({ name }) => !routing.queues.has(name)),
      ...others,
      ...(call.query.schedules &&
        (await exportSchedules(
          call,
          topics.map(([, topic]) => topic),
        ))),
    };
  },
});

function configStep(
  call: ApiCall,
  [kind, name]: readonly ['cluster' | 'topic' | 'group', string],
  current: ReadonlyMap<string, string> | undefined,
  wanted: Readonly<Record<string, string>> | undefined,
): Step {
  demand(call, 'describe-configs', kind, name);
  const resource: ResourceName = kind === 'cluster' ? { kind: 'broker', node: null } : { kind, name };
  // A tube that has become an ordinary queue since the export stays one.
  const pending = Object.entries(withUnits(wanted)).filter(
    ([key, value]) => current?.get(key) !== value && !(kind === 'topic' && key === TRANSIENT),
  );
  const changes = pending.map(([key, value]) => ({ key, value }));
  if (changes.length === 0) return { kind, name, action: 'unchanged', changes: [], error: null };
  const texts = changes.map(({ key, value }) => `${key}: ${current?.get(key) ?? 'default'} -> ${value}`);
  const mode = current?.get(QUEUE_MODE);
  // Naming the mode makes the values the queue's declaration.
  if (mode !== undefined && wanted?.[QUEUE_MODE] === mode) changes.push({ key: QUEUE_MODE, value: mode });
  return {
    kind,
    name,
    action: 'update',
    changes: texts,
    error: kind === 'topic' ? refusalOfIneffective(mode, pending) : null,
    apply: () => failureOf(new AdminClient(call.kafka()).alterConfigs(resource, changes)),
  };
}

function topicStep(call: ApiCall, { name, partitions, replicationFactor, configs }: TopicItem): Step {
  demand(call, 'describe-configs', 'topic', name);
  const admin = new AdminClient(call.kafka());
  const topic = call.node.image().topicsByName.get(name);
  if (topic === undefined) {
    const wanted = {
      name,
      partitions: partitions ?? null,
      replicationFactor: replicationFactor ?? null,
      configs: withUnits(configs),
    };
    const create = (validateOnly: boolean) => () => failureOf(admin.createTopic(wanted, { validateOnly }));
    return {
      kind: 'topic',
      name,
      action: 'create',
      changes: [],
      error: refusalOfIneffective(wanted.configs[QUEUE_MODE], Object.entries(wanted.configs)),
      apply: create(false),
      validate: create(true),
    };
  }
  const step = configStep(call, ['topic', name], topic.configs, configs);
  const [count, factor] = [topic.partitions.length, topicReplicationFactor(topic)];
  if ((replicationFactor ?? factor) !== factor)
    return {
      ...step,
      error: `it has replication factor ${factor}, not ${replicationFactor}; an import moves no replicas`,
    };
  if (partitions === undefined || partitions === count) return step;
  if (partitions < count)
    return { ...step, error: `it has ${count} partitions, not ${partitions}; the count can only increase` };
  const apply = async (): Promise<string | null> =>
    (await step.apply?.()) ?? failureOf(admin.createPartitions(name, partitions));
  const warning = growthWarning(call.node.image(), topic);
  const growth = [`partitions: ${count} -> ${partitions}`, ...(warning === null ? [] : [`warning: ${warning}`])];
  return { ...step, action: 'update', changes: [...step.changes, ...growth], apply };
}

/** An existing queue never gets a declared value that an override hides: for a moment it would be in force. */
function layeredTopicStep(call: ApiCall, item: TopicItem): Step {
  const { name, overridden } = item;
  if (overridden === undefined || !call.allows('alter-configs', 'topic', name)) return topicStep(call, item);
  const hidden = call.node.image().topicsByName.has(name)
    ? Object.fromEntries(Object.keys(overridden).map((key) => [key, null]))
    : overridden;
  const { declared, overrides } = splitLayers(withUnits(item.configs), hidden);
  return withOverrides(call, topicStep(call, { ...item, configs: declared }), name, overrides, declared[QUEUE_MODE]);
}

function aclStep(call: ImportCall, acl: Acl): Step {
  const step = { kind: 'acl', name: describeAcl(acl), changes: [], error: null } satisfies Partial<Step>;
  if (call.node.image().security.acls.has(aclKey(acl))) return { ...step, action: 'unchanged' };
  if (call.query.acls === false) return skipped('acl', step.name, 'ACLs were left out');
  // One that names a user stays an error, because that user may be created later.
  const unmatched = /^User:./.test(acl.principal)
    ? null
    : unmatchedPrincipal(call.node.image().security, acl.principal);
  if (unmatched !== null && invalidAcl(acl) === null) return skipped('acl', step.name, unmatched);
  const error = call.node.security.authorizer.enabled
    ? (invalidAcl(acl) ?? invalidKeyAcl(acl))
    : 'this cluster runs without authorizer=true; set it, or import without ACLs';
  return { ...step, action: 'create', error, apply: () => failureOf(createAcl(call, acl)) };
}

/** The parameters in RabbitMQ's files are set only on request, because an operator policy can drop messages. */
export function setsParameters({ query, body }: ApiCall<{ readonly parameters: boolean }, File>): boolean {
  return query.parameters || body.version !== undefined;
}

async function plan(call: ImportCall): Promise<readonly (readonly Step[])[]> {
  const { clusterConfigs, topics = [], groups = [], acls: entries = [] } = call.body;
  const image = call.node.image();
  // Cluster configs are the defaults of topics, and deny rules must be in force before the rules that they limit.
  return [
    clusterConfigs === undefined
      ? []
      : [configStep(call, ['cluster', CLUSTER_RESOURCE], image.clusterConfigs, clusterConfigs)],
    topics.map((topic) => layeredTopicStep(call, topic)),
    ...new RoutingImport(call, call.body, call.query.vhost).stages(setsParameters(call)),
    groups.map(({ name, configs }) => configStep(call, ['group', name], image.groupConfigs.get(name), configs)),
    (call.body.subscriptions ?? []).map((subscription) => subscriptionStep(call, subscription)),
    await scheduleSteps(call, call.body.schedules),
    ...['deny', 'allow'].map((kind) =>
      entries.filter(({ permission }) => permission === kind).map((acl) => aclStep(call, acl)),
    ),
    [...omittedScheduleSteps(call.body), ...unusedFields(call.body)],
    ...(await userStages(call, call.body, call.query.users, call.query.vhost)),
  ];
}

async function run(stages: readonly (readonly Step[])[], dryRun: boolean): Promise<ImportResult[]> {
  const results: ImportResult[] = [];
  for (const steps of stages) {
    const blocked = results.some(({ kind, error }) => kind === 'acl' && error !== null)
      ? 'skipped, because a deny rule failed'
      : null;
    const done = await mapFew(steps, async ({ apply, validate, ...result }) => {
      const work = dryRun ? validate : apply;
      return result.error !== null || work === undefined ? result : { ...result, error: blocked ?? (await work()) };
    });
    for (const result of done) results.push(result);
  }
  return results;
}

function refuseFailures(results: readonly ImportResult[], dryRun: boolean, consequence: string): void {
  const failed = results.filter(({ error }) => error !== null).length;
  if (failed > 0) throw new ApiError(409, `${failed} of ${results.length} items ${consequence}`, { dryRun, results });
}

function hasRouting(file: File): boolean {
  return ROUTING_SECTIONS.some((section) => file[section] !== undefined);
}

function planInstance(call: ImportCall, stages: readonly (readonly Step[])[]): string {
  return derivedInstance(
    call,
    'import',
    stages.flat().map(({ kind, name, action, changes }) => [kind, name, action, changes]),
  );
}

/** Throws 409, with the results as its details, if an item fails. */
export async function importDefinitions(call: ImportCall): Promise<Static<typeof Imported>> {
  const { dryRun, users } = call.query;
  const stages = await plan(call);
  // Half a topology would route messages to the wrong place, and a permission without its topic permission would be too wide.
  const allOrNothing = hasRouting(call.body) || users;
  if (allOrNothing && !dryRun) refuseFailures(await run(stages, true), true, 'cannot be imported; nothing was changed');
  const results = await run(stages, dryRun);
  if (!dryRun) refuseFailures(results, false, 'failed; the others were applied');
  return { dryRun, results, ...(dryRun && { instance: planInstance(call, stages), allOrNothing }) };
}

const importAll = endpoint({
  method: 'POST',
  path: '/definitions',
  summary: "Import definitions, also RabbitMQ's; nothing is deleted",
  requires: onCluster('describe'),
  needs: 'describe on the cluster, describe-configs on each item, and what each change needs',
  query: input({
    dryRun: Type.Boolean({ default: false, description: 'Only report what would change.' }),
    users: Type.Boolean({
      default: false,
      description: "Also import RabbitMQ's users and permissions. Needs alter on the cluster.",
    }),
    parameters: Type.Boolean({
      default: false,
      description: "Also import RabbitMQ's operator policies, limits, metadata of virtual hosts and global parameters.",
    }),
    acls: Type.Boolean({ default: true, description: 'False: skip the ACLs.' }),
    vhost: Type.Optional(Type.String({ description: 'The virtual host of items that name none.' })),
  }),
  body: Definitions,
  returns: Imported,
  instance: async (call) => planInstance(call, await plan(call)),
  handle(call) {
    const { body } = call;
    if (body.version === undefined && !hasRouting(body) && (body.users ?? body.permissions) === undefined)
      throw new ApiError(400, 'version is required, unless the body is a RabbitMQ definitions file');
    return importDefinitions(call);
  },
});

export const DEFINITION_ENDPOINTS = [exportAll, importAll];
