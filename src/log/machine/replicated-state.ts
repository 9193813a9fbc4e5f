/** What every replica computes from the log: the application's state, the sessions, log time and the command count. */
import { seededRandom } from '../../../raft/index.ts';
import type { Random } from '../../../raft/index.ts';
import type { WorkBudget } from '../../../storage/index.ts';
import type { CommittedBatch, Group } from '../contract.ts';
import { LogError } from '../errors.ts';
import { BATCH_HEADER_BYTES, COMMAND_HEADER_BYTES, decodeEntry } from './entries.ts';
import type { BatchHeader, HashReport } from './entries.ts';
import { isHostError } from './host-error.ts';
import type { Machine } from './machine.ts';
import { messageOf } from './outcome.ts';
import type { Outcome, Outcomes } from './outcome.ts';
import { PlainReader } from './plain-reader.ts';
import { Sessions } from './sessions.ts';
import type { Admission } from './sessions.ts';
import type { SnapshotHeader } from './snapshot-stream.ts';
import { encodingOf, versionOf } from './state-codec.ts';

/** Hears of the entries of all sessions. */
export interface SessionListener {
  opened(token: string, session: number): void;
  applied(header: BatchHeader, outcomes: readonly Outcome[]): void;
  skipped(header: BatchHeader, admission: Admission): void;
}

export interface StateEnvironment<State> {
  readonly machine: Machine<State, unknown, unknown>;
  readonly group: Pick<Group, 'stopped'>;
  /** A long run of commands must not hold up heartbeats. */
  readonly budget: WorkBudget;
  readonly outcomes: Outcomes;
  readonly listener: SessionListener;
  onHash(report: HashReport): void;
}

export class ReplicatedState<State> {
  readonly state: State;
  readonly sessions: Sessions;
  /** The entries below this offset are applied. */
  applied: number;
  commands: number;
  #timestamp: number;
  readonly #environment: StateEnvironment<State>;
  readonly #reader = new PlainReader();

  constructor(environment: StateEnvironment<State>, state: State, applied = 0, header?: SnapshotHeader) {
    this.#environment = environment;
    this.state = state;
    this.applied = applied;
    this.sessions = new Sessions(header?.sessions);
    this.commands = header?.commands ?? 0;
    this.#timestamp = header?.timestamp ?? 0;
  }

  header(): SnapshotHeader {
    const { machine } = this.#environment;
    const { commands, sessions } = this;
    return {
      version: versionOf(machine),
      encoding: encodingOf(machine),
      timestamp: this.#timestamp,
      commands,
      sessions: sessions.table,
    };
  }

  /** Resolves to whether the batch asks for a snapshot. After a failure the state is unusable. */
  async apply({ base, end, timestamp, entries }: CommittedBatch): Promise<boolean> {
    const { listener } = this.#environment;
    let snapshot = false;
    if (entries.length > 0) this.#timestamp = Math.max(this.#timestamp, timestamp);
    for (const [index, view] of entries.entries()) {
      const bytes = Buffer.from(view.buffer, view.byteOffset, view.byteLength);
      const entry = decodeEntry(bytes);
      if (entry.kind === 'commands') {
        const admission = this.sessions.admit(entry, this.#timestamp);
        if (admission === 'next') await this.#applyCommands(entry, bytes, base + index);
        else listener.skipped(entry, admission);
      } else if (entry.kind === 'open-session') {
        this.sessions.open(base + index, entry.timeoutMs, this.#timestamp);
        listener.opened(entry.token, base + index);
      } else if (entry.kind === 'hash') this.#environment.onHash(entry);
      else snapshot = true;
    }
    this.sessions.expire(this.#timestamp);
    this.applied = end;
    return snapshot;
  }

  async #applyCommands(header: BatchHeader, bytes: Buffer, offset: number): Promise<void> {
    const { machine, group, budget, outcomes, listener } = this.#environment;
    const timestamp = this.#timestamp;
    // Replaying a stored log must draw the same numbers, so the seed and the generator are part of its format.
    let generator: Random | undefined;
    const random = (): number => (generator ??= seededRandom(`${offset}/${timestamp}`)).fraction();
    const results: Outcome[] = [];
    for (let end = BATCH_HEADER_BYTES; end < bytes.length;) {
      if (budget.exhausted()) await budget.nextSlice();
      if (group.stopped !== null) throw group.stopped;
      const start = end + COMMAND_HEADER_BYTES;
      end = start + bytes.readUInt32BE(end);
      const command = this.#reader.decode(bytes, start, end);
      const index = ++this.commands;
      try {
        const result = machine.apply(this.state, command, { timestamp, index, random });
        results.push(outcomes.ofResult(isThenable(result) ? await result : result));
      } catch (cause) {
        if (isHostError(cause) || machine.isFatal?.(cause) === true)
          throw new LogError(
            'failed',
            `this replica stopped because apply failed at command ${index}: ${messageOf(cause)}`,
            { cause },
          );
        results.push(outcomes.ofRejection(cause));
      }
    }
    this.sessions.complete(header, results);
    listener.applied(header, results);
  }
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return (
    typeof value === 'object' && value !== null && typeof (value as { readonly then?: unknown }).then === 'function'
  );
}
