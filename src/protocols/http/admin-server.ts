/** Dispatches HTTP requests: finds the route, checks Host and Origin, authenticates, authorizes, and audits changes. */
import { adminRequiresLogin, isLoopback } from '../../config/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import type { HttpAnswer, HttpRequest } from '../../platform/ports/index.ts';
import { pathOf, queryOf, RouteTable, segmentsOf } from '../../platform/routes/index.ts';
import { ANONYMOUS, callerOf } from '../../security/index.ts';
import type { Caller, Login, Security } from '../../security/index.ts';
import type { NodeServices } from '../index.ts';
import type { TrackedAnswerer, TrackedRequest } from './http-connection.ts';
import { challenge, logIn } from './http-login.ts';
import type { SessionLookup } from './http-login.ts';
import { failure } from './route.ts';
import type { Route, RouteCall, RouteInput } from './route.ts';
import { foreignSite } from './site-check.ts';
import type { SiteRules } from './site-check.ts';
import { guardStaleResponse } from './stale-responses.ts';

/** A query may hold a cursor over many partitions, so only the limit of the headers applies to it. */
const PATH_LENGTH_MAX = 2048;
/** Clients remove the segments `.` and `..` from a URL, even escaped, so these names are written `=.` and `=..`. */
const DOT_NAME_MARK = /(?<=\/)=(?=\.\.?(\/|$))/g;

interface Access {
  readonly security: Security;
  readonly serving: NodeServices['serving'];
  readonly site: SiteRules;
  readonly requiresLogin: boolean;
  readonly findSession: SessionLookup;
}

interface Match {
  readonly route: Route;
  readonly input: RouteInput;
}

export function serveRoutes(
  routes: readonly Route[],
  { security, serving, options }: Pick<NodeServices, 'security' | 'serving' | 'options'>,
  findSession: SessionLookup = () => null,
): TrackedAnswerer {
  const { admin, listeners } = options.config;
  const site = siteRules(options.config, admin);
  const access = { security, serving, site, requiresLogin: adminRequiresLogin(listeners), findSession };
  const table = new RouteTable(routes);
  return (request) => {
    const match = findRoute(table, request);
    if (!('route' in match)) return match;
    if (match.route.requires !== 'public') return serveProtected(access, request, match);
    const caller = callerOf(ANONYMOUS, request.remote);
    return match.route.respond({ ...match.input, request, caller, login: null, allows: () => false });
  };
}

export function siteRules({ listeners, adminAllowedHosts }: NodeConfig, port: NodeConfig['admin']): SiteRules {
  const ownHosts = [port, ...listeners].flatMap(({ host, advertised }) => [host, advertised.host]);
  return { ownHosts, allowedHosts: adminAllowedHosts, loopback: isLoopback(port.host) };
}

function findRoute(table: RouteTable<Route>, { method, target }: HttpRequest): Match | HttpAnswer {
  const path = pathOf(target).replace(DOT_NAME_MARK, '');
  const segments = path.length > PATH_LENGTH_MAX ? undefined : segmentsOf(path)?.filter((part) => part !== '');
  if (segments === undefined) return failure(400, 'bad path');
  const found = table.find(method, segments);
  if (found.route !== null) return { route: found.route, input: { param: found.param, query: queryOf(target) } };
  const isUnknown = found.allowed.length === 0 && (method === 'GET' || method === 'HEAD' || segments[0] === 'api');
  if (isUnknown) return failure(404, 'no such path');
  const allowed = found.allowed.join(', ') || 'GET';
  return failure(405, `only ${allowed} is allowed`, { allow: allowed.replace('GET', 'GET, HEAD') });
}

async function serveProtected(access: Access, request: TrackedRequest, match: Match): Promise<HttpAnswer> {
  const { route, input } = match;
  const { audit, authorizer } = access.security;
  const login = await identify(access, request, route);
  if (login !== null && 'status' in login) return login;
  const caller = callerOf(login?.principal ?? ANONYMOUS, request.remote);
  if (request.connection !== undefined) request.connection.principal = caller.principal;
  const denial = authorize(access.security, caller, match);
  if (denial !== null) return denial;
  if (route.confirm !== undefined && request.headers['flotilla-confirm'] !== route.confirm)
    return failure(400, `the header flotilla-confirm: ${route.confirm} is missing`);
  if (route.method !== 'GET' && route.unaudited !== true)
    audit.change(caller, nameOf(route), { path: pathOf(request.target) });
  const allows: RouteCall['allows'] = (operation, type, name) => authorizer.allows(caller, operation, type, name);
  // Behind a load balancer, another node may have created it an instant ago, and no client retries a 404.
  if (route.path.includes('/:topic')) await access.serving.lookFor(input.param('topic'));
  return guardStaleResponse(access.serving, {
    listsMetadata: route.listsMetadata === true,
    respond: () => route.respond({ ...input, request, caller, login, allows }),
    unavailable: (message) => failure(503, message, { 'retry-after': '1' }),
  });
}

async function identify(access: Access, request: HttpRequest, route: Route): Promise<Login | HttpAnswer | null> {
  const { security, site, requiresLogin } = access;
  const anonymous = callerOf(ANONYMOUS, request.remote);
  const foreign = foreignSite(site, request, route);
  if (foreign !== null) {
    security.audit.denied(anonymous, { request: nameOf(route), reason: foreign });
    return failure(403, foreign);
  }
  // An open port ignores the Authorization header: it may be meant for a proxy in front of the node.
  const isOpen = !requiresLogin && !security.authorizer.enabled;
  const login = await logIn(access, isOpen ? { ...request, headers: {} } : request);
  if (login !== null && ('status' in login || login.principal !== ANONYMOUS)) return login;
  if (!requiresLogin) return null;
  security.audit.denied(anonymous, { request: nameOf(route), reason: 'no credentials' });
  return challenge(security, 'authentication required: send a password, a token or a client certificate');
}

/** The response to a denied request, or null. */
function authorize(security: Security, caller: Caller, { route, input }: Match): HttpAnswer | null {
  const refusal = accessRefusal(security, caller, nameOf(route), route.requires, input);
  if (refusal === null) return null;
  if (refusal.status === 503) return failure(503, refusal.message, { 'retry-after': '1' });
  return caller.principal === ANONYMOUS ? challenge(security, refusal.message) : failure(403, refusal.message);
}

/** Why the caller may not make the request, or null. A denial is audited. */
export function accessRefusal(
  security: Security,
  caller: Caller,
  request: string,
  requires: Route['requires'],
  input: RouteInput,
): { readonly status: 403 | 503; readonly message: string } | null {
  const { authorizer } = security;
  if (authorizer.enabled && !security.isReady() && !authorizer.isSuperUser(caller))
    return { status: 503, message: 'the node has not loaded the current ACLs; retry' };
  if (requires === 'filtered' || requires === 'public') return null;
  const { operation, type } = requires;
  const name = requires.resource(input);
  if (authorizer.authorize(caller, operation, type, name, request)) return null;
  const message = `access denied: ${caller.principal} needs ${operation} on ${type} ${JSON.stringify(name)}`;
  return { status: 403, message };
}

function nameOf({ method, path }: Route): string {
  return `${method} ${path}`;
}
