/** Sends a restore's metadata and group positions. Both requests can be repeated. */
import { findCoordinator, refuseUnlessOk } from '../../client/index.ts';
import type { KafkaClient } from '../../client/index.ts';
import { encodeRecord } from '../../cluster/metadata/index.ts';
import { API_TABLE, errorCode, RESTORE_LIMITS } from '../../kafka-wire/index.ts';
import type { Decoded, RestoreGroupRequest } from '../../kafka-wire/index.ts';
import type { Entry } from './definitions.ts';

/** Keeps the controller's turns short. A larger entry travels alone. */
const REQUEST_BYTES = 256 << 10;
const REQUEST_TIMEOUT_MS = 20_000;

interface MetadataOptions {
  readonly nextProducerId?: number;
  readonly validateOnly?: boolean;
}

export type MetadataResult = Omit<
  Decoded<typeof API_TABLE.restoreMetadata.schema.response>,
  'errorCode' | 'errorMessage' | 'throttleTimeMs'
>;

/** Sends at least one request. */
export async function sendMetadata(
  client: KafkaClient,
  entries: readonly Entry[],
  options: MetadataOptions = {},
): Promise<MetadataResult> {
  const skipped = new Set<string>();
  let last: MetadataResult = { skipped: [], metadataEnd: 0, nextProducerId: 0, settings: [], directories: [] };
  for (const records of inRequests(entries)) {
    const response = await client.retry(async () => {
      const answer = await client.any(API_TABLE.restoreMetadata.schema, { ...options, records }, REQUEST_TIMEOUT_MS);
      if (answer.errorCode !== 0) client.askOthers();
      refuseUnlessOk(answer.errorCode, 'restore', answer.errorMessage);
      return answer;
    });
    for (const each of response.skipped) skipped.add(each);
    last = response;
  }
  return { ...last, skipped: [...skipped] };
}

function* inRequests(entries: readonly Entry[]): Generator<readonly { readonly record: Uint8Array }[]> {
  let records: { readonly record: Uint8Array }[] = [];
  let bytes = 0;
  for (const entry of entries) {
    const encoded = entry.map((record) => ({ record: encodeRecord(record) }));
    const size = encoded.reduce((sum, { record }) => sum + record.length, 0);
    if (records.length > 0 && (bytes + size > REQUEST_BYTES || records.length + entry.length > RESTORE_LIMITS.items)) {
      yield records;
      [records, bytes] = [[], 0];
    }
    records.push(...encoded);
    bytes += size;
  }
  yield records;
}

/** Null if it is restored. Otherwise the target has a group of another type under that id, and the result says so. */
export async function sendGroup(
  client: KafkaClient,
  { groupId, offsets, shares }: RestoreGroupRequest,
): Promise<string | null> {
  const { items } = RESTORE_LIMITS;
  for (let at = 0; at < Math.max(offsets.length, shares.length); at += items) {
    const body = { groupId, offsets: offsets.slice(at, at + items), shares: shares.slice(at, at + items) };
    const isOtherType = await client.retry(async () => {
      const answer = await client.on(
        await findCoordinator(client, 'group', groupId),
        API_TABLE.restoreGroup.schema,
        body,
      );
      if (answer.errorCode === errorCode('GROUP_ID_NOT_FOUND')) return true;
      refuseUnlessOk(answer.errorCode, `group ${groupId}`, answer.errorMessage);
      return false;
    });
    if (isOtherType) return `position of group ${groupId}: the cluster has a group of another type with that id`;
  }
  return null;
}
