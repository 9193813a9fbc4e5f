/**
 * Keeps `prune` from deleting chunks that a running `create` or `restore` relies on. No other runs exclude each other.
 *
 * A process writes its lock and then lists the others, so of two that start together at least one sees the other.
 * A lock expires unless it is rewritten. Its age is measured on the store's clock, so the machines' clocks need not agree.
 */
import { Buffer } from 'node:buffer';
import { millis } from '../../raft/index.ts';
import { sleep } from '../platform/ports/index.ts';
import type { StoredObject, Clock, Timer } from '../platform/ports/index.ts';
import { BackupError } from './backup-error.ts';
import type { BackupCrypto } from './envelope.ts';
import type { BackupStore } from './store.ts';

export interface LockOptions {
  readonly store: BackupStore;
  readonly clock: Clock;
  readonly crypto: BackupCrypto;
  /** Receives warnings, and the reason for a wait. */
  readonly notice?: (text: string) => void;
  readonly isInterrupted?: () => boolean;
}

type LockKind = 'create' | 'restore' | 'prune';

export const LOCK_EXPIRY_MS = 120_000;
/** The holder gives up well before others ignore its lock. */
const LOCK_VALID_MS = 75_000;
const RENEW_MS = 15_000;
const POLL_MS = 1000;
const LOCK_KEY = /^locks\/(create|restore|prune)-[0-9a-f]{16}$/;

const isOfKind = (kind: LockKind, key: string): boolean => key.startsWith(`locks/${kind}-`);

export class RepositoryLock {
  readonly #options: LockOptions;
  readonly #kind: LockKind;
  readonly #key: string;
  /** When the last successful write began. The wall clock notices a suspended machine, and the monotonic one may not. */
  #writtenAt = { now: 0, wall: 0 };
  #renewalError: unknown;
  #timer: Timer | null = null;
  #renewal: Promise<void> = Promise.resolve();
  #isReleased = false;
  /** The store's time when the lock was acquired. */
  acquiredMs = 0;
  /** Locks that killed processes left. */
  expired: readonly StoredObject[] = [];

  private constructor(kind: LockKind, options: LockOptions) {
    this.#options = options;
    this.#kind = kind;
    this.#key = `locks/${kind}-${options.crypto.randomBytes(8).toString('hex')}`;
  }

  /** Runs `work` under the lock. The others wait for a prune to end; a prune waits only long enough for a dead lock to expire. */
  static async hold<T>(kind: LockKind, options: LockOptions, work: (lock: RepositoryLock) => Promise<T>): Promise<T> {
    const lock = new RepositoryLock(kind, options);
    await lock.#write();
    try {
      await lock.#acquire();
      lock.#scheduleRenewal();
      return await work(lock);
    } finally {
      await lock.#release();
    }
  }

  /** Throws if the run was interrupted, or if others may consider the lock expired. */
  check(): void {
    this.#checkInterrupt();
    if (this.isValid()) return;
    const cause = this.#renewalError instanceof Error ? `: ${this.#renewalError.message}` : '';
    const message = `the lock in ${this.#options.store.location} was not renewed for ${LOCK_VALID_MS / 1000} s${cause}`;
    throw new BackupError('temporary', message, 'run the command again');
  }

  #checkInterrupt(): void {
    if (this.#options.isInterrupted?.() === true)
      throw new BackupError('interrupted', 'interrupted', 'run the command again to continue');
  }

  isValid(): boolean {
    const { clock } = this.#options;
    return Math.max(clock.now() - this.#writtenAt.now, clock.wallNow() - this.#writtenAt.wall) < LOCK_VALID_MS;
  }

  async #acquire(): Promise<void> {
    const { store, clock, notice } = this.#options;
    const deadline = clock.now() + LOCK_EXPIRY_MS + RENEW_MS;
    for (let isFirst = true; ; isFirst = false) {
      const rival = await this.#findRival();
      if (rival === undefined) return;
      const isRestore = isOfKind('restore', rival.key);
      const running = this.#kind !== 'prune' ? 'a prune' : isRestore ? 'a restore' : 'a backup';
      if (isFirst)
        notice?.(
          `waiting for ${running} that holds ${rival.key}; the lock of a killed process expires after 2 minutes`,
        );
      // A prune steps back, so that the two never wait for each other.
      if (this.#kind === 'prune') await store.delete(this.#key);
      if (this.#kind === 'prune' && clock.now() > deadline)
        throw new BackupError(
          'temporary',
          `a backup is being ${isRestore ? 'restored from' : 'written to'} ${store.location}`,
          'prune when it has finished',
        );
      await sleep(clock, POLL_MS);
      this.#checkInterrupt();
      await this.#write();
    }
  }

  async #findRival(): Promise<StoredObject | undefined> {
    const { store } = this.#options;
    const locks = (await store.list('locks')).filter(({ key }) => LOCK_KEY.test(key));
    const own = locks.find(({ key }) => key === this.#key);
    if (own === undefined)
      throw new BackupError(
        'store',
        `${store.location} does not list an object that was just written`,
        'use a store with consistent listings',
      );
    const isLive = ({ modifiedMs }: StoredObject): boolean => own.modifiedMs - modifiedMs < LOCK_EXPIRY_MS;
    this.acquiredMs = own.modifiedMs;
    this.expired = locks.filter((lock) => !isLive(lock));
    return locks.find((lock) => isLive(lock) && isOfKind('prune', lock.key) !== (this.#kind === 'prune'));
  }

  async #write(isRenewal = false): Promise<void> {
    const { store, clock } = this.#options;
    const began = { now: clock.now(), wall: clock.wallNow() };
    // Empty, so that a prune can lock a full disk.
    await store.put(this.#key, Buffer.alloc(0));
    // A late renewal does not help: another process may have run in between.
    if (!isRenewal || this.isValid()) this.#writtenAt = began;
  }

  #scheduleRenewal(): void {
    if (this.#isReleased) return;
    this.#timer = this.#options.clock.setTimer(millis(RENEW_MS), () => {
      this.#renewal = this.#write(true)
        .catch((error: unknown) => void (this.#renewalError = error))
        .then(() => this.#scheduleRenewal());
    });
  }

  async #release(): Promise<void> {
    this.#isReleased = true;
    this.#timer?.cancel();
    await this.#renewal;
    await warnOnFailure(
      this.#options,
      'cannot remove the lock, which will expire',
      this.#options.store.delete(this.#key),
    );
  }
}

/** Keeps `prune` away from a restore. It runs without the lock if the store is read-only, since it checks all that it reads. */
export async function withRestoreLock<T>(options: LockOptions, restore: () => Promise<T>): Promise<T> {
  let started: Promise<T> | undefined;
  const [held] = await Promise.allSettled([RepositoryLock.hold('restore', options, () => (started = restore()))]);
  if (held.status === 'fulfilled') return held.value;
  const error: unknown = held.reason;
  if (started !== undefined || !(error instanceof BackupError) || error.kind === 'interrupted') throw error;
  options.notice?.(`restoring without a lock, so do not prune meanwhile: ${error.message}`);
  return restore();
}

/** For clean-up whose failure must not replace the outcome of the run. */
export function warnOnFailure(
  { notice }: Pick<LockOptions, 'notice'>,
  what: string,
  work: Promise<unknown>,
): Promise<unknown> {
  return work.catch((error: unknown) => notice?.(`${what}: ${error instanceof Error ? error.message : String(error)}`));
}
