/**
 * Decides when a snapshot is due and how much of the log may go after it.
 *
 * A large state is saved less often, so that the cost of snapshots stays proportional to the commands between them.
 */
import type { CheckedSettings } from './options.ts';

/** Snapshots that are due only by time take at most this share of it. */
const TIME_SHARE = 0.01;
/** A transfer that has not ended after this many intervals no longer keeps the log from being trimmed. */
const TRANSFER_INTERVALS = 8;
/** This share of `snapshotEveryBytes` stays in the log, so that a follower that is slightly behind needs no snapshot. */
const TAIL_SHARE = 0.25;

export class SnapshotSchedule {
  readonly #settings: CheckedSettings;
  /** Of the entries since the last snapshot. */
  #bytes = 0;
  #commands = 0;
  #lastAt: number;
  #lastBytes = 0;
  #lastDuration = 0;
  /** The last three offsets that are half a tail apart; the oldest is where the tail starts. */
  #marks: number[] = [];
  #bytesSinceMark = 0;

  constructor(settings: CheckedSettings, now: number) {
    this.#settings = settings;
    this.#lastAt = now;
  }

  get bytes(): number {
    return this.#bytes;
  }

  applied(end: number, bytes: number, commands: number): void {
    this.#bytes += bytes;
    this.#commands += commands;
    this.#bytesSinceMark += bytes;
    if (this.#bytesSinceMark < (this.#settings.snapshotEveryBytes * TAIL_SHARE) / 2) return;
    this.#bytesSinceMark = 0;
    this.#marks = [...this.#marks.slice(-2), end];
  }

  /** Never without a command: the entries of one snapshot must not cause the next. */
  isDue(now: number, transferring: boolean): boolean {
    if (this.#commands === 0) return false;
    const interval = Math.max(this.#settings.snapshotEveryBytes, this.#lastBytes);
    if (transferring) return this.#bytes >= interval * TRANSFER_INTERVALS;
    return (
      this.#bytes >= interval ||
      now - this.#lastAt >= Math.max(this.#settings.snapshotEveryMs, this.#lastDuration / TIME_SHARE)
    );
  }

  /** Starts a new interval, and returns the offset at which the tail starts. */
  begin(): number {
    this.#bytes = 0;
    this.#commands = 0;
    return this.#marks.length === 3 ? (this.#marks[0] ?? 0) : 0;
  }

  /** After a snapshot was written or restored, or has failed. */
  ended(startedAt: number, now: number, bytes: number): void {
    this.#lastAt = now;
    this.#lastDuration = now - startedAt;
    this.#lastBytes = bytes;
  }
}
