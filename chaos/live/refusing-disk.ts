/** A disk with the errors that a test cannot get from the operating system: root ignores permissions, and others cannot mount. */
import { DiskError } from '../../storage/index.ts';
import type { Disk, DiskFile } from '../../storage/index.ts';

export interface BadSector {
  readonly path: string;
  readonly position: number;
}

export interface Refusals {
  /** A read of one fails with EIO until it is overwritten, or its file is replaced. */
  badSectors: readonly BadSector[];
  /** EACCES refuses to open or change the files of `directory`, but spares open ones. EROFS refuses every change. */
  denial: { readonly code: 'EACCES' | 'EROFS'; readonly directory: string } | null;
}

function denied({ denial }: Refusals, path: string, only?: 'EACCES' | 'EROFS'): Promise<never> | null {
  if (denial === null || !path.startsWith(denial.directory) || (only ?? denial.code) !== denial.code) return null;
  return Promise.reject(new DiskError('denied', path, `${denial.code}: ${path}`));
}

function isWithin(sector: BadSector, path: string, from: number, bytes: number): boolean {
  return sector.path === path && from <= sector.position && sector.position < from + bytes;
}

function remap(refusals: Refusals, path: string, from = 0, bytes = Infinity): void {
  refusals.badSectors = refusals.badSectors.filter((sector) => !isWithin(sector, path, from, bytes));
}

function refusingFile(file: DiskFile, refusals: Refusals): DiskFile {
  const { path } = file;
  return {
    path,
    get pages() {
      return file.pages;
    },
    read: (target, position, isUncached) =>
      refusals.badSectors.some((sector) => isWithin(sector, path, position, target.length))
        ? Promise.reject(new DiskError('io', path, `EIO: ${path}`))
        : file.read(target, position, isUncached),
    write: (buffers, position, isUncached) => {
      const refusal = denied(refusals, path, 'EROFS');
      if (refusal !== null) return refusal;
      const bytes = buffers.reduce((sum, { length }) => sum + length, 0);
      remap(refusals, path, position, bytes);
      return file.write(buffers, position, isUncached);
    },
    truncate: (size) => denied(refusals, path, 'EROFS') ?? file.truncate(size).then(() => remap(refusals, path, size)),
    datasync: () => file.datasync(),
    size: () => file.size(),
    isUnlinked: () => file.isUnlinked?.() === true,
    close: () => file.close(),
  };
}

/** `refusals` may be changed at any time. */
export function refusingDisk(disk: Disk, refusals: Refusals): Disk {
  return {
    open: (path, mode) =>
      denied(refusals, path, mode === 'read' ? 'EACCES' : undefined) ??
      disk.open(path, mode).then((file) => refusingFile(file, refusals)),
    readFile: (path) => denied(refusals, path, 'EACCES') ?? disk.readFile(path),
    list: (path) => disk.list(path),
    exists: (path) => disk.exists(path),
    makeDirectory: (path) => disk.makeDirectory(path),
    rename: (from, to) => denied(refusals, to) ?? disk.rename(from, to).then(() => remap(refusals, to)),
    removeFile: (path) => denied(refusals, path) ?? disk.removeFile(path).then(() => remap(refusals, path)),
    removeTree: (path) => denied(refusals, path) ?? disk.removeTree(path),
    syncDirectory: (path) => disk.syncDirectory(path),
    freeBytes: (path) => disk.freeBytes(path),
    totalBytes: (path) => disk.totalBytes(path),
  };
}
