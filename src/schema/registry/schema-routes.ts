/** The routes that read schemas by id or GUID, and list them. */
import {
  contextOf,
  contextsOf,
  qualified,
  resolveAlias,
  SCHEMA_TYPES,
  schemasByHash,
  usesOf,
  versionsOf,
} from '../../cluster/metadata/schemas/index.ts';
import type { SchemaState, SchemaUse, StoredSchema } from '../../cluster/metadata/schemas/index.ts';
import type { SchemaBody, VersionEntity } from '../client/index.ts';
import { mayDescribe, resourceOf } from './access.ts';
import { schemaEntity, versionEntity } from './entities.ts';
import { failure } from './errors.ts';
import { pageOf, quoted, readFlag, withoutDefaultContext } from './input.ts';
import { route } from './route.ts';
import type { RegistryCall, RegistryRoute } from './route.ts';
import { contextName, visibleSubjects } from './subject-routes.ts';

const LIST_BYTES_MAX = 16 << 20;

type Key = 'id' | 'guid';

/** The schemas that the path names. Several can share a GUID. */
function namedSchemas(call: RegistryCall, state: SchemaState, key: Key): readonly StoredSchema[] {
  const name = call.param(key);
  if (key === 'guid')
    return schemasByHash(state, name.toLowerCase()).toSorted((a, b) => Number('context' in a) - Number('context' in b));
  if (!/^\d+$/.test(name)) return [];
  const subject = resolveAlias(state, qualified(call.subject, withoutDefaultContext(call.query.get('subject') ?? '')));
  // A deserializer names its subject, but need not know the context in which that has the id.
  const hasId = (context: string): boolean =>
    versionsOf(state, context + subject, true).some(({ id }) => id === Number(name));
  const found = state.byId.get((contextsOf(state).find(hasId) ?? contextOf(subject)) + name);
  return found === undefined ? [] : [found];
}

/** Those that belong to a subject which the caller may describe. */
function visibleSchemas(call: RegistryCall, state: SchemaState, key: Key): readonly StoredSchema[] {
  const { access } = call;
  return namedSchemas(call, state, key).filter(
    (schema) => access.user === null || usesOf(state, schema).some(({ subject }) => mayDescribe(access, subject)),
  );
}

function requireSchema(call: RegistryCall, state: SchemaState, key: Key): StoredSchema {
  const [visible] = visibleSchemas(call, state, key);
  if (visible !== undefined) return visible;
  const [hidden] = namedSchemas(call, state, key);
  if (hidden === undefined) throw failure('schema-not-found', `Schema ${quoted(call.param(key))} not found`);
  // For the audit log. The response names no subject.
  call.access.denies('describe', 'topic', resourceOf(usesOf(state, hidden)[0]?.subject ?? ''));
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
  const schema = requireSchema(call, state, key);
  // It tells the client in which context the references are.
  const use =
    schema.context === undefined
      ? undefined
      : usesOf(state, schema).find(({ subject }) => mayDescribe(call.access, subject));
  return {
    ...(use && { subject: use.subject, version: use.version }),
    ...(await schemaEntity(call, state, schema)),
    ...(fetchMaxId && { maxId: state.nextId - 1 }),
  };
}

async function listUses(call: RegistryCall): Promise<readonly SchemaUse[]> {
  const [state, withDeleted] = [await call.store.current(), readFlag(call.query, 'deleted')];
  const uses = usesOf(state, requireSchema(call, state, 'id'));
  return uses.filter(({ subject, deleted }) => (withDeleted || !deleted) && mayDescribe(call.access, subject));
}

async function listIds(call: RegistryCall): Promise<readonly object[]> {
  const state = await call.store.current();
  requireSchema(call, state, 'guid');
  return visibleSchemas(call, state, 'guid').map(({ context = '', id }) => ({ context: contextName(context), id }));
}

async function listSchemas(call: RegistryCall): Promise<readonly VersionEntity[]> {
  const state = await call.store.current();
  const [withDeleted, latestOnly] = [readFlag(call.query, 'deleted'), readFlag(call.query, 'latestOnly')];
  const uses = visibleSubjects(call, state.subjects.keys()).flatMap((subject) =>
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
