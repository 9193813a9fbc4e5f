/** Reads all that a registry holds. As JSON, a dump is the file that a rescue writes and an import reads. */
import { isJsonObject, isListOf, isName, isWhole } from '../../../storage/index.ts';
import { contextOf, isContext } from '../../cluster/metadata/schemas/index.ts';
import type { SchemaReference } from '../../cluster/metadata/schemas/index.ts';
import { RegistryError } from './messages.ts';
import type { RegistryTransport, VersionEntity } from './messages.ts';
import { callRegistry, subjectPath } from './registry-client.ts';

interface SubjectConfig {
  /** A subject or a context. Null stands for the global config. */
  readonly subject: string | null;
  readonly config: object;
}

interface SubjectMode {
  /** A subject or a context. */
  readonly subject: string;
  readonly mode: string;
}

export interface RegistryDump {
  readonly format: 1;
  readonly maxId: number;
  readonly versions: readonly VersionEntity[];
  readonly configs: readonly SubjectConfig[];
  /** Undefined if they were not read. */
  readonly modes?: readonly SubjectMode[] | undefined;
}

export interface DumpOptions {
  /** Also copy the configs. */
  readonly config: boolean;
  /** Subjects whose configs are not read. An import leaves them out, but reserves their ids. */
  readonly exclude?: readonly string[] | undefined;
  /** Subjects and contexts that have only settings. Confluent's API does not list them. */
  readonly include?: readonly string[] | undefined;
  /** Called for each entry that will not work here as it did at the source, and each refusal after the first. */
  readonly onWarning?: ((text: string) => void) | undefined;
  readonly onProgress?: ((done: number, total: number, what: string) => void) | undefined;
}

const PAGE_VERSIONS = 200;

type Listed = VersionEntity & { readonly aliases?: unknown };

export const versionName = ({ subject, version }: Pick<VersionEntity, 'subject' | 'version'>): string =>
  `version ${version} of subject ${JSON.stringify(subject)}`;

const isReference = (value: unknown): value is SchemaReference => isJsonObject(value) && isName(value['subject']);

/** The registry that imports it checks the rest. */
function isVersion(value: unknown): value is VersionEntity {
  if (!isJsonObject(value)) return false;
  const { subject, version, id, references } = value;
  return isName(subject) && isWhole(version) && isWhole(id) && id > 0 && isListOf(references ?? [], isReference);
}

function isConfig(value: unknown): value is SubjectConfig {
  return (
    isJsonObject(value) && (value['subject'] === null || isName(value['subject'])) && isJsonObject(value['config'])
  );
}

const isMode = (value: unknown): value is SubjectMode =>
  isJsonObject(value) && isName(value['subject']) && isName(value['mode']);

export function isRegistryDump(value: unknown): value is RegistryDump {
  if (!isJsonObject(value)) return false;
  const { format, maxId, versions, configs, modes = [] } = value;
  return (
    format === 1 &&
    isWhole(maxId) &&
    isListOf(versions, isVersion) &&
    isListOf(configs, isConfig) &&
    isListOf(modes, isMode)
  );
}

/** Null for status 404. */
function getIfFound<Result>(from: RegistryTransport, target: string): Promise<Result | null> {
  return callRegistry<Result>(from, 'GET', target).catch((error: unknown) => {
    if (error instanceof RegistryError && error.status === 404) return null;
    throw error;
  });
}

function listOf<Item>(value: unknown, type: 'string' | 'number'): readonly Item[] {
  if (Array.isArray(value) && value.every((each) => typeof each === type)) return value as Item[];
  throw new RegistryError(422, `it is no schema registry: expected a list of ${type}s`);
}

/** A registry may limit its lists without saying so, or ignore the offset. Null for status 404. */
async function readList<Item>(
  from: RegistryTransport,
  target: string,
  type: 'string' | 'number',
): Promise<readonly Item[] | null> {
  const first = await getIfFound(from, target);
  if (first === null) return null;
  const found = new Set(listOf<Item>(first, type));
  for (let offset = 0; offset < found.size;) {
    offset = found.size;
    const page = await getIfFound(from, `${target}${target.includes('?') ? '&' : '?'}offset=${offset}`);
    for (const each of listOf<Item>(page ?? [], type)) found.add(each);
  }
  return [...found];
}

async function listSubjects(from: RegistryTransport): Promise<readonly string[]> {
  const subjects = await readList<string>(from, '/subjects?deleted=true', 'string');
  if (subjects === null) throw new RegistryError(404, 'it is no schema registry: GET /subjects returned status 404');
  return subjects;
}

/** Ends at a page with nothing new, because a registry may lower the limit or ignore the offset. */
async function listSchemas(from: RegistryTransport, prefix: string, query: string): Promise<readonly Listed[]> {
  const found = new Map<string, Listed>();
  for (let offset = -1; offset < found.size;) {
    offset = found.size;
    const target = `/schemas?subjectPrefix=${encodeURIComponent(prefix)}&${query}&offset=${offset}&limit=${PAGE_VERSIONS}`;
    const page = (await getIfFound(from, target)) ?? [];
    if (!isListOf(page, isVersion)) throw new RegistryError(422, `GET ${target} returned no list of versions`);
    for (const each of page) found.set(versionName(each), each);
  }
  return [...found.values()];
}

/** The routes of a subject with an alias serve another subject, but records still have the ids of its own versions. */
async function readHiddenVersions(from: RegistryTransport, subject: string): Promise<readonly VersionEntity[]> {
  const all = (await listSchemas(from, subject, 'deleted=true')).filter((each) => each.subject === subject);
  const live = new Set((await listSchemas(from, subject, 'deleted=false')).map(versionName));
  if (all.length === 0 && (await listSubjects(from)).includes(subject))
    throw new RegistryError(422, `it lists the subject ${JSON.stringify(subject)}, but none of its versions`);
  return all.map((each) => ({ ...each, deleted: !live.has(versionName(each)) }));
}

async function readVersions(from: RegistryTransport, subject: string): Promise<readonly VersionEntity[]> {
  const path = `${subjectPath('subjects', subject)}/versions`;
  const list = async (): Promise<readonly number[]> =>
    (await readList<number>(from, `${path}?deleted=true`, 'number')) ?? [];
  const all = await list();
  if (all.length === 0) return readHiddenVersions(from, subject);
  const live = new Set(await readList<number>(from, path, 'number'));
  const versions: VersionEntity[] = [];
  for (const version of all) {
    const entity = await getIfFound<VersionEntity>(from, `${path}/${version}?deleted=true`);
    if (entity === null && !(await list()).includes(version)) continue;
    if (entity === null || !(entity.id > 0))
      throw new RegistryError(422, `${versionName({ subject, version })} is missing or has no id above 0`);
    if (isName(entity.subject) && entity.subject !== subject) return readHiddenVersions(from, subject);
    versions.push({ ...entity, subject, version, deleted: !live.has(version) });
  }
  return versions;
}

/** Includes the ids that were deleted permanently, if the registry tells. Each context may count by itself. */
async function readMaxId(from: RegistryTransport, versions: readonly VersionEntity[]): Promise<number> {
  const highest = new Map(versions.toSorted((a, b) => a.id - b.id).map(({ subject, id }) => [contextOf(subject), id]));
  let maxId = 0;
  for (const [context, id] of highest) {
    const scope = context === '' ? '' : `&subject=${encodeURIComponent(context)}`;
    const newest = await getIfFound<{ readonly maxId?: number }>(from, `/schemas/ids/${id}?fetchMaxId=true${scope}`);
    maxId = Math.max(maxId, id, newest?.maxId ?? 0);
  }
  return maxId;
}

/** Not every registry has these routes, or lets a reader use them. */
function orWarning<Item>(
  what: string,
  read: Promise<readonly Item[]>,
  { onWarning }: DumpOptions,
): Promise<readonly Item[] | undefined> {
  return read.catch((error: unknown) => {
    if (!(error instanceof RegistryError)) throw error;
    onWarning?.(`cannot read the source's ${what}: ${error.message}`);
    return undefined;
  });
}

/** The contexts, and then the subjects, that may have settings. */
async function findScopes(
  from: RegistryTransport,
  subjects: readonly string[],
  options: DumpOptions,
): Promise<readonly string[]> {
  const list = async (target: string): Promise<readonly string[]> =>
    (await readList<string>(from, target, 'string')) ?? [];
  const contexts = await orWarning('contexts', list('/contexts'), options);
  const configured = await orWarning('subjects without versions', list('/subjects?configured=true'), options);
  const latest = await orWarning(
    'aliases',
    listSchemas(from, ':*:', 'aliases=true&latestOnly=true&deleted=true'),
    options,
  );
  const names = [
    ...(contexts ?? []).filter((name) => name !== '.' && name !== '.__GLOBAL').map((name) => `:${name}:`),
    ...subjects,
    ...(configured ?? []),
    ...(latest ?? []).flatMap(({ aliases }) => (isListOf(aliases, isName) ? aliases : [])),
    ...(options.include ?? []),
  ].filter((name) => !(options.exclude?.includes(name) && subjects.includes(name)));
  return [...new Set([...names.map(contextOf), ...names])].filter((name) => name !== '');
}

export async function readConfigs(
  from: RegistryTransport,
  scopes: readonly string[],
): Promise<readonly SubjectConfig[]> {
  const configs: SubjectConfig[] = [];
  for (const subject of [null, ...scopes]) {
    // Registries differ in what a context inherits, so the values in effect are copied.
    const query = isContext(subject ?? '') ? '?defaultToGlobal=true' : '';
    const config = await getIfFound<object>(from, subjectPath('config', subject) + query);
    if (config !== null) configs.push({ subject, config });
  }
  return configs;
}

export async function readModes(from: RegistryTransport, scopes: readonly string[]): Promise<readonly SubjectMode[]> {
  const read = async (scope: string | null): Promise<unknown> =>
    (await getIfFound<{ readonly mode?: unknown }>(from, subjectPath('mode', scope)))?.mode;
  const [global, modes] = [await read(null), [] as SubjectMode[]];
  if (global === 'READONLY_OVERRIDE') throw new RegistryError(422, 'its global mode READONLY_OVERRIDE hides them');
  for (const subject of scopes) {
    const mode = await read(subject);
    // A context without a mode may report the global one.
    if (isName(mode) && !(isContext(subject) && mode === global)) modes.push({ subject, mode });
  }
  return modes;
}

/** Each data encryption key belongs to a key encryption key, and outlives the rules that named it. */
export async function holdsKeys(from: RegistryTransport): Promise<boolean> {
  return listOf((await getIfFound(from, '/dek-registry/v1/keks?deleted=true')) ?? [], 'string').length > 0;
}

export async function dumpRegistry(from: RegistryTransport, options: DumpOptions): Promise<RegistryDump> {
  const subjects = await listSubjects(from);
  const versions: VersionEntity[] = [];
  for (const [at, subject] of subjects.entries()) {
    versions.push(...(await readVersions(from, subject)));
    options.onProgress?.(at + 1, subjects.length, 'subjects read');
  }
  const dump = { format: 1, maxId: await readMaxId(from, versions), versions, configs: [] } as const;
  if (!options.config) return dump;
  const scopes = await findScopes(from, subjects, options);
  return {
    ...dump,
    configs: await readConfigs(from, scopes),
    modes: await orWarning('modes', readModes(from, scopes), options),
  };
}
