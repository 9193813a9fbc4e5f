/** The memory limit of users, ACLs and quotas. Changes to existing entries, such as a new password, are never refused. */
import { clusterLimit, noMemoryFor, securityBytes, securityEntries } from '../../memory/index.ts';
import { applyRecords } from '../../metadata/index.ts';
import type { MetadataImage, MetadataRecord } from '../../metadata/index.ts';
import type { Decision } from '../commands/decision.ts';
import { memoryRefusal } from '../commands/refusal.ts';
import type { ItemResult, Refusal } from '../commands/refusal.ts';

export function refuseSecurityGrowth(image: MetadataImage, records: readonly MetadataRecord[]): Refusal | null {
  const limit = clusterLimit(image, 'security');
  if (limit === Infinity || records.length === 0) return null;
  const { security } = applyRecords(image, records, image.end, image.term);
  if (securityBytes(security) <= limit || securityEntries(security) <= securityEntries(image.security)) return null;
  return memoryRefusal('invalid-request', noMemoryFor('security', limit));
}

/** Refuses all items of a command that does not fit. */
export function withinSecurityLimit<Value>(
  image: MetadataImage,
  decision: Decision<readonly ItemResult<Value>[]>,
): Decision<readonly ItemResult<Value>[]> {
  const refusal = refuseSecurityGrowth(image, decision.records);
  if (refusal === null) return decision;
  return {
    records: [],
    answer: decision.answer.map((item) => (item.kind === 'done' ? { kind: 'refused', refusal } : item)),
  };
}
