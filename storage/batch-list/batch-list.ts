/**
 * The complete list of a segment's batches. Bytes are a batch exactly when this list says so.
 *
 * ```
 *  | saved in <base>.batches | in memory |      a checkpoint saves the rest, and records the count and the hash
 * ```
 * A lookup that meets a damaged entry rebuilds the list. If that fails, the damaged entries read as one of unknown bytes.
 */
import type { Offset } from '../../raft/index.ts';
import { InTurn } from '../repair/in-turn.ts';
import { salvageInto } from '../segment/file-window.ts';
import type { ReadPorts } from '../segment/file-window.ts';
import { removeIfThere } from '../segment/remove-file.ts';
import { CLEANED_SUFFIX } from '../segment/segment-name.ts';
import type { WalkPorts } from '../segment/segment-walk.ts';
import { emptyPrefix, EntryBuffer, firstAbove, LIST_ENTRY_BYTES, unknownEntry } from './list-entries.ts';
import type { ListedBatch, ListEntry, ListKey, ListPrefix } from './list-entries.ts';
import { ListFile, listPath, writeListFile } from './list-file.ts';
import type { ListColumn } from './list-file.ts';
import { rebuildList } from './list-rebuild.ts';
import type { KnownEntries } from './list-rebuild.ts';

/** A start removes what a crash leaves under this name. */
const REPLACEMENT_SUFFIX = `.new${CLEANED_SUFFIX}`;
/** Of the entries in memory, a lookup decodes this many. */
const FOUND_MAX = 32;

/**
 * What the group record says of a list. With `onlyTerm`, the record describes the segment's only batch in full. That saves a file
 * and a sync for each of many nearly idle logs.
 */
export type ListSummary = readonly [count: number, hash: number, onlyTerm?: number];

export const EMPTY_LIST: ListSummary = [0, 0];

/** These fields of a `Segment`. */
interface ListedSegment extends ListKey {
  readonly directory: string;
  readonly path: string;
  readonly base: Offset;
  readonly end: number;
  readonly bytes: number;
  readonly lastCrc: number | null;
  readonly removed: boolean;
}

export interface ListHost {
  readonly ports: ReadPorts & WalkPorts;
  /** The new list is in memory until the next save. */
  readonly onListRebuilt: (list: BatchList) => void;
}

/** One per listed segment. */
export class BatchList {
  readonly path: string;
  /** It has damaged entries, and the last attempt to rebuild it failed. */
  isDamaged = false;
  rebuilds = 0;
  readonly #host: ListHost;
  readonly #segment: ListedSegment;
  /** Saves and rebuilds. */
  readonly #turns = new InTurn();
  /** Replaced by every change except `add`. */
  #unsaved: EntryBuffer;
  #file: ListFile | null = null;
  #only: Pick<ListedBatch, 'term' | 'crc'> | undefined;
  #needsNewFile = false;
  #mayRebuild = true;
  #isHashChecked = false;

  constructor(host: ListHost, segment: ListedSegment, [count, hash, onlyTerm]: ListSummary) {
    const { directory, base, end, bytes, lastCrc } = segment;
    this.path = listPath(directory, base);
    this.#host = host;
    this.#segment = segment;
    const hasFile = count > 0 && onlyTerm === undefined;
    this.#unsaved = new EntryBuffer(segment, hasFile ? { count, to: bytes, end, hash } : emptyPrefix(segment));
    if (onlyTerm !== undefined) this.add({ base, end, bytes, term: onlyTerm, crc: lastCrc ?? 0 });
  }

  get last(): ListPrefix {
    return this.#unsaved.last;
  }

  get hasUnsaved(): boolean {
    return this.#unsaved.length > 0 && this.#onlyTerm === undefined;
  }

  /** Undefined unless the group record can stand in for the file. That of an older release may lack the CRC. */
  get #onlyTerm(): number | undefined {
    return this.#only?.crc === (this.#segment.lastCrc ?? 0) ? this.#only.term : undefined;
  }

  summary(): ListSummary {
    const { count, hash } = this.last;
    return this.#onlyTerm === undefined ? [count, hash] : [count, hash, this.#onlyTerm];
  }

  add(batch: ListedBatch): void {
    const isOnly = this.last.count === 0 && batch.base === this.#segment.base;
    this.#only = isOnly ? { term: batch.term, crc: batch.crc } : undefined;
    this.#unsaved.add(batch);
  }

  /** The next save overwrites the other entries in the file. */
  truncate(kept: ListPrefix): void {
    const { first } = this.#unsaved;
    this.#unsaved =
      kept.count > first.count ? this.#unsaved.between(first, kept) : new EntryBuffer(this.#segment, kept);
    this.#file = null;
    this.#only = undefined;
    this.isDamaged = false;
    this.retry();
  }

  /** Allows another attempt to rebuild it: a read error may have passed, or a file may have been restored. */
  retry(): void {
    this.#mayRebuild = true;
    this.#file?.forgetLost();
  }

  rebuildWith(known: KnownEntries): Promise<void> {
    return this.#rebuild(this.#unsaved, known);
  }

  /** The first entry whose `column` is above `value`, and some later ones. */
  async find(column: ListColumn, value: number, isUncached = false): Promise<readonly ListEntry[]> {
    for (;;) {
      const unsaved = this.#unsaved;
      if (unsaved.first.count === 0 || value >= unsaved.first[column]) {
        const at = firstAbove(unsaved.length, (index) => unsaved.at(index)[column], value);
        return Array.from({ length: Math.min(FOUND_MAX, unsaved.length - at) }, (_, index) => unsaved.at(at + index));
      }
      const found = await this.#saved().find(column, Math.max(value, emptyPrefix(this.#segment)[column]), isUncached);
      if ('from' in found) await this.#rebuild(unsaved);
      if (unsaved === this.#unsaved) return 'from' in found ? [unknownEntry(found.from, found.to)] : found;
    }
  }

  /** Before the list first condemns a batch, all of it is compared with its hash. Resolves to whether it had to be rebuilt. */
  async checkHash(): Promise<boolean> {
    if (this.#isHashChecked) return false;
    const [unsaved, { rebuilds }] = [this.#unsaved, this];
    if (await this.#saved().matchesHash()) this.#isHashChecked = true;
    else await this.#rebuild(unsaved);
    this.#isHashChecked ||= this.isDamaged;
    return this.rebuilds > rebuilds;
  }

  /** Writes the entries in memory to the file, whose name gets `suffix`, and syncs it. Resolves to whether that name is new. */
  save(suffix = ''): Promise<boolean> {
    return this.#turns.run(async () => {
      const unsaved = this.#unsaved;
      const { last } = unsaved;
      if (this.#segment.removed || unsaved.length === 0) return false;
      this.#only = undefined;
      const isNew = await this.#write(`${this.path}${suffix}`, unsaved);
      if (unsaved === this.#unsaved) this.#unsaved = unsaved.between(last, unsaved.last);
      // The whole log may have been deleted meanwhile.
      if (this.#segment.removed) await removeIfThere(this.#host.ports.disk, this.path);
      return isNew;
    });
  }

  /** Once the segment is marked as removed, this resolves when another list may take the file's name. */
  settled(): Promise<void> {
    return this.#turns.run(() => Promise.resolve());
  }

  async #write(path: string, { first, bytes }: EntryBuffer): Promise<boolean> {
    const { ports } = this.#host;
    const position = first.count * LIST_ENTRY_BYTES;
    const size = this.#needsNewFile ? null : await writeListFile(ports.disk, path, position, bytes);
    if (typeof size === 'number') return size === 0 || position === 0;
    // The old file may have a bad sector.
    const replacement = `${this.path}${REPLACEMENT_SUFFIX}`;
    await removeIfThere(ports.disk, replacement);
    await salvageInto(ports, path, { from: 0, to: position }, replacement);
    const result = await writeListFile(ports.disk, replacement, position, bytes);
    if (result instanceof Error) throw result;
    await ports.disk.rename(replacement, path);
    this.#needsNewFile = false;
    return true;
  }

  #saved(): ListFile {
    const { first } = this.#unsaved;
    if (this.#file?.last !== first)
      this.#file = new ListFile(this.#host.ports, this.path, this.#segment, first, this.#file);
    return this.#file;
  }

  /** Does nothing if the list has changed since the caller saw `unsaved`. */
  #rebuild(unsaved: EntryBuffer, known: KnownEntries = new Map()): Promise<void> {
    const segment = this.#segment;
    const isOutdated = (): boolean => unsaved !== this.#unsaved || segment.removed;
    return this.#turns.run(async () => {
      if ((!this.#mayRebuild && known.size === 0) || isOutdated()) return;
      const rebuilt = await rebuildList(this.#host.ports, segment.path, segment, this.#saved(), known);
      if (isOutdated()) return;
      this.#file = null;
      this.isDamaged = rebuilt === null;
      this.#mayRebuild = rebuilt !== null;
      if (rebuilt === null) return;
      for (let index = 0; index < unsaved.length; index += 1) rebuilt.add(unsaved.at(index));
      this.#unsaved = rebuilt;
      this.#needsNewFile = true;
      this.rebuilds += 1;
      this.#host.onListRebuilt(this);
    });
  }
}
