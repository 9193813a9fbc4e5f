/**
 * The schema registry's API: finds the route, authorizes and reports errors. A node loads this bundle on first use.
 *
 * An alias redirects neither references nor registrations with an `id`, and an alias of an alias is not followed.
 */
import { GLOBAL, qualified, resolveAlias } from '../../cluster/metadata/schemas/index.ts';
import type { JobWorker, Ports } from '../../platform/ports/index.ts';
import { queryOf, RouteTable, segmentsOf } from '../../platform/routes/index.ts';
import { RequestAccess } from '../../security/index.ts';
import type { Caller, Security } from '../../security/index.ts';
import { RegistryError } from '../client/index.ts';
import type { RegistryRequest, RegistryResponse, SchemaService } from '../client/index.ts';
import { authorize } from './access.ts';
import { failure, unsupported } from './errors.ts';
import { parseBody, readContext, readOptionalNumber, readScope, readSubject } from './input.ts';
import { SchemaParser } from './parser.ts';
import { REGISTRATION_ROUTES } from './registration-routes.ts';
import { route } from './route.ts';
import type { RegistryRoute } from './route.ts';
import { SCHEMA_ROUTES } from './schema-routes.ts';
import { SETTINGS_ROUTES } from './settings-routes.ts';
import { SchemaStore } from './store.ts';
import type { StoreNode } from './store.ts';
import { SUBJECT_ROUTES } from './subject-routes.ts';

export { JOB_MS_MAX } from './parser.ts';

export interface RegistryNode extends StoreNode {
  readonly ports: Pick<Ports, 'clock' | 'crypto' | 'log'>;
  readonly worker: JobWorker;
  readonly security: Pick<Security, 'authorizer' | 'audit'>;
}

export const REGISTRY_ROUTES: readonly RegistryRoute[] = [
  route('GET /', 'filtered', () => ({})),
  ...SCHEMA_ROUTES,
  ...SUBJECT_ROUTES,
  ...REGISTRATION_ROUTES,
  ...SETTINGS_ROUTES,
];

const TARGET_LENGTH_MAX = 8192;
const UNSUPPORTED_PARAMETERS = ['findTags', 'ruleType', 'referenceFormat', 'resourceType', 'recursive'];
const TABLE = new RouteTable(REGISTRY_ROUTES);

export function createRegistry(node: RegistryNode): SchemaService {
  const { authorizer, audit } = node.security;
  const services = { store: new SchemaStore(node), parser: new SchemaParser(node.ports, node.worker) };
  const serve = async (caller: Caller, request: RegistryRequest): Promise<RegistryResponse> => {
    const { route: found, param, query, context } = findRoute(request);
    const name = `schema registry ${found.method} ${found.path}`;
    const access = new RequestAccess(authorizer, caller, name).withoutVhostGrants();
    const read = SETTINGS_ROUTES.includes(found) ? readScope : readSubject;
    const named = found.path.includes('/:subject') ? read(qualified(context, param('subject'))) : context;
    const check = (scope: string): void => {
      if (found.requires === 'administrator') authorize(access, 'alter', GLOBAL);
      else if (found.requires !== 'filtered') authorize(access, found.requires, scope);
    };
    check(named);
    const body = parseBody(request.body);
    const state = found.path.includes('/subjects/:subject') ? await services.store.current() : null;
    // An import also writes the versions that an alias hides.
    const isImport = found.requires === 'write' && readOptionalNumber(body, 'id') !== null;
    const subject = state === null || isImport ? named : resolveAlias(state, named);
    if (subject !== named) check(subject);
    const result = await found.handle({
      ...services,
      access,
      subject,
      query,
      body,
      param,
      state: async () => state ?? (await services.store.current()),
      audit: () => audit.change(caller, name, { path: request.target, ...(subject !== named && { subject }) }),
    });
    return { status: 200, body: typeof result === 'string' ? result : JSON.stringify(result) };
  };
  const report = (error: unknown): RegistryResponse => {
    if (error instanceof RegistryError) return error.response;
    node.ports.log.log('error', 'schema registry request failed', {
      reason: (error instanceof Error && error.stack) || String(error),
    });
    return failure('internal', 'internal error; see the log of the node').response;
  };
  return { serve: (caller, request) => serve(caller, request).then(undefined, report) };
}

function findRoute({ method, target }: RegistryRequest): {
  readonly route: RegistryRoute;
  readonly param: (name: string) => string;
  readonly query: URLSearchParams;
  readonly context: string;
} {
  if (target.length > TARGET_LENGTH_MAX)
    throw failure('bad-request', `the path and query exceed ${TARGET_LENGTH_MAX} characters`);
  const segments = segmentsOf(target.replace(/^\/+/, '/'));
  if (segments === null) throw failure('bad-request', 'the path is not percent-encoded UTF-8');
  const named = segments[0] === 'contexts' ? segments[1] : undefined;
  const found = TABLE.find(method, named === undefined ? segments : segments.slice(2));
  if (found.route === null)
    throw found.allowed.length === 0
      ? failure('no-route', 'HTTP 404 Not Found')
      : failure('wrong-method', `only ${found.allowed.join(', ')} is allowed`);
  const query = queryOf(target);
  for (const name of UNSUPPORTED_PARAMETERS)
    if (!['', 'false'].includes(query.get(name) ?? '')) throw unsupported(`the parameter ${name}`);
  return { ...found, query, context: readContext(named ?? '.') };
}
