/** What a raise to the floor changes in the metadata of a lower level. `image` is the one before the raise. */
import { FeatureLevel, FLOOR_LEVEL } from '../../../platform/feature-level/index.ts';
import { remergedConfigs } from '../../metadata/index.ts';
import type { MetadataImage, MetadataRecord } from '../../metadata/index.ts';
import { level2QueueConfigs, queueConfigs } from '../../metadata/routing/index.ts';
import { decideSkipIds } from '../backup/decide-skip-ids.ts';
import { withQuorumIsrs } from '../elections/quorum-isr.ts';
import { layeredChanges } from '../topics/config-changes.ts';

/** The new level and all migrations, as one batch. */
export function floorRecords(image: MetadataImage, wallNow: number): readonly MetadataRecord[] {
  const upgradedAt = image.featureLevel < FeatureLevel.V5 && { upgradedAt: Math.max(0, Math.floor(wallNow)) };
  // Below level 5, the in-sync lists of quorum partitions were not kept.
  return withQuorumIsrs(image, [
    { kind: 'feature-level-set', level: FLOOR_LEVEL, ...upgradedAt },
    ...migratedQueueConfigs(image),
    // The first record of a term clears this flag, so the controller would not see it.
    ...(image.mustSkipIds === true ? decideSkipIds(image).records : []),
  ]);
}

/** Applies the queue arguments that level 2 ignored. */
function migratedQueueConfigs({ featureLevel, routing, topicsByName }: MetadataImage): readonly MetadataRecord[] {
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
