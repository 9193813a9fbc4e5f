/** Reads the key-value store of a stopped node from a temporary copy, because LevelDB rewrites its files when it opens them. */
import {
  accessSync,
  constants,
  copyFileSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Level } from 'level';
import { DiskError, isJsonObject, isWhole, KeyValueError, readJson } from '../../../storage/index.ts';
import type { KeyValueOpener } from '../../../storage/index.ts';
import { absolutePath } from '../../platform/runtime/index.ts';

const LOCK = 'LOCK';

export function copyingOpener(opener: KeyValueOpener): KeyValueOpener {
  return {
    async openKeyValue(path) {
      const copy = copyStore(path);
      const remove = (): void => rmSync(copy, { recursive: true, force: true });
      const store = await opener.openKeyValue(copy).catch((error: unknown) => {
        remove();
        if (!(error instanceof KeyValueError)) throw error;
        throw new KeyValueError(error.kind, path, error.message.replaceAll(copy, path), { cause: error });
      });
      const close = store.close.bind(store);
      return Object.assign(store, { close: () => close().finally(remove) });
    },
  };
}

/** Directories below format 8 name their node only in the store. LevelDB's own repair often finds that entry. */
export async function nodeInDamagedStore(directory: string): Promise<number | null> {
  if (!existsSync(`${directory}/meta`)) return null;
  const copy = copyStore(`${directory}/meta`);
  let store: Level<string, Uint8Array> | undefined;
  try {
    await (Level as unknown as { repair(location: string): Promise<void> }).repair(copy);
    store = new Level<string, Uint8Array>(copy, { valueEncoding: 'view' });
    const bytes: Uint8Array | undefined = await store.get('identity');
    const identity = bytes === undefined ? null : readJson(bytes);
    return isJsonObject(identity) && isWhole(identity['node']) ? identity['node'] : null;
  } catch (error) {
    if (codeOf(error).startsWith('LEVEL_')) return null;
    throw error;
  } finally {
    await store?.close();
    rmSync(copy, { recursive: true, force: true });
  }
}

/** The copy shares the original's lock, so that it cannot be opened while a node runs. */
function copyStore(path: string): string {
  let copy: string | null = null;
  try {
    copy = absolutePath(mkdtempSync(join(tmpdir(), 'flotilla-rescue-')));
    for (const entry of readdirSync(path, { withFileTypes: true })) {
      const [from, to] = [join(path, entry.name), join(copy, entry.name)];
      if (entry.name === LOCK && canShare(from)) symlinkSync(from, to);
      else if (!entry.isDirectory()) copyFileSync(from, to);
    }
    return copy;
  } catch (error) {
    if (copy !== null) rmSync(copy, { recursive: true, force: true });
    const [code, message] = [codeOf(error), error instanceof Error ? error.message : String(error)];
    // Windows does not let the lock of a running node be read.
    if (code === 'EBUSY') throw new KeyValueError('locked', path, message, { cause: error });
    if (code === 'EIO' || code === 'ENOTDIR') throw new KeyValueError('damaged', path, message, { cause: error });
    throw new DiskError('io', path, message, { cause: error });
  }
}

/** No node runs on a read-only volume, and its lock cannot be taken. */
function canShare(lock: string): boolean {
  try {
    accessSync(lock, constants.W_OK);
    return process.platform !== 'win32';
  } catch (error) {
    if (['EROFS', 'EACCES', 'EPERM'].includes(codeOf(error))) return false;
    throw error;
  }
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}
