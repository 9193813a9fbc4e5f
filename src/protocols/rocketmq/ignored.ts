/** Reports the options of RocketMQ clients that have no effect here, to the log and `flotilla doctor`. */
import type { NodeServices } from '../index.ts';
import { PROPERTY } from './message.ts';
import type { RocketMessage } from './message.ts';

export const SHARED_NAMESPACE = 'all namespaces share the topics and groups';

/** The properties that instruct a RocketMQ broker to do what Flotilla does not. */
const PROPERTIES: readonly (readonly [name: string, effect: string])[] = [
  ['TIMER_DEL_UNIQKEY', 'no timer is cancelled, and the message is stored like any other'],
  ['INNER_MULTI_DISPATCH', 'the message goes only to its topic'],
  ['__LITE_TOPIC', 'the message goes only to its topic'],
];

export function reportIgnored(node: NodeServices, option: string, resource: string, effect: string): void {
  node.ignoredOptions.report({ protocol: 'rocketmq', option, resource, effect });
}

export function reportProperties(node: NodeServices, topic: string, { properties }: RocketMessage): void {
  for (const [name, effect] of PROPERTIES)
    if (properties.has(name)) reportIgnored(node, name, `topic ${topic}`, effect);
  const seconds = properties.get(PROPERTY.checkAfterSeconds);
  if (seconds !== undefined && !/^(-1|\d{1,8})$/.test(seconds))
    reportIgnored(
      node,
      PROPERTY.checkAfterSeconds,
      `topic ${topic}`,
      'it is not a number of seconds, so the default applies',
    );
}
