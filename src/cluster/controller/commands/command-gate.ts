/**
 * The gate for commands that come as JSON from other nodes: is this value a command, whole and well-typed?
 *
 * Shapes are data: a shape is a function that returns null or what is wrong, with the path to it. What the values mean
 * (does the topic exist, is the config known) is for the decisions.
 */
import type {
  AcceptLoss,
  AdminCommand,
  AllocateProducerIds,
  ChangeGaps,
  ConfigResource,
  ReportFailedReplicas,
  ReportQuorumLeader,
  ReportQuorumVoters,
  TopicRef,
} from './command.ts';
import {
  ACL_OPERATIONS,
  HASH_ALGORITHMS,
  IMPORT_KINDS,
  PATTERN_TYPES,
  PERMISSIONS,
  QUOTA_ENTITY_TYPES,
  RESOURCE_TYPES,
  SCRAM_MECHANISMS,
  SUBSCRIPTION_STARTS,
} from '../../metadata/index.ts';
import { PARAMETER_COMPONENTS } from '../../metadata/routing/index.ts';
import type { RoutingChange } from '../../metadata/routing/index.ts';
import type { AutopilotChange } from '../autopilot/decide-autopilot.ts';
import type { BackupChange } from '../backup/backup-command.ts';
import type { MirrorChange } from '../topics/mirror-command.ts';
import { COMPATIBILITY_LEVELS, CONTRACT_SETTINGS, REGISTRY_MODES, SCHEMA_TYPES } from '../../metadata/schemas/index.ts';
import type { SchemaOperation } from '../topics/decide-schemas.ts';
import type { AccountChange } from '../security/security-command.ts';

/** Commands that travel as JSON. */
export type JsonCommand =
  | AdminCommand
  | ReportQuorumLeader
  | ReportQuorumVoters
  | ReportFailedReplicas
  | AcceptLoss
  | ChangeGaps
  | AllocateProducerIds;

type Shape = (value: unknown, path: string) => string | null;

const text: Shape = (value, path) => (typeof value === 'string' ? null : `${path} must be text`);
const name: Shape = (value, path) =>
  typeof value === 'string' && value.length > 0 ? null : `${path} must be non-empty text`;
const flag: Shape = (value, path) => (typeof value === 'boolean' ? null : `${path} must be true or false`);
const whole: Shape = (value, path) => (Number.isSafeInteger(value) ? null : `${path} must be a whole number`);
const natural: Shape = (value, path) =>
  Number.isSafeInteger(value) && Number(value) >= 0 ? null : `${path} must be a whole number from 0`;

function nullable(shape: Shape): Shape {
  return (value, path) => (value === null ? null : shape(value, path));
}

function optional(shape: Shape): Shape {
  return (value, path) => (value === undefined ? null : shape(value, path));
}

function oneOf(...values: readonly string[]): Shape {
  return (value, path) =>
    typeof value === 'string' && values.includes(value) ? null : `${path} must be one of ${values.join(', ')}`;
}

function list(shape: Shape): Shape {
  return (value, path) => {
    if (!Array.isArray(value)) return `${path} must be a list`;
    for (const [index, item] of value.entries()) {
      const invalid = shape(item, `${path}[${index}]`);
      if (invalid !== null) return invalid;
    }
    return null;
  };
}

function object(fields: Readonly<Record<string, Shape>>): Shape {
  return (value, path) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return `${path} must be an object`;
    const given: ReadonlyMap<string, unknown> = new Map(Object.entries(value));
    for (const [key, shape] of Object.entries(fields)) {
      const invalid = shape(given.get(key), `${path}.${key}`);
      if (invalid !== null) return invalid;
    }
    return null;
  };
}

/** The shape is chosen by the value's `kind`; a kind without one does not compile. */
function union<Value extends { readonly kind: string }>(shapes: Readonly<Record<Value['kind'], Shape>>): Shape {
  const byKind = new Map<string, Shape>(Object.entries<Shape>(shapes));
  return (value, path) => {
    const kind: unknown = typeof value === 'object' && value !== null && 'kind' in value ? value.kind : null;
    const shape = typeof kind === 'string' ? byKind.get(kind) : undefined;
    return shape === undefined ? `${path}.kind must be one of ${[...byKind.keys()].join(', ')}` : shape(value, path);
  };
}

const life = { node: natural, incarnation: name };
const logReport = object({
  lastTerm: natural,
  end: natural,
  lossy: flag,
  failed: flag,
  rebuilding: optional(flag),
  matchedTerm: optional(natural),
  isShortened: optional(flag),
});
const reportedVoters = object({
  voters: list(object({ node: natural, directory: name })),
  position: object({ end: natural, term: natural }),
});
const gapMarker = object({ producerId: natural, producerEpoch: whole, committed: flag });
const gap = object({
  partition: natural,
  base: natural,
  end: natural,
  term: natural,
  marker: nullable(gapMarker),
  openProducers: optional(list(natural)),
  voters: optional(list(object({ node: natural, directory: name }))),
});
const assignments = nullable(list(list(natural)));
const idPrefix: Shape = (value, path) =>
  typeof value === 'string' && /^\w[\w-]{5}$/.test(value)
    ? null
    : `${path} must be the first 6 characters of a topic id`;
const importOwner = object({ kind: oneOf(...IMPORT_KINDS), name: text });
const numeric: Shape = (value, path) => (typeof value === 'number' ? null : `${path} must be a number`);
const mechanism = oneOf(...SCRAM_MECHANISMS);
const credential = object({ mechanism, iterations: whole, salt: text, storedKey: name, serverKey: name });
const acl = {
  resourceType: oneOf(...RESOURCE_TYPES),
  name: text,
  pattern: oneOf(...PATTERN_TYPES),
  principal: text,
  host: text,
  operation: oneOf(...ACL_OPERATIONS),
  permission: oneOf(...PERMISSIONS),
};
const aclFilter = object({
  ...Object.fromEntries(Object.entries(acl).map(([field, shape]) => [field, nullable(shape)])),
  pattern: nullable(oneOf(...PATTERN_TYPES, 'match')),
});
const accountChange = union<AccountChange>({
  'put-user': object({
    user: text,
    tags: list(text),
    passwordHash: nullable(object({ algorithm: oneOf(...HASH_ALGORITHMS), saltedHash: text })),
    credentials: nullable(list(credential)),
    ifMissing: flag,
  }),
  'delete-user': object({ user: text }),
  'set-permission': object({
    user: text,
    vhost: text,
    patterns: nullable(object({ configure: text, write: text, read: text })),
  }),
});
const quotaChange = object({
  entity: list(object({ type: oneOf(...QUOTA_ENTITY_TYPES), name: nullable(text) })),
  changes: list(object({ key: text, value: nullable(numeric) })),
});

const table = object({});
const named = { vhost: text, name: text };
const declared = { ...named, durable: flag, autoDelete: flag, arguments: table };
const binding = object({
  vhost: text,
  source: text,
  destination: text,
  topic: nullable(name),
  routingKey: text,
  arguments: table,
});
const parameter = object({ component: oneOf(...PARAMETER_COMPONENTS), owner: text, name: text });
const routingChange = union<RoutingChange>({
  'create-vhost': object({ vhost: text, instance: optional(name) }),
  'delete-vhost': object({ vhost: text }),
  'set-policy': object({
    vhost: text,
    policy: object({ name: text, pattern: text, applyTo: text, priority: whole, definition: table }),
  }),
  'delete-policy': object(named),
  'set-parameter': object({ parameter }),
  'delete-parameter': object({ parameter }),
  'declare-exchange': object({ exchange: object({ ...declared, type: text, internal: flag }) }),
  'delete-exchange': object(named),
  'declare-queue': object({
    queue: object({ ...declared, topic: name, configs: table, home: nullable(object({ ...life, id: natural })) }),
  }),
  'delete-queue': object({ topic: name }),
  bind: object({ binding }),
  unbind: object({ binding }),
});

const mirrorSettings = object({
  settings: object({
    bootstrap: list(name),
    sourceClusterId: name,
    topicPattern: name,
    excludePattern: nullable(name),
    groupPattern: text,
    ignoreConfigs: list(text),
    replicationFactor: nullable(natural),
    sasl: nullable(object({ mechanism: name, user: name, password: text })),
    secret: optional(name),
    tls: nullable(object({ ca: text, cert: text, privateKey: text })),
  }),
});
const mirrorChange = union<MirrorChange>({
  create: mirrorSettings,
  update: mirrorSettings,
  pause: table,
  resume: table,
  promote: table,
  'force-promote': table,
  delete: table,
  'delete-with-topics': table,
  advance: object({
    version: natural,
    phase: oneOf('catching-up', 'confirming', 'promoted'),
    copies: optional(list(object({ topicId: name, stableEnds: list(whole), ends: list(whole) }))),
  }),
  'topic-skip': object({ version: natural, topicId: name, partition: natural, from: natural, to: natural }),
  'source-brokers': object({ version: natural, addresses: list(name) }),
  'topic-caught-up': object({ version: natural, topicId: name }),
  'sync-topic': object({
    version: natural,
    topic: name,
    source: object({
      id: name,
      starts: list(natural),
      configs: list(object({ key: text, value: text })),
      seenAt: natural,
    }),
  }),
  'topic-safe': object({ version: natural, topicId: name, safeUntil: natural }),
  'topic-problem': object({ version: natural, topic: name, problem: nullable(name) }),
  'topic-failure': object({ version: natural, topicId: name, failure: name }),
});

const setting = (shape: Shape): Shape => optional(nullable(shape));
const schemaOperation = union<SchemaOperation>({
  read: object({}),
  register: object({
    subject: name,
    schema: object({
      type: oneOf(...SCHEMA_TYPES),
      text,
      references: list(object({ name, subject: name, version: natural })),
      metadata: text,
      fingerprint: name,
      normalizedFingerprint: name,
      guid: name,
      context: optional(name),
      ruleSet: optional(name),
    }),
    basis: text,
    id: nullable(natural),
    version: nullable(natural),
    deleted: flag,
  }),
  delete: object({ subject: name, version: nullable(natural), permanent: flag }),
  configure: object({
    subject: text,
    settings: object({
      compatibility: setting(oneOf(...COMPATIBILITY_LEVELS)),
      normalize: setting(flag),
      mode: setting(oneOf(...REGISTRY_MODES)),
      ...Object.fromEntries(CONTRACT_SETTINGS.map((key) => [key, setting(name)])),
    }),
    force: flag,
    maxId: setting(natural),
  }),
});

const COMMAND = union<JsonCommand>({
  'change-schemas': object({ operation: schemaOperation }),
  'change-mirror': object({ name: text, change: mirrorChange }),
  'change-routing': object({ change: nullable(routingChange) }),
  'change-subscription': object({
    topicId: name,
    group: text,
    change: nullable(
      object({ start: oneOf(...SUBSCRIPTION_STARTS), configs: list(object({ key: text, value: nullable(text) })) }),
    ),
  }),
  'change-backup': object({
    id: text,
    change: union<BackupChange>({
      hold: object({ holdMs: whole }),
      renew: object({}),
      read: object({}),
      lift: object({ reason: name }),
      expire: object({ renewals: natural }),
      end: object({ completed: nullable(natural) }),
    }),
  }),
  'restore-metadata': object({ records: list(text), nextProducerId: natural, validateOnly: flag }),
  'create-acls': object({ acls: list(object(acl)) }),
  'delete-acls': object({ filters: list(aclFilter) }),
  'alter-users': object({
    users: list(object({ name: text, set: list(credential), remove: list(mechanism) })),
    bootstrap: flag,
  }),
  'change-accounts': object({ changes: list(accountChange) }),
  'alter-quotas': object({ entries: list(quotaChange), validateOnly: flag }),
  'create-topics': object({
    topics: list(
      object({
        name: text,
        partitions: nullable(whole),
        replicationFactor: nullable(whole),
        assignments,
        configs: list(object({ key: text, value: text })),
        internal: flag,
        idPrefix: optional(idPrefix),
        importing: optional(
          object({
            owner: importOwner,
            topicId: optional(text),
            termAbove: optional(whole),
            pinned: optional(list(object({ partition: whole, replicas: list(whole) }))),
          }),
        ),
      }),
    ),
    validateOnly: flag,
  }),
  'delete-topics': object({
    topics: list(union<TopicRef>({ name: object({ name: text }), id: object({ id: text }) })),
  }),
  'finish-import': object({ owner: importOwner, topicIds: list(text) }),
  'create-partitions': object({
    topics: list(object({ name: text, count: whole, assignments, importOwner: optional(importOwner) })),
    validateOnly: flag,
  }),
  'alter-configs': object({
    resources: list(
      object({
        resource: union<ConfigResource>({
          topic: object({ name: text }),
          broker: object({ node: nullable(natural) }),
          group: object({ groupId: text }),
        }),
        replaceAll: flag,
        changes: list(
          object({ key: text, operation: oneOf('set', 'delete', 'append', 'subtract'), value: nullable(text) }),
        ),
      }),
    ),
    validateOnly: flag,
  }),
  'elect-leaders': object({
    election: oneOf('preferred', 'unclean'),
    partitions: nullable(list(object({ topic: text, partition: whole }))),
  }),
  'reassign-partitions': object({
    partitions: list(
      object({
        topic: text,
        partition: whole,
        replicas: nullable(list(whole)),
        expected: optional(object({ topicId: text, version: whole })),
      }),
    ),
    allowReplicationFactorChange: flag,
    intent: optional(oneOf('planned', 'resize')),
  }),
  'change-autopilot': object({
    change: union<AutopilotChange>({
      maintenance: object({ node: natural, until: natural }),
      unpin: object({ topic: text, partition: nullable(natural) }),
    }),
  }),
  'raise-feature-level': object({ level: whole, validateOnly: flag }),
  'unregister-broker': object({ node: natural }),
  'change-voter': object({ change: oneOf('add', 'remove'), node: natural, directory: nullable(text) }),
  'report-quorum-voters': object({
    ...life,
    reports: list(object({ topicId: text, partition: natural, version: natural, reported: reportedVoters })),
  }),
  'report-quorum-leader': object({
    ...life,
    reports: list(object({ topicId: text, partition: natural, term: natural })),
  }),
  'report-failed-replicas': object({
    ...life,
    replicas: list(object({ topicId: text, partition: natural, version: natural, log: optional(logReport) })),
  }),
  'accept-loss': object({
    ...life,
    topicId: text,
    partition: natural,
    version: natural,
    lastTerm: natural,
    end: natural,
  }),
  'change-gaps': object({
    topicId: text,
    partition: natural,
    leaderTerm: natural,
    logStart: natural,
    added: list(gap),
  }),
  'allocate-producer-ids': object(life),
});

/** Null when `value` is a {@link JsonCommand}; else what is wrong and where. */
export function invalidCommand(value: unknown): string | null {
  return COMMAND(value, 'command');
}
