/** What a raise to the floor changes in the metadata of a lower level. `image` is the one before the raise. */
import { FeatureLevel } from '../../../platform/feature-level/index.ts';
import { remergedConfigs } from '../../metadata/index.ts';
import type { MetadataImage, MetadataRecord } from '../../metadata/index.ts';
import { level2QueueConfigs, queueConfigs } from '../../metadata/routing/index.ts';
import { layeredChanges } from '../topics/config-changes.ts';

/** Applies the queue arguments that level 2 ignored. */
export function migratedQueueConfigs({
  featureLevel,
  routing,
  topicsByName,
}: MetadataImage): readonly MetadataRecord[] {
  if (featureLevel >= FeatureLevel.V3) return [];
  return [...routing.queues.values()].flatMap((queue) => {
    const topic = queue.home === null ? topicsByName.get(queue.topic) : undefined;
    if (topic === undefined) return [];
    return layeredChanges(
      topic,
      remergedConfigs(topic, level2QueueConfigs(routing, queue), queueConfigs(routing, queue)),
    );
  });
}

/** Sets `MetadataImage.upgradedAt`. */
export function withUpgradeTime(
  { featureLevel }: MetadataImage,
  records: readonly MetadataRecord[],
  upgradedAt: number,
): readonly MetadataRecord[] {
  if (featureLevel >= FeatureLevel.V5) return records;
  return records.map((record) => (record.kind === 'feature-level-set' ? { ...record, upgradedAt } : record));
}
