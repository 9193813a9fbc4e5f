/**
 * The node's one account of disk space. Every writer asks it before it adds bytes. See docs/internals/disk-space.md.
 *
 * ```
 *  free ──▶ the reserve (disk.free.min.bytes) ──▶ the floor (a quarter of it) ──▶ 0
 *  copies and records │ decisions                 │ purges, deletions, metadata, a restart
 * ```
 * The free space is the last measurement, less what was charged since. So the measurement also covers those who cannot ask.
 */
import type { Clock } from './clock.ts';
import { DiskError } from './disk.ts';
import type { Disk } from './disk.ts';

/**
 * `copy`: payload that the node has already. `records`: new payload. `decision`: a change of a message's state.
 * `freeing`: what gives space back, and metadata.
 */
export type SpaceUse = 'copy' | 'records' | 'decision' | 'freeing';

export const WAITING_WORK = ['deliveries', 'forwarding', 'reclaim', 'compaction', 'repair', 'traces'] as const;
export type WaitingWork = (typeof WAITING_WORK)[number];

/** A write of up to this size is not worth treating as payload. */
export const SMALL_WRITE_BYTES = 64 << 10;
/** Waiting work that has not asked again for this long is taken to have ended. */
const WAIT_MS = 15_000;
/** A loan that has not been used for this long is free for others. */
const LOAN_MS = 3000;
/** A loan pays out a quarter of the floor in this time, so that followers can report reaching theirs. */
const LOAN_ROUND_MS = 1000;

/** The account has refused a copy, which cannot succeed with less than `neededBytes` free. */
export class SpaceRefused extends DiskError {
  readonly neededBytes: number;

  constructor(path: string, freeBytes: number, neededBytes: number) {
    super('full', path, `only ${freeBytes} bytes are free, and at least ${neededBytes} are needed`);
    this.neededBytes = neededBytes;
  }
}

/** Asks for the next bytes of a file. Rejects with {@link SpaceRefused}. */
export type TakeSpace = (bytes: number) => Promise<void>;

export interface SpaceAccountOptions {
  readonly disk: Pick<Disk, 'freeBytes'>;
  readonly clock: Pick<Clock, 'now'>;
  readonly directory: string;
  readonly limits: { readonly freeBytesMin: number };
}

/** One per store. */
export class SpaceAccount {
  readonly reserveBytes: number;
  readonly floorBytes: number;
  /** The part of the floor that is left for the metadata that deletes a topic. */
  readonly metadataBytes: number;
  /** What a large copy into the reserve must leave, so that decisions go on beside it. */
  readonly #aboveFloorBytes: number;
  readonly #options: SpaceAccountOptions;
  readonly #waits = new Map<WaitingWork, { readonly until: number; readonly neededBytes: number }>();
  #measured: number | null = null;
  #charged = 0;
  /** `#charged` when the last measurement began. */
  #chargedBefore = 0;
  /** Taken by the replacements that are being written. */
  #replacing = 0;
  /** Admitted by {@link writeAbove}, and not yet written. A measurement would forget a charge for them. */
  #writing = 0;
  #loan: { readonly borrower: object; until: number } | null = null;
  #loanRound = { until: -Infinity, bytes: 0 };

  constructor(options: SpaceAccountOptions) {
    this.#options = options;
    this.reserveBytes = options.limits.freeBytesMin;
    this.floorBytes = Math.floor(this.reserveBytes / 4);
    this.#aboveFloorBytes = 1.25 * this.floorBytes;
    this.metadataBytes = Math.floor(this.floorBytes / 8);
  }

  /** Null if the file system does not say. Everything is then admitted, and the writes find out. */
  get measuredBytes(): number | null {
    return this.#measured;
  }

  get freeBytes(): number {
    return (this.#measured ?? Infinity) - (this.#charged - this.#chargedBefore);
  }

  /** Free bytes above the reserve. */
  get spareBytes(): number {
    return this.freeBytes + this.#lentBytes - this.reserveBytes;
  }

  /** By the last measurement alone, because charges are upper estimates. */
  get isInReserve(): boolean {
    return (this.#measured ?? Infinity) + this.#lentBytes < this.reserveBytes;
  }

  /** A replacement gives its space back whether or not it succeeds, so this much of it does not stop other writers. */
  get #lentBytes(): number {
    return Math.min(this.#replacing, this.reserveBytes - this.#aboveFloorBytes);
  }

  admits(use: SpaceUse, bytes = 0): boolean {
    if (use === 'copy') return this.spareBytes >= bytes;
    if (use === 'freeing' || this.reserveBytes === 0) return true;
    if (use === 'decision') return this.freeBytes - bytes >= this.floorBytes;
    // The last batch may cross the line, so that a node that refuses records is also seen to be full.
    return this.spareBytes >= Math.max(0, bytes - this.floorBytes / 2);
  }

  /** Call it for bytes that are about to be written. Returns whether they have used up half of what was spare. */
  charge(bytes: number): boolean {
    const half = ((this.#measured ?? Infinity) - this.reserveBytes) / 2;
    const before = this.#charged - this.#chargedBefore;
    this.#charged += bytes;
    return before <= half && before + bytes > half;
  }

  async measure(): Promise<void> {
    const { disk, directory } = this.#options;
    const charged = this.#charged;
    let free: number | null = null;
    try {
      free = await disk.freeBytes(directory);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
    if (charged < this.#chargedBefore) return;
    this.#measured = free;
    this.#chargedBefore = charged;
  }

  /** Rejects with {@link SpaceRefused} unless a copy of `bytes` fits now. For `replacedBytes`, see {@link replace}. */
  async require(work: WaitingWork, bytes: number, replacedBytes: number | null = null): Promise<void> {
    await this.measure();
    this.#check(work, 0, bytes, replacedBytes);
  }

  /** The same for a copy that may use the reserve, down to `leftBytes`. */
  async requireAbove(work: WaitingWork, bytes: number, leftBytes: number): Promise<void> {
    await this.measure();
    this.#leave(work, 0, bytes, leftBytes);
  }

  /** Runs `write`, which adds up to `bytes`, if that leaves `leftBytes` beside the other such writes. */
  async writeAbove(work: WaitingWork, bytes: number, leftBytes: number, write: () => Promise<void>): Promise<void> {
    await this.measure();
    this.#leave(work, 0, this.#writing + bytes, leftBytes);
    this.#writing += bytes;
    try {
      await write();
    } finally {
      this.#writing -= bytes;
      this.charge(bytes);
    }
  }

  /**
   * Runs `write`, which writes files that replace `replacedBytes`, and ends by deleting either the old or the new ones.
   * It stops at the reserve, unless it is small or the only compaction: that is how a disk that has reached the reserve is freed.
   */
  async replace<T>(work: WaitingWork, replacedBytes: number, write: (take: TakeSpace) => Promise<T>): Promise<T> {
    let taken = 0;
    try {
      return await write(async (bytes) => {
        await this.measure();
        this.#check(work, taken, bytes, replacedBytes);
        taken += bytes;
        this.#replacing += bytes;
        this.charge(bytes);
      });
    } finally {
      if (taken > 0) await this.measure();
      this.#replacing -= taken;
    }
  }

  /**
   * Lets `borrower` append up to `bytes` of copies in the reserve, after which it deletes their segment. It gets the loan only if
   * all of them fit and nobody else has it, because copies that stop halfway free nothing.
   */
  requestLoan(borrower: object, bytes: number): void {
    const now = this.#options.clock.now();
    if (this.#loan !== null && now < this.#loan.until) return;
    if (this.freeBytes - bytes >= 1.5 * this.floorBytes) this.#loan = { borrower, until: now + LOAN_MS };
  }

  /** Whether the next copy may be appended under the loan. */
  borrow(borrower: object, bytes: number): boolean {
    const now = this.#options.clock.now();
    if (this.#loan?.borrower !== borrower || this.freeBytes - bytes < this.#aboveFloorBytes) return false;
    if (now >= this.#loanRound.until) this.#loanRound = { until: now + LOAN_ROUND_MS, bytes: 0 };
    if (this.#loanRound.bytes >= this.floorBytes / 4) return false;
    this.#loanRound.bytes += bytes;
    this.#loan.until = now + LOAN_MS;
    return true;
  }

  endLoan(borrower: object): void {
    if (this.#loan?.borrower === borrower) this.#loan = null;
  }

  /** `work` shows in {@link waiting} for `durationMs`, or until `neededBytes` are free. */
  noteWaiting(work: WaitingWork, neededBytes = Infinity, durationMs = WAIT_MS): void {
    this.#waits.set(work, { until: this.#options.clock.now() + durationMs, neededBytes });
  }

  waiting(): readonly WaitingWork[] {
    const now = this.#options.clock.now();
    return WAITING_WORK.filter((work) => {
      const wait = this.#waits.get(work);
      return wait !== undefined && now < wait.until && this.freeBytes < wait.neededBytes;
    });
  }

  #check(work: WaitingWork, taken: number, bytes: number, replacedBytes: number | null): void {
    const { floorBytes, reserveBytes } = this;
    const isReplacement = replacedBytes !== null && taken + bytes <= replacedBytes + SMALL_WRITE_BYTES;
    const isSmall = isReplacement && this.#replacing + bytes <= floorBytes;
    // Two large copies could both stop halfway, and a repair frees nothing.
    const mayBeLarge = isReplacement && work === 'compaction' && this.#replacing - taken <= SMALL_WRITE_BYTES;
    this.#leave(work, taken, bytes, isSmall ? floorBytes : mayBeLarge ? this.#aboveFloorBytes : reserveBytes);
  }

  #leave(work: WaitingWork, taken: number, bytes: number, leftBytes: number): void {
    const { freeBytes } = this;
    if (freeBytes - bytes >= leftBytes) return;
    const neededBytes = leftBytes + taken + bytes;
    this.noteWaiting(work, neededBytes);
    throw new SpaceRefused(this.#options.directory, freeBytes + taken, neededBytes);
  }
}
