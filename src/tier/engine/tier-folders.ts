/** Tells a tier's folder from one that is empty, or holds only other files. */
import { listPages } from '../../platform/ports/index.ts';
import type { ObjectStore } from '../../platform/ports/index.ts';
import { parseKey, tierPrefix } from '../format/index.ts';

/** Whether the folder holds a chunk or an index. */
export async function hasObjects(store: ObjectStore, tierId: string): Promise<boolean> {
  for await (const { objects } of listPages(store, tierPrefix(tierId)))
    if (objects.some(({ key }) => parseKey(key) !== null)) return true;
  return false;
}
