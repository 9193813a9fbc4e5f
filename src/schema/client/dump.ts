/** Reads all that a registry holds. As JSON, a dump is the file that a rescue writes and an import reads. */
import { isJsonObject, isListOf, isName, isWhole } from '../../../storage/index.ts';
import { contextOf } from '../../cluster/metadata/schemas/index.ts';
import type { SchemaReference } from '../../cluster/metadata/schemas/index.ts';
import { RegistryError } from './messages.ts';
import type { RegistryTransport, VersionEntity } from './messages.ts';
import { callRegistry, subjectPath } from './registry-client.ts';

interface SubjectConfig {
  /** A subject or a context. Null stands for the global config. */
  readonly subject: string | null;
  readonly config: object;
}

export interface RegistryDump {
  readonly format: 1;
  readonly maxId: number;
  readonly versions: readonly VersionEntity[];
  readonly configs: readonly SubjectConfig[];
}

export interface DumpOptions {
  /** Also copy the configs. */
  readonly config: boolean;
  /** Subjects whose configs are not read. An import leaves them out, but reserves their ids. */
  readonly exclude?: readonly string[] | undefined;
  readonly onProgress?: ((done: number, total: number, what: string) => void) | undefined;
}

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

export function isRegistryDump(value: unknown): value is RegistryDump {
  if (!isJsonObject(value)) return false;
  const { format, maxId, versions, configs } = value;
  return format === 1 && isWhole(maxId) && isListOf(versions, isVersion) && isListOf(configs, isConfig);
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

async function readVersions(from: RegistryTransport, subject: string): Promise<readonly VersionEntity[]> {
  const path = `${subjectPath('subjects', subject)}/versions`;
  const all = listOf<number>(await callRegistry(from, 'GET', `${path}?deleted=true`), 'number');
  const live = new Set(listOf<number>((await getIfFound(from, path)) ?? [], 'number'));
  const versions: VersionEntity[] = [];
  for (const version of all) {
    const entity = await callRegistry<VersionEntity | null>(from, 'GET', `${path}/${version}?deleted=true`);
    if (entity === null || !(entity.id > 0))
      throw new RegistryError(422, `${versionName({ subject, version })} has no id above 0`);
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

async function readConfigs(from: RegistryTransport, subjects: readonly string[]): Promise<readonly SubjectConfig[]> {
  const contexts = new Set(subjects.map(contextOf).filter((context) => context !== ''));
  const configs: SubjectConfig[] = [];
  for (const subject of [null, ...contexts, ...subjects]) {
    // Registries differ in what a context inherits, so the values in effect are copied.
    const query = subject !== null && contexts.has(subject) ? '?defaultToGlobal=true' : '';
    const config = await getIfFound<object>(from, subjectPath('config', subject) + query);
    if (config !== null) configs.push({ subject, config });
  }
  return configs;
}

export async function dumpRegistry(
  from: RegistryTransport,
  { config, exclude = [], onProgress }: DumpOptions,
): Promise<RegistryDump> {
  const subjects = listOf<string>(await callRegistry(from, 'GET', '/subjects?deleted=true'), 'string');
  const versions: VersionEntity[] = [];
  for (const [at, subject] of subjects.entries()) {
    versions.push(...(await readVersions(from, subject)));
    onProgress?.(at + 1, subjects.length, 'subjects read');
  }
  const configs = config
    ? await readConfigs(
        from,
        subjects.filter((subject) => !exclude.includes(subject)),
      )
    : [];
  return { format: 1, maxId: await readMaxId(from, versions), versions, configs };
}
