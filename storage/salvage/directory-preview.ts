/** Lets a tool open a data directory as a start would, with the recovery of its journal, and change nothing in it. */
import type { NodeId } from '../../raft/index.ts';
import { metaPath, RESCUE_DIRECTORY } from '../data/data-directory.ts';
import { getIdentity } from '../data/data-keys.ts';
import { readOwner, sequencePath } from '../data/sequence-file.ts';
import type { Disk } from '../disk.ts';
import { scan } from '../key-value-scan.ts';
import { KeyValueError } from '../key-value.ts';
import type { KeyValueOpener, OpenedKeyValue } from '../key-value.ts';
import { OverlayDisk } from './overlay-disk.ts';

export interface DirectoryPreview {
  /** By the key-value store, which is not verified yet. */
  readonly node: NodeId;
  /** Ports for `openStore` that keep all changes in memory. */
  readonly disk: Disk;
  readonly keyValues: KeyValueOpener;
}

/** Only reads through `keyValues`. Rejects with the disk's error, or with `KeyValueError`. */
export async function previewDirectory(
  disk: Disk,
  keyValues: KeyValueOpener,
  directory: string,
): Promise<DirectoryPreview> {
  const path = metaPath(directory);
  const damaged = (reason: string): KeyValueError => new KeyValueError('damaged', path, reason);
  if (!(await disk.exists(path))) throw damaged('it is missing');
  const entries = new Map<string, Uint8Array>();
  const stored = await keyValues.openKeyValue(path);
  try {
    if (!(await scan(stored, (key, value) => entries.set(key, value).has(key))))
      throw damaged('its keys are out of order');
  } finally {
    await stored.close();
  }
  const copy = inMemory(entries);
  const identity = await getIdentity(copy);
  if (identity === null) throw damaged('its identity is missing');
  const overlay = new OverlayDisk(disk, directory);
  await overlay.removeTree(`${directory}/${RESCUE_DIRECTORY}`);
  return { node: identity.node, disk: overlay, keyValues: { openKeyValue: () => Promise.resolve(copy) } };
}

/** The node that used the directory, by its sequence file. Null below format 8, or if that file is damaged. */
export function ownerOfDirectory(disk: Disk, directory: string): Promise<NodeId | null> {
  return readOwner(disk, sequencePath(directory));
}

function inMemory(entries: Map<string, Uint8Array>): OpenedKeyValue {
  let sorted: readonly (readonly [string, Uint8Array])[] | null = null;
  const between = (from = '', to?: string): readonly (readonly [string, Uint8Array])[] =>
    (sorted ??= [...entries].sort(([left], [right]) => (left < right ? -1 : 1))).filter(
      ([key]) => key >= from && (to === undefined || key < to),
    );
  const apply: OpenedKeyValue['apply'] = (changes) => {
    for (const change of changes)
      if (change.kind === 'put') entries.set(change.key, change.value);
      else entries.delete(change.key);
    sorted = null;
    return Promise.resolve();
  };
  return {
    apply,
    getSync: (key) => entries.get(key) ?? null,
    get: (key) => Promise.resolve(entries.get(key) ?? null),
    range: ({ from, to, limit }) => Promise.resolve(between(from, to).slice(0, limit)),
    clear: ({ from, to }) =>
      apply(
        between(from, to).map(([key]) => ({ kind: 'delete', key })),
        { sync: false },
      ),
    close: () => Promise.resolve(),
  };
}
