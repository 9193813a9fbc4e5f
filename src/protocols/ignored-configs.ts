/** Topic configs that the controller accepts, because released programs set them, but that have no effect on their topic. */
import { QUEUE_MODE, queueMode } from '../cluster/metadata/index.ts';
import type { Topic, TopicChange } from '../cluster/metadata/index.ts';
import type { IgnoredOptions } from './ignored-options.ts';

function effectOf(topic: Topic, key: string, value: string): string | null {
  const mode = queueMode(topic);
  if (mode === null && key.startsWith('queue.') && key !== QUEUE_MODE)
    return `it applies only to a topic that was created with ${QUEUE_MODE}=queue or ${QUEUE_MODE}=subscriptions`;
  if (mode === 'queue' && (key === 'retention.ms' || key === 'retention.bytes') && Number(value) >= 0)
    return 'a queue keeps each message until it is finished; use queue.ttl.ms or queue.max.bytes';
  return null;
}

export function reportIgnoredConfigs(ignored: Pick<IgnoredOptions, 'report'>, changes: readonly TopicChange[]): void {
  for (const { before, after } of changes) {
    if (after === undefined || after.internal || before?.configs === after.configs) continue;
    for (const [option, value] of after.configs) {
      const effect = effectOf(after, option, value);
      if (effect !== null) ignored.report({ protocol: 'config', option, resource: `topic '${after.name}'`, effect });
    }
  }
}
