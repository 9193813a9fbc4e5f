/** Declares and deletes the exchanges and bindings of one owner's virtual host, with the permissions that each needs. */
import { notFound } from '../../../cluster/controller/index.ts';
import { findExchange, invalidChange } from '../../../cluster/metadata/routing/index.ts';
import type { ExchangeType, RoutingChange } from '../../../cluster/metadata/routing/index.ts';
import { denied, deniedCreation, deniedRedeclaration, OK, REQUEST_TIMEOUT_MS } from '../../service/index.ts';
import type { QueueError } from '../../service/index.ts';
import type { BindingDeclaration, ExchangeDeclaration } from '../api.ts';
import { DELAYED_TOPIC, exchangeResource } from '../names.ts';
import type { CallerParts, OwnerParts } from '../parts.ts';
import { refuseAccess, topicOf } from './queue-operations.ts';
import type { RoutingResult } from '../result.ts';
import type { ChangeConditions } from '../table/table-writer.ts';
import { bindingResource, deniedKey } from '../key-access.ts';

/** The engine forwards due messages if a target is set. The forwarder then asks routing instead of using it. */
const DELAYED_CONFIGS = {
  'queue.forward.topic': DELAYED_TOPIC,
  'queue.dead.letter': 'drop',
  'max.message.bytes': String(17 << 20),
};

const resourceOf = ({ context, vhost }: OwnerParts, name: string): string =>
  exchangeResource(context.ports.crypto, vhost, name);

/** Audits `description` if the table changed. */
export async function applyAudited(
  { writer, access, audit }: CallerParts,
  change: RoutingChange,
  description: string | null,
  conditions?: ChangeConditions,
): Promise<RoutingResult> {
  const result = await writer.apply(change, conditions, access);
  if (result.kind === 'error') return result;
  if (result.value && description !== null) audit(description);
  return OK;
}

export function checkExchange(parts: OwnerParts, name: string): RoutingResult {
  const exists = findExchange(parts.context.image().routing, parts.vhost, name) !== undefined;
  return (
    denied(parts.access, 'describe', resourceOf(parts, name)) ??
    (exists ? OK : (parts.context.serving.absenceRefusal ?? notFound('exchange', parts.vhost, name)))
  );
}

export async function declareExchange(parts: OwnerParts, declaration: ExchangeDeclaration): Promise<RoutingResult> {
  const { vhost, context } = parts;
  const { name, durable = true, autoDelete = false, internal = false, arguments: given = {} } = declaration;
  const instance = declaration.type === 'x-delayed-message' ? delayInstance(parts, autoDelete) : undefined;
  const exchange = {
    vhost,
    name,
    type: declaration.type as ExchangeType,
    durable,
    autoDelete,
    internal,
    arguments: given,
    ...(instance && { instance }),
  };
  const change = { kind: 'declare-exchange', exchange } as const;
  const resource = resourceOf(parts, name);
  const alternate = given['alternate-exchange'];
  const exists = findExchange(context.image().routing, vhost, name) !== undefined;
  // An exchange that the caller may not describe is refused like a missing one. An alternate exchange is a binding.
  const refusal =
    exists && parts.access.allows('describe', 'topic', resource)
      ? deniedRedeclaration(parts.access, resource)
      : (deniedCreation(parts.access, resource) ??
        (typeof alternate === 'string'
          ? (denied(parts.access, 'write', resourceOf(parts, alternate)) ?? denied(parts.access, 'read', resource))
          : null) ??
        (exists ? denied(parts.access, 'describe', resource) : null));
  if (refusal !== null) return refusal;
  if (exchange.type === 'x-delayed-message' && invalidChange(change) === null) {
    const holder = await context.queues.internal.declare(DELAYED_TOPIC, { internal: true, configs: DELAYED_CONFIGS });
    if (holder.kind === 'error') return holder;
  }
  return applyAudited(parts, change, `create ${resource}`);
}

export async function deleteExchange(parts: OwnerParts, name: string, ifUnused: boolean): Promise<RoutingResult> {
  const resource = resourceOf(parts, name);
  const change = { kind: 'delete-exchange', vhost: parts.vhost, name } as const;
  const denial = denied(parts.access, 'delete', resource);
  if (denial !== null) return denial;
  const apply = (): Promise<RoutingResult> => applyAudited(parts, change, `delete ${resource}`, { ifUnused });
  const result = await apply();
  if (result.kind === 'ok' || result.code !== 'conflict') return result;
  // Its bindings may be those of queues that have ended.
  return (await parts.temporaries.deferred.syncAll(REQUEST_TIMEOUT_MS)) ? apply() : result;
}

/** Any client may have a server-named queue. With RabbitMQ's permissions, filling it from an exchange needs all three on its name. */
function deniedTap(parts: OwnerParts, source: string, queue: string): QueueError | null {
  const { access, owned } = parts;
  if (owned.get(queue)?.serverNamed !== true || !access.allowsByVhost('read', source)) return null;
  const topic = topicOf(parts, queue);
  return deniedCreation(access, topic) ?? denied(access, 'bind', topic) ?? denied(access, 'read', topic);
}

/** A binding reads from its source and writes to its destination. */
export async function changeBinding(
  parts: OwnerParts,
  kind: 'bind' | 'unbind',
  declaration: BindingDeclaration,
): Promise<RoutingResult> {
  const { source, destination, routingKey, arguments: given = {} } = declaration;
  const topic = declaration.destinationType === 'queue' ? topicOf(parts, destination) : null;
  const [from, to] = [resourceOf(parts, source), topic ?? resourceOf(parts, destination)];
  const binding = { vhost: parts.vhost, source, destination, topic, routingKey, arguments: given };
  const keys = bindingResource(parts.context.ports.crypto, parts.context.image().routing, binding);
  const refusal =
    deniedKey(parts.access, 'read', keys) ??
    (topic === null
      ? denied(parts.access, 'write', to)
      : (refuseAccess(parts, destination, 'bind') ?? deniedTap(parts, keys, destination)));
  const isTemporary = topic !== null && parts.owned.has(destination);
  if (refusal !== null) return refusal;
  const apply = (): Promise<RoutingResult> =>
    applyAudited(parts, { kind, binding }, isTemporary ? null : `${kind} ${to} to ${from}`);
  // A deferred entry leaves just before the binding, so that one commit takes both. A retry can let the binding overtake it.
  const owned = isTemporary && kind === 'bind' ? parts.owned.get(destination) : undefined;
  const added = owned && parts.temporaries.deferred.addNow(owned);
  const result = await apply();
  return added !== undefined && result.kind === 'error' && result.code === 'not-found' ? added.then(apply) : result;
}

/** An id for a virtual host or a delayed exchange. */
export function newInstance({ ports }: OwnerParts['context']): string {
  return ports.crypto.randomBytes(9).toString('base64url');
}

/** An auto-delete exchange can go whenever its consumer restarts, and its messages must outlast that. */
function delayInstance({ context, vhost }: OwnerParts, autoDelete: boolean): string | undefined {
  return autoDelete ? context.image().routing.vhostInstances.get(vhost) : newInstance(context);
}
