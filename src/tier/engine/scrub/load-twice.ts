/** An object counts as bad only if a second download fails too, because the first may have been damaged in transit. */
import type { BadObject } from '../../format/index.ts';

export async function loadTwice<T extends { readonly kind: 'loaded' }>(
  load: () => Promise<T | BadObject>,
): Promise<T | BadObject> {
  const first = await load();
  return first.kind === 'loaded' ? first : load();
}
