/** Adds the registry of a backup to that of a running cluster, without overwriting anything. */
import { schemaKey } from './contexts.ts';
import { findVersion } from './queries.ts';
import { applySchemaChange, changesOf, REGISTRY_BYTES_MAX } from './state.ts';
import type { SchemaChange, SchemaRecord, SchemaState } from './state.ts';

export interface SchemaMerge {
  /** Empty if there is a conflict, or if nothing is missing. */
  readonly records: readonly SchemaRecord[];
  readonly conflicts: readonly string[];
}

/** Settings that `current` has, and its soft deletions, stay as they are. */
export function mergeSchemas(current: SchemaState, wanted: SchemaState): SchemaMerge {
  const conflicts: string[] = [];
  const changes = changesOf(wanted).flatMap((change) => missingPart(current, change, conflicts) ?? []);
  if (conflicts.length === 0 && changes.reduce(applySchemaChange, current).bytes > REGISTRY_BYTES_MAX)
    conflicts.push(`the schema registry would exceed its limit of ${REGISTRY_BYTES_MAX} bytes`);
  return {
    records: conflicts.length > 0 ? [] : changes.map((change) => ({ kind: 'schema-changed', change })),
    conflicts,
  };
}

/** What `current` lacks of `change`, if anything. A conflict is added to `conflicts`. */
export function missingPart(current: SchemaState, change: SchemaChange, conflicts: string[]): SchemaChange | null {
  if (change.kind === 'add-schema') {
    const { id, context, fingerprint } = change.schema;
    const existing = current.byId.get(schemaKey(context, id));
    if (existing === undefined) return change;
    if (existing.fingerprint !== fingerprint) conflicts.push(`schema id ${id} belongs to a different schema`);
    return null;
  }
  if (change.kind === 'set-versions') {
    const { subject } = change;
    const versions = change.versions.filter(({ version, id }) => {
      const existing = findVersion(current, { subject, version });
      if (existing !== undefined && existing.id !== id)
        conflicts.push(
          `version ${version} of subject ${JSON.stringify(subject)} has schema id ${existing.id}, not ${id}`,
        );
      return existing === undefined;
    });
    return versions.length === 0 ? null : { ...change, versions };
  }
  if (change.kind === 'set-settings') return current.settings.has(change.subject) ? null : change;
  return change.kind === 'reserve-ids' && change.nextId > current.nextId ? change : null;
}
