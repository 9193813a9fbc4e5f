/** The records that turn one set of configs into another. */
import type { ConfigScope, LayeredConfigs, MetadataRecord, Topic } from '../../metadata/index.ts';

export function configChanges(
  scope: ConfigScope,
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>,
): readonly MetadataRecord[] {
  const records: MetadataRecord[] = [];
  for (const key of before.keys()) if (!after.has(key)) records.push({ kind: 'config-removed', scope, key });
  for (const [key, value] of after)
    if (before.get(key) !== value) records.push({ kind: 'config-set', scope, key, value });
  return records;
}

export function layeredChanges(topic: Topic, { configs, overridden }: LayeredConfigs): readonly MetadataRecord[] {
  const { id: topicId, overridden: before } = topic;
  const records = configChanges({ kind: 'topic', topicId }, topic.configs, configs);
  const isSame =
    overridden.size === (before?.size ?? 0) && [...overridden].every(([key, value]) => before?.get(key) === value);
  return isSame ? records : [...records, { kind: 'overrides-set', topicId, overridden }];
}
