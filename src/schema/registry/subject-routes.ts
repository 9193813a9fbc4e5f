/** The routes that list, read and delete subjects and their versions. */
import { referrersOf, schemaOf, usesOf, versionsOf } from '../../cluster/metadata/schemas/index.ts';
import type { SchemaState, SubjectVersion } from '../../cluster/metadata/schemas/index.ts';
import type { VersionEntity } from '../client/index.ts';
import { mayDescribe } from './access.ts';
import { versionEntity } from './entities.ts';
import { failure } from './errors.ts';
import { pageOf, readFlag, readVersion, withoutContext } from './input.ts';
import { requireVersion, requireVersions, route } from './route.ts';
import type { RegistryCall, RegistryRoute } from './route.ts';

const ANY_CONTEXT = /^:\*:/;

/** The subjects with the request's `subjectPrefix` that the caller may describe, sorted. */
export function visibleSubjects({ query, access }: RegistryCall, state: SchemaState): readonly string[] {
  const prefix = withoutContext((query.get('subjectPrefix') ?? '').replace(ANY_CONTEXT, ''));
  return [...state.subjects.keys()]
    .filter((subject) => subject.startsWith(prefix) && mayDescribe(access, subject))
    .toSorted();
}

async function listSubjects(call: RegistryCall): Promise<readonly string[]> {
  const state = await call.store.current();
  const [deleted, deletedOnly] = [readFlag(call.query, 'deleted'), readFlag(call.query, 'deletedOnly')];
  const isLive = (subject: string): boolean => versionsOf(state, subject, false).length > 0;
  const subjects = visibleSubjects(call, state).filter((subject) =>
    deletedOnly ? !isLive(subject) : deleted || isLive(subject),
  );
  return pageOf(subjects, call.query);
}

async function listVersions({ store, subject, query }: RegistryCall): Promise<readonly number[]> {
  const deletedOnly = readFlag(query, 'deletedOnly');
  const versions = requireVersions(await store.current(), subject, deletedOnly || readFlag(query, 'deleted'));
  return pageOf(
    versions.filter(({ deleted }) => deleted || !deletedOnly),
    query,
  ).map(({ version }) => version);
}

async function getVersion(call: RegistryCall): Promise<VersionEntity> {
  const { subject, query } = call;
  const [wanted, state] = [readVersion(call.param('version')), await call.store.current()];
  return versionEntity(call, state, { subject, ...requireVersion(state, subject, wanted, readFlag(query, 'deleted')) });
}

/** The latest version whose metadata has all the properties given as `key` and `value`. */
async function getByMetadata(call: RegistryCall): Promise<VersionEntity> {
  const { subject, query } = call;
  const [keys, values, state] = [query.getAll('key'), query.getAll('value'), await call.store.current()];
  if (keys.length !== values.length) throw failure('bad-request', 'give one value for each key');
  const matches = ({ id }: SubjectVersion): boolean => {
    const { properties = {} } = JSON.parse(schemaOf(state, id).metadata || '{}') as {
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
  const [wanted, state] = [readVersion(call.param('version')), await call.store.current()];
  const { version } = requireVersion(state, subject, wanted, wanted !== 'latest');
  const ids = referrersOf(state, subject, new Set([version])).map(({ id }) => id);
  const visible = ids.filter((id) => usesOf(state, id).some((use) => !use.deleted && mayDescribe(access, use.subject)));
  return pageOf(
    visible.toSorted((a, b) => a - b),
    query,
  );
}

async function deleteVersions(call: RegistryCall, wanted: number | 'latest' | null): Promise<readonly number[]> {
  const { store, subject } = call;
  const permanent = readFlag(call.query, 'permanent');
  const version =
    wanted === 'latest' ? requireVersion(await store.current(), subject, wanted, permanent).version : wanted;
  call.audit();
  return (await store.change({ kind: 'delete', subject, version, permanent })).map((each) => each.version);
}

export const SUBJECT_ROUTES: readonly RegistryRoute[] = [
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
