/** Copies another registry into this one, with the original ids, GUIDs and versions. Repeating it copies what has changed since. */
import { contextOf, isContext, qualified, REGISTRY_MODES, schemaKey } from '../../cluster/metadata/schemas/index.ts';
import { dumpRegistry, holdsKeys, readModes, versionName } from './dump.ts';
import type { DumpOptions, RegistryDump } from './dump.ts';
import { mergedInto } from './merge.ts';
import { RegistryError } from './messages.ts';
import type { RegistryTransport, VersionEntity } from './messages.ts';
import { callRegistry, subjectPath } from './registry-client.ts';
import { reviewStaleConfigs } from './stale-configs.ts';

export interface ImportOptions extends DumpOptions {
  /** Keep what the target has, and renumber the versions whose numbers it has taken. */
  readonly merge?: boolean | undefined;
  /** Copy the modes of subjects and contexts. It is no default, because a source is often made read-only just for the move. */
  readonly modes?: boolean | undefined;
}

export interface ImportReport {
  readonly subjects: number;
  readonly versions: number;
  readonly schemas: number;
  /** The target's global mode, which is as it was before. */
  readonly mode: string;
}

const INVALID_SCHEMA = 42_201;
const NOT_PERMITTED = 42_205;
const UNSUPPORTED = 422;
const INVALID_RULES = 42_210;
const SENT_CONFIG = /^(compatibility(Level|Group)?|normalize|(default|override)(Metadata|RuleSet))$/;
/** Configs that Flotilla lacks, with the value at which Confluent's registry behaves as without them. */
const NEUTRAL_CONFIG = new Map<string, unknown>([
  ['validateFields', false],
  ['validateRules', false],
  ['validateNewSchemas', true],
  ['compatibilityPolicy', 'STRICT'],
]);
const KEEP_SOURCE = 'keep the source registry: encrypted records cannot be read without it';
const VERSION_REMEDY =
  'import with --merge, soft-delete the old versions here and register the current schema; ' +
  'or, if no record uses the old one, delete it here permanently and import again';

/**
 * The source is read in full before anything is written. Rejects with a {@link RegistryError} that names the first failure.
 * If that is an entry which the target cannot hold, all others have been imported.
 */
export async function importRegistry(
  from: RegistryTransport | RegistryDump,
  to: RegistryTransport,
  options: ImportOptions,
): Promise<ImportReport> {
  const { mode } = await callRegistry<{ readonly mode: string }>(to, 'GET', '/mode');
  if (mode.startsWith('READONLY')) throw new RegistryError(NOT_PERMITTED, 'the registry is in read-only mode');
  const read = await explained('cannot read the source', readSource(from, options));
  const source =
    options.merge === true
      ? mergedInto(await dumpRegistry(to, { config: options.config }), read, options.onWarning)
      : read;
  warnOfKeys(source, options);
  const keyWarning = typeof from === 'function' ? await storedKeysWarning(from) : null;
  const versions = referencesFirst(source.versions);
  const modes = modesToCopy(source, options);
  const used = new Set([null, ...versions.flatMap(({ subject }) => [subject, contextOf(subject)])]);
  let finalModes: ReadonlyMap<string, string | null> = new Map();
  const conflicts: VersionEntity[] = [];
  const refusals: RegistryError[] = [];
  const keepRefusal = (error: unknown): void => {
    if (!(error instanceof RegistryError) || ![INVALID_SCHEMA, INVALID_RULES, UNSUPPORTED].includes(error.code))
      throw error;
    if (refusals.push(error) > 1) options.onWarning?.(error.message);
  };
  // Settings without versions concern no record, so they do not fail the import.
  const warn = (error: unknown): void => {
    if (!(error instanceof RegistryError) || error.status >= 500) throw error;
    options.onWarning?.(error.message);
  };
  await callRegistry(to, 'PUT', '/mode?force=true', { mode: 'IMPORT', maxId: source.maxId });
  try {
    if (options.modes === true) finalModes = await modesAfter(to, source, modes, options);
    // An earlier import may have made them read-only.
    for (const subject of finalModes.keys()) await setMode(to, subject, 'IMPORT');
    for (const [at, entity] of versions.entries()) {
      await explained(
        `cannot import ${versionName(entity)}`,
        importUnlessConflicting(to, entity, conflicts, options),
      ).catch(keepRefusal);
      options.onProgress?.(at + 1, versions.length, 'versions written');
    }
    for (const { subject, config } of source.configs)
      await explained(
        `cannot import the config of ${subject ?? 'the registry'}`,
        importConfig(to, subject, config, options),
      ).catch(used.has(subject) ? keepRefusal : warn);
    if (options.config && options.merge !== true) await reviewStaleConfigs(to, source, scopesOf(source), options);
  } finally {
    // Last, so that other warnings do not bury it.
    if (keyWarning !== null) options.onWarning?.(keyWarning);
    await callRegistry(to, 'PUT', '/mode', { mode });
    for (const [subject, value] of finalModes) await setMode(to, subject, value);
  }
  return reportOf(versions, refusals, mode);
}

function reportOf(versions: readonly VersionEntity[], refusals: readonly RegistryError[], mode: string): ImportReport {
  const [first] = refusals;
  if (first !== undefined)
    throw new RegistryError(first.code, `${first.message}; ${refusals.length} refused, the rest imported`);
  const subjects = new Set(versions.map(({ subject }) => subject)).size;
  const schemas = new Set(versions.map(({ subject, id }) => schemaKey(subject, id))).size;
  return { subjects, versions: versions.length, schemas, mode };
}

function scopesOf({ versions, configs }: RegistryDump): ReadonlySet<string> {
  const names = [...versions, ...configs].map(({ subject }) => subject ?? '');
  return new Set([...names.map(contextOf), ...names].filter((name) => name !== ''));
}

/** Null for a mode of the target that the source is known not to have. */
async function modesAfter(
  to: RegistryTransport,
  source: RegistryDump,
  copied: NonNullable<RegistryDump['modes']>,
  { merge }: ImportOptions,
): Promise<ReadonlyMap<string, string | null>> {
  const isLifted = (scope: string): boolean =>
    merge !== true && source.modes?.every(({ subject }) => subject !== scope) === true;
  const held = await readModes(to, [...scopesOf(source)]);
  const modes = new Map(held.map(({ subject, mode }) => [subject, isLifted(subject) ? null : mode]));
  for (const { subject, mode } of copied) modes.set(subject, mode);
  return modes;
}

const setMode = (to: RegistryTransport, subject: string, value: string | null): Promise<unknown> =>
  explained(
    `cannot set the mode of ${subject}`,
    value === null
      ? callRegistry(to, 'DELETE', subjectPath('mode', subject))
      : callRegistry(to, 'PUT', `${subjectPath('mode', subject)}?force=true`, { mode: value }),
  );

function modesToCopy({ modes = [] }: RegistryDump, options: ImportOptions): NonNullable<RegistryDump['modes']> {
  return modes.filter(({ subject, mode }) => {
    const isKnown = REGISTRY_MODES.some((each) => each === mode);
    if (isKnown && options.modes === true) return true;
    if (mode !== 'READWRITE')
      options.onWarning?.(
        `the mode ${mode} of ${subject} was left out: ${isKnown ? '--modes copies it' : 'it is not supported'}`,
      );
    return false;
  });
}

async function storedKeysWarning(from: RegistryTransport): Promise<string | null> {
  try {
    return (await holdsKeys(from)) ? `the source holds encryption keys, which were not copied; ${KEEP_SOURCE}` : null;
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error;
    return `cannot list the source's encryption keys (${error.message}); if it has any, ${KEEP_SOURCE}`;
  }
}

function warnOfKeys({ versions, configs }: RegistryDump, { onWarning }: ImportOptions): void {
  const encrypts = (rules: object | undefined): boolean => JSON.stringify(rules ?? {}).includes('"type":"ENCRYPT');
  const found = [
    ...versions.filter(({ ruleSet }) => encrypts(ruleSet)),
    ...configs.filter(({ config }) => encrypts(config)),
  ];
  for (const name of new Set(found.map(({ subject }) => (subject === null ? 'the registry' : JSON.stringify(subject)))))
    onWarning?.(`${name} has encryption rules, but Flotilla stores no encryption keys; ${KEEP_SOURCE}`);
}

/** Adds to `conflicts` a version whose number is taken, and one that would refer to the wrong schema because of that. */
async function importUnlessConflicting(
  to: RegistryTransport,
  entity: VersionEntity,
  conflicts: VersionEntity[],
  options: ImportOptions,
): Promise<void> {
  const conflict = (message: string): RegistryError => {
    conflicts.push(entity);
    return new RegistryError(UNSUPPORTED, message);
  };
  for (const { subject, version } of entity.references ?? []) {
    const name = qualified(contextOf(entity.subject), subject);
    const needed = conflicts.find((each) => each.subject === name && [each.version, -1].includes(version));
    if (needed !== undefined) throw conflict(`it refers to ${versionName(needed)}, which was refused`);
  }
  await importVersion(to, entity, options).catch((error: unknown) => {
    if (!(error instanceof RegistryError) || error.code !== NOT_PERMITTED) throw error;
    // These refusals share one code with a taken id, which stops the import.
    if (error.message.endsWith('has a different schema id')) throw conflict(`${error.message}; ${VERSION_REMEDY}`);
    if (!error.message.endsWith(' mode') || options.modes === true) throw error;
    throw new RegistryError(error.code, `${error.message}; change its mode, or import with --modes`);
  });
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
      `${versionName(entity)} is served to clients as it is, but Flotilla cannot compare or decode with it (${error.message})`,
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
  const isSent = (key: string): boolean => (key === 'alias' ? !isContext(subject ?? '') : SENT_CONFIG.test(key));
  const sent = fields.filter(([key]) => isSent(key));
  if (sent.length > 0) await callRegistry(to, 'PUT', subjectPath('config', subject), Object.fromEntries(sent));
  for (const [key, value] of fields)
    if (!isSent(key) && value !== NEUTRAL_CONFIG.get(key))
      onWarning?.(
        `the config ${key}=${JSON.stringify(value)} of ${subject ?? 'the registry'} is not supported and was left out`,
      );
}

function explained<Result>(context: string, work: Promise<Result>): Promise<Result> {
  return work.catch((error: unknown) => {
    throw error instanceof RegistryError ? new RegistryError(error.code, `${context}: ${error.message}`) : error;
  });
}

async function readSource(from: RegistryTransport | RegistryDump, options: ImportOptions): Promise<RegistryDump> {
  const { config, exclude = [], include = [] } = options;
  const dump = typeof from === 'function' ? await dumpRegistry(from, options) : from;
  const { versions, configs, modes = [] } = dump;
  const held = new Set([...versions, ...configs, ...modes].map(({ subject }) => subject));
  const [unknown, absent] = [exclude, include].map((names) => names.find((name) => !held.has(name)));
  if (absent !== undefined)
    throw new RegistryError(40_401, `it has no settings of ${JSON.stringify(absent)} to include`);
  if (unknown !== undefined) throw new RegistryError(40_401, `it has no subject ${JSON.stringify(unknown)} to exclude`);
  const isIncluded = ({ subject }: { readonly subject: string | null }): boolean =>
    subject === null || !exclude.includes(subject);
  return {
    ...dump,
    versions: versions.filter(isIncluded),
    configs: config ? configs.filter(isIncluded) : [],
    modes: config ? dump.modes?.filter(isIncluded) : undefined,
  };
}

/** A schema with a missing or circular reference is imported as one that does not parse. */
function referencesFirst(versions: readonly VersionEntity[]): readonly VersionEntity[] {
  const byName = new Map(versions.map((each) => [versionName(each), each]));
  // The version -1 means the latest.
  for (const each of versions) if (each.deleted !== true) byName.set(versionName({ ...each, version: -1 }), each);
  const ordered: VersionEntity[] = [];
  const seen = new Set<VersionEntity>();
  const visit = (entity: VersionEntity | undefined): void => {
    if (entity === undefined || seen.has(entity)) return;
    seen.add(entity);
    for (const { subject, version } of entity.references ?? [])
      visit(byName.get(versionName({ subject: qualified(contextOf(entity.subject), subject), version })));
    ordered.push(entity);
  };
  for (const entity of versions) visit(entity);
  return ordered;
}
