/** A repository's view of an `ObjectStore`: whole listings, and failures as {@link BackupError}s. */
import { isStoreError, listPages, nullIfMissing, OBJECT_BYTES_MAX } from '../platform/ports/index.ts';
import type { ObjectStore, StoredObject, StoreError, StoreErrorKind } from '../platform/ports/index.ts';
import { BackupError } from './backup-error.ts';
import type { BackupErrorKind } from './backup-error.ts';

const KINDS: Readonly<Record<StoreErrorKind, BackupErrorKind>> = {
  missing: 'missing',
  'too-large': 'store',
  denied: 'denied',
  unreachable: 'temporary',
  failed: 'store',
  misconfigured: 'store',
  cancelled: 'interrupted',
};

export const asBackupError = (cause: StoreError): BackupError =>
  new BackupError(KINDS[cause.kind], cause.message, cause.next, { cause });

function rethrow(error: unknown): never {
  throw isStoreError(error) ? asBackupError(error) : error;
}

/** Every call must see the calls that completed before it. */
export class BackupStore {
  /** The directory or URL, for messages. */
  readonly location: string;
  readonly #store: ObjectStore;

  constructor(store: ObjectStore) {
    this.location = store.location;
    this.#store = store;
  }

  /** Null if there is no such object. */
  get(key: string): Promise<Buffer | null> {
    return nullIfMissing(this.#store.get(key, { bytesMax: OBJECT_BYTES_MAX })).catch(rethrow);
  }

  put(key: string, bytes: Buffer): Promise<void> {
    return this.#store.put(key, bytes).catch(rethrow);
  }

  /** The objects whose keys start with `folder/`, in any order. */
  list(folder: string): Promise<readonly StoredObject[]> {
    return this.#listAll(folder).catch(rethrow);
  }

  /** A manifest must not reappear after a power loss when its chunks are gone. */
  delete(key: string): Promise<void> {
    return this.#store.delete(key, { mayReappear: key.startsWith('chunks/') }).catch(rethrow);
  }

  async #listAll(folder: string): Promise<readonly StoredObject[]> {
    const objects: StoredObject[] = [];
    for await (const page of listPages(this.#store, folder)) objects.push(...page.objects);
    return objects;
  }
}
