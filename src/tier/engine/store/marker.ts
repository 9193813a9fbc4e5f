/**
 * The marker shows that a location is this cluster's store. Its key holds the store id of the metadata, so each of the clusters
 * that share a location has its own. Only its existence counts: an operator can put a lost one back as an empty object.
 */
import { nullIfMissing, StoreError } from '../../../platform/ports/index.ts';
import type { ObjectStore, StoreCall } from '../../../platform/ports/index.ts';

const MARKER_BYTES_MAX = 4096;

export const MARKER_FOLDER = 'markers';

export const isStoreId = (value: unknown): boolean => typeof value === 'string' && /^[\w-]{1,64}$/.test(value);

const markerKey = (storeId: string): string => `${MARKER_FOLDER}/${storeId}`;

/** The contents tell a person whose it is. */
export function writeMarker(
  store: ObjectStore,
  storeId: string,
  clusterId: string | null,
  call: StoreCall,
): Promise<void> {
  return store.put(markerKey(storeId), Buffer.from(`${JSON.stringify({ clusterId })}\n`), call);
}

export async function hasMarker(store: ObjectStore, storeId: string, call: StoreCall): Promise<boolean> {
  return (await nullIfMissing(store.get(markerKey(storeId), { ...call, bytesMax: MARKER_BYTES_MAX }))) !== null;
}

export async function requireMarker(store: ObjectStore, storeId: string, call: StoreCall): Promise<void> {
  if (await hasMarker(store, storeId, call)) return;
  throw new StoreError(
    'unreachable',
    `${store.location} is not this cluster's store: it has no ${markerKey(storeId)}`,
    'set remote.storage.location to the same bucket and prefix on every node, or mount the shared directory',
  );
}
