/**
 * The key-value store of a data directory, in one writer's hands.
 *
 * A full disk breaks LevelDB until it is opened again, and that takes space too: the batch waits, the store is reopened
 * and the batch is repeated (puts and deletes can be). Any other failed write ends the process, as with the journal.
 */
import { millis } from '../../raft/index.ts';
import type { Clock } from '../clock.ts';
import { KeyValueError } from '../key-value.ts';
import type { KeyRange, KeyValue, KeyValueChange, KeyValueOpener } from '../key-value.ts';
import type { MetaChecksums } from './meta-checksums.ts';

const RETRY_MS = 1000;

export interface MetaStoreOptions {
  readonly opener: KeyValueOpener;
  readonly path: string;
  readonly clock: Clock;
  readonly checksums: MetaChecksums;
  /** The batch with this sequence number is durable. */
  readonly onDurable: (sequence: number) => void;
  /** A batch was refused for want of space, and waits; null: it has gone in. */
  readonly onFull: (error: KeyValueError | null) => void;
  readonly fatal: (reason: string) => void;
}

/** One writer at a time; `apply` never rejects once the store is open: it waits, or the process ends. */
export class MetaStore implements KeyValue {
  readonly #options: MetaStoreOptions;
  /** Null while it could not be opened again. */
  #keyValue: KeyValue | null;
  /** A store whose `reopen` has failed. It still holds the lock of the directory. */
  #locking: KeyValue | null = null;
  #last: Promise<void> = Promise.resolve();
  #deferred: KeyValueChange[] = [];
  #isFull = false;
  /** Not while the store is being opened: who starts it is told at once. */
  #waits = false;
  #gaveUp: KeyValueError | null = null;
  #readers: (() => void)[] = [];
  #openReads = 0;
  #shrinking: Promise<void> | null = null;

  constructor(options: MetaStoreOptions, keyValue: KeyValue) {
    this.#options = options;
    this.#keyValue = keyValue;
  }

  /** Not null: a batch was not put in for want of space, because nobody waits for it (any more). */
  get gaveUp(): KeyValueError | null {
    return this.#gaveUp;
  }

  get sizeBytes(): number {
    return this.#keyValue?.sizeBytes ?? 0;
  }

  /** From now on batches wait for space. */
  beginToWait(): void {
    this.#waits = true;
  }

  /** Nobody waits for space any more: the store closes, and what is not recorded is replayed by the next start. */
  giveUp(): void {
    this.#waits = false;
    this.#callReaders();
  }

  get(key: string): Promise<Uint8Array | null> {
    return this.#read(
      key,
      (store) => store.get(key),
      (value) => this.#options.checksums.matches(key, value),
    );
  }

  range(range: KeyRange): Promise<readonly (readonly [key: string, value: Uint8Array])[]> {
    return this.#read(
      `${range.from}*`,
      (store) => store.range(range),
      (entries) => this.#options.checksums.matchesRange(range, entries),
    );
  }

  /**
   * Resolves when the batch is in; batches go in in the order of the calls. An unsynced batch is only written, and readable, with the
   * next synced one: LevelDB could lose it and keep later batches, which would look like damage.
   */
  apply(changes: readonly KeyValueChange[], options: { readonly sync: boolean }): Promise<void> {
    this.#deferred = this.#deferred.concat(changes);
    if (!options.sync) return Promise.resolve();
    const batch = this.#deferred.splice(0);
    const applied = this.#last.then(() => this.#apply(this.#options.checksums.seal(batch), options));
    this.#last = applied;
    return applied;
  }

  async close(): Promise<void> {
    this.giveUp();
    await this.#last;
    await (this.#keyValue ?? this.#locking)?.close();
  }

  async #read<T>(what: string, read: (store: KeyValue) => Promise<T>, isIntact: (result: T) => boolean): Promise<T> {
    // A read beside a write may see either state. Only a mismatch with no write in flight is damage.
    for (let settled: Promise<void> | null = null; ;) {
      let result: T;
      this.#openReads += 1;
      try {
        result = await read(await this.#opened());
      } finally {
        this.#openReads -= 1;
      }
      if (isIntact(result) || this.#gaveUp !== null) return result;
      if (settled === this.#last)
        this.#options.fatal(`${this.#options.path} is damaged: ${what} does not match its checksum`);
      settled = this.#last;
      await settled;
    }
  }

  async #apply(changes: readonly KeyValueChange[], options: { readonly sync: boolean }): Promise<void> {
    // The seal of this batch would count the one that was given up.
    if (this.#gaveUp !== null) return;
    if (this.#keyValue?.needsReopen === true && this.#openReads === 0) {
      await (this.#shrinking = this.#shrink(this.#keyValue));
      this.#shrinking = null;
    }
    while (!(await this.#tryApply(changes, options))) {
      if (this.#gaveUp !== null) return;
      await new Promise<void>((resolve) => this.#options.clock.setTimer(millis(RETRY_MS), resolve));
      await this.#reopen();
    }
    this.#options.onDurable(this.#options.checksums.sequence);
    if (!this.#isFull) return;
    this.#isFull = false;
    this.#options.onFull(null);
  }

  /** Answers false when there was no space. */
  async #tryApply(changes: readonly KeyValueChange[], options: { readonly sync: boolean }): Promise<boolean> {
    if (this.#keyValue === null) {
      if (!this.#waits) this.#gaveUp = this.#noSpace();
      return false;
    }
    try {
      await this.#keyValue.apply(changes, options);
      return true;
    } catch (error) {
      this.#refuse(error, 'failed');
      return false;
    }
  }

  async #shrink(store: KeyValue): Promise<void> {
    await store.reopen?.().then(undefined, (error: unknown) => {
      this.#keyValue = null;
      this.#locking = store;
      this.#refuse(error, 'cannot be reopened');
    });
  }

  async #reopen(): Promise<void> {
    const { opener, path } = this.#options;
    const before = this.#keyValue ?? this.#locking;
    this.#keyValue = null;
    this.#locking = before?.reopen === undefined ? null : before;
    try {
      await (before?.reopen?.() ?? before?.close());
      this.#keyValue = this.#locking ?? (await opener.openKeyValue(path));
      this.#locking = null;
    } catch (error) {
      this.#refuse(error, 'cannot be reopened');
    }
    if (this.#keyValue !== null) this.#callReaders();
  }

  #refuse(error: unknown, what: string): void {
    const isFull = error instanceof KeyValueError && error.kind === 'full';
    if (!isFull) return this.#options.fatal(`key-value store ${what}: ${String(error)}`);
    if (!this.#waits) this.#gaveUp = error;
    this.#isFull = true;
    this.#options.onFull(error);
  }

  #noSpace(): KeyValueError {
    return new KeyValueError('full', this.#options.path, 'not enough disk space to reopen it');
  }

  async #opened(): Promise<KeyValue> {
    if (this.#shrinking !== null) await this.#shrinking;
    while (this.#keyValue === null) {
      if (!this.#waits) throw this.#noSpace();
      await new Promise<void>((resolve) => this.#readers.push(resolve));
    }
    return this.#keyValue;
  }

  #callReaders(): void {
    const readers = this.#readers;
    this.#readers = [];
    for (const resolve of readers) resolve();
  }
}
