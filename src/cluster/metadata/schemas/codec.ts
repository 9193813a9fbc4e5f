/** Converts the registry's changes and state to and from their protobuf messages. A snapshot holds the changes that rebuild the state. */
import { present } from '../../../../raft/index.ts';
import type { flotilla } from '../../../generated/metadata.js';
import {
  applySchemaChange,
  changesOf,
  COMPATIBILITY_LEVELS,
  emptySchemas,
  REGISTRY_MODES,
  SCHEMA_TYPES,
  TEXT_SETTINGS,
} from './state.ts';
import type { SchemaChange, SchemaState, StoredSchema, SubjectSettings } from './state.ts';

type ChangeMessage = flotilla.metadata.SchemaChange.$Properties;
type StateMessage = flotilla.metadata.SchemaState.$Properties;

export function writeSchemaChange(change: SchemaChange): ChangeMessage {
  switch (change.kind) {
    case 'add-schema':
      return { addSchema: { ...change.schema, references: [...change.schema.references] } };
    case 'remove-schema':
      return { removeSchema: { id: change.id, context: change.context ?? null } };
    case 'set-versions':
      return { setVersions: { subject: change.subject, versions: [...change.versions] } };
    case 'remove-versions':
      return { removeVersions: { subject: change.subject, versions: change.versions.map((version) => ({ version })) } };
    case 'set-settings': {
      const { compatibility = '', mode = '', normalize = '', ...contract } = change.settings;
      return { setSettings: { subject: change.subject, compatibility, mode, normalize: `${normalize}`, ...contract } };
    }
    case 'reserve-ids':
      return { reserveIds: { id: change.nextId } };
  }
}

export function readSchemaChange(message: ChangeMessage): SchemaChange {
  const { addSchema, removeSchema, setVersions, removeVersions, setSettings, reserveIds } = message;
  if (addSchema) return { kind: 'add-schema', schema: readSchema(addSchema) };
  if (removeSchema)
    return {
      kind: 'remove-schema',
      id: removeSchema.id ?? 0,
      ...(removeSchema.context ? { context: removeSchema.context } : {}),
    };
  if (setSettings)
    return { kind: 'set-settings', subject: setSettings.subject ?? '', settings: readSettings(setSettings) };
  if (reserveIds) return { kind: 'reserve-ids', nextId: reserveIds.id ?? 0 };
  const list = present(setVersions ?? removeVersions, 'a known kind of schema change');
  const subject = list.subject ?? '';
  const versions = (list.versions ?? []).map(({ version, id, deleted }) => ({
    version: version ?? 0,
    id: id ?? 0,
    deleted: deleted ?? false,
  }));
  if (setVersions) return { kind: 'set-versions', subject, versions };
  return { kind: 'remove-versions', subject, versions: versions.map(({ version }) => version) };
}

function oneOf<Value extends string>(values: readonly Value[], text: string | null | undefined): Value {
  return present(
    values.find((value) => value === text),
    `one of ${values.join(', ')}`,
  );
}

function readSchema(message: flotilla.metadata.Schema.$Properties): StoredSchema {
  return {
    id: message.id ?? 0,
    type: oneOf(SCHEMA_TYPES, message.type),
    text: message.text ?? '',
    references: (message.references ?? []).map(({ name, subject, version }) => ({
      name: name ?? '',
      subject: subject ?? '',
      version: version ?? 0,
    })),
    metadata: message.metadata ?? '',
    fingerprint: message.fingerprint ?? '',
    normalizedFingerprint: message.normalizedFingerprint ?? '',
    guid: message.guid ?? '',
    ...(message.context ? { context: message.context } : {}),
    ...(message.ruleSet ? { ruleSet: message.ruleSet } : {}),
  };
}

function readSettings(message: flotilla.metadata.SubjectSettings.$Properties): SubjectSettings {
  const { compatibility, mode, normalize } = message;
  return {
    ...(compatibility ? { compatibility: oneOf(COMPATIBILITY_LEVELS, compatibility) } : {}),
    ...(normalize ? { normalize: normalize === 'true' } : {}),
    ...(mode ? { mode: oneOf(REGISTRY_MODES, mode) } : {}),
    ...Object.fromEntries(TEXT_SETTINGS.flatMap((key) => (message[key] ? [[key, message[key]]] : []))),
  };
}

/** Null for a registry that was never used, so that snapshots below feature level 3 stay as they were. */
export function writeSchemas(state: SchemaState): StateMessage | null {
  return state.revision === 0 ? null : { revision: state.revision, changes: changesOf(state).map(writeSchemaChange) };
}

export function readSchemas(message: StateMessage | null | undefined): SchemaState {
  const changes = (message?.changes ?? []).map(readSchemaChange);
  return { ...changes.reduce(applySchemaChange, emptySchemas()), revision: message?.revision ?? 0 };
}
