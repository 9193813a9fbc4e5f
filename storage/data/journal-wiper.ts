/**
 * Overwrites the journal's copies of deleted and erased records. Journal files are recycled, so they would keep them indefinitely.
 *
 * One pass marks all files as stale, moves the journal to a clean one, runs a checkpoint, and fills the files that this frees with zeros.
 */
import { DiskError } from '../disk.ts';
import type { Journal } from '../journal/journal.ts';

export interface JournalWiperOptions {
  readonly journal: Journal;
  readonly checkpoint: () => Promise<void>;
  /** Calls back after a delay, unless a call is already pending or the store closes. */
  readonly later: (callback: () => void) => void;
}

/** The files stay stale. The journal reports a full or failing disk when it writes. */
function leaveForNextPass(error: unknown): false {
  if (error instanceof DiskError) return false;
  throw error;
}

/** One per store. */
export class JournalWiper {
  readonly #options: JournalWiperOptions;
  /** The records up to this sequence are to be wiped. Null once their files are marked. */
  #requested: number | null = null;
  #isRunning = false;
  #isClosed = false;

  constructor(options: JournalWiperOptions) {
    this.#options = options;
  }

  request(): void {
    this.#requested = this.#options.journal.assigned;
    this.#schedule();
  }

  close(): void {
    this.#isClosed = true;
  }

  #schedule(): void {
    this.#options.later(() => (this.#isRunning ? undefined : void this.#run()));
  }

  async #run(): Promise<void> {
    const { files, durable } = this.#options.journal;
    this.#isRunning = true;
    if (this.#requested !== null) files.markStale();
    if (this.#requested !== null && this.#requested <= durable) this.#requested = null;
    await this.#pass();
    this.#isRunning = false;
    if (this.#requested !== null || files.hasStale) this.#schedule();
  }

  async #pass(): Promise<void> {
    const { journal, checkpoint } = this.#options;
    const { files } = journal;
    await this.#wipeSpares();
    if (!this.#isClosed) await files.prepare().catch(leaveForNextPass);
    if (!this.#isClosed) await journal.leaveFile();
    if (!this.#isClosed) await checkpoint();
    await this.#wipeSpares();
  }

  async #wipeSpares(): Promise<void> {
    while (!this.#isClosed && (await this.#options.journal.files.wipeSpare().catch(leaveForNextPass)));
  }
}
