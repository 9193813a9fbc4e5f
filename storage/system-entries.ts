/** Files and directories that operating systems, file servers and backup tools create in directories they do not own. */
import type { DirectoryEntry, Disk } from './disk.ts';

/** What `node-disk-windows.ts` renames a file to before it deletes it. */
export const UNLINKED_FILE = /^\.unlinked-[\da-f-]{36}$/;

const SYSTEM_NAMES: readonly RegExp[] = [
  // Linux and BSD file systems, NFS and FUSE clients, desktops.
  /^(lost\+found|a?quota\.(user|group)|\.zfs|\.snap|\.sujournal|\.directory|\.trash(-\d+|can)?)$/i,
  /^\.(nfs|fuse_hidden|smbdelete)/i,
  // macOS.
  /^(\._|\.com\.apple\.|\.metadata_never_index)/i,
  /^\.(DS_Store|Spotlight-V100|DocumentRevisions-V100|fseventsd|Trashes|TemporaryItems)$/i,
  /^(\.(AppleDouble|AppleDB|AppleDesktop|apdisk|localized|VolumeIcon\.icns)|Icon\r|__MACOSX)$/i,
  // Windows.
  UNLINKED_FILE,
  /^(Thumbs\.db|desktop\.ini|System Volume Information|\$RECYCLE\.BIN)$/i,
  // Storage appliances.
  /^([.~#]snapshots?|[.#@]recycle|@eaDir|@tmp|@Recently-Snapshot|\.@__.*|\.ckpt.*|\.etc)$/i,
  // Placeholders and markers for backup tools.
  /^(\.keep|\.gitkeep|\.gitignore|\.nobackup|\.stfolder|CACHEDIR\.TAG)$/i,
];

export function isSystemEntry(name: string): boolean {
  return SYSTEM_NAMES.some((pattern) => pattern.test(name));
}

/** Lists a directory without its system entries. Rejects with the disk's error. */
export async function listData(disk: Disk, path: string): Promise<readonly DirectoryEntry[]> {
  return (await disk.list(path)).filter(({ name }) => !isSystemEntry(name));
}
