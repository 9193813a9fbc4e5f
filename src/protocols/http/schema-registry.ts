/** Serves the schema registry's port: checks Host and Origin, authenticates, applies quotas, and hands the request to the registry. */
import { SCHEMA_REGISTRY } from '../../config/index.ts';
import type { HttpAnswer } from '../../platform/ports/index.ts';
import { REGISTRY_BODY_BYTES_MAX, REGISTRY_CONTENT_TYPE, RegistryError } from '../../schema/client/index.ts';
import type { RegistryResponse } from '../../schema/client/index.ts';
import { ANONYMOUS, callerOf } from '../../security/index.ts';
import type { Caller } from '../../security/index.ts';
import { checkCredentials, ClientLogin, requiresLogin } from '../../server/index.ts';
import type { NodeServices } from '../index.ts';
import { accessRefusal, siteRules } from './admin-server.ts';
import { untilAdmitted } from './api/queue-calls.ts';
import { RequestSlots } from './api/request-slots.ts';
import type { TrackedAnswerer, TrackedRequest } from './http-connection.ts';
import { credentialsOf } from './http-login.ts';
import type { ObservedNode } from './observed-node.ts';
import { foreignSite } from './site-check.ts';

const NAME = 'schema registry';
const RETRY = { 'retry-after': '1' };
const HEADERS: Readonly<Record<number, HttpAnswer['headers']>> = {
  401: { 'www-authenticate': 'Basic realm="flotilla", charset="UTF-8"' },
  429: RETRY,
  503: RETRY,
};

export function schemaRegistryPort(node: ObservedNode): TrackedAnswerer {
  const { config } = node.options;
  const site = siteRules(config, config.protocols.find(({ name }) => name === SCHEMA_REGISTRY) ?? config.admin);
  const slots = new RequestSlots('requests');
  const respond = async (request: TrackedRequest): Promise<RegistryResponse> => {
    const foreign = foreignSite(site, request, { method: request.method === 'HEAD' ? 'GET' : request.method });
    if (foreign !== null) {
      node.security.audit.denied(callerOf(ANONYMOUS, request.remote), { request: NAME, reason: foreign });
      return new RegistryError(403, foreign).response;
    }
    const caller = await logIn(node, request);
    if (caller instanceof RegistryError) return caller.response;
    if (request.connection !== undefined) request.connection.principal = caller.principal;
    const refusal = accessRefusal(node.security, caller, NAME, 'filtered', {
      param: String,
      query: new URLSearchParams(),
    });
    if (refusal !== null) return new RegistryError(refusal.status, refusal.message).response;
    const release = slots.take(caller);
    return release === null
      ? new RegistryError(429, slots.refusal).response
      : serve(node, caller, request).finally(release);
  };
  return async (request) => {
    const { status, body } = await respond(request);
    return { status, body, contentType: REGISTRY_CONTENT_TYPE, headers: HEADERS[status] ?? {} };
  };
}

async function serve(node: ObservedNode, caller: Caller, request: TrackedRequest): Promise<RegistryResponse> {
  const { method, target } = request;
  await untilAdmitted({ node, caller }, [['request_rate', 1]]);
  const hasBody = (method === 'PUT' || method === 'POST') && request.readBody !== undefined;
  const body = hasBody ? await request.readBody?.(REGISTRY_BODY_BYTES_MAX) : new Uint8Array();
  if (!body) return new RegistryError(413, `the body exceeds ${REGISTRY_BODY_BYTES_MAX} bytes`).response;
  return node.schemas.serve(caller, { method, target, body });
}

async function logIn(node: NodeServices, request: TrackedRequest): Promise<Caller | RegistryError> {
  const { headers, certificateSubject = null } = request;
  const given = headers['authorization'] === undefined ? null : credentialsOf(headers['authorization']);
  // No failed login, with its delay: many clients send their password only after a challenge.
  if (given === null && certificateSubject === null && requiresLogin(node)) {
    node.security.audit.denied(callerOf(ANONYMOUS, request.remote), { request: NAME, reason: 'no credentials' });
    return new RegistryError(401, 'authentication required: send a password, a token or a client certificate');
  }
  const login = request.connection?.login ?? new ClientLogin(node.security, request, null);
  const outcome = await login.attempt('HTTP', () =>
    given !== null && 'kind' in given ? given : checkCredentials(node, { certificateSubject }, given),
  );
  if (outcome.kind === 'authenticated') return outcome.caller;
  return new RegistryError(outcome.kind === 'unavailable' ? 503 : 401, outcome.message);
}
