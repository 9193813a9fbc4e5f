/** Everything that was ever written to the store, whatever faults did to it later, and which objects a node has read back. */
import { decodeIndex, decodeNotice, indexKeys, NOTICE_FOLDER, parseKey } from '../../src/tier/format/index.ts';
import type { Notice, RangeIndex, TierKey, TierPlace } from '../../src/tier/format/index.ts';
import type { TierRange } from '../../src/cluster/metadata/index.ts';
import { digestOf, isIntact } from '../checkers/index.ts';
import type { SimStore, StoreRequest } from '../sim/index.ts';
import { violated } from '../workload/index.ts';

export interface PastNotice extends Notice {
  /** By the store's clock. */
  readonly writtenMs: number;
  removedMs: number | null;
}

export class StoreHistory {
  readonly store: SimStore;
  /** By key. */
  readonly notices = new Map<string, PastNotice>();
  /** Called just before a chunk or an index is deleted. */
  onDelete: ((key: string, object: TierKey, machine: string) => void) | null = null;
  /** Called when an upload replaces an object that a fault has damaged or taken. */
  onRepair: (() => void) | null = null;
  readonly #written = new Map<string, Buffer>();
  /** When each object last became intact. */
  readonly #writtenAt = new Map<string, number>();
  readonly #readBack = new Set<string>();
  readonly #indexes = new Map<string, RangeIndex>();

  /** A read counts once the object is `unsyncedMs` old. */
  constructor(store: SimStore, unsyncedMs: number) {
    this.store = store;
    store.onChange = (request, contents) => (contents === null ? this.#delete(request) : this.#put(request, contents));
    const read = store.read.bind(store);
    store.read = (request) => {
      const contents = read(request);
      const age = store.wallNow() - (this.#writtenAt.get(request.key) ?? Infinity);
      if (contents !== null && age >= unsyncedMs && isIntact(store, request.key)) this.#readBack.add(request.key);
      return contents;
    };
  }

  /** As it was uploaded; null if it never was. */
  written(key: string): Buffer | null {
    return this.#written.get(key) ?? null;
  }

  wasReadBack(key: string): boolean {
    return this.#readBack.has(key);
  }

  /** T2: both copies of a recorded index were uploaded. */
  index(place: TierPlace, { end, indexDigest: digest }: TierRange): RangeIndex {
    const keys = indexKeys(place, { end, digest });
    const known = this.#indexes.get(keys[0]);
    if (known !== undefined) return known;
    const [contents] = keys.map(
      (key) => this.written(key) ?? violated('T2', `${key} is recorded, but was never stored`),
    );
    const decoded = decodeIndex(contents ?? Buffer.alloc(0));
    if (decoded.kind === 'invalid') violated('T2', `${keys[0]} is recorded, but ${decoded.reason}`);
    this.#indexes.set(keys[0], decoded.index);
    return decoded.index;
  }

  #put({ key }: StoreRequest, contents: Buffer): void {
    const notice = key.startsWith(`${NOTICE_FOLDER}/`) ? decodeNotice(contents) : null;
    if (notice !== null && !this.store.objects.has(key))
      this.notices.set(key, { ...notice, writtenMs: this.store.wallNow(), removedMs: null });
    if (parseKey(key)?.digest !== digestOf(contents)) return;
    if (isIntact(this.store, key)) return;
    if (this.#written.has(key)) this.onRepair?.();
    this.#writtenAt.set(key, this.store.wallNow());
    this.#written.set(key, contents);
  }

  #delete({ key, machine }: StoreRequest): void {
    const [notice, object] = [this.notices.get(key), parseKey(key)];
    if (notice !== undefined) notice.removedMs ??= this.store.wallNow();
    if (object !== null && this.store.objects.has(key)) this.onDelete?.(key, object, machine);
  }
}
