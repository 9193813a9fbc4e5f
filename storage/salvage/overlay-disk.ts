/** A `Disk` that reads one directory tree of another disk, and keeps every change to that tree in memory. */
import { DiskError } from '../disk.ts';
import type { DirectoryEntry, Disk, DiskFile, OpenMode } from '../disk.ts';

interface Extent {
  readonly position: number;
  readonly bytes: Uint8Array;
}

/** A file or a directory. The listing does not tell which, because it may be a link. */
class Entry {
  /** Its path on the other disk. Null: it was created here. */
  readonly origin: string | null;
  readonly kind: DirectoryEntry['kind'];
  children: Promise<Map<string, Entry>> | undefined;
  /** Null until the file is opened. */
  size: number | null = null;
  /** The bytes of the original that no truncation has removed. */
  originBytes = 0;
  /** Oldest first. */
  extents: Extent[] = [];

  constructor(origin: string | null, kind: DirectoryEntry['kind']) {
    this.origin = origin;
    this.kind = kind;
  }
}

/** Rejects paths outside `root`. The other disk must not change meanwhile. */
export class OverlayDisk implements Disk {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #root: Entry;

  constructor(disk: Disk, root: string) {
    this.#disk = disk;
    this.#path = root;
    this.#root = new Entry(root, 'directory');
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const [siblings, name] = await this.#parentOf(path);
    const found = siblings.get(name);
    if (found === undefined && (mode === 'read' || mode === 'write')) throw missing(path);
    if (found !== undefined && mode === 'exclusive') throw new DiskError('exists', path, `${path} exists`);
    const entry = found ?? new Entry(null, 'file');
    siblings.set(name, entry);
    const original = entry.origin === null ? null : await this.#disk.open(entry.origin, 'read');
    const size = (await original?.size()) ?? 0;
    if (entry.size === null) [entry.size, entry.originBytes] = [size, size];
    return overlayFile(path, entry, original);
  }

  async readFile(path: string): Promise<Uint8Array> {
    const file = await this.open(path, 'read');
    try {
      const bytes = Buffer.alloc(await file.size());
      await file.read(bytes, 0);
      return bytes;
    } finally {
      await file.close();
    }
  }

  async list(path: string): Promise<readonly DirectoryEntry[]> {
    const entry = await this.#find(path);
    if (entry === undefined) throw missing(path);
    const entries = [...(await this.#childrenOf(entry))].map(([name, { kind }]) => ({ name, kind }));
    return entries.sort((left, right) => (left.name < right.name ? -1 : 1));
  }

  async exists(path: string): Promise<boolean> {
    return (await this.#find(path)) !== undefined;
  }

  async makeDirectory(path: string): Promise<void> {
    if (await this.exists(path)) return;
    await this.makeDirectory(path.slice(0, path.lastIndexOf('/')));
    const [siblings, name] = await this.#parentOf(path);
    if (!siblings.has(name)) siblings.set(name, new Entry(null, 'directory'));
  }

  async rename(from: string, to: string): Promise<void> {
    const [[source, oldName], [target, newName]] = [await this.#parentOf(from), await this.#parentOf(to)];
    const entry = source.get(oldName);
    if (entry === undefined) throw missing(from);
    source.delete(oldName);
    target.set(newName, entry);
  }

  async removeFile(path: string): Promise<void> {
    const [siblings, name] = await this.#parentOf(path);
    if (!siblings.delete(name)) throw missing(path);
  }

  async removeTree(path: string): Promise<void> {
    if (await this.exists(path)) await this.removeFile(path);
  }

  syncDirectory(): Promise<void> {
    return Promise.resolve();
  }

  freeBytes(): Promise<number> {
    return Promise.resolve(Number.MAX_SAFE_INTEGER);
  }

  totalBytes(): Promise<number> {
    return Promise.resolve(Number.MAX_SAFE_INTEGER);
  }

  #childrenOf(entry: Entry): Promise<Map<string, Entry>> {
    const { origin } = entry;
    const read = async (): Promise<Map<string, Entry>> => {
      const listed = origin === null ? [] : await this.#disk.list(origin);
      return new Map(listed.map(({ name, kind }) => [name, new Entry(`${origin}/${name}`, kind)]));
    };
    return (entry.children ??= read());
  }

  async #find(path: string): Promise<Entry | undefined> {
    if (!`${path}/`.startsWith(`${this.#path}/`)) throw new DiskError('denied', path, `it is outside ${this.#path}`);
    let entry: Entry | undefined = this.#root;
    for (const name of path.slice(this.#path.length).split('/').slice(1))
      entry = entry && (await this.#childrenOf(entry)).get(name);
    return entry;
  }

  async #parentOf(path: string): Promise<readonly [siblings: Map<string, Entry>, name: string]> {
    const slash = path.lastIndexOf('/');
    const parent = await this.#find(path.slice(0, slash));
    if (parent === undefined) throw missing(path);
    return [await this.#childrenOf(parent), path.slice(slash + 1)];
  }
}

function missing(path: string): DiskError {
  return new DiskError('missing', path, `${path} does not exist`);
}

function overlayFile(path: string, entry: Entry, original: DiskFile | null): DiskFile {
  const size = (): number => entry.size ?? 0;
  return {
    path,
    write(buffers, position) {
      const bytes = Buffer.concat(buffers);
      entry.extents.push({ position, bytes });
      entry.size = Math.max(size(), position + bytes.length);
      return undefined;
    },
    async read(target, from) {
      const to = Math.max(from, Math.min(from + target.length, size()));
      const originTo = Math.min(to, entry.originBytes);
      const overlapping = entry.extents.filter(
        ({ position, bytes }) => position < to && position + bytes.length > from,
      );
      const isCovered = overlapping.some(({ position, bytes }) => position <= from && position + bytes.length >= to);
      target.fill(0, 0, to - from);
      if (from < originTo && !isCovered) await original?.read(target.subarray(0, originTo - from), from);
      for (const { position, bytes } of overlapping)
        target.set(bytes.subarray(Math.max(0, from - position), to - position), Math.max(0, position - from));
      return to - from;
    },
    truncate(to) {
      entry.extents = entry.extents.flatMap(({ position, bytes }) =>
        position < to ? { position, bytes: bytes.subarray(0, to - position) } : [],
      );
      [entry.size, entry.originBytes] = [to, Math.min(entry.originBytes, to)];
      return Promise.resolve();
    },
    datasync: () => Promise.resolve(),
    size: () => Promise.resolve(size()),
    close: () => original?.close() ?? Promise.resolve(),
  };
}
