/**
 * Adds the metadata of a backup: configs, subscriptions, routing, schemas, users, ACLs and quotas.
 *
 * The command carries the records that would rebuild it. Each passes the checks of the command that usually writes it, and an entry
 * that exists is never changed, so the command can be repeated. Only `cluster.restored.from` is replaced.
 */
import { clusterLimit, noMemoryFor, registryBytesMax } from '../../memory/index.ts';
import { Buffer } from 'node:buffer';
import {
  applyRecords,
  decodeRecord,
  describeAcl,
  hasUser,
  ID_BASE_MAX,
  invalidTopicConfig,
  permissionKey,
  QUEUE_NUMBERS,
  quotaKey,
  RESTORED_FROM,
  subscriptionsOf,
} from '../../metadata/index.ts';
import type { MetadataImage, MetadataRecord } from '../../metadata/index.ts';
import { canonical, findParameter, policiesIn } from '../../metadata/routing/index.ts';
import type { ArgumentValue, DeclaredQueue, RoutingChange } from '../../metadata/routing/index.ts';
import { applySchemaChange, missingPart, REGISTRY_BYTES_MAX, schemaKey } from '../../metadata/schemas/index.ts';
import type { SchemaChange, SchemaState } from '../../metadata/schemas/index.ts';
import { placementRecords } from '../autopilot/decide-autopilot.ts';
import { decideAlterUsers, decideCreateAcls } from '../security/decide-access.ts';
import { refuseSecurityGrowth } from '../security/security-room.ts';
import { decideAlterConfigs } from '../topics/decide-config.ts';
import type { ConfigResource } from '../topics/decide-config.ts';
import { refused, SECURITY_ENTRIES_MAX } from '../commands/decide-items.ts';
import { decideAlterQuotas } from '../security/decide-quota.ts';
import { decideRouting } from '../routing/decide-routing.ts';
import { producerIdRecords } from './decide-skip-ids.ts';
import { decideSubscription } from '../topics/decide-subscription.ts';
import type { Decision, DecisionContext } from '../commands/decision.ts';
import type { AdminEntry } from '../commands/entry.ts';
import { done } from '../commands/refusal.ts';
import type { ItemResult, Refusal } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';
import { judgeRouting } from '../routing/routing-rules.ts';

/** Leaves the allocator room below the ids of imported batches. */
const PRODUCER_ID_MAX = 2 ** 51;
const EXISTS = 'it exists with another value';

type RecordOf<Kind extends MetadataRecord['kind']> = Extract<MetadataRecord, { readonly kind: Kind }>;
/** The records to append, or the sentence that says what is skipped and why. */
type Verdict = readonly MetadataRecord[] | string;

export interface RestoreMetadata {
  readonly kind: 'restore-metadata';
  /** Each is the base64 of `encodeRecord`. A user's credentials and account must be in one command. */
  readonly records: readonly string[];
  /** The producer id counter is raised to at least this. */
  readonly nextProducerId: number;
  readonly validateOnly: boolean;
}

export type RestoreAnswer =
  | {
      readonly kind: 'done';
      readonly value: {
        readonly skipped: readonly string[];
        readonly metadataEnd: number;
        readonly nextProducerId: number;
      };
    }
  | { readonly kind: 'refused'; readonly refusal: Refusal };

export const RESTORE_METADATA: AdminEntry<RestoreMetadata, RestoreAnswer> = {
  sender: 'admin',
  fields: () => ({ records: is.list(is.text), nextProducerId: is.natural, validateOnly: is.flag }),
  decide: decideRestore,
};

export function decideRestore(
  image: MetadataImage,
  command: RestoreMetadata,
  context: DecisionContext,
): Decision<RestoreAnswer> {
  const refuse = (answer: RestoreAnswer): Decision<RestoreAnswer> => ({ records: [], answer });
  if (command.nextProducerId > PRODUCER_ID_MAX)
    return refuse(refused('invalid-request', `the producer id counter cannot exceed ${PRODUCER_ID_MAX}`));
  const records = [...producerIdRecords(image, command.nextProducerId)];
  const skipped: string[] = [];
  const schemaChanges: SchemaChange[] = [];
  let current = image;
  for (const text of command.records) {
    const decoded = decodeRecord(Buffer.from(text, 'base64'));
    if (decoded.kind === 'invalid') return refuse(refused('invalid-request', decoded.reason));
    const { record } = decoded;
    if (record.kind === 'schema-changed') {
      schemaChanges.push(record.change);
      continue;
    }
    const verdict = judge(current, record, context);
    if (verdict === null)
      return refuse(refused('invalid-request', `a restore cannot write this ${record.kind} record`));
    if (typeof verdict === 'string') skipped.push(verdict);
    else {
      records.push(...verdict);
      // Only these depend on their predecessors. Applying the others one by one would copy their whole map each time.
      if (record.kind === 'routing-changed' || record.kind === 'subscription-set' || verdict.length > 1)
        current = applyRecords(current, verdict, current.end, current.term);
    }
  }
  const full = refuseSecurityGrowth(image, records);
  if (full !== null) return refuse({ kind: 'refused', refusal: full });
  const schemas = schemaRecords(image, schemaChanges, command.validateOnly);
  if (typeof schemas === 'string') return refuse(refused('invalid-request', `cannot restore the schemas: ${schemas}`));
  return {
    records: command.validateOnly ? [] : [...records, ...schemas],
    answer: done({ skipped, metadataEnd: image.end, nextProducerId: image.nextProducerId }),
  };
}

/** A conflict refuses the command: with another schema under its id, a restored record would be decoded wrongly. */
function schemaRecords(image: MetadataImage, changes: readonly SchemaChange[], validateOnly: boolean): Verdict {
  const records: MetadataRecord[] = [];
  const conflicts: string[] = [];
  let current: SchemaState = image.schemas;
  for (const wanted of changes) {
    const change = missingPart(current, wanted, conflicts);
    if (conflicts[0] !== undefined) return conflicts[0];
    // The schemas of a version may have come in an earlier command, which was not applied either.
    if (change === null || validateOnly) continue;
    const unknown =
      change.kind === 'set-versions'
        ? change.versions.find(({ id }) => !current.byId.has(schemaKey(change.subject, id)))
        : undefined;
    if (unknown !== undefined) return `schema ${unknown.id} does not exist`;
    current = applySchemaChange(current, change);
    records.push({ kind: 'schema-changed', change });
  }
  if (current.bytes <= Math.max(registryBytesMax(image), image.schemas.bytes)) return records;
  return current.bytes > REGISTRY_BYTES_MAX
    ? `the registry would exceed its limit of ${REGISTRY_BYTES_MAX} bytes`
    : noMemoryFor('schemas', clusterLimit(image, 'schemas'));
}

/** Null: no backup holds such a record. */
function judge(image: MetadataImage, record: MetadataRecord, context: DecisionContext): Verdict | null {
  if (record.kind === 'config-set') return judgeConfig(image, record, context);
  if (record.kind === 'overrides-set') return judgeOverrides(image, record);
  if (record.kind === 'placement-set') return judgePlacement(image, record);
  if (record.kind === 'subscription-set') return judgeSubscription(image, record, context);
  if (record.kind === 'routing-changed') return judgeRoutingChange(image, record.change, context);
  if (record.kind === 'user-set' || record.kind === 'account-set') return judgeUser(image, record);
  if (record.kind === 'user-bootstrapped') return image.security.bootstrapped.includes(record.name) ? [] : [record];
  if (record.kind === 'permission-set') return judgePermission(image, record);
  if (record.kind === 'quota-set') return judgeQuota(image, record);
  if (record.kind === 'id-base-raised') return judgeIdBase(image, record);
  if (record.kind !== 'acl-added') return null;
  const { acl } = record;
  return verdictOf(`ACL ${describeAcl(acl)}`, decideCreateAcls(image, { kind: 'create-acls', acls: [acl] }));
}

function verdictOf(subject: string, { records, answer: [result] }: Decision<readonly ItemResult[]>): Verdict {
  return result?.kind === 'refused' ? `${subject}: ${result.refusal.message}` : records;
}

/** Equal for equal entries, whatever the order of their fields. */
function textOf(entry: unknown): string {
  const json = JSON.stringify(entry ?? null, (_key, value: unknown): unknown =>
    value instanceof Map ? Object.fromEntries(value) : value,
  );
  return canonical(JSON.parse(json) as ArgumentValue);
}

function keep(subject: string, existing: unknown, wanted: unknown): Verdict {
  return textOf(existing) === textOf(wanted) ? [] : `${subject}: ${EXISTS}`;
}

function judgeConfig(image: MetadataImage, record: RecordOf<'config-set'>, context: DecisionContext): Verdict | null {
  const { scope, key, value } = record;
  if (scope.kind !== 'cluster' && scope.kind !== 'group') return null;
  const isGroup = scope.kind === 'group';
  const subject = `config ${key} of ${isGroup ? `group ${scope.groupId}` : 'the cluster'}`;
  const existing = (isGroup ? image.groupConfigs.get(scope.groupId) : image.clusterConfigs)?.get(key);
  if (existing !== undefined && key !== RESTORED_FROM) return keep(subject, existing, value);
  const resource: ConfigResource = isGroup ? scope : { kind: 'broker', node: null };
  const resources = [{ resource, replaceAll: false, changes: [{ key, operation: 'set', value } as const] }];
  return verdictOf(
    subject,
    decideAlterConfigs(image, { kind: 'alter-configs', resources, validateOnly: false }, context),
  );
}

function judgeIdBase({ idBases }: MetadataImage, record: RecordOf<'id-base-raised'>): Verdict | null {
  const { queueNumber, base } = record;
  if (queueNumber >= QUEUE_NUMBERS || base > ID_BASE_MAX) return null;
  return base > (idBases.get(String(queueNumber)) ?? 0) ? [record] : [];
}

function judgeOverrides(image: MetadataImage, record: RecordOf<'overrides-set'>): Verdict | null {
  const topic = image.topicsById.get(record.topicId);
  const isValid = [...record.overridden].every(
    ([key, value]) => value === null || invalidTopicConfig(key, value) === null,
  );
  if (topic?.importing?.kind !== 'restore' || !isValid) return null;
  return [record];
}

function judgePlacement(image: MetadataImage, { topicId, placement }: RecordOf<'placement-set'>): Verdict | null {
  const topic = image.topicsById.get(topicId);
  if (topic?.importing?.kind !== 'restore' || placement.pinned.length > 0) return null;
  return placementRecords(topic, { wantedReplicas: placement.wantedReplicas, isDefault: placement.isDefault });
}

/** The generation must stay, because the topic's log names it. The empty group only raises the version of the topic's list. */
function judgeSubscription(
  image: MetadataImage,
  record: RecordOf<'subscription-set'>,
  context: DecisionContext,
): Verdict | null {
  const { topicId, group, subscription } = record;
  const topic = image.topicsById.get(topicId);
  if (subscription === null || topic?.importing?.kind !== 'restore') return null;
  const { version, byGroup } = subscriptionsOf(topic);
  if (group === '') return version >= subscription.generation ? [] : [record, { ...record, subscription: null }];
  const subject = `subscription ${group} of topic ${topic.name}`;
  if (byGroup.has(group)) return keep(subject, byGroup.get(group), subscription);
  const change = {
    start: subscription.start,
    configs: [...subscription.configs].map(([key, value]) => ({ key, value })),
  };
  const { answer } = decideSubscription(
    image,
    { kind: 'change-subscription', topicId, group, change },
    context,
    'existing',
  );
  return answer.kind === 'error' ? `${subject}: ${answer.message}` : [record];
}

function judgeRoutingChange(image: MetadataImage, change: RoutingChange, context: DecisionContext): Verdict | null {
  const add = (subject: string, existing?: unknown, wanted?: unknown): Verdict => {
    if (existing !== undefined) return keep(subject, existing, wanted);
    const { records, answer } = decideRouting(image, { kind: 'change-routing', change }, context);
    return answer.kind === 'error' ? `${subject}: ${answer.message}` : records;
  };
  switch (change.kind) {
    case 'create-vhost':
      return add(`vhost ${change.vhost}`);
    case 'set-policy': {
      const { policy, vhost } = change;
      return add(
        `policy ${policy.name} in vhost ${vhost}`,
        policiesIn(image.routing, change)?.byName.get(policy.name),
        policy,
      );
    }
    case 'set-parameter': {
      const { component, owner, name } = change.parameter;
      return add(
        `${component} ${owner} ${name}`.trimEnd(),
        findParameter(image.routing, change.parameter),
        change.parameter,
      );
    }
    case 'declare-exchange':
      return add(`exchange ${change.exchange.name}`);
    case 'bind':
      return add(`binding from ${change.binding.source} to ${change.binding.destination}`);
    case 'declare-queue':
      return judgeQueue(image, change.queue);
    case 'delete-vhost':
    case 'delete-policy':
    case 'delete-parameter':
    case 'delete-exchange':
    case 'delete-queue':
    case 'unbind':
      return null;
  }
}

/** A declaration usually creates its topic. Here the topic comes first. */
function judgeQueue(image: MetadataImage, queue: DeclaredQueue): Verdict | null {
  if (queue.home !== null || image.topicsByName.get(queue.topic)?.importing?.kind !== 'restore') return null;
  const subject = `declaration of queue ${queue.name} in vhost ${queue.vhost}`;
  const existing = image.routing.queues.get(queue.topic);
  if (existing !== undefined) return keep(subject, existing, queue);
  const change = { kind: 'declare-queue', queue } as const;
  const verdict = judgeRouting({ ...image, topicsByName: new Map() }, { kind: 'change-routing', change });
  return typeof verdict === 'string' ? [{ kind: 'routing-changed', change }] : `${subject}: ${verdict.message}`;
}

/** An existing user gets neither part: the backup's would be a second password. */
function judgeUser(image: MetadataImage, record: RecordOf<'user-set' | 'account-set'>): Verdict {
  const { security } = image;
  const { name } = record;
  const subject = `user ${name}`;
  if (record.kind === 'account-set') {
    if (hasUser(security, name)) return keep(subject, security.accounts.get(name), record.account);
    return security.accounts.size < SECURITY_ENTRIES_MAX
      ? [record]
      : `${subject}: the cluster has reached its limit of users`;
  }
  if (hasUser(security, name)) return keep(subject, security.users.get(name), record.credentials);
  const users = [{ name, set: record.credentials, remove: [] }];
  return verdictOf(subject, decideAlterUsers(image, { kind: 'alter-users', users, bootstrap: false }));
}

function judgePermission({ security }: MetadataImage, record: RecordOf<'permission-set'>): Verdict {
  const { user, vhost, patterns } = record;
  const subject = `permissions of user ${user} in vhost ${vhost}`;
  const existing = security.permissions.get(permissionKey(record));
  if (existing !== undefined) return keep(subject, existing, { user, vhost, ...patterns });
  return security.permissions.size < SECURITY_ENTRIES_MAX ? [record] : `${subject}: the cluster has reached its limit`;
}

function judgeQuota(image: MetadataImage, { entity, values }: RecordOf<'quota-set'>): Verdict {
  const subject = `quota of ${quotaKey(entity)}`;
  const existing = image.security.quotas.get(quotaKey(entity));
  if (existing !== undefined) return keep(subject, existing.values, values);
  const entries = [{ entity, changes: Object.entries(values).map(([key, value]) => ({ key, value })) }];
  return verdictOf(subject, decideAlterQuotas(image, { kind: 'alter-quotas', entries, validateOnly: false }));
}
