/** Calls the node's queue service as the HTTP caller: within its quotas, and with errors as HTTP statuses. */
import { queueMode } from '../../../cluster/metadata/index.ts';
import { queueNames } from '../../../operations/index.ts';
import type { QueueNames } from '../../../operations/index.ts';
import type { QueueView } from '../../../operations/queue-state/index.ts';
import { OPERATIONS } from '../../../queue/operations/index.ts';
import type { InputOf, OperationName, Operations, OutputOf } from '../../../queue/operations/index.ts';
import type { RoutingErrorCode, RoutingResult } from '../../../queue/routing/index.ts';
import { ok } from '../../../queue/service/index.ts';
import type { Queues, Source } from '../../../queue/service/index.ts';
import { acquireAll, operationOf, QuotaAccount, userName } from '../../../security/index.ts';
import type { Cost } from '../../../security/index.ts';
import { onTopic } from '../route.ts';
import type { Route } from '../route.ts';
import { ApiError } from './api-error.ts';
import { CLIENT_ID } from './caller-clients.ts';
import type { ApiCall } from './endpoint.ts';

export const QUEUE_STATUS: Readonly<Record<RoutingErrorCode, number>> = {
  invalid: 400,
  denied: 403,
  'not-found': 404,
  conflict: 409,
  stale: 409,
  locked: 409,
  exclusive: 409,
  unsupported: 409,
  'too-large': 413,
  full: 429,
  unavailable: 503,
};

export function valueOf<Value>(result: RoutingResult<Value>): Value {
  if (result.kind === 'ok') return result.value;
  throw new ApiError(QUEUE_STATUS[result.code], result.message);
}

export function requestName({ request }: ApiCall): string {
  return `${request.method} ${request.target.split('?', 1)[0]}`;
}

export function sourceOf(call: ApiCall<{ readonly group?: string }>): Source {
  const { group } = call.query;
  return { topic: call.param('topic'), ...(group !== undefined && { group }) };
}

/** Refuses the request unless its topic is a queue or has subscriptions. */
export function requireQueue(call: ApiCall, queues: Queues): void {
  const name = call.param('topic');
  const topic = call.node.image().topicsByName.get(name);
  if (topic === undefined || queueMode(topic) !== 'subscriptions') valueOf(queues.describe(name));
}

export function namesOf({ node }: ApiCall, topic: string): QueueNames & { readonly topic: string } {
  return { topic, ...queueNames(topic, node.image().routing) };
}

export function viewOf(call: ApiCall): QueueView {
  const { node, allows } = call;
  const operations = node.operations.as(call.caller, requestName(call));
  const mayDescribe = (topic: string): boolean => allows('describe', 'topic', topic);
  return { clock: node.options.ports.clock, image: () => node.image(), routing: node.routing, operations, mayDescribe };
}

export type QuotaCall = Pick<ApiCall, 'node' | 'caller'>;

export function accountOf({ node, caller }: QuotaCall): QuotaAccount {
  return new QuotaAccount(node.security.quotas, [
    { ip: caller.host },
    { user: userName(caller.principal), 'client-id': CLIENT_ID },
  ]);
}

/** Resolves when the caller's quotas admit a request. A fenced node refuses it, because it may not know the leaders. */
export function queuesOf(call: ApiCall, ...costs: readonly Cost[]): Promise<Queues> {
  const queues = valueOf(call.node.serving.queueRefusal ?? ok(call.node.queues.as(call.caller, requestName(call))));
  return untilAdmitted(call, [['request_rate', 1], ...costs]).then(() => queues);
}

/** Resolves when the caller's quotas admit a request. */
export async function operationsOf(call: ApiCall, ...costs: readonly Cost[]): Promise<Operations> {
  await untilAdmitted(call, [['request_rate', 1], ...costs]);
  return call.node.operations.as(call.caller, requestName(call));
}

/** Runs one operation on the queue or subscription that the path and the query name. */
export async function operate<Name extends OperationName>(
  call: ApiCall<object>,
  name: Name,
  ...input: InputOf<Name>
): Promise<OutputOf<Name>> {
  return valueOf(await (await operationsOf(call)).run(name, sourceOf(call), ...input));
}

/** The part of an operation's permission that every request needs, so that a stranger's body is not even read. */
export function forOperation(name: OperationName): Route['requires'] {
  const { topic, topicWithGroup } = OPERATIONS[name].permission;
  return topicWithGroup === undefined && topic === operationOf(topic) ? onTopic(operationOf(topic)) : 'filtered';
}

export function untilAdmitted(call: QuotaCall, costs: readonly Cost[]): Promise<void> {
  return new Promise(
    (resolve) => acquireAll(call.node.security.quotas, accountOf(call).claims(costs), resolve) ?? resolve(),
  );
}
