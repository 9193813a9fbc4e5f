/**
 * Decides changes to the schema registry: assigns ids and versions, and keeps modes, references and limits.
 *
 * The controller parses no schema. The node that took the request does that, and sends the basis of its verdict along.
 */
import { clusterLimit, noMemoryFor, registryBytesMax } from '../../memory/index.ts';
import type { MetadataImage } from '../../metadata/index.ts';
import {
  applySchemaChange,
  COMPATIBILITY_LEVELS,
  contextOf,
  CONTRACT_SETTINGS,
  effectiveSettings,
  findVersion,
  GLOBAL,
  isContext,
  referrersOf,
  REGISTRY_BYTES_MAX,
  REGISTRY_MODES,
  SCHEMA_TYPES,
  schemaBytes,
  schemaKey,
  schemaOf,
  schemasByHash,
  usesOf,
  verdictBasis,
  versionsOf,
} from '../../metadata/schemas/index.ts';
import type {
  SchemaChange,
  SchemaContent,
  SchemaState,
  StoredSchema,
  SubjectSettings,
  SubjectVersion,
} from '../../metadata/schemas/index.ts';
import type { Decision } from '../commands/decision.ts';
import type { AdminEntry } from '../commands/entry.ts';
import * as is from '../commands/shapes.ts';
import type { Shape } from '../commands/shapes.ts';

/** Records and clients hold ids and versions as signed 32-bit numbers. */
export const SCHEMA_NUMBER_MAX = 2 ** 31 - 1;
const VERSIONS_PER_SUBJECT_MAX = 10_000;
/** So that the producers of one topic cannot fill the registry. An import may exceed it. */
const SUBJECT_BYTES_MAX = REGISTRY_BYTES_MAX / 4;

interface Register {
  readonly kind: 'register';
  readonly subject: string;
  readonly schema: SchemaContent;
  /** See `verdictBasis`. */
  readonly basis: string;
  /** Only in an import, as is `deleted`. */
  readonly id: number | null;
  readonly version: number | null;
  readonly deleted: boolean;
}

interface Delete {
  readonly kind: 'delete';
  readonly subject: string;
  /** Null: all versions. */
  readonly version: number | null;
  readonly permanent: boolean;
}

interface Configure {
  readonly kind: 'configure';
  readonly subject: string;
  /** Null removes a setting. */
  readonly settings: { readonly [Key in keyof SubjectSettings]?: NonNullable<SubjectSettings[Key]> | null };
  /** Enter the mode IMPORT although there are schemas. */
  readonly force: boolean;
  /** Never assign an id up to this one. */
  readonly maxId?: number;
}

/** `read` changes nothing. Its answer has the current revision. */
export type SchemaOperation = Register | Delete | Configure | { readonly kind: 'read' };

export interface ChangeSchemas {
  readonly kind: 'change-schemas';
  readonly operation: SchemaOperation;
}

export interface SchemaRefusal {
  readonly reason:
    | 'stale'
    | 'not-permitted'
    | 'unprocessable'
    | 'invalid-schema'
    | 'referenced'
    | 'subject-not-found'
    | 'version-not-found'
    | 'subject-soft-deleted'
    | 'subject-not-soft-deleted'
    | 'version-soft-deleted'
    | 'version-not-soft-deleted';
  readonly message: string;
}

export interface SchemaAnswer {
  /** The state shows the outcome from this revision on. */
  readonly revision: number;
  /** What was registered or deleted. */
  readonly versions: readonly SubjectVersion[];
  readonly refusal: SchemaRefusal | null;
}

type Plan = { readonly changes: readonly SchemaChange[]; readonly versions: readonly SubjectVersion[] } | SchemaRefusal;

const refused = (reason: SchemaRefusal['reason'], message: string): SchemaRefusal => ({ reason, message });

export const CHANGE_SCHEMAS: AdminEntry<ChangeSchemas, SchemaAnswer> = {
  sender: 'admin',
  fields() {
    const setting = (shape: Shape): Shape => is.optional(is.nullable(shape));
    const schemaOperation = is.union<SchemaOperation>({
      read: is.object({}),
      register: is.object({
        subject: is.name,
        schema: is.object({
          type: is.oneOf(...SCHEMA_TYPES),
          text: is.text,
          references: is.list(is.object({ name: is.name, subject: is.name, version: is.natural })),
          metadata: is.text,
          fingerprint: is.name,
          normalizedFingerprint: is.name,
          guid: is.name,
          context: is.optional(is.name),
          ruleSet: is.optional(is.name),
        }),
        basis: is.text,
        id: is.nullable(is.natural),
        version: is.nullable(is.natural),
        deleted: is.flag,
      }),
      delete: is.object({ subject: is.name, version: is.nullable(is.natural), permanent: is.flag }),
      configure: is.object({
        subject: is.text,
        settings: is.object({
          compatibility: setting(is.oneOf(...COMPATIBILITY_LEVELS)),
          normalize: setting(is.flag),
          mode: setting(is.oneOf(...REGISTRY_MODES)),
          ...Object.fromEntries(CONTRACT_SETTINGS.map((key) => [key, setting(is.name)])),
        }),
        force: is.flag,
        maxId: setting(is.natural),
      }),
    });
    return { operation: schemaOperation };
  },
  decide: decideSchemas,
};

export function decideSchemas(image: MetadataImage, { operation }: ChangeSchemas): Decision<SchemaAnswer> {
  const { schemas } = image;
  const plan = withinLimit(image, planOf(schemas, operation));
  if ('reason' in plan) return { records: [], answer: { revision: schemas.revision, versions: [], refusal: plan } };
  return {
    records: plan.changes.map((change) => ({ kind: 'schema-changed', change })),
    answer: { revision: schemas.revision + plan.changes.length, versions: plan.versions, refusal: null },
  };
}

function planOf(state: SchemaState, operation: SchemaOperation): Plan {
  if (operation.kind === 'read') return { changes: [], versions: [] };
  const { subject } = operation;
  const onlySetsMode = operation.kind === 'configure' && Object.keys(operation.settings).every((key) => key === 'mode');
  if (!onlySetsMode && effectiveSettings(state, subject).mode.startsWith('READONLY'))
    return refused('not-permitted', `${scopeOf(subject)} is in read-only mode`);
  if (operation.kind === 'configure') return planSettings(state, operation);
  return operation.kind === 'register' ? planRegistration(state, operation) : planDeletion(state, operation);
}

function scopeOf(subject: string): string {
  return subject === GLOBAL ? 'The registry' : `Subject '${subject}'`;
}

function withinLimit(image: MetadataImage, plan: Plan): Plan {
  if ('reason' in plan) return plan;
  const { bytes } = plan.changes.reduce(applySchemaChange, image.schemas);
  if (bytes <= Math.max(registryBytesMax(image), image.schemas.bytes)) return plan;
  if (bytes <= REGISTRY_BYTES_MAX)
    return refused('not-permitted', noMemoryFor('schemas', clusterLimit(image, 'schemas')));
  return refused(
    'not-permitted',
    `The registry is full (${REGISTRY_BYTES_MAX} bytes); delete unused subjects permanently`,
  );
}

function planRegistration(state: SchemaState, request: Register): Plan {
  const { subject, schema, deleted } = request;
  if ((schema.context ?? '') !== contextOf(subject))
    return refused('invalid-schema', 'The schema is of another context');
  if (request.basis !== verdictBasis(state, subject, schema.references))
    return refused('stale', `${scopeOf(subject)} changed during the compatibility check`);
  const isImport = effectiveSettings(state, subject).mode === 'IMPORT';
  if (isImport && request.id === null)
    return refused('not-permitted', `${scopeOf(subject)} is in import mode, so the request needs an id`);
  if (!isImport && (request.id !== null || deleted))
    return refused('not-permitted', `${scopeOf(subject)} is not in import mode`);
  const id =
    request.id ??
    schemasByHash(state, schema.fingerprint).find(({ context }) => context === schema.context)?.id ??
    state.nextId;
  const clash = request.id === null ? null : importClash(state, id, schema);
  if (clash !== null) return refused('not-permitted', clash);
  const all = versionsOf(state, subject, true);
  const same = all.findLast(
    (each) =>
      each.id === id && (request.version === null ? each.deleted === deleted : each.version === request.version),
  );
  if (same !== undefined && same.deleted === deleted) return { changes: [], versions: [same] };
  if (same !== undefined && isImport) return withVersion(subject, [], { ...same, deleted });
  const next = (all.at(-1)?.version ?? 0) + 1;
  const version = request.version ?? next;
  if (!isImport && version !== next)
    return refused('invalid-schema', `Version ${version} is not the next version, ${next}`);
  if (findVersion(state, { subject, version }) !== undefined)
    return refused('not-permitted', `Version ${version} of subject '${subject}' has a different schema id`);
  if (all.length >= VERSIONS_PER_SUBJECT_MAX)
    return refused('not-permitted', `${scopeOf(subject)} has ${all.length} versions; delete some permanently`);
  const bytes = isImport
    ? 0
    : all.reduce((sum, each) => sum + schemaBytes(schemaOf(state, subject, each.id)), schemaBytes(schema));
  if (bytes > SUBJECT_BYTES_MAX)
    return refused(
      'not-permitted',
      `${scopeOf(subject)} would exceed ${SUBJECT_BYTES_MAX} bytes; delete old versions permanently`,
    );
  if (Math.max(id, version) > SCHEMA_NUMBER_MAX)
    return refused('not-permitted', 'The schema ids or versions are exhausted');
  const added: SchemaChange[] = state.byId.has(schemaKey(subject, id))
    ? []
    : [{ kind: 'add-schema', schema: { ...schema, id } }];
  return withVersion(subject, added, { version, id, deleted });
}

function withVersion(subject: string, before: readonly SchemaChange[], version: SubjectVersion): Plan {
  return { changes: [...before, { kind: 'set-versions', subject, versions: [version] }], versions: [version] };
}

function importClash(state: SchemaState, id: number, { context, fingerprint, guid }: SchemaContent): string | null {
  const existing = state.byId.get(schemaKey(context, id));
  if (existing !== undefined && existing.fingerprint !== fingerprint)
    return `Schema id ${id} belongs to a different schema`;
  if (existing !== undefined && existing.guid !== guid)
    return `Schema id ${id} has the GUID ${existing.guid}, not ${guid}`;
  const isTaken = schemasByHash(state, guid).some(
    (owner) => owner.context === context && owner.fingerprint !== fingerprint,
  );
  return isTaken ? `The GUID ${guid} belongs to a different schema` : null;
}

function planDeletion(state: SchemaState, request: Delete): Plan {
  const { subject, permanent } = request;
  const chosen = versionsToDelete(state, request);
  if ('reason' in chosen) return chosen;
  const numbers = new Set(chosen.map(({ version }) => version));
  const usesLeft = (schema: StoredSchema): readonly SubjectVersion[] =>
    usesOf(state, schema).filter((use) => use.subject !== subject || !numbers.has(use.version));
  // A soft-deleted schema is still read by its id, so what it refers to must not be removed.
  const referrer = referrersOf(state, subject, numbers).find((schema) =>
    usesLeft(schema).some((use) => permanent || !use.deleted),
  );
  if (referrer !== undefined)
    return refused(
      'referenced',
      `Schema ${referrer.id} refers to subject '${subject}'; delete it${permanent ? ' permanently' : ''} first`,
    );
  if (permanent) {
    const unused = [...new Set(chosen.map(({ id }) => schemaOf(state, subject, id)))].filter(
      (schema) => usesLeft(schema).length === 0,
    );
    const removals = unused.map(
      ({ id, context }) => ({ kind: 'remove-schema', id, ...(context !== undefined && { context }) }) as const,
    );
    return { changes: [{ kind: 'remove-versions', subject, versions: [...numbers] }, ...removals], versions: chosen };
  }
  const changes: SchemaChange[] = [
    { kind: 'set-versions', subject, versions: chosen.map((each) => ({ ...each, deleted: true })) },
  ];
  if (chosen.length === versionsOf(state, subject, false).length && state.settings.has(subject))
    changes.push({ kind: 'set-settings', subject, settings: {} });
  return { changes, versions: chosen };
}

/** A permanent deletion takes only what is soft-deleted. */
function versionsToDelete(
  state: SchemaState,
  { subject, version, permanent }: Delete,
): readonly SubjectVersion[] | SchemaRefusal {
  const [all, live] = [versionsOf(state, subject, true), versionsOf(state, subject, false)];
  if (all.length === 0) return refused('subject-not-found', `Subject '${subject}' not found.`);
  const [again, first] = [
    'is soft-deleted; set permanent=true to remove it',
    'must be soft-deleted before it is deleted permanently',
  ];
  if (version === null) {
    if (permanent)
      return live.length === 0 ? all : refused('subject-not-soft-deleted', `Subject '${subject}' ${first}`);
    return live.length > 0 ? live : refused('subject-soft-deleted', `Subject '${subject}' ${again}`);
  }
  const found = findVersion(state, { subject, version });
  if (found === undefined) return refused('version-not-found', `Version ${version} not found.`);
  if (found.deleted === permanent) return [found];
  const name = `Version ${version} of subject '${subject}'`;
  return permanent
    ? refused('version-not-soft-deleted', `${name} ${first}`)
    : refused('version-soft-deleted', `${name} ${again}`);
}

function planSettings(state: SchemaState, { subject, settings: given, force, maxId = 0 }: Configure): Plan {
  const before = state.settings.get(subject) ?? {};
  const entersImport = given.mode === 'IMPORT' && effectiveSettings(state, subject).mode !== 'IMPORT';
  const covered =
    isContext(subject) && entersImport
      ? [...state.subjects.keys()].filter((each) => each.startsWith(subject))
      : [subject];
  if (entersImport && !force && covered.some((each) => versionsOf(state, each, false).length > 0))
    return refused('not-permitted', `${scopeOf(subject)} has schemas; set force=true to import nevertheless`);
  const settings = Object.fromEntries(Object.entries({ ...before, ...given }).filter(([, value]) => value !== null));
  const isSame = JSON.stringify(settings) === JSON.stringify(before);
  const changes: SchemaChange[] = isSame ? [] : [{ kind: 'set-settings', subject, settings }];
  if (maxId >= state.nextId) changes.push({ kind: 'reserve-ids', nextId: maxId + 1 });
  return { changes, versions: [] };
}
