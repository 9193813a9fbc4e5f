/**
 * The schema registry's part of the metadata image, and the changes to it.
 *
 * A schema is stored once under its id. A subject is a list of versions, each of which names an id. Nothing here parses a schema.
 */
import { Buffer } from 'node:buffer';
import { assert, present } from '../../../../raft/index.ts';
import { PersistentMap } from '../persistent-map.ts';
import { schemaKey } from './contexts.ts';

export const SCHEMA_TYPES = ['AVRO', 'JSON', 'PROTOBUF'] as const;
export const COMPATIBILITY_LEVELS = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
] as const;
export const REGISTRY_MODES = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT'] as const;
/** JSON that is merged into each new version, below or above what that brings itself. */
export const CONTRACT_SETTINGS = ['defaultMetadata', 'overrideMetadata', 'defaultRuleSet', 'overrideRuleSet'] as const;
/** `alias` names the subject that this one stands for, and `compatibilityGroup` a property of the metadata. */
export const NAME_SETTINGS = ['alias', 'compatibilityGroup'] as const;
export const TEXT_SETTINGS = [...CONTRACT_SETTINGS, ...NAME_SETTINGS] as const;

export type ContractSettings = { readonly [Key in (typeof TEXT_SETTINGS)[number]]?: string };
export type CompatibilityLevel = (typeof COMPATIBILITY_LEVELS)[number];
export type RegistryMode = (typeof REGISTRY_MODES)[number];

/** Stands for the whole registry where a subject's settings are expected. */
export const GLOBAL = '';
/** Every node holds the registry in memory and writes it into each metadata snapshot. */
export const REGISTRY_BYTES_MAX = 32 << 20;
/** What a schema, a version or a subject's settings count besides their text. */
const ENTRY_BYTES = 256;

export interface SchemaReference {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

export interface SchemaContent {
  readonly type: (typeof SCHEMA_TYPES)[number];
  readonly text: string;
  readonly references: readonly SchemaReference[];
  /** The user's tags and properties as JSON, or empty. */
  readonly metadata: string;
  /** The rules that clients run, as JSON. */
  readonly ruleSet?: string;
  /**
   * A hash of the fields above. Two schemas are the same if it is equal. It is stored, so if a release changes the
   * canonical text, registering an old schema again adds a version.
   */
  readonly fingerprint: string;
  /** The same hash with the normalized text. */
  readonly normalizedFingerprint: string;
  readonly guid: string;
  /** Absent: the default one. */
  readonly context?: string;
}

export interface StoredSchema extends SchemaContent {
  readonly id: number;
}

export interface SubjectVersion {
  readonly version: number;
  readonly id: number;
  /** Soft-deleted: hidden from its subject, but still readable by id. */
  readonly deleted: boolean;
}

/** An absent field is inherited from the context's settings, and then from the defaults. */
export interface SubjectSettings extends ContractSettings {
  readonly compatibility?: CompatibilityLevel;
  readonly normalize?: boolean;
  readonly mode?: RegistryMode;
}

export interface SchemaState {
  /** The number of changes so far. */
  readonly revision: number;
  /** Above every id that was ever stored, in any context. */
  readonly nextId: number;
  /** Counts towards {@link REGISTRY_BYTES_MAX}. */
  readonly bytes: number;
  /** By `schemaKey`. */
  readonly byId: PersistentMap<StoredSchema>;
  /** By fingerprint and by GUID. Only an import gives one schema several ids in a context. */
  readonly keysByHash: PersistentMap<readonly string[]>;
  /** In ascending order, and never empty. */
  readonly subjects: PersistentMap<readonly SubjectVersion[]>;
  readonly settings: PersistentMap<SubjectSettings>;
}

export type SchemaChange =
  | { readonly kind: 'add-schema'; readonly schema: StoredSchema }
  | { readonly kind: 'remove-schema'; readonly id: number; readonly context?: string }
  /** Adds these versions, or replaces those with the same numbers. */
  | { readonly kind: 'set-versions'; readonly subject: string; readonly versions: readonly SubjectVersion[] }
  | { readonly kind: 'remove-versions'; readonly subject: string; readonly versions: readonly number[] }
  /** Replaces all settings of the subject. */
  | { readonly kind: 'set-settings'; readonly subject: string; readonly settings: SubjectSettings }
  | { readonly kind: 'reserve-ids'; readonly nextId: number };

export interface SchemaRecord {
  readonly kind: 'schema-changed';
  readonly change: SchemaChange;
}

export function emptySchemas(): SchemaState {
  return {
    revision: 0,
    nextId: 1,
    bytes: 0,
    byId: PersistentMap.from(),
    keysByHash: PersistentMap.from(),
    subjects: PersistentMap.from(),
    settings: PersistentMap.from(),
  };
}

export function applySchemaChange(state: SchemaState, change: SchemaChange): SchemaState {
  return { ...state, ...changedFields(state, change), revision: state.revision + 1 };
}

function changedFields(state: SchemaState, change: SchemaChange): Partial<SchemaState> {
  switch (change.kind) {
    case 'add-schema':
      return withSchema(state, change.schema);
    case 'remove-schema':
      return withoutSchema(state, present(state.byId.get(schemaKey(change.context, change.id)), `schema ${change.id}`));
    case 'set-versions': {
      const numbers = change.versions.map(({ version }) => version);
      return withVersions(state, change.subject, numbers, change.versions);
    }
    case 'remove-versions':
      return withVersions(state, change.subject, change.versions, []);
    case 'set-settings':
      return withSettings(state, change.subject, change.settings);
    case 'reserve-ids':
      return { nextId: Math.max(state.nextId, change.nextId) };
  }
}

export function schemaBytes({ text, metadata, ruleSet = '', references }: SchemaContent): number {
  return ENTRY_BYTES + Buffer.byteLength(text) + Buffer.byteLength(metadata + ruleSet + JSON.stringify(references));
}

function withSchema(state: SchemaState, schema: StoredSchema): Partial<SchemaState> {
  const { id, fingerprint, guid } = schema;
  const key = schemaKey(schema.context, id);
  assert(!state.byId.has(key), () => `schema ${key} exists`);
  let { keysByHash } = state;
  for (const hash of [fingerprint, guid]) keysByHash = keysByHash.with(hash, [...(keysByHash.get(hash) ?? []), key]);
  const nextId = Math.max(state.nextId, id + 1);
  return { byId: state.byId.with(key, schema), keysByHash, nextId, bytes: state.bytes + schemaBytes(schema) };
}

function withoutSchema(state: SchemaState, schema: StoredSchema): Partial<SchemaState> {
  let { keysByHash } = state;
  const key = schemaKey(schema.context, schema.id);
  for (const hash of [schema.fingerprint, schema.guid]) {
    const others = (keysByHash.get(hash) ?? []).filter((each) => each !== key);
    keysByHash = others.length === 0 ? keysByHash.without(hash) : keysByHash.with(hash, others);
  }
  return { byId: state.byId.without(key), keysByHash, bytes: state.bytes - schemaBytes(schema) };
}

function withVersions(
  { subjects, bytes, byId }: SchemaState,
  subject: string,
  removed: readonly number[],
  added: readonly SubjectVersion[],
): Partial<SchemaState> {
  for (const { id } of added) assert(byId.has(schemaKey(subject, id)), () => `schema ${id} does not exist`);
  const [before, numbers] = [subjects.get(subject) ?? [], new Set(removed)];
  const after = [...before.filter(({ version }) => !numbers.has(version)), ...added];
  after.sort((a, b) => a.version - b.version);
  return {
    subjects: after.length === 0 ? subjects.without(subject) : subjects.with(subject, after),
    bytes: bytes + (after.length - before.length) * (ENTRY_BYTES + Buffer.byteLength(subject)),
  };
}

function withSettings(state: SchemaState, subject: string, given: SubjectSettings): Partial<SchemaState> {
  const settings =
    Object.keys(given).length === 0 ? state.settings.without(subject) : state.settings.with(subject, given);
  const added = settings.size - state.settings.size;
  const grown = contractBytes(given) - contractBytes(state.settings.get(subject) ?? {});
  return { settings, bytes: state.bytes + grown + added * (ENTRY_BYTES + Buffer.byteLength(subject)) };
}

export function contractBytes(settings: { readonly [Key in keyof ContractSettings]?: string | null }): number {
  return TEXT_SETTINGS.reduce((sum, key) => sum + Buffer.byteLength(settings[key] ?? ''), 0);
}

/** The changes that make `state` from an empty registry. */
export function changesOf({ byId, subjects, settings, nextId }: SchemaState): readonly SchemaChange[] {
  return [
    ...[...byId.values()].map((schema) => ({ kind: 'add-schema', schema }) as const),
    ...[...subjects].map(([subject, versions]) => ({ kind: 'set-versions', subject, versions }) as const),
    ...[...settings].map(([subject, each]) => ({ kind: 'set-settings', subject, settings: each }) as const),
    { kind: 'reserve-ids', nextId },
  ];
}
