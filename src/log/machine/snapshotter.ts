/**
 * Takes snapshots, trims the log behind them and publishes their hashes.
 *
 * The leader asks for a snapshot with an entry, so every replica saves the same state and the hashes can be compared at no
 * further cost. The state streams to disk. Commands wait until it is written, unless the machine can `capture` a view of it.
 */
import { millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../platform/ports/index.ts';
import type { CallOptions, Group } from '../contract.ts';
import { LogError } from '../errors.ts';
import { checkNames } from '../options.ts';
import { encodeControl } from './entries.ts';
import type { HashReport } from './entries.ts';
import type { HashComparison } from './hash-comparison.ts';
import type { SnapshotInfo } from './machine.ts';
import type { CheckedSettings } from './options.ts';
import { messageOf } from './outcome.ts';
import type { ReplicatedState } from './replicated-state.ts';
import { SnapshotSchedule } from './snapshot-schedule.ts';
import { SnapshotWriter } from './snapshot-stream.ts';
import { checkState, saveState, versionOf } from './state-codec.ts';
import type { StateHooks } from './state-codec.ts';
import { UserCall } from './user-calls.ts';
import type { UserCalls } from './user-calls.ts';

const OPTIONS = ['signal'] as const;
const AT_ONCE = { immediate: true } as const;
const HASH_LENGTH_MAX = 128;
const CHECK_INTERVAL_MAX = 5000;

export class Snapshotter<State> {
  readonly schedule: SnapshotSchedule;
  newest: SnapshotInfo | null = null;
  error: LogError | null = null;
  /** Resolves when no snapshot is being written. Never rejects. */
  idle: Promise<void> = Promise.resolve();
  readonly #group: Group;
  readonly #clock: Clock;
  readonly #machine: StateHooks<State>;
  readonly #pending: UserCalls;
  readonly #hashes: HashComparison;
  /** Calls of `snapshot()`, with the offset of their entry. */
  readonly #requests = new Map<UserCall, number>();
  /** The end of the last snapshot that was written, restored or given up. */
  #settledAt = 0;
  /** The offset of this leader's entry until it is applied, or Infinity until that is known. */
  #proposed = -1;
  #applied = 0;
  #writing = false;
  #timer: Timer | null = null;

  constructor(
    group: Group,
    machine: StateHooks<State>,
    settings: CheckedSettings,
    pending: UserCalls,
    hashes: HashComparison,
  ) {
    this.#group = group;
    this.#clock = group.host.ports.clock;
    this.#machine = machine;
    this.#pending = pending;
    this.#hashes = hashes;
    this.schedule = new SnapshotSchedule(settings, this.#clock.now());
    this.#checkEvery(Math.min(settings.snapshotEveryMs, CHECK_INTERVAL_MAX));
  }

  request(options: CallOptions | undefined): Promise<SnapshotInfo> {
    return new Promise((resolve, reject) => {
      if (options !== undefined) checkNames('snapshot', options, OPTIONS);
      const call: UserCall = new UserCall(resolve, reject, options, () => this.#requests.delete(call));
      this.#pending.add(call);
      this.#proposeFor(call);
    });
  }

  proposeIfDue(applied = this.#applied): void {
    const group = this.#group;
    this.#applied = applied;
    if (this.#writing || this.#proposed >= applied || group.stopped !== null || group.leader !== group.settings.id)
      return;
    if (!this.schedule.isDue(this.#clock.now(), group.isSendingSnapshot)) return;
    this.#proposed = Infinity;
    group.propose([encodeControl({ kind: 'snapshot' })], AT_ONCE).then(
      (offset) => (this.#proposed = offset),
      // It is still due at the next check.
      () => (this.#proposed = -1),
    );
  }

  /** Resolves when the state may change again. */
  async take(replicated: ReplicatedState<State>): Promise<void> {
    await this.idle;
    await new Promise<void>((release) => {
      this.idle = this.#write(replicated, release).finally(release);
    });
  }

  restored(info: SnapshotInfo, startedAt: number): void {
    this.schedule.begin();
    this.schedule.ended(startedAt, this.#clock.now(), info.bytes);
    this.newest = info;
    this.#hashes.computed(this.#reportOf(info));
    this.#settle(info.offset, null);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #checkEvery(interval: number): void {
    this.#timer = this.#clock.setTimer(millis(interval), () => {
      this.#checkEvery(interval);
      this.proposeIfDue();
    });
  }

  #proposeFor(call: UserCall): void {
    this.#group.propose([encodeControl({ kind: 'snapshot' })], AT_ONCE).then(
      (offset) => {
        if (call.settled) return;
        this.#requests.set(call, offset);
        this.#settle(this.#settledAt, this.error);
      },
      (error: LogError) =>
        error.code === 'outcome-unknown' && !call.settled ? this.#proposeFor(call) : this.#pending.reject(call, error),
    );
  }

  async #write(replicated: ReplicatedState<State>, release: () => void): Promise<void> {
    const [group, machine] = [this.#group, this.#machine];
    const { applied: offset } = replicated;
    const startedAt = this.#clock.now();
    const keepFrom = Math.max(this.schedule.begin(), this.newest?.offset ?? 0);
    this.#writing = true;
    try {
      const writer = new SnapshotWriter(replicated.header());
      const view =
        machine.capture === undefined
          ? replicated.state
          : checkState(await machine.capture(replicated.state), 'capture');
      if (view !== replicated.state) release();
      const hash = machine.hash === undefined ? null : checkHash(await machine.hash(view));
      await group.writeSnapshot(offset, writer.blocks(saveState(machine, view), hash));
      // The group has received a newer snapshot and did not read this one.
      if (writer.hash === '') return;
      const info = { offset, bytes: writer.bytes, version: versionOf(machine), hash: writer.hash };
      this.newest = info;
      this.#publish(this.#reportOf(info));
      release();
      await group.discardBefore(keepFrom);
      group.sink.log('info', 'snapshot taken', { ...info, ms: Math.round(this.#clock.now() - startedAt) });
      this.#settle(offset, null);
    } catch (cause) {
      if (group.stopped !== null) return;
      group.sink.log('error', 'snapshot failed; the log is not trimmed', { offset, reason: messageOf(cause) });
      this.#settle(
        offset,
        new LogError('snapshot-failed', `the snapshot at offset ${offset} failed: ${messageOf(cause)}`, { cause }),
      );
    } finally {
      this.#writing = false;
      this.schedule.ended(startedAt, this.#clock.now(), this.newest?.bytes ?? 0);
    }
  }

  #reportOf({ offset, version, hash }: SnapshotInfo): HashReport {
    return { kind: 'hash', node: this.#group.settings.id, offset, version, hash };
  }

  #publish(report: HashReport): void {
    this.#hashes.computed(report);
    this.#group.propose([encodeControl(report)], AT_ONCE).then(undefined, (error: LogError) => {
      // This replica still compares the others' hashes, and reports its own again with the next snapshot.
      this.#group.sink.log('debug', 'state hash not published', { offset: report.offset, reason: error.message });
    });
  }

  #settle(end: number, error: LogError | null): void {
    this.#settledAt = end;
    this.error = error;
    for (const [call, offset] of this.#requests) {
      if (offset >= end) continue;
      if (error === null) this.#pending.resolve(call, { ...this.newest });
      else this.#pending.reject(call, error);
    }
  }
}

function checkHash(hash: unknown): string {
  if (typeof hash === 'string' && hash.length > 0 && Buffer.byteLength(hash) <= HASH_LENGTH_MAX) return hash;
  throw new TypeError(`machine.hash must return a string of 1 to ${HASH_LENGTH_MAX} bytes`);
}
