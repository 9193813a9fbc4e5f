/** ActiveMQ's virtual topics: a queue named `Consumer.NAME.VirtualTopic.…` is bound to its topic when it is declared. */
import { queueMode } from '../../cluster/metadata/index.ts';
import { OK } from '../service/index.ts';
import { bindingResource } from './key-access.ts';
import { bindingKey, TOPIC_EXCHANGE, topicOfQueue, virtualTopicOf } from './names.ts';
import type { CallerParts } from './parts.ts';
import type { RoutingResult } from './result.ts';

/**
 * Does nothing for another name, or for a caller who may not read the topic.
 * An existing queue is bound too, if the caller may bind it: the declaration may be the retry of one that failed halfway.
 */
export async function bindVirtualTopic(
  { context, access, writer, audit, ignore }: CallerParts,
  { vhost, name }: { readonly vhost: string; readonly name: string },
  isNew: boolean,
): Promise<RoutingResult> {
  const pattern = virtualTopicOf(name);
  if (pattern === null) return OK;
  const [{ crypto }, { routing, topicsByName }] = [context.ports, context.image()];
  const topic = topicOfQueue(crypto, vhost, name);
  const existing = topicsByName.get(topic);
  if (!isNew && !(existing && queueMode(existing) === 'queue' && access.allows('bind', 'topic', topic))) return OK;
  const routingKey = bindingKey(pattern);
  const binding = { vhost, source: TOPIC_EXCHANGE, destination: name, topic, routingKey, arguments: {} };
  const resource = bindingResource(crypto, routing, binding);
  if (!access.allows('read', 'topic', resource)) {
    const effect = 'its creator may not read the topic, so it collects nothing until its first JMS or STOMP consumer';
    if (isNew) ignore([{ option: 'VirtualTopic', effect }], 'queue', vhost, name);
    return OK;
  }
  const bound = await writer.apply({ kind: 'bind', binding }, {}, access);
  if (bound.kind === 'ok' && bound.value) audit(`bind ${topic} to ${resource}`);
  // The queue or its virtual host may have been deleted meanwhile.
  if (bound.kind === 'ok' || bound.code === 'not-found') return OK;
  return { ...bound, message: `queue '${name}' exists, but binding it to its virtual topic failed: ${bound.message}` };
}
