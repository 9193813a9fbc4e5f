/** The records that turn one set of configs into another. */
import type { ConfigScope, MetadataRecord } from '../metadata/index.ts';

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
