/**
 * The key-value store of a data directory, in one writer's hands.
 *
 * A full disk breaks LevelDB until it is opened again, and that takes space too: the batch waits, the store is reopened
 * and the batch is repeated (puts and deletes can be). Any other failed write ends the process, as with the journal.
 *
 * All entries are also in memory. Reads are served from there, and damaged or missing files are written again from there.
 */
import { millis } from '../../raft/index.ts';
import type { Clock } from '../clock.ts';
import { KeyValueError } from '../key-value.ts';
import type { KeyRange, KeyValue, KeyValueChange, KeyValueOpener } from '../key-value.ts';
import { holdsExactly } from '../key-value-scan.ts';
import type { Warn } from '../open-store.ts';
import type { StoreCheck } from '../store.ts';
import type { MetaEntries } from './meta-entries.ts';

const RETRY_MS = 1000;
const NO_SPACE: StoreCheck = { kind: 'failed', reason: 'the key-value store is waiting for disk space' };

export interface MetaStoreOptions {
  readonly opener: KeyValueOpener;
  readonly path: string;
  readonly clock: Clock;
  readonly entries: MetaEntries;
  /** False if the data directory has been removed, unmounted or replaced by another. */
  readonly isInPlace: () => Promise<boolean>;
  readonly warn: Warn;
  /** The batch with this sequence number is durable. */
  readonly onDurable: (sequence: number) => void;
  /** A batch was refused for want of space, and waits; null: it has gone in. */
  readonly onFull: (error: KeyValueError | null) => void;
  readonly fatal: (reason: string) => void;
}

/** One writer at a time; `apply` never rejects once the store is open: it waits, or the process ends. */
export class MetaStore implements KeyValue {
  readonly #options: MetaStoreOptions;
  #keyValue: KeyValue;
  /** The last operation has failed, and may have left the store closed. */
  #mustReopen = false;
  /** Its rewrite has failed. Reopening would hide it. */
  #damage: KeyValueError | null = null;
  #last: Promise<unknown> = Promise.resolve();
  #deferred: KeyValueChange[] = [];
  #isFull = false;
  /** Not while the store is being opened: who starts it is told at once. */
  #waits = false;
  #gaveUp: KeyValueError | null = null;

  constructor(options: MetaStoreOptions, keyValue: KeyValue) {
    this.#options = options;
    this.#keyValue = keyValue;
  }

  /** Not null: a batch was not put in for want of space, because nobody waits for it (any more). */
  get gaveUp(): KeyValueError | null {
    return this.#gaveUp;
  }

  get sizeBytes(): number {
    return this.#keyValue.sizeBytes ?? 0;
  }

  /** From now on batches wait for space. */
  beginToWait(): void {
    this.#waits = true;
  }

  /** Nobody waits for space any more: the store closes, and what is not recorded is replayed by the next start. */
  giveUp(): void {
    this.#waits = false;
  }

  get(key: string): Promise<Uint8Array | null> {
    return this.#options.entries.get(key);
  }

  range(range: KeyRange): ReturnType<KeyValue['range']> {
    return this.#options.entries.range(range);
  }

  /**
   * Resolves when the batch is in; batches go in in the order of the calls. An unsynced batch is only written, and readable, with the
   * next synced one: LevelDB could lose it and keep later batches, which would look like damage.
   */
  apply(changes: readonly KeyValueChange[], options: { readonly sync: boolean }): Promise<void> {
    this.#deferred = this.#deferred.concat(changes);
    if (!options.sync) return Promise.resolve();
    const batch = this.#deferred.splice(0);
    const applied = this.#last.then(() => this.#apply(this.#options.entries.seal(batch)));
    this.#last = applied;
    return applied;
  }

  /** Reads the files as a start would, and replaces them unless they hold the entries. Batches wait meanwhile. */
  verify(): Promise<StoreCheck> {
    if (this.#isFull) return Promise.resolve(NO_SPACE);
    const verified = this.#last.then(() => this.#verify());
    this.#last = verified;
    return verified;
  }

  async close(): Promise<void> {
    this.giveUp();
    await this.#last;
    await this.#keyValue.close();
  }

  async #apply(changes: readonly KeyValueChange[]): Promise<void> {
    // The seal of this batch would count the one that was given up.
    if (this.#gaveUp !== null) return;
    while (!(await this.#tryApply(changes))) {
      if (this.#gaveUp !== null) return;
      await new Promise<void>((resolve) => this.#options.clock.setTimer(millis(RETRY_MS), resolve));
    }
    this.#options.onDurable(this.#options.entries.sequence);
    if (!this.#isFull) return;
    this.#isFull = false;
    this.#options.onFull(null);
  }

  /** Answers false when there was no space. */
  async #tryApply(changes: readonly KeyValueChange[]): Promise<boolean> {
    const reopens = this.#mustReopen || this.#keyValue.needsReopen === true;
    let error = this.#damage ?? (reopens ? await this.#attempt(() => this.#reopen()) : null);
    const what = error === null ? 'failed' : 'cannot be reopened';
    error ??= await this.#attempt(() => this.#write(changes));
    // The entries in memory include this batch.
    if (error?.kind === 'damaged') error = await this.#rewrite(error);
    if (error !== null) this.#refuse(error, what);
    return error === null;
  }

  async #write(changes: readonly KeyValueChange[]): Promise<void> {
    const { path, isInPlace } = this.#options;
    await this.#keyValue.apply(changes, { sync: true });
    // A program may remove its whole directory before it closes the store.
    if ((await this.#keyValue.lacksFiles?.()) === true && (await isInPlace()))
      throw new KeyValueError('damaged', path, 'files are missing');
  }

  async #reopen(): Promise<void> {
    if (this.#keyValue.reopen !== undefined) return this.#keyValue.reopen();
    await this.#keyValue.close();
    this.#keyValue = await this.#options.opener.openKeyValue(this.#options.path);
  }

  async #verify(): Promise<StoreCheck> {
    const { entries, path } = this.#options;
    // The entries in memory include the batch that was given up.
    if (this.#gaveUp !== null) return NO_SPACE;
    const error = await this.#attempt(async () => {
      await this.#keyValue.reload?.();
      if (!(await holdsExactly(this.#keyValue, entries.all)))
        throw new KeyValueError('damaged', path, 'entries are missing or have changed');
    });
    if (error === null) return { kind: 'intact' };
    if (error.kind === 'full') return { kind: 'failed', reason: `${path} cannot be checked: ${error.message}` };
    const failure = await this.#rewrite(error);
    if (failure === null) return { kind: 'repaired' };
    return { kind: 'failed', reason: `${path} failed its check and cannot be rewritten: ${failure.message}` };
  }

  async #rewrite(damage: KeyValueError): Promise<KeyValueError | null> {
    const { entries, path, isInPlace, warn } = this.#options;
    const failure = await this.#attempt(async () => {
      if (!(await isInPlace())) throw new KeyValueError('io', path, 'the data directory was removed or replaced');
      if (this.#keyValue.replace === undefined || !entries.areIntact) throw damage;
      await this.#keyValue.replace(entries.all);
    });
    const fields = { path, reason: damage.message };
    if (failure === null) warn('the key-value store was damaged and has been rewritten; check the disk', fields);
    else if (damage !== this.#damage)
      warn('the key-value store failed its check and cannot be rewritten', { ...fields, error: failure.message });
    if (failure === null) this.#damage = null;
    else if (damage.kind === 'damaged') this.#damage = damage;
    return failure;
  }

  async #attempt(operation: () => Promise<void>): Promise<KeyValueError | null> {
    try {
      await operation();
      this.#mustReopen = false;
      return null;
    } catch (cause) {
      this.#mustReopen = true;
      return cause instanceof KeyValueError
        ? cause
        : new KeyValueError('io', this.#options.path, String(cause), { cause });
    }
  }

  #refuse(error: KeyValueError, what: string): void {
    const isFull = error.kind === 'full';
    if (!isFull) return this.#options.fatal(`key-value store ${what}: ${String(error)}`);
    if (!this.#waits) this.#gaveUp = error;
    this.#isFull = true;
    this.#options.onFull(error);
  }
}
