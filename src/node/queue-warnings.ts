/** Logs the changes of topics that put a queue's order or dead letters at risk. Most protocols have no way to tell their client. */
import { deadLetterTopicsOf, growthWarning, queueMode } from '../cluster/metadata/index.ts';
import type { MetadataImage, TopicChange } from '../cluster/metadata/index.ts';
import type { LogSink } from '../platform/ports/index.ts';

export function logQueueWarnings(log: LogSink, image: MetadataImage, changes: readonly TopicChange[]): void {
  for (const { before, after } of changes) {
    if (after === undefined) continue;
    const reason =
      before !== undefined && after.partitions.length > before.partitions.length ? growthWarning(image, after) : null;
    if (reason !== null) log.log('warn', 'partitions were added to an ordered queue', { topic: after.name, reason });
    if (before !== undefined || image.routing.queues.has(after.name)) continue;
    for (const target of deadLetterTopicsOf(image, after).flatMap((name) => image.topicsByName.get(name) ?? []))
      if (queueMode(target) === null)
        log.log('warn', 'dead letters go to a plain topic, where they expire and cannot be redriven', {
          topic: after.name,
          target: target.name,
        });
  }
}
