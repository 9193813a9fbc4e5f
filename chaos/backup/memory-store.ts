/** The simulated `BackupStore`: objects in a map, with a hook that delays or fails each call. */
import type { BackupStore, StoredObject } from '../../src/backup/index.ts';
import type { Clock } from '../../src/platform/ports/index.ts';

export type StoreCall = 'get' | 'put' | 'list' | 'delete';
/** Runs before a call takes effect. A promise that never settles models a killed process. */
export type StoreHook = (call: StoreCall, key: string) => Promise<void> | void;

export class MemoryStore implements BackupStore {
  readonly location = 'memory';
  readonly objects: Map<string, { readonly contents: Buffer; readonly modifiedMs: number }>;
  readonly #clock: Pick<Clock, 'wallNow'>;
  readonly #before: StoreHook;

  constructor(
    clock: Pick<Clock, 'wallNow'>,
    before: StoreHook = () => undefined,
    objects: MemoryStore['objects'] = new Map(),
  ) {
    this.#clock = clock;
    this.#before = before;
    this.objects = objects;
  }

  /** The same objects, as another process sees them. */
  view(before: StoreHook): MemoryStore {
    return new MemoryStore(this.#clock, before, this.objects);
  }

  async get(key: string): Promise<Buffer | null> {
    await this.#before('get', key);
    const found = this.objects.get(key);
    return found === undefined ? null : Buffer.from(found.contents);
  }

  async put(key: string, bytes: Buffer): Promise<void> {
    await this.#before('put', key);
    this.objects.set(key, { contents: Buffer.from(bytes), modifiedMs: this.#clock.wallNow() });
  }

  async list(folder: string): Promise<readonly StoredObject[]> {
    await this.#before('list', folder);
    const found = [...this.objects].filter(([key]) => key.startsWith(`${folder}/`));
    return found.map(([key, { contents, modifiedMs }]) => ({ key, bytes: contents.length, modifiedMs }));
  }

  async delete(key: string): Promise<void> {
    await this.#before('delete', key);
    this.objects.delete(key);
  }
}
