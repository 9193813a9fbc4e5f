/**
 * Stops a store without stopping its process. After a failed journal sync a broker exits, which a library must not do.
 *
 * Once the fuse has blown, no operation of its ports starts or completes, and their handles are closed. The directory is left as a
 * killed process would leave it, and the next open recovers it.
 */
import type { Disk, DiskFile, KeyValueOpener, OpenedKeyValue } from '../../storage/index.ts';
import type { LogPorts } from './contract.ts';

const never = (): Promise<never> => new Promise(() => undefined);

export class Fuse {
  readonly #running = new Set<Promise<unknown>>();
  readonly #handles = new Set<{ close(): Promise<void> }>();
  #released: Promise<void> | null = null;

  /** Resolves when the running operations have ended and every handle, the directory's lock too, is closed. */
  blow(): Promise<void> {
    this.#released ??= (async () => {
      await Promise.allSettled(this.#running);
      await Promise.allSettled([...this.#handles].map((handle) => handle.close()));
    })();
    return this.#released;
  }

  /** The ports for one opening of a directory. */
  ports(given: LogPorts): LogPorts {
    return {
      ...given,
      disk: this.disk(given.disk),
      keyValues: this.keyValues(given.keyValues),
      // A fork depends only on its label, and this directory may be opened again.
      random: given.random.fork(Buffer.from(given.random.bytes(16)).toString('hex')),
    };
  }

  disk(disk: Disk): Disk {
    return {
      ...(disk.syncLatency === undefined ? {} : { syncLatency: disk.syncLatency }),
      open: (path, mode) => this.#run(async () => this.#file(await disk.open(path, mode))),
      readFile: (path) => this.#run(() => disk.readFile(path)),
      list: (path) => this.#run(() => disk.list(path)),
      exists: (path) => this.#run(() => disk.exists(path)),
      makeDirectory: (path) => this.#run(() => disk.makeDirectory(path)),
      rename: (from, to) => this.#run(() => disk.rename(from, to)),
      removeFile: (path) => this.#run(() => disk.removeFile(path)),
      removeTree: (path) => this.#run(() => disk.removeTree(path)),
      syncDirectory: (path) => this.#run(() => disk.syncDirectory(path)),
      freeBytes: (path) => this.#run(() => disk.freeBytes(path)),
      totalBytes: (path) => this.#run(() => disk.totalBytes(path)),
    };
  }

  keyValues(opener: KeyValueOpener): KeyValueOpener {
    return { openKeyValue: (path) => this.#run(async () => this.#keyValue(await opener.openKeyValue(path))) };
  }

  #file(file: DiskFile): DiskFile {
    return {
      path: file.path,
      write: (buffers, position) => {
        if (this.#released !== null) return never();
        const pending = file.write(buffers, position);
        return pending === undefined ? undefined : this.#run(() => pending);
      },
      read: (target, position, isUncached) => this.#run(() => file.read(target, position, isUncached)),
      datasync: () => this.#run(() => file.datasync()),
      truncate: (size) => this.#run(() => file.truncate(size)),
      size: () => this.#run(() => file.size()),
      isUnlinked: () => this.#released === null && file.isUnlinked?.() === true,
      close: this.#track(file),
    };
  }

  #keyValue(store: OpenedKeyValue): OpenedKeyValue {
    return {
      get needsReopen() {
        return store.needsReopen ?? false;
      },
      ...(store.reopen && { reopen: () => this.#run(async () => store.reopen?.()) }),
      ...(store.reload && { reload: () => this.#run(async () => store.reload?.()) }),
      ...(store.replace && { replace: (entries) => this.#run(async () => store.replace?.(entries)) }),
      lacksFiles: () => this.#run(async () => (await store.lacksFiles?.()) === true),
      get: (key) => this.#run(() => store.get(key)),
      getSync: (key) => store.getSync(key),
      range: (range) => this.#run(() => store.range(range)),
      apply: (changes, options) => this.#run(() => store.apply(changes, options)),
      clear: (range) => this.#run(() => store.clear(range)),
      close: this.#track(store),
    };
  }

  #track(handle: { close(): Promise<void> }): () => Promise<void> {
    this.#handles.add(handle);
    return () => this.#run(() => (this.#handles.delete(handle) ? handle.close() : Promise.resolve()));
  }

  #run<T>(start: () => Promise<T>): Promise<T> {
    if (this.#released !== null) return never();
    const running = start();
    this.#running.add(running);
    const end = (): Promise<T> => {
      this.#running.delete(running);
      return this.#released === null ? running : never();
    };
    return running.then(end, end);
  }
}
