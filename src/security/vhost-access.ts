/**
 * Restates a question about a stored queue or exchange as one about `vhost:VHOST:NAME`, by RabbitMQ's rules.
 *
 * They differ from those of topics. Write on a queue allows binding it, and not sending to it, which needs write on `amq.default`.
 * A purge needs read.
 */
import {
  EXCHANGE_RESOURCE,
  queueOfStoredName,
  VHOST_RESOURCE,
  vhostResource,
  vhostTopicPrefix,
} from '../cluster/metadata/index.ts';
import type { Acl, Operation } from '../cluster/metadata/index.ts';

/**
 * Binding a queue and purging it are asked for by name, because the two kinds of ACL need different operations for them.
 * `create-topic` is for a topic that is no queue, which no permission on a virtual host allows.
 */
export type Action = Operation | 'bind' | 'purge' | 'create-topic';

export interface VhostQuestion {
  readonly operation: Operation;
  readonly name: string;
}

const DEFAULT_EXCHANGE = 'amq.default';

/** What an ACL on the stored name must allow. */
export function operationOf(action: Action): Operation {
  if (action === 'bind') return 'write';
  if (action === 'create-topic') return 'create';
  return action === 'purge' ? 'delete' : action;
}

/** Null if `resource` belongs to no virtual host. */
export function vhostQuestion(action: Action, resource: string): VhostQuestion | null {
  const isExchange = resource.startsWith(EXCHANGE_RESOURCE);
  const found = queueOfStoredName(isExchange ? resource.slice(EXCHANGE_RESOURCE.length) : resource);
  if (found === null || action === 'create-topic') return null;
  const { vhost, name, isTruncated } = found;
  // Dead letters that go there by their own key could reach any Kafka topic.
  if (isExchange && action === 'write' && name === DEFAULT_EXCHANGE && vhost === '/') return null;
  if (!isExchange && action === 'write') return { operation: action, name: vhostResource(vhost, DEFAULT_EXCHANGE) };
  // No pattern contains a control character, so only prefixes match a truncated name.
  const operation = action === 'purge' ? 'read' : operationOf(action);
  return { operation, name: vhostResource(vhost, isTruncated ? `${name}\0` : name) };
}

/** Whether an ACL on topics can match a queue or an exchange of the virtual host. */
export function coversVhost({ name, pattern }: Acl, vhost: string): boolean {
  const overlaps = (start: string): boolean =>
    name.startsWith(start) || (pattern === 'prefixed' && start.startsWith(name));
  if (name.startsWith(VHOST_RESOURCE)) return overlaps(vhostResource(vhost, ''));
  const prefix = vhostTopicPrefix(vhost);
  if (prefix === '') return !/^(?:exchange:)?q--[^:]+--/.test(name);
  return name === '*' || overlaps(prefix) || overlaps(EXCHANGE_RESOURCE + prefix);
}
