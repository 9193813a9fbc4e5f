/** Questions about the registry's state that both the controller and the API ask. */
import { present } from '../../../../raft/index.ts';
import { GLOBAL } from './state.ts';
import type { SchemaReference, SchemaState, StoredSchema, SubjectSettings, SubjectVersion } from './state.ts';

export interface SchemaUse extends SubjectVersion {
  readonly subject: string;
}

const DEFAULTS: Required<SubjectSettings> = { compatibility: 'BACKWARD', normalize: false, mode: 'READWRITE' };
const USES = new WeakMap<SchemaState['subjects'], ReadonlyMap<number, readonly SchemaUse[]>>();

export function effectiveSettings({ settings }: SchemaState, subject: string): Required<SubjectSettings> {
  const global = settings.get(GLOBAL);
  const merged = { ...DEFAULTS, ...global, ...settings.get(subject) };
  return global?.mode === 'READONLY_OVERRIDE' ? { ...merged, mode: global.mode } : merged;
}

/** For an id that a version names. */
export function schemaOf({ byId }: SchemaState, id: number): StoredSchema {
  return present(byId.get(`${id}`), `schema ${id}`);
}

export function versionsOf(state: SchemaState, subject: string, withDeleted: boolean): readonly SubjectVersion[] {
  const all = state.subjects.get(subject) ?? [];
  return withDeleted ? all : all.filter(({ deleted }) => !deleted);
}

/** Also finds a soft-deleted version. */
export function findVersion(
  { subjects }: SchemaState,
  { subject, version }: Omit<SchemaReference, 'name'>,
): SubjectVersion | undefined {
  return subjects.get(subject)?.find((each) => each.version === version);
}

/** The versions that name `id`, soft-deleted ones too. The first call after a change indexes all versions. */
export function usesOf({ subjects }: SchemaState, id: number): readonly SchemaUse[] {
  const known = USES.get(subjects);
  if (known !== undefined) return known.get(id) ?? [];
  const index = new Map<number, SchemaUse[]>();
  for (const [subject, versions] of subjects)
    for (const each of versions) {
      const uses = index.get(each.id) ?? [];
      uses.push({ subject, ...each });
      index.set(each.id, uses);
    }
  USES.set(subjects, index);
  return index.get(id) ?? [];
}

/** The schemas that refer directly to one of these versions. */
export function referrersOf(
  state: SchemaState,
  subject: string,
  versions: ReadonlySet<number>,
): readonly StoredSchema[] {
  return [...state.byId.values()].filter(({ references }) =>
    references.some((each) => each.subject === subject && versions.has(each.version)),
  );
}

/** The versions that a new one must be compatible with, newest first. */
export function versionsToCompare(state: SchemaState, subject: string): readonly SubjectVersion[] {
  const { compatibility } = effectiveSettings(state, subject);
  if (compatibility === 'NONE') return [];
  const live = versionsOf(state, subject, false);
  return compatibility.endsWith('_TRANSITIVE') ? live.toReversed() : live.slice(-1);
}

/** Everything that a node's verdict on a new schema depends on. The controller accepts the verdict only while this is unchanged. */
export function verdictBasis(state: SchemaState, subject: string, references: readonly SchemaReference[]): string {
  return JSON.stringify([
    effectiveSettings(state, subject),
    versionsToCompare(state, subject).map(({ id }) => id),
    references.map((reference) => findVersion(state, reference) ?? null),
  ]);
}
