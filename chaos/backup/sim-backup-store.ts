/** A repository in a `SimStore`. Calls take no time, unless a hook delays or fails them. */
import { BackupStore } from '../../src/backup/index.ts';
import { StoreError } from '../../src/platform/ports/index.ts';
import type { Clock, ObjectStore } from '../../src/platform/ports/index.ts';
import { SimStore } from '../sim/index.ts';
import type { SimObjects, StoreOperation, StoreRequest } from '../sim/index.ts';

/** Runs before a call takes effect. A promise that never settles models a killed process. */
export type StoreHook = (call: StoreOperation, key: string) => Promise<void> | void;

export class SimBackupStore extends BackupStore {
  readonly objects: SimObjects;
  readonly #clock: Pick<Clock, 'wallNow'>;

  constructor(clock: Pick<Clock, 'wallNow'>, before: StoreHook = () => undefined, objects: SimObjects = new Map()) {
    super(hooked(new SimStore('memory', () => clock.wallNow(), objects), before));
    this.#clock = clock;
    this.objects = objects;
  }

  /** The same objects, as another process sees them. */
  view(before: StoreHook): SimBackupStore {
    return new SimBackupStore(this.#clock, before, this.objects);
  }
}

function hooked(store: SimStore, before: StoreHook): ObjectStore {
  async function call<T>(operation: StoreOperation, key: string, effect: (request: StoreRequest) => T): Promise<T> {
    await before(operation, key);
    return effect({ operation, key, machine: 'operator' });
  }
  const read = (request: StoreRequest): Buffer => {
    const contents = store.read(request);
    if (contents === null) throw new StoreError('missing', `${store.location} has no ${request.key}`);
    return Buffer.from(contents);
  };
  return {
    location: store.location,
    get: (key) => call('get', key, read),
    put: (key, bytes) => call('put', key, (request) => store.write(request, Buffer.from(bytes))),
    list: (folder, options = {}) => call('list', folder, (request) => store.page(request, options)),
    delete: (key) => call('delete', key, (request) => store.write(request, null)),
  };
}
