/** Runs an operation by the same rules for every port: permission, fencing, the topic, its own check, audit. */
import type { Topic } from '../../cluster/metadata/index.ts';
import type { Serving } from '../../cluster/serving/index.ts';
import { ANONYMOUS, operationOf } from '../../security/index.ts';
import type { Action, Caller, RequestAccess, Security } from '../../security/index.ts';
import { QUEUE_GROUP } from '../engine/index.ts';
import { clientTopic, denied, findTopic, queueError, wrongMode } from '../service/index.ts';
import type { QueueError, Result, Source } from '../service/index.ts';
import type { AnyOperation, Audit, Call, OperationContext } from './operation.ts';

export interface Client {
  readonly caller: Caller;
  /** The API or route, for the audit log. */
  readonly request: string;
  readonly access: RequestAccess;
  readonly security: Security;
  readonly serving: Serving;
  readonly evenIfFenced: boolean;
}

export interface Invocation extends Required<Source> {
  readonly operation: AnyOperation;
  readonly input: unknown;
  readonly service: unknown;
}

/** Comes before any look at the topic, so that a denial does not reveal whether it exists. */
function authorize(
  access: RequestAccess,
  { operation: { permission }, topic, group, input }: Invocation,
): QueueError | null {
  const lacks = (action: Action | null | undefined, type: 'topic' | 'group', name: string): QueueError | null => {
    if (action == null) return null;
    const denial = denied(access, action, name, type);
    return denial && { ...denial, lacks: { operation: operationOf(action), type } };
  };
  const denial =
    group === QUEUE_GROUP
      ? lacks(permission.topic, 'topic', topic)
      : (lacks(permission.topicWithGroup ?? permission.topic, 'topic', topic) ??
        lacks(permission.group, 'group', group));
  return denial ?? lacks(permission.also?.(input), 'topic', topic);
}

function topicOf({ image }: OperationContext, { operation, topic: name, group }: Invocation): Result<Topic> {
  const [hasGroup, takesGroup] = [group !== QUEUE_GROUP, operation.permission.group !== undefined];
  if (hasGroup && !takesGroup)
    return queueError('invalid', `this applies to all of topic ${name}: leave out the group`);
  if (!hasGroup && operation.requiresGroup)
    return queueError('invalid', `name the group of the subscription to topic ${name}`);
  const topic = (operation.allowsInternal ? findTopic : clientTopic)(image(), name);
  return topic.kind === 'ok' && takesGroup ? (wrongMode(topic.value, group) ?? topic) : topic;
}

/** A failure is recorded too, because some partitions may have applied the change. A denial has its own line. */
function record(client: Client, audit: Audit<unknown, unknown>, invocation: Invocation, result: Result<unknown>): void {
  const [{ caller, request, security }, { topic, group, input }] = [client, invocation];
  if (result.kind === 'error' && result.code === 'denied') return;
  if (audit.isRoutine && !security.authorizer.enabled && caller.principal === ANONYMOUS) return;
  const change = audit.change(input, result.kind === 'ok' ? result.value : undefined);
  if (change === null) return;
  const target = group === QUEUE_GROUP ? topic : `${topic} for group ${group}`;
  security.audit.change(caller, request, {
    change: `${change} queue ${target}`,
    target,
    result: result.kind === 'ok' ? 'ok' : result.code,
  });
}

/** @param client null for the node's own work, which is not authorized, fenced or audited */
export async function runOperation(
  context: OperationContext,
  client: Client | null,
  invocation: Invocation,
): Promise<Result<unknown>> {
  const { operation, group, input, service } = invocation;
  const { permission } = operation;
  const isOwnFeature = permission.withoutVhostGrants ?? permission.withoutVhostGrantsFor?.(input) ?? false;
  const access = client && (isOwnFeature ? client.access.withoutVhostGrants() : client.access);
  const refusal =
    (access && authorize(access, invocation)) ?? (client?.evenIfFenced === false ? client.serving.queueRefusal : null);
  const topic = refusal ?? topicOf(context, invocation);
  if (topic.kind === 'error') return topic.code === 'not-found' ? (client?.serving.absenceRefusal ?? topic) : topic;
  const call: Call = { context, topic: topic.value, group, access, caller: client?.caller ?? null };
  const invalid = operation.check?.(call, input) ?? null;
  if (invalid !== null) return invalid;
  const result = await operation.run(call, input, service);
  if (client !== null && operation.audit !== null) record(client, operation.audit, invocation, result);
  return result;
}
