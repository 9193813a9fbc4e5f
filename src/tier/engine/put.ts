/** Writes chunks and indexes. A key names its contents, so a write may always be repeated. */
import { Buffer } from 'node:buffer';
import { isStoreError } from '../../platform/ports/index.ts';
import type { ObjectStore } from '../../platform/ports/index.ts';

/** Otherwise one lost request would repeat a whole upload. */
const ATTEMPTS = 3;

export interface NewObject {
  readonly key: string;
  readonly digest: string;
  readonly contents: Buffer;
}

export async function putObject(store: ObjectStore, object: NewObject, signal?: AbortSignal): Promise<void> {
  const call = { sha256: Buffer.from(object.digest, 'hex'), signal };
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await store.put(object.key, object.contents, call);
    } catch (error) {
      if (attempt === ATTEMPTS || !isStoreError(error, 'unreachable')) throw error;
    }
  }
}
