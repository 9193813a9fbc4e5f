/**
 * An instance tells an object from a later one of the same name. It is made from a stored id, or else from the definition.
 * A request that lists instances in the header `flotilla-instances` is refused unless all of them still exist.
 */
import { Buffer } from 'node:buffer';
import { nodeId } from '../../../../raft/index.ts';
import { subscriptionsOf } from '../../../cluster/metadata/index.ts';
import type { Topic } from '../../../cluster/metadata/index.ts';
import type { ObservedNode } from '../observed-node.ts';
import { REPORTS } from '../peer-methods.ts';
import { ApiError } from './api-error.ts';
import type { ApiCall, Endpoint } from './endpoint.ts';

const HEADER = 'flotilla-instances';
const INSTANCES_MAX = 8;

export function topicInstance({ id }: Topic): string {
  return `topic:${id}`;
}

/** Null for a queue, and for a subscription that the metadata does not list. */
export function subscriptionInstance(topic: Topic, group: string): string | null {
  const subscription = subscriptionsOf(topic).byGroup.get(group);
  return subscription === undefined ? null : `subscription:${topic.id}:${subscription.generation}`;
}

/** Null if the coordinator does not have the group, or does not respond. */
export async function groupInstance(node: ObservedNode, coordinator: number, group: string): Promise<string | null> {
  const result = await node.rpc.call(nodeId(coordinator), REPORTS.groupInstance, group);
  return result.kind === 'ok' ? result.value : null;
}

/** @param definition what a change would destroy or overwrite; undefined if there is no such object */
export function derivedInstance({ node }: Pick<ApiCall, 'node'>, kind: string, definition: unknown): string {
  if (definition === undefined) return `${kind}:none`;
  const digest = node.options.ports.crypto.hash('sha256', Buffer.from(JSON.stringify(definition, withSortedKeys)));
  return `${kind}:${digest.toString('hex', 0, 12)}`;
}

/** Nodes may hold the same fields in different orders. */
function withSortedKeys(_: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([left], [right]) => (left < right ? -1 : 1)));
}

async function exists(call: ApiCall, endpoint: Endpoint, instance: string): Promise<boolean> {
  const [kind, id = ''] = instance.split(':');
  const { topicsById, brokers } = call.node.image();
  const topic = topicsById.get(id);
  if (kind === 'topic') return topic !== undefined;
  if (kind === 'subscription')
    return (
      topic !== undefined &&
      [...subscriptionsOf(topic).byGroup.keys()].some((each) => subscriptionInstance(topic, each) === instance)
    );
  if (kind === 'group' && endpoint.path.includes('/:group')) {
    const coordinator = [...brokers.keys()].find((each) => String(each) === id);
    return coordinator !== undefined && (await groupInstance(call.node, coordinator, call.param('group'))) === instance;
  }
  const current = await endpoint.instance?.(call);
  if (current?.startsWith(`${kind}:`) === true) return current === instance;
  throw new ApiError(400, `${HEADER}: expected the instance of a topic, a subscription or what this request changes`);
}

function refusal(instance: string): string {
  const [kind, id] = instance.split(':');
  if (kind === 'topic' || kind === 'subscription') return `the ${kind} has been deleted or replaced since it was read`;
  if (kind === 'group') return 'the group has been deleted, replaced or moved to another coordinator since it was read';
  if (kind === 'import') return 'the cluster has changed since the dry run; preview the import again';
  const noun = kind === 'vhost' ? 'virtual host' : kind;
  if (id === 'none') return `the ${noun} already exists`;
  return `the ${noun} has been changed, deleted or replaced since it was read`;
}

export async function requireInstances(call: ApiCall, endpoint: Endpoint): Promise<void> {
  const instances = call.request.headers[HEADER]?.split(',').map((each) => each.trim());
  if (instances === undefined) return;
  if (instances.length > INSTANCES_MAX) throw new ApiError(400, `${HEADER}: at most ${INSTANCES_MAX} are allowed`);
  // No topic has the empty name, so this waits for all metadata from before the request.
  await call.node.serving.lookFor('');
  const stale = call.node.serving.absenceRefusal;
  if (stale !== null) throw new ApiError(503, stale.message);
  for (const instance of instances)
    if (!(await exists(call, endpoint, instance))) throw new ApiError(412, `nothing was changed: ${refusal(instance)}`);
}
