/** Serves endpoints as routes: bounds how many run at once, reads their input, and turns every failure into a response. */
import { ClientError } from '../../../client/index.ts';
import type { KafkaClient } from '../../../client/index.ts';
import { InvalidInput } from '../../../operations/index.ts';
import type { HttpAnswer, HttpWrite } from '../../../platform/ports/index.ts';
import { challenge } from '../http-login.ts';
import { longJson } from '../long-bodies.ts';
import { failure, json } from '../route.ts';
import type { Route, RouteCall } from '../route.ts';
import { ApiError, apiErrorOf, withSuggestion } from './api-error.ts';
import { WRITE_TIMEOUT_MS } from './caller-clients.ts';
import { API_ROOT } from './endpoint.ts';
import type { ApiServices, Endpoint, EventStream } from './endpoint.ts';
import { requireInstances } from './instances.ts';
import { accountOf, untilAdmitted } from './queue-calls.ts';
import type { QuotaCall } from './queue-calls.ts';
import { BODY_BYTES_MAX, parseBody, readBytes, readQuery, refuseLoneSurrogates } from './request-input.ts';
import { ownerOf, RequestSlots, RUNNING_MAX } from './request-slots.ts';
import { input } from './schemas/index.ts';

/** Short, so that a silent node costs a page one row and not its freshness. */
const READ_TIMEOUT_MS = 2000;
const UPLOAD_BYTES_MIN = 64 << 10;
/** An operator needs these on a node that finds no controller. */
const STATUS_PATHS = /^\/(cluster(?!\/re(assignments|plicas))|connections|session)/;
const NO_QUERY = input({});

export function endpointRoutes(endpoints: readonly Endpoint[], services: ApiServices): readonly Route[] {
  const slots = { requests: new RequestSlots('requests'), streams: new RequestSlots('streams') };
  /** The last throttled upload of each owner. They wait for their quota one by one, with their bodies still in the sockets. */
  const uploads = new Map<string, Promise<void>>();
  const inTurn = async (owner: string, call: QuotaCall, start: (onSmall: () => void) => Promise<HttpAnswer>) => {
    const previous = uploads.get(owner);
    const { promise: turn, resolve: end } = Promise.withResolvers<void>();
    uploads.set(owner, turn);
    void turn.then(() => uploads.get(owner) === turn && uploads.delete(owner));
    await previous;
    await untilAdmitted(call, [['producer_byte_rate', 0]]);
    return start(end).finally(end);
  };
  return endpoints.map((endpoint) => ({
    method: endpoint.method,
    path: API_ROOT + endpoint.path,
    requires: endpoint.requires,
    listsMetadata: endpoint.method === 'GET' && !STATUS_PATHS.test(endpoint.path),
    unaudited: endpoint.audited !== true,
    respond: (call) => {
      const changes = endpoint.method !== 'GET' && endpoint.changesNothing !== true;
      if (changes && services.node.options.config.adminApi === 'read-only')
        return failure(403, 'the HTTP API of this node is read-only (admin.api=read-only)');
      const kind = endpoint.streams === true || endpoint.waits === true ? 'streams' : 'requests';
      const release = slots[kind].take(call.caller);
      if (release === null) return failure(429, slots[kind].refusal, { 'retry-after': '1' });
      const start = (onSmall?: () => void): Promise<HttpAnswer> => serve(endpoint, services, call, release, onSmall);
      const own = { node: services.node, ...call };
      return isThrottledUpload(endpoint, own) ? inTurn(ownerOf(call.caller), own, start) : start();
    },
  }));
}

/** True for a large publish, if the caller's byte quota would not pay for all its slots at once. */
function isThrottledUpload({ requires }: Endpoint, call: QuotaCall & RouteCall): boolean {
  const bytes = Number(call.request.headers['content-length'] ?? BODY_BYTES_MAX);
  if (typeof requires !== 'object' || requires.operation !== 'write' || bytes < UPLOAD_BYTES_MIN) return false;
  return bytes * RUNNING_MAX.requests > accountOf(call).allowance('producer_byte_rate');
}

async function serve(
  endpoint: Endpoint,
  services: ApiServices,
  call: RouteCall,
  onEnd: () => void,
  onSmall?: () => void,
): Promise<HttpAnswer> {
  let client: KafkaClient | undefined;
  const timeoutMs = endpoint.method === 'GET' && endpoint.streams !== true ? READ_TIMEOUT_MS : WRITE_TIMEOUT_MS;
  const merges = endpoint.mergesLookups ?? endpoint.changesNothing;
  const kafka = (): KafkaClient => (client ??= services.clients.open(call.caller, timeoutMs, merges));
  const end = (): void => {
    client?.close();
    onEnd();
  };
  try {
    const query = readQuery(endpoint.query ?? NO_QUERY, call.query);
    const given = await bodyOf(endpoint, services, call, onSmall);
    const apiCall = { ...services, ...call, query, body: given, kafka };
    await requireInstances(apiCall, endpoint);
    const { connection } = call.request;
    if (connection?.yields() === true) await connection.budget.nextSlice();
    const result = await endpoint.handle(apiCall);
    if (typeof result === 'function') {
      const body = (write: HttpWrite): Promise<void> => stream(result as EventStream, services, write).finally(end);
      return {
        status: 200,
        contentType: 'text/event-stream; charset=utf-8',
        headers: { 'x-accel-buffering': 'no' },
        body,
      };
    }
    const answer = await longJson(services.view.budget, result);
    end();
    return answer;
  } catch (error) {
    end();
    const { status, message, details } = explain(error, services);
    if (status === 403 && call.login === null) return challenge(services.node.security, message);
    return json({ error: withSuggestion(message), ...details }, status);
  }
}

/** @param onSmall ends the turn of an upload of unknown size that has turned out to be small */
async function bodyOf(endpoint: Endpoint, { node }: ApiServices, { request }: RouteCall, onSmall?: () => void) {
  const { method, path, query, body, rawBody } = endpoint;
  if (body === undefined && (method !== 'POST' || query === undefined)) return null;
  const bytes = await readBytes(request);
  if (bytes.length < UPLOAD_BYTES_MIN) onSmall?.();
  if (body === undefined) {
    const effect = 'this route takes its options as query parameters';
    if (!/^\s*(\{\s*\})?$/.test(bytes.toString().trim()))
      node.ignoredOptions.report({ protocol: 'http', option: 'request body', resource: `${method} ${path}`, effect });
    return null;
  }
  if (rawBody === undefined) refuseLoneSurrogates(bytes);
  const isJson = /^application\/json\b/i.test(request.headers['content-type'] ?? '');
  return isJson || rawBody === undefined ? parseBody(body, bytes) : rawBody(bytes);
}

async function stream(events: EventStream, services: ApiServices, write: HttpWrite): Promise<void> {
  try {
    await events(write);
  } catch (error) {
    const { message, details } = explain(error, services);
    await write(`event: failure\ndata: ${JSON.stringify({ error: message, ...details })}\n\n`);
  }
}

/** Maps a handler's failure to an API error. An unexpected one is logged and becomes a 500; it does not stop the node. */
export function explain(error: unknown, { node }: ApiServices): ApiError {
  if (error instanceof ApiError) return error;
  if (error instanceof ClientError) return apiErrorOf(error);
  if (error instanceof InvalidInput) return new ApiError(400, error.message);
  node.options.ports.log.log('error', 'HTTP API request failed', {
    reason: error instanceof Error ? (error.stack ?? '') : String(error),
  });
  return new ApiError(500, `internal error; see the log of node ${node.options.config.node}`);
}
