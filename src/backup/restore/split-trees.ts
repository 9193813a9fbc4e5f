/** Warns when a restore takes a queue of child jobs without the queue of their parents, or the reverse. */
import { queueMode } from '../../cluster/metadata/index.ts';
import { FeatureLevel } from '../../platform/feature-level/index.ts';
import { RelatedQueues } from '../../queue/engine/index.ts';
import { batchesIn } from '../batch-runs.ts';
import type { Manifest } from '../manifest.ts';
import type { LogSource } from './log-source.ts';
import { someOf } from './plan.ts';
import type { RestorePlan } from './plan.ts';

interface Context {
  readonly manifest: Manifest;
  readonly plan: RestorePlan;
  readonly source: LogSource;
  readonly checkpoint: () => void;
}

export async function splitTreeWarnings({ manifest, plan, source, checkpoint }: Context): Promise<readonly string[]> {
  const isWhole = plan.full && !manifest.excludedTopics?.length;
  if (!plan.records || isWhole || plan.image.featureLevel < FeatureLevel.V9) return [];
  const kept = new Set(plan.topics.flatMap(({ name, source: topic }) => (name === topic.name ? name : [])));
  const warnings: string[] = [];
  for (const { name, source: topic } of plan.topics) {
    const apart = new Set<string>();
    const mayHaveTrees = queueMode(topic) === 'queue' && !topic.internal;
    for (const log of manifest.partitions.filter(({ topicId }) => mayHaveTrees && topicId === topic.id)) {
      const related = new RelatedQueues();
      await source.scan(log, checkpoint);
      for await (const { batches } of source.read(log))
        for (const { bytes, header } of batchesIn(batches, log.topic)) if (header.control) related.read(bytes);
      for (const other of related.names()) if (name !== topic.name || !kept.has(other)) apart.add(other);
    }
    if (apart.size > 0)
      warnings.push(
        `${name} shares trees of child jobs with ${someOf([...apart])}: parents whose children are gone fail as lost, ` +
          'and children without their parent are cancelled; restore the queues together, under their own names',
      );
  }
  return warnings;
}
