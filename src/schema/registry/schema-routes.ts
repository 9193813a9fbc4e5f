/** The routes that read schemas by id or GUID, and list them. */
import { SCHEMA_TYPES, usesOf, versionsOf } from '../../cluster/metadata/schemas/index.ts';
import type { SchemaState, SchemaUse, StoredSchema } from '../../cluster/metadata/schemas/index.ts';
import type { SchemaBody, VersionEntity } from '../client/index.ts';
import { mayDescribe, resourceOf } from './access.ts';
import { schemaEntity, versionEntity } from './entities.ts';
import { failure } from './errors.ts';
import { pageOf, quoted, readFlag, withoutContext } from './input.ts';
import { route } from './route.ts';
import type { RegistryCall, RegistryRoute } from './route.ts';
import { visibleSubjects } from './subject-routes.ts';

const LIST_BYTES_MAX = 16 << 20;

type Key = 'id' | 'guid';

/** The schemas that the path names. Several can share a GUID. */
function namedSchemas(call: RegistryCall, state: SchemaState, key: Key): readonly StoredSchema[] {
  withoutContext(call.query.get('subject') ?? '');
  const name = call.param(key);
  const ids = key === 'guid' ? (state.idsByHash.get(name.toLowerCase()) ?? []) : [name];
  return ids.flatMap((id) => state.byId.get(`${id}`) ?? []);
}

/** Those that belong to a subject which the caller may describe. */
function visibleSchemas(call: RegistryCall, state: SchemaState, key: Key): readonly StoredSchema[] {
  const { access } = call;
  return namedSchemas(call, state, key).filter(
    ({ id }) => access.user === null || usesOf(state, id).some(({ subject }) => mayDescribe(access, subject)),
  );
}

function requireSchema(call: RegistryCall, state: SchemaState, key: Key): StoredSchema {
  const [visible] = visibleSchemas(call, state, key);
  if (visible !== undefined) return visible;
  const [hidden] = namedSchemas(call, state, key);
  if (hidden === undefined) throw failure('schema-not-found', `Schema ${quoted(call.param(key))} not found`);
  // For the audit log. The response names no subject.
  call.access.denies('describe', 'topic', resourceOf(usesOf(state, hidden.id)[0]?.subject ?? ''));
  throw failure(
    'denied',
    `access denied: ${call.access.user} needs describe on a subject of schema ${call.param(key)}`,
  );
}

/** A schema never changes, so a node that has it answers without the controller. Consumers then keep working through an election. */
async function getSchema(call: RegistryCall, key: Key): Promise<SchemaBody> {
  const { store } = call;
  const fetchMaxId = readFlag(call.query, 'fetchMaxId');
  const state = !fetchMaxId && visibleSchemas(call, store.local, key).length > 0 ? store.local : await store.current();
  return {
    ...(await schemaEntity(call, state, requireSchema(call, state, key))),
    ...(fetchMaxId && { maxId: state.nextId - 1 }),
  };
}

async function listUses(call: RegistryCall): Promise<readonly SchemaUse[]> {
  const [state, withDeleted] = [await call.store.current(), readFlag(call.query, 'deleted')];
  const uses = usesOf(state, requireSchema(call, state, 'id').id);
  return uses.filter(({ subject, deleted }) => (withDeleted || !deleted) && mayDescribe(call.access, subject));
}

async function listIds(call: RegistryCall): Promise<readonly object[]> {
  const state = await call.store.current();
  requireSchema(call, state, 'guid');
  return visibleSchemas(call, state, 'guid').map(({ id }) => ({ context: '.', id }));
}

async function listSchemas(call: RegistryCall): Promise<readonly VersionEntity[]> {
  const state = await call.store.current();
  const [withDeleted, latestOnly] = [readFlag(call.query, 'deleted'), readFlag(call.query, 'latestOnly')];
  const uses = visibleSubjects(call, state).flatMap((subject) =>
    versionsOf(state, subject, withDeleted)
      .slice(latestOnly ? -1 : 0)
      .map((each) => ({ subject, ...each })),
  );
  const entities: VersionEntity[] = [];
  let bytes = 0;
  for (const use of pageOf(uses, call.query)) {
    const entity = await versionEntity(call, state, use);
    bytes += JSON.stringify(entity).length;
    if (bytes > LIST_BYTES_MAX)
      throw failure(
        'unprocessable',
        `the list exceeds ${LIST_BYTES_MAX} bytes; ask for pages, with offset and limit=${entities.length}`,
      );
    entities.push(entity);
  }
  return entities;
}

export const SCHEMA_ROUTES: readonly RegistryRoute[] = [
  route('GET /schemas', 'filtered', listSchemas),
  route('GET /schemas/types', 'filtered', () => SCHEMA_TYPES),
  route('GET /schemas/ids/:id', 'filtered', (call) => getSchema(call, 'id')),
  route('GET /schemas/ids/:id/schema', 'filtered', async (call) => (await getSchema(call, 'id')).schema),
  route('GET /schemas/ids/:id/subjects', 'filtered', async (call) =>
    pageOf([...new Set((await listUses(call)).map(({ subject }) => subject))], call.query),
  ),
  route('GET /schemas/ids/:id/versions', 'filtered', async (call) =>
    pageOf(await listUses(call), call.query).map(({ subject, version }) => ({ subject, version })),
  ),
  route('GET /schemas/guids/:guid', 'filtered', (call) => getSchema(call, 'guid')),
  route('GET /schemas/guids/:guid/ids', 'filtered', listIds),
];
