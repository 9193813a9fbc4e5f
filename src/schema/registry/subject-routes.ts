/** The routes that list, read and delete subjects and their versions. */
import {
  contextOf,
  isContext,
  qualified,
  referrersOf,
  schemaOf,
  usesOf,
  versionsOf,
} from '../../cluster/metadata/schemas/index.ts';
import type { SubjectVersion } from '../../cluster/metadata/schemas/index.ts';
import type { VersionEntity } from '../client/index.ts';
import { mayDescribe } from './access.ts';
import { versionEntity } from './entities.ts';
import { failure } from './errors.ts';
import { pageOf, readFlag, readVersion, withoutDefaultContext } from './input.ts';
import { inAnyContext, requireVersion, requireVersions, route } from './route.ts';
import type { RegistryCall, RegistryRoute } from './route.ts';

const ANY_CONTEXT = ':*:';

/** The subjects with the request's `subjectPrefix` that the caller may describe, sorted. */
export function visibleSubjects(
  { query, access, subject: context }: RegistryCall,
  names: Iterable<string>,
): readonly string[] {
  const given = query.get('subjectPrefix') ?? ANY_CONTEXT;
  const isWildcard = given.startsWith(ANY_CONTEXT);
  const prefix = qualified(context, withoutDefaultContext(isWildcard ? given.slice(ANY_CONTEXT.length) : given));
  const matches = (subject: string): boolean =>
    (isWildcard || contextOf(subject) === contextOf(prefix)) &&
    subject.startsWith(qualified(contextOf(subject), prefix));
  return [...names].filter((subject) => matches(subject) && mayDescribe(access, subject)).toSorted();
}

/** As lists show it: `.NAME`, or `.` for the default one. */
export const contextName = (scope: string): string => contextOf(scope).slice(1, -1) || '.';

async function listContexts({ store, access, query }: RegistryCall): Promise<readonly string[]> {
  const { subjects, settings } = await store.current();
  const visible = [...subjects.keys(), ...settings.keys()].filter((subject) => mayDescribe(access, subject));
  const prefix = query.get('contextPrefix') ?? '';
  const names = [...new Set(['.', ...visible.map(contextName)])].filter((name) => name.startsWith(prefix));
  return pageOf(names.toSorted(), query);
}

async function listSubjects(call: RegistryCall): Promise<readonly string[]> {
  const state = await call.state();
  const [deleted, deletedOnly] = [readFlag(call.query, 'deleted'), readFlag(call.query, 'deletedOnly')];
  const isLive = (subject: string): boolean => versionsOf(state, subject, false).length > 0;
  // Flotilla's addition, with which an import finds the settings of subjects without versions.
  const configured = new Set(
    readFlag(call.query, 'configured') ? [...state.settings.keys()].filter((each) => !isContext(each)) : [],
  );
  const subjects = visibleSubjects(call, new Set([...state.subjects.keys(), ...configured])).filter((subject) =>
    deletedOnly ? !isLive(subject) : deleted || configured.has(subject) || isLive(subject),
  );
  return pageOf(subjects, call.query);
}

async function listVersions(call: RegistryCall): Promise<readonly number[]> {
  const { subject, query } = call;
  const deletedOnly = readFlag(query, 'deletedOnly');
  const versions = requireVersions(await call.state(), subject, deletedOnly || readFlag(query, 'deleted'));
  return pageOf(
    versions.filter(({ deleted }) => deleted || !deletedOnly),
    query,
  ).map(({ version }) => version);
}

async function getVersion(call: RegistryCall): Promise<VersionEntity> {
  const [wanted, state] = [readVersion(call.param('version')), await call.state()];
  const { subject, query } = inAnyContext(call, state);
  return versionEntity(call, state, { subject, ...requireVersion(state, subject, wanted, readFlag(query, 'deleted')) });
}

/** The latest version whose metadata has all the properties given as `key` and `value`. */
async function getByMetadata(call: RegistryCall): Promise<VersionEntity> {
  const { subject, query } = call;
  const [keys, values, state] = [query.getAll('key'), query.getAll('value'), await call.state()];
  if (keys.length !== values.length) throw failure('bad-request', 'give one value for each key');
  const matches = ({ id }: SubjectVersion): boolean => {
    const { properties = {} } = JSON.parse(schemaOf(state, subject, id).metadata || '{}') as {
      properties?: Record<string, string>;
    };
    return keys.every((key, at) => properties[key] === values[at]);
  };
  const found = requireVersions(state, subject, readFlag(query, 'deleted')).findLast(matches);
  if (found === undefined) throw failure('schema-not-found', 'Schema not found');
  return versionEntity(call, state, { subject, ...found });
}

async function listReferrers(call: RegistryCall): Promise<readonly number[]> {
  const { subject, query, access } = call;
  const [wanted, state] = [readVersion(call.param('version')), await call.state()];
  const { version } = requireVersion(state, subject, wanted, wanted !== 'latest');
  const visible = referrersOf(state, subject, new Set([version])).filter((schema) =>
    usesOf(state, schema).some((use) => !use.deleted && mayDescribe(access, use.subject)),
  );
  return pageOf(
    visible.map(({ id }) => id).toSorted((a, b) => a - b),
    query,
  );
}

async function deleteVersions(call: RegistryCall, wanted: number | 'latest' | null): Promise<readonly number[]> {
  const { store, subject } = call;
  const permanent = readFlag(call.query, 'permanent');
  const version = wanted === 'latest' ? requireVersion(await call.state(), subject, wanted, permanent).version : wanted;
  call.audit();
  return (await store.change({ kind: 'delete', subject, version, permanent })).map((each) => each.version);
}

export const SUBJECT_ROUTES: readonly RegistryRoute[] = [
  route('GET /contexts', 'filtered', listContexts),
  route('GET /subjects', 'filtered', listSubjects),
  route('GET /subjects/:subject/versions', 'describe', listVersions),
  route('GET /subjects/:subject/versions/:version', 'describe', getVersion),
  route('GET /subjects/:subject/versions/:version/schema', 'describe', async (call) => (await getVersion(call)).schema),
  route('GET /subjects/:subject/versions/:version/referencedby', 'describe', listReferrers),
  route('GET /subjects/:subject/metadata', 'describe', getByMetadata),
  route('DELETE /subjects/:subject', 'delete', (call) => deleteVersions(call, null)),
  route(
    'DELETE /subjects/:subject/versions/:version',
    'delete',
    async (call) => (await deleteVersions(call, readVersion(call.param('version'))))[0],
  ),
];
