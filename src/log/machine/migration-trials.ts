/**
 * Tries `migrate` before `upgrade` writes its entry. A trial runs right after a snapshot. It uses up the state in memory, and the
 * replica continues from that snapshot, so there are never two states: one may fill the heap, or own a database.
 */
import type { Group } from '../contract.ts';
import { LogError } from '../errors.ts';
import { messageOf } from './outcome.ts';
import type { ReplicatedState, StateEnvironment } from './replicated-state.ts';
import { saveState } from './state-codec.ts';

export interface Trial {
  readonly to: number;
  /** `wanted`: it runs at the next snapshot. A number: it has passed, on the state after that command. */
  state: 'idle' | 'wanted' | 'running' | number | LogError;
}

export class MigrationTrials<State> {
  readonly #group: Group;
  readonly #environment: StateEnvironment<State>;
  readonly #onChange: () => void;
  readonly #open = new Set<Trial>();
  #running: readonly Trial[] = [];

  constructor(group: Group, environment: StateEnvironment<State>, onChange: () => void) {
    this.#group = group;
    this.#environment = environment;
    this.#onChange = onChange;
  }

  get isNeeded(): boolean {
    return this.#environment.machine.migrate !== undefined;
  }

  get isOpen(): boolean {
    return this.#open.size > 0;
  }

  get isRunning(): boolean {
    return this.#running.length > 0;
  }

  /** The members hold their commands back until `work` has ended. */
  async during<T>(to: number, work: (trial: Trial) => Promise<T>): Promise<T> {
    const trial: Trial = { to, state: 'idle' };
    this.#open.add(trial);
    this.#onChange();
    try {
      return await work(trial);
    } finally {
      this.#open.delete(trial);
      this.#onChange();
    }
  }

  /** Calls that want the same version share a trial. */
  beforeSnapshot(version: number): void {
    const wanted = [...this.#open].filter(({ state, to }) => state === 'wanted' && to > version);
    this.#running = wanted.filter(({ to }) => to === wanted[0]?.to);
    for (const trial of this.#running) trial.state = 'running';
  }

  /** Disposes of the state. Never rejects. */
  async run(replicated: ReplicatedState<State>): Promise<Trial['state']> {
    const { host, sink } = this.#group;
    const { version: from, commands } = replicated;
    const to = this.#running[0]?.to ?? from;
    const refusal = (cause: unknown): LogError => {
      const reason = `machine.migrate failed for version ${Math.min(replicated.version, to - 1)}: ${messageOf(cause)}`;
      sink.log('error', 'upgrade refused', { to, reason });
      const next = `the group stays at version ${from}, so correct the data or deploy a correction to all nodes`;
      return new LogError('refused', `cannot upgrade to version ${to}: ${reason}; ${next}`, { cause });
    };
    const verdict = await host.stalls.during(() => this.#migrate(replicated, to)).then(() => commands, refusal);
    // A migration that failed halfway may have closed a database already. That must not stop the replica.
    await new Promise((resolve) => resolve(this.#environment.machine.dispose?.(replicated.state))).then(
      undefined,
      (error: unknown) => sink.log('error', 'machine.dispose failed', { reason: messageOf(error) }),
    );
    return verdict;
  }

  finish(state: Trial['state']): void {
    for (const trial of this.#running) trial.state = state;
    this.#running = [];
  }

  async #migrate(replicated: ReplicatedState<State>, to: number): Promise<void> {
    const { machine, budget } = this.#environment;
    await replicated.convert(to);
    // Every later snapshot would fail on a result that is not plain data.
    if (machine.save === undefined && machine.capture === undefined)
      for await (const _chunk of saveState(machine, replicated.state)) if (budget.exhausted()) await budget.nextSlice();
  }
}
