/** The shared frame of the user, ACL and quota decisions: the batch limit and one result per item. */
import type { MetadataRecord } from '../../metadata/index.ts';
import type { Decision } from './decision.ts';
import { refusal } from './refusal.ts';
import type { ItemResult, RefusalReason } from './refusal.ts';

/** Users, ACLs or quota entities in a cluster, each. */
export const SECURITY_ENTRIES_MAX = 100_000;
const RECORDS_MAX = 10_000;
const RECORD_CHARACTERS_MAX = 4 << 20;

export function refused(reason: RefusalReason, message: string): ItemResult<never> {
  return { kind: 'refused', refusal: refusal(reason, message) };
}

/** @param decideItem adds the records of one item to `records` */
export function decideItems<Item, Value>(
  items: readonly Item[],
  decideItem: (item: Item, records: MetadataRecord[]) => ItemResult<Value>,
): Decision<readonly ItemResult<Value>[]> {
  const records: MetadataRecord[] = [];
  const answer = items.slice(0, RECORDS_MAX).map((item) => decideItem(item, records));
  if (Math.max(items.length, records.length) > RECORDS_MAX || JSON.stringify(records).length > RECORD_CHARACTERS_MAX) {
    const message = `one request may change at most ${RECORDS_MAX} entries and 4 MiB; split it`;
    return { records: [], answer: items.map(() => refused('invalid-request', message)) };
  }
  return { records, answer };
}
