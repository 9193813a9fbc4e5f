/**
 * Commands, queries and snapshots of one state machine, and the check that they were linearizable (S3).
 *
 * The sequential model is the machine itself, as `MachineHistory` saw it run: its state is the number of commands applied. So the
 * search knows the order of the commands, and only has to fit the calls' times and results to it.
 */
import { LogError } from '../../src/log/errors.ts';
import type { Divergence, MachineCalls, MachineSettings } from '../../src/log/machine/index.ts';
import { linearize } from '../checkers/index.ts';
import type { Model, Operation } from '../checkers/index.ts';
import { violated } from '../workload/index.ts';
import type { Handle, LogNodes, Process } from './log-nodes.ts';
import { describe, MachineHistory, messageOf, REJECTED } from './machine-history.ts';
import type { Envelope, Subject } from './machine-history.ts';
import { Workload } from './workload.ts';
import type { Call } from './workload.ts';

type Input<Command> =
  | ({ readonly kind: 'submit' } & Envelope<Command>)
  | { readonly kind: 'query' | 'stale query' | 'snapshot' };
type Log<State, Command> = Handle & MachineCalls<State, Envelope<Command>, unknown>;

export const EMPTY_COMMAND = 'empty command';
const SHOWN = 200;

export class MachineWorkload<State, Command, Result> extends Workload<Log<State, Command>, Input<Command>> {
  readonly history: MachineHistory<State, Command, Result>;
  readonly #settings: MachineSettings;
  readonly #readers = new WeakMap<Process, (state: State, index: number) => string>();
  #nextId = 1;

  constructor(nodes: LogNodes, name: string, subject: Subject<State, Command, Result>, settings: MachineSettings) {
    super(nodes, name);
    this.history = new MachineHistory(nodes.world, subject);
    this.#settings = settings;
  }

  options(process: Process): object {
    const { machine, read } = this.history.watch(process.node);
    this.#readers.set(process, read);
    const onDivergence = ({ offset, local, remote }: Divergence): void =>
      this.nodes.fail(
        'S1',
        `the snapshots of nodes ${local.id} and ${remote.id} at offset ${offset} have different hashes: ` +
          'equal states must give equal hashes, and later commands must not change what capture returns',
      );
    return { ...this.#settings, machine, onDivergence };
  }

  submit(
    node: number,
    content: { readonly command?: Command },
    abortMs?: number,
    onResult?: (result: Result) => void,
  ): Promise<Call<unknown> | null> {
    const envelope = { id: this.#nextId++, ...content };
    const returned = (result: unknown): string => {
      onResult?.(result as Result);
      return describe(result);
    };
    const thrown = (error: unknown): string => {
      if (error instanceof LogError && error.code === 'rejected') return `${REJECTED}${messageOf(error.cause)}`;
      throw error;
    };
    return this.call(
      node,
      { kind: 'submit', ...envelope },
      (log, options) => log.submit(envelope, options).then(returned, thrown),
      abortMs,
    );
  }

  query(node: number, stale: boolean): Promise<Call<unknown> | null> {
    return this.call(node, { kind: stale ? 'stale query' : 'query' }, (log, _options, process) =>
      log.query((state) => this.#readers.get(process)?.(state, log.status().machine?.commands ?? 0) ?? '', { stale }),
    );
  }

  snapshot(node: number): Promise<Call<unknown> | null> {
    return this.call(node, { kind: 'snapshot' }, async (log) => `${(await log.snapshot()).bytes} bytes`);
  }

  async probe(node: number): Promise<boolean> {
    return (await this.query(node, false))?.outcome === 'done' && (await this.submit(node, {}))?.outcome === 'done';
  }

  judge(): void {
    const operations = this.#judgeWrites().map((call): Operation<Call<Input<Command>>, string> => {
      const { process, outcome, output, calledAt, returnedAt } = call;
      return {
        process: process.name,
        key: this.name,
        input: call,
        output: outcome === 'done' ? output : null,
        calledAt,
        returnedAt,
      };
    });
    const verdict = linearize(this.#model(), operations);
    if (verdict.kind === 'unknown') throw new Error(`the history of ${this.name} is too long to judge`);
    if (verdict.kind === 'linearizable') return;
    const { input: call } = verdict.next;
    const index = call.input.kind === 'submit' ? this.history.indexOf.get(call.input.id) : undefined;
    const applied =
      index === undefined
        ? ''
        : `; it is command ${index}, for which apply returned ${this.history.applied[index]?.result}`;
    violated(
      'S3',
      `no order explains the call at ${call.calledAt.toFixed(1)} ms on node ${call.process.node}: ${this.textOf(call).slice(0, SHOWN)}${applied}`,
    );
  }

  protected describe(input: Input<Command>): string {
    if (input.kind !== 'submit') return input.kind;
    return 'command' in input ? `submit ${describe(input.command).slice(0, SHOWN)}` : EMPTY_COMMAND;
  }

  /** Returns the calls that read or changed the state. */
  #judgeWrites(): readonly Call<Input<Command>>[] {
    const newest = new Map<Process, number>();
    return this.calls.filter((call) => {
      const { input, outcome, process } = call;
      if (input.kind !== 'submit') return input.kind !== 'snapshot' && outcome === 'done';
      const index = this.history.indexOf.get(input.id);
      if (index === undefined)
        return outcome === 'done' && violated('S4', `${this.textOf(call)}, but it was never applied`);
      if (outcome === 'failed')
        violated('S4', `${this.textOf(call)} said that it had not committed, but it is command ${index}`);
      if (index < (newest.get(process) ?? 0))
        violated('S4', `command ${index} overtook an earlier call of node ${process.node}`);
      newest.set(process, index);
      return true;
    });
  }

  #model(): Model<number, Call<Input<Command>>, string> {
    const { applied } = this.history;
    return {
      initial: 0,
      hash: String,
      isRead: ({ input }) => input.kind !== 'submit',
      sessionOf: ({ input, process }) => (input.kind === 'stale query' ? { name: process.name } : null),
      step: (count, { input }, output) => {
        if (input.kind !== 'submit') return applied[count]?.state === output ? [count] : [];
        const next = applied[count + 1];
        return next?.id === input.id && (output === null || output === next.result) ? [count + 1] : [];
      },
    };
  }
}
