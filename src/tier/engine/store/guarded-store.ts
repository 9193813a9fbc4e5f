/**
 * The store as the engine uses it. It adds three things to the port:
 *
 * - No result counts unless the location has this cluster's marker. A directory can be unmounted at any time, so it is checked
 *   before and after every call. A bucket is checked before the first call, and after each listing and each missing object.
 * - Each lane has its own limit of requests in flight, so that uploads and background work never hold up a reader.
 * - A failed request is retried (`store-lane.ts`).
 *
 * A call's timeout begins when it is sent. Only its signal ends the wait before that.
 */
import { isBucket, isStoreError, onAbort, StoreError } from '../../../platform/ports/index.ts';
import type { ObjectStore, Ports, StoreCall, StoreSettings } from '../../../platform/ports/index.ts';
import { requireMarker } from './marker.ts';
import { RequestCounts } from './request-counts.ts';
import type { Operation } from './request-counts.ts';
import { StoreLane } from './store-lane.ts';

export interface GuardedStoreOptions {
  readonly ports: Pick<Ports, 'clock' | 'random' | 'objectStore'>;
  readonly settings: StoreSettings;
  /** From the current metadata. */
  readonly storeId: () => string | null;
  /** What uploads leave free in a directory, which may share a file system with the node's data. */
  readonly reserveBytes?: number;
}

type Request<T> = (store: ObjectStore, limits: Pick<StoreCall, 'signal' | 'patience'>) => Promise<T>;

export class GuardedStore {
  /** Downloads for clients. */
  readonly reads: ObjectStore;
  readonly uploads: ObjectStore;
  /** The read-back before a trim, and a new leader's listing. */
  readonly checks: ObjectStore;
  /** Notices, deletion and the scrub. */
  readonly background: ObjectStore;
  readonly requests = new RequestCounts();
  /** Called when an attempt fails because of the store. */
  onFailure: (() => void) | null = null;
  readonly #options: GuardedStoreOptions;
  readonly #calls = new Set<AbortController>();
  #store: Promise<ObjectStore> | null = null;
  /** The store id whose marker was there when it was last read. */
  #confirmed: string | null = null;
  #isClosed = false;

  constructor(options: GuardedStoreOptions) {
    this.#options = options;
    const ports = { clock: options.ports.clock, random: options.ports.random.fork('store backoff') };
    this.reads = this.#through(new StoreLane(ports, 16, 'by-key'));
    this.uploads = this.#through(new StoreLane(ports, 8, 'by-tier'), options.reserveBytes);
    this.checks = this.#through(new StoreLane(ports, 8));
    this.background = this.#through(new StoreLane(ports, 4));
  }

  /** Every call, now and later, fails as `cancelled`. */
  close(): void {
    this.#isClosed = true;
    for (const call of this.#calls) call.abort();
  }

  /** The store without the guard, for the probe. */
  open(): Promise<ObjectStore> {
    const { ports, settings } = this.#options;
    this.#store ??= ports.objectStore(settings).then(
      (store) => this.requests.counting(store),
      (cause: unknown) => {
        this.#store = null;
        // The clients cannot be loaded while the process has no file handle left.
        throw isStoreError(cause)
          ? cause
          : new StoreError('failed', `cannot open ${settings.location}: ${String(cause)}`);
      },
    );
    return this.#store;
  }

  /** Reads the marker. */
  async confirm({ signal, onExpiry }: StoreCall & { readonly signal: AbortSignal }): Promise<void> {
    await this.#confirm(await this.open(), signal, onExpiry);
  }

  #through(lane: StoreLane, leavesBytes?: number): ObjectStore {
    return {
      location: this.#options.settings.location,
      get: (key, call) =>
        this.#call(lane, 'get', key, call, call.bytesMax, (store, limits) => store.get(key, { ...call, ...limits })),
      put: (key, bytes, call = {}) =>
        this.#call(lane, 'put', key, call, bytes.length, (store, limits) =>
          store.put(key, bytes, { ...call, ...limits, leavesBytes }),
        ),
      list: (folder, call = {}) =>
        this.#call(lane, 'list', folder, call, 0, (store, limits) => store.list(folder, { ...call, ...limits })),
      delete: (key, call = {}) =>
        this.#call(lane, 'delete', key, call, 0, (store, limits) => store.delete(key, { ...call, ...limits })),
    };
  }

  async #call<T>(
    lane: StoreLane,
    operation: Operation,
    key: string,
    call: StoreCall,
    bytes: number,
    request: Request<T>,
  ): Promise<T> {
    // oxlint-disable-next-line no-restricted-globals -- only the caller and `close` abort it
    const controller = new AbortController();
    const { signal } = controller;
    if (this.#isClosed || call.signal?.aborted === true) controller.abort();
    const unlisten = call.signal && onAbort(call.signal, () => controller.abort());
    const send = (patience: number): Promise<T> =>
      this.#marked(operation, signal, (store) => request(store, { signal, patience })).catch((error: unknown) => {
        if (!isStoreError(error, 'missing', 'too-large', 'cancelled')) this.onFailure?.();
        throw error;
      });
    this.#calls.add(controller);
    try {
      return await lane.call({ operation, key, bytes, signal, send });
    } finally {
      this.#calls.delete(controller);
      unlisten?.();
    }
  }

  async #marked<T>(operation: Operation, signal: AbortSignal, request: (store: ObjectStore) => Promise<T>): Promise<T> {
    const store = await this.open();
    const isDirectory = !isBucket(store.location);
    if (isDirectory || this.#confirmed === null || this.#confirmed !== this.#options.storeId())
      await this.#confirm(store, signal);
    const result = await request(store).catch(async (error: unknown) => {
      if (isStoreError(error, 'missing')) await this.#confirm(store, signal);
      throw error;
    });
    if (isDirectory || operation === 'list') await this.#confirm(store, signal);
    return result;
  }

  async #confirm(store: ObjectStore, signal: AbortSignal, onExpiry?: StoreCall['onExpiry']): Promise<void> {
    const storeId = this.#options.storeId();
    try {
      if (storeId === null) throw new StoreError('unreachable', `the cluster does not use ${store.location} yet`);
      await requireMarker(store, storeId, { signal, onExpiry });
      this.#confirmed = storeId;
    } catch (error) {
      if (!signal.aborted) this.#confirmed = null;
      throw error;
    }
  }
}
