/**
 * Runs a state machine on this node's replica of a log.
 *
 * ```
 *  submit ─▶ Submitter ─▶ group ─▶ committed batches ─▶ ReplicatedState ─▶ results, Queries, Snapshotter
 * ```
 * One loop makes every change to the state, so commands, restores and snapshots never overlap. Any error in it stops the replica.
 */
import { WorkBudget } from '../../../storage/index.ts';
import type { CommittedBatch, Group, StoredSnapshot } from '../contract.ts';
import { LogError } from '../errors.ts';
import { HashComparison } from './hash-comparison.ts';
import type { Divergence, Machine, MachineCalls, MachineOptions, MachineStatus } from './machine.ts';
import { checkMachineOptions } from './options.ts';
import type { CheckedSettings } from './options.ts';
import { messageOf, Outcomes } from './outcome.ts';
import { Queries } from './queries.ts';
import { ReplicatedState } from './replicated-state.ts';
import type { StateEnvironment } from './replicated-state.ts';
import { SnapshotReader } from './snapshot-stream.ts';
import { Snapshotter } from './snapshotter.ts';
import { checkState, restoreState, saveState, versionOf } from './state-codec.ts';
import { Submitter } from './submitter.ts';
import { UserCalls } from './user-calls.ts';

/** Resolves once the initial state or the newest snapshot is loaded. If that fails, it closes the group. */
export async function startMachine<State, Command, Result>(
  group: Group,
  options: MachineOptions<State, Command, Result>,
): Promise<MachineCalls<State, Command, Result>> {
  const runner = new MachineRunner(
    group,
    options.machine as Machine<State, unknown, unknown>,
    checkMachineOptions(options),
  );
  await runner.start();
  return {
    submit: (command, call) => runner.submitter.submit(command, call),
    query: (read, call) => runner.queries.query(read, call),
    snapshot: (call) => runner.snapshotter.request(call),
    machineStatus: () => runner.status(),
  };
}

class MachineRunner<State> {
  readonly submitter: Submitter;
  readonly queries: Queries<State>;
  readonly snapshotter: Snapshotter<State>;
  readonly #group: Group;
  readonly #machine: Machine<State, unknown, unknown>;
  readonly #settings: CheckedSettings;
  readonly #pending: UserCalls;
  readonly #hashes = new HashComparison((divergence) => this.#diverged(divergence));
  readonly #environment: StateEnvironment<State>;
  /** Null while a snapshot is restored. No other reference to the old state may outlive that, or memory would hold both. */
  #replicated: ReplicatedState<State> | null = null;
  #progress = { applied: 0, commands: 0, sessions: 0 };

  constructor(group: Group, machine: Machine<State, unknown, unknown>, settings: CheckedSettings) {
    this.#group = group;
    this.#machine = machine;
    this.#settings = settings;
    this.#pending = new UserCalls(group);
    const outcomes = new Outcomes(group.settings.maxEntryBytes);
    this.submitter = new Submitter(group, this.#pending, outcomes, settings.sessionTimeoutMs);
    this.queries = new Queries(group, this.#pending);
    this.snapshotter = new Snapshotter(group, machine, settings, this.#pending, this.#hashes);
    const budget = WorkBudget.of(group.host.ports.clock);
    this.#environment = {
      machine,
      group,
      budget,
      outcomes,
      listener: this.submitter,
      onHash: (report) => this.#hashes.reported(report),
    };
  }

  async start(): Promise<void> {
    const group = this.#group;
    group.subscribe((event) => {
      if (event.kind === 'role') this.submitter.flushSoon();
      if (event.kind !== 'stopped') return;
      this.#pending.rejectAll(event.error);
      this.submitter.stop();
      this.snapshotter.stop();
    });
    const loaded = this.#load();
    const ended = loaded.then(() => this.#run()).then(undefined, (error: unknown) => this.#fail(error));
    group.onStop(async () => {
      await ended;
      await this.#dispose().then(undefined, (error: unknown) =>
        group.sink.log('error', 'machine.dispose failed', { reason: messageOf(error) }),
      );
    });
    await loaded.then(undefined, async () => {
      await ended;
      await group.close();
    });
    if (group.stopped !== null) throw group.stopped;
  }

  status(): MachineStatus {
    const { newest, error } = this.snapshotter;
    return {
      version: versionOf(this.#machine),
      ...this.#progress,
      pendingCalls: this.#pending.size,
      snapshot: newest === null ? null : { ...newest },
      snapshotError: error?.message ?? null,
      divergence: this.#hashes.divergence,
    };
  }

  async #run(): Promise<void> {
    while (this.#group.stopped === null) {
      const batches = await this.#group.read(this.#progress.applied);
      await (batches === null ? this.#load() : this.#apply(batches));
    }
  }

  async #apply(batches: readonly CommittedBatch[]): Promise<void> {
    const replicated = this.#replicated;
    for (const batch of batches) {
      const reading = this.queries.lock();
      if (reading !== null) await reading;
      if (replicated === null || this.#group.stopped !== null) return;
      const { commands } = replicated;
      const wantsSnapshot = await replicated.apply(batch);
      const bytes = batch.entries.reduce((sum, entry) => sum + entry.length, 0);
      this.snapshotter.schedule.applied(batch.end, bytes, replicated.commands - commands);
      this.#publish(replicated);
      if (wantsSnapshot) await this.snapshotter.take(replicated);
    }
    this.snapshotter.proposeIfDue(this.#progress.applied);
  }

  async #load(): Promise<void> {
    const first = this.#replicated === null;
    await this.#dispose();
    const stored = await this.#group.openSnapshot();
    if (stored !== null) return this.#restore(stored);
    if (!first) throw new Error(`the log starts above offset ${this.#progress.applied}, and there is no snapshot`);
    const state = checkState(await this.#machine.initial(), 'initial');
    this.#replicated = new ReplicatedState(this.#environment, state);
    if (this.#machine.save === undefined) checkPlain(this.#machine, state);
    this.#publish(this.#replicated);
  }

  async #restore(stored: StoredSnapshot): Promise<void> {
    const { end: offset } = stored;
    const startedAt = this.#group.host.ports.clock.now();
    const reader = new SnapshotReader(stored.chunks);
    try {
      const header = await reader.header();
      const state = await restoreState(this.#machine, reader.chunks(), header.version, header.encoding);
      this.#replicated = new ReplicatedState(this.#environment, state, offset, header);
      const hash = await reader.finish();
      this.#group.sink.log('info', 'snapshot restored', { offset, bytes: reader.bytes, version: header.version });
      this.snapshotter.restored({ offset, bytes: reader.bytes, version: header.version, hash }, startedAt);
      this.submitter.restored(this.#replicated.sessions);
      this.#publish(this.#replicated);
    } catch (cause) {
      throw new LogError('failed', `cannot restore the snapshot at offset ${offset}: ${messageOf(cause)}`, { cause });
    } finally {
      await stored.close();
    }
  }

  #publish({ state, applied, commands, sessions }: ReplicatedState<State>): void {
    this.#progress = { applied, commands, sessions: sessions.table.size };
    this.queries.unlock(state, applied);
  }

  async #dispose(): Promise<void> {
    await this.queries.lock();
    await this.snapshotter.idle;
    const replicated = this.#replicated;
    this.#replicated = null;
    if (replicated !== null) await this.#machine.dispose?.(replicated.state);
  }

  #fail(cause: unknown): void {
    if (this.#group.stopped !== null) return;
    this.#group.fail(
      cause instanceof LogError
        ? cause
        : new LogError('failed', `the state machine failed: ${messageOf(cause)}`, { cause }),
    );
  }

  #diverged(divergence: Divergence): void {
    const { offset, local, remote } = divergence;
    const { sink, host } = this.#group;
    sink.log('error', 'replicas have diverged: apply is not deterministic, or a snapshot lost state', {
      offset,
      hash: local.hash,
      peer: remote.id,
      peerHash: remote.hash,
    });
    // In a turn of its own, so that what it throws is the application's uncaught exception and not a failure of the replica.
    host.ports.clock.defer(() => this.#settings.onDivergence(divergence));
  }
}

/** Refuses at once a state whose first snapshot would fail. */
function checkPlain<State>(machine: Machine<State, unknown, unknown>, state: State): void {
  try {
    for (const _chunk of saveState(machine, state) as Iterable<Uint8Array>);
  } catch (cause) {
    throw new LogError(
      'invalid-argument',
      `${messageOf(cause)}: use plain data, or define machine.save and machine.restore`,
      { cause },
    );
  }
}
