/** Serves RabbitMQ's management API: checks Host and Origin, authenticates, finds the route, authorizes and reports errors. */
import { Buffer } from 'node:buffer';
import type { KafkaClient } from '../../../client/index.ts';
import { MANAGEMENT } from '../../../config/index.ts';
import type { HttpAnswer } from '../../../platform/ports/index.ts';
import { pathOf, queryOf, RouteTable, segmentsOf } from '../../../platform/routes/index.ts';
import { ANONYMOUS, callerOf } from '../../../security/index.ts';
import type { Caller } from '../../../security/index.ts';
import { accessRefusal, siteRules } from '../admin-server.ts';
import { WRITE_TIMEOUT_MS } from '../api/caller-clients.ts';
import { explain } from '../api/endpoint-routes.ts';
import { untilAdmitted } from '../api/queue-calls.ts';
import { readBytes } from '../api/request-input.ts';
import { RequestSlots } from '../api/request-slots.ts';
import type { TrackedAnswerer, TrackedRequest } from '../http-connection.ts';
import type { RouteCall, RouteInput } from '../route.ts';
import { foreignSite } from '../site-check.ts';
import { guardStaleResponse } from '../stale-responses.ts';
import { badRequest, ManagementError, managementErrorOf, notFound, unavailable } from './errors.ts';
import { parseObject, refuseDeepNesting } from './fields.ts';
import { logIn } from './login.ts';
import { reply } from './replies.ts';
import type { ManagementRoute, ManagementServices } from './route.ts';
import { MANAGEMENT_ROUTES } from './routes/index.ts';
import { unsupportedRoute } from './unsupported.ts';

const TABLE = new RouteTable(MANAGEMENT_ROUTES, '/api');
const TOO_MANY_LISTS = 'this node is sending too many long lists; retry, or ask for one page at a time';
const STATUS_PATHS = /^\/(health|version|whoami)/;
const RETRY = { 'retry-after': '1' };
const HEADERS: Readonly<Record<number, HttpAnswer['headers']>> = {
  401: { 'www-authenticate': 'Basic realm="RabbitMQ Management"' },
  429: RETRY,
  503: RETRY,
};

export function managementApi(services: ManagementServices): TrackedAnswerer {
  const { node } = services;
  const { config } = node.options;
  const port = config.protocols.find(({ name }) => name === MANAGEMENT);
  const site = siteRules(config, port ?? config.admin);
  const isGuestLocal = port?.settings['amqp.guest.loopback.only'] !== 'false';
  const slots = new RequestSlots('requests');
  const listSlots = new RequestSlots('long lists');
  const refuse = (thrown: unknown): HttpAnswer => errorReply(thrown, services);
  const answer = async (request: TrackedRequest): Promise<HttpAnswer> => {
    const foreign = foreignSite(site, request, { method: request.method === 'HEAD' ? 'GET' : request.method });
    if (foreign !== null) {
      node.security.audit.denied(callerOf(ANONYMOUS, request.remote), { request: 'management API', reason: foreign });
      throw new ManagementError(403, 'forbidden', foreign);
    }
    const outcome = await logIn(node, isGuestLocal, request);
    if (outcome.kind === 'unavailable') throw unavailable(outcome.message);
    if (outcome.kind !== 'authenticated') throw new ManagementError(401, 'not_authorized', outcome.message);
    const { caller, login } = outcome;
    if (request.connection !== undefined) request.connection.principal = caller.principal;
    const match = findRoute(request);
    if ('status' in match) return match;
    const { route, input } = match;
    const name = `${route.method} /api${route.path}`;
    const refusal = accessRefusal(node.security, caller, name, route.requires, input);
    if (refusal !== null) throw managementErrorOf(refusal);
    if (route.audited === true) node.security.audit.change(caller, name, { path: pathOf(request.target) });
    const release = slots.take(caller);
    if (release === null) throw new ManagementError(429, 'too_many_requests', slots.refusal);
    const allows: RouteCall['allows'] = (...permission) => node.security.authorizer.allows(caller, ...permission);
    const served = await guardStaleResponse(node.serving, {
      listsMetadata: route.method === 'GET' && !STATUS_PATHS.test(route.path),
      respond: () => serve(route, services, { ...input, request, caller, login, allows }).then(undefined, refuse),
      unavailable: (message) => refuse(unavailable(message)),
    }).finally(release);
    return limitStreams(served, listSlots, caller, services);
  };
  return (request) => answer(request).then(undefined, refuse);
}

function errorReply(thrown: unknown, services: ManagementServices): HttpAnswer {
  const { status, error, message } =
    thrown instanceof ManagementError ? thrown : managementErrorOf(explain(thrown, services));
  return reply({ error, reason: message }, status, HEADERS[status]);
}

/** A long list stays in memory until it is sent. If it fails, the client gets incomplete JSON and the log has the cause. */
function limitStreams(
  answer: HttpAnswer,
  slots: RequestSlots,
  caller: Caller,
  services: ManagementServices,
): HttpAnswer {
  const { body } = answer;
  if (typeof body !== 'function') return answer;
  const release = slots.take(caller);
  if (release === null) throw new ManagementError(429, 'too_many_requests', TOO_MANY_LISTS);
  const onError = (error: unknown): void => void explain(error, services);
  return { ...answer, body: (write) => body(write).then(undefined, onError).finally(release) };
}

async function serve(route: ManagementRoute, services: ManagementServices, call: RouteCall): Promise<HttpAnswer> {
  await untilAdmitted({ node: services.node, caller: call.caller }, [['request_rate', 1]]);
  const bytes = route.method === 'PUT' || route.method === 'POST' ? await readBytes(call.request) : Buffer.alloc(0);
  refuseDeepNesting(bytes);
  const body = parseObject(bytes);
  let client: KafkaClient | undefined;
  const kafka = (): KafkaClient => (client ??= services.clients.open(call.caller, WRITE_TIMEOUT_MS));
  try {
    return await route.handle({ ...services, ...call, body, kafka });
  } finally {
    client?.close();
  }
}

function findRoute({ method, target }: TrackedRequest): { route: ManagementRoute; input: RouteInput } | HttpAnswer {
  // The default virtual host is `%2F`, and an empty segment names the default exchange.
  const segments = segmentsOf(target);
  if (segments === null) throw badRequest('the path is not percent-encoded UTF-8');
  const found = TABLE.find(method, segments);
  if (found.route !== null) return { route: found.route, input: { param: found.param, query: queryOf(target) } };
  const refusal = unsupportedRoute(method, segments);
  if (refusal !== null || found.allowed.length === 0) throw refusal ?? notFound();
  const allow = found.allowed.join(', ').replace('GET', 'GET, HEAD');
  return reply({ error: 'method_not_allowed', reason: `only ${allow} is allowed` }, 405, { allow });
}
