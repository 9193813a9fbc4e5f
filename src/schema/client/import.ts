/** Copies another registry into this one, with the original ids, GUIDs and versions. Repeating it copies what has changed since. */
import { RegistryError } from './messages.ts';
import type { RegistryTransport, VersionEntity } from './messages.ts';
import { callRegistry, subjectPath } from './registry-client.ts';

export interface ImportOptions {
  /** Also copy the compatibility levels. */
  readonly config: boolean;
  /** Subjects to leave out. Their ids are still reserved. */
  readonly exclude?: readonly string[] | undefined;
  /** Called for each schema that does not parse here, each config that is left out, and each refusal after the first. */
  readonly onWarning?: ((text: string) => void) | undefined;
  readonly onProgress?: ((done: number, total: number, what: string) => void) | undefined;
}

export interface ImportReport {
  readonly subjects: number;
  readonly versions: number;
  readonly schemas: number;
  /** The target's global mode, which is as it was before. */
  readonly mode: string;
}

interface SourceRegistry {
  /** By {@link keyOf}. */
  readonly versions: ReadonlyMap<string, VersionEntity>;
  /** Null stands for the global config. */
  readonly configs: ReadonlyMap<string | null, object>;
  readonly maxId: number;
}

const INVALID_SCHEMA = 42_201;
const UNSUPPORTED = 422;
/** Rule sets can encrypt fields. They are sent for the target to refuse, because producers would otherwise write plain text. */
const SENT_CONFIG = /^(compatibility|compatibilityLevel|normalize|\w+RuleSet)$/;

type VersionName = Pick<VersionEntity, 'subject' | 'version'>;

const keyOf = ({ subject, version }: VersionName): string => `version ${version} of subject ${JSON.stringify(subject)}`;

/**
 * The source is read in full before anything is written. Rejects with a {@link RegistryError} that names the first failure.
 * If that is an entry which the target cannot hold, all others have been imported.
 */
export async function importRegistry(
  from: RegistryTransport,
  to: RegistryTransport,
  options: ImportOptions,
): Promise<ImportReport> {
  const { mode } = await callRegistry<{ readonly mode: string }>(to, 'GET', '/mode');
  if (mode.startsWith('READONLY')) throw new RegistryError(42_205, 'the registry is in read-only mode');
  const source = await explained('cannot read the source', readSource(from, options));
  const versions = referencesFirst(source.versions);
  const refusals: RegistryError[] = [];
  const keepRefusal = (error: unknown): void => {
    if (!(error instanceof RegistryError) || ![INVALID_SCHEMA, UNSUPPORTED].includes(error.code)) throw error;
    if (refusals.push(error) > 1) options.onWarning?.(error.message);
  };
  await callRegistry(to, 'PUT', '/mode?force=true', { mode: 'IMPORT', maxId: source.maxId });
  try {
    for (const [at, entity] of versions.entries()) {
      await explained(`cannot import ${keyOf(entity)}`, importVersion(to, entity, options)).catch(keepRefusal);
      options.onProgress?.(at + 1, versions.length, 'versions written');
    }
    for (const [subject, config] of source.configs)
      await explained(
        `cannot import the config of ${subject ?? 'the registry'}`,
        importConfig(to, subject, config, options),
      ).catch(keepRefusal);
  } finally {
    await callRegistry(to, 'PUT', '/mode', { mode });
  }
  const [first] = refusals;
  if (first !== undefined)
    throw new RegistryError(first.code, `${first.message}; ${refusals.length} refused, the rest imported`);
  const distinct = (field: 'subject' | 'id'): number => new Set(versions.map((each) => each[field])).size;
  return { subjects: distinct('subject'), versions: versions.length, schemas: distinct('id'), mode };
}

/** Clients parse schemas themselves, so one that only the source's parser accepts is still worth serving. */
async function importVersion(
  to: RegistryTransport,
  entity: VersionEntity,
  { onWarning }: ImportOptions,
): Promise<void> {
  const path = `${subjectPath('subjects', entity.subject)}/versions`;
  try {
    await callRegistry(to, 'POST', path, entity);
  } catch (error) {
    if (!(error instanceof RegistryError) || error.code !== INVALID_SCHEMA) throw error;
    await callRegistry(to, 'POST', `${path}?verbatim=true`, entity);
    onWarning?.(
      `${keyOf(entity)} is served to clients as it is, but Flotilla cannot compare or decode with it (${error.message})`,
    );
  }
}

async function importConfig(
  to: RegistryTransport,
  subject: string | null,
  config: object,
  { onWarning }: ImportOptions,
): Promise<void> {
  const fields = Object.entries(config).filter(([, value]) => value !== null);
  const sent = fields.filter(([key]) => SENT_CONFIG.test(key));
  if (sent.length > 0) await callRegistry(to, 'PUT', subjectPath('config', subject), Object.fromEntries(sent));
  for (const [key, value] of fields)
    if (!SENT_CONFIG.test(key) && value !== false)
      onWarning?.(`the config ${key} of ${subject ?? 'the registry'} is not supported and was left out`);
}

function explained<Result>(context: string, work: Promise<Result>): Promise<Result> {
  return work.then(undefined, (error: unknown) => {
    throw error instanceof RegistryError ? new RegistryError(error.code, `${context}: ${error.message}`) : error;
  });
}

/** Null for status 404. */
function getIfFound<Result>(from: RegistryTransport, target: string): Promise<Result | null> {
  return callRegistry<Result>(from, 'GET', target).then(undefined, (error: unknown) => {
    if (error instanceof RegistryError && error.status === 404) return null;
    throw error;
  });
}

function listOf<Item>(value: unknown, type: 'string' | 'number'): readonly Item[] {
  if (Array.isArray(value) && value.every((each) => typeof each === type)) return value as Item[];
  throw new RegistryError(422, `it is no schema registry: expected a list of ${type}s`);
}

async function readSource(
  from: RegistryTransport,
  { config, exclude = [], onProgress }: ImportOptions,
): Promise<SourceRegistry> {
  const subjects = listOf<string>(await callRegistry(from, 'GET', '/subjects?deleted=true'), 'string');
  const unknown = exclude.find((subject) => !subjects.includes(subject));
  if (unknown !== undefined) throw new RegistryError(40_401, `it has no subject ${JSON.stringify(unknown)} to exclude`);
  const included = new Set(subjects.filter((subject) => !exclude.includes(subject)));
  const versions = new Map<string, VersionEntity>();
  const configs = new Map<string | null, object>();
  let maxId = 0;
  for (const [at, subject] of subjects.entries()) {
    const path = `${subjectPath('subjects', subject)}/versions`;
    const all = listOf<number>(await callRegistry(from, 'GET', `${path}?deleted=true`), 'number');
    const live = new Set(listOf<number>((await getIfFound(from, path)) ?? [], 'number'));
    for (const version of all) {
      const entity = await callRegistry<VersionEntity | null>(from, 'GET', `${path}/${version}?deleted=true`);
      if (entity === null || !(entity.id > 0))
        throw new RegistryError(422, `${keyOf({ subject, version })} has no id above 0`);
      if (included.has(subject))
        versions.set(keyOf({ subject, version }), { ...entity, subject, version, deleted: !live.has(version) });
      maxId = Math.max(maxId, entity.id);
    }
    onProgress?.(at + 1, subjects.length, 'subjects read');
  }
  for (const subject of config ? [null, ...included] : []) {
    const own = await getIfFound<object>(from, subjectPath('config', subject));
    if (own !== null) configs.set(subject, own);
  }
  const newest =
    maxId === 0 ? null : await getIfFound<{ readonly maxId?: number }>(from, `/schemas/ids/${maxId}?fetchMaxId=true`);
  return { versions, configs, maxId: Math.max(maxId, newest?.maxId ?? 0) };
}

/** A missing or circular reference is left for the target to refuse. */
function referencesFirst(versions: SourceRegistry['versions']): readonly VersionEntity[] {
  const ordered: VersionEntity[] = [];
  const seen = new Set<VersionEntity>();
  const visit = (entity: VersionEntity | undefined): void => {
    if (entity === undefined || seen.has(entity)) return;
    seen.add(entity);
    for (const reference of entity.references ?? []) visit(versions.get(keyOf(reference)));
    ordered.push(entity);
  };
  for (const entity of versions.values()) visit(entity);
  return ordered;
}
