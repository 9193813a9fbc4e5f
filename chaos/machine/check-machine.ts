/**
 * `checkMachine`: runs an application's state machine on the real library in the simulator, under partitions, crashes and power loss.
 *
 * ```
 *  seed ─▶ commands and faults ─▶ run ─ fails ─▶ shrink ─▶ MachineCheckError with a timeline
 * ```
 */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { checkMachineOptions, versionOf } from '../../src/log/machine/index.ts';
import type { Machine } from '../../src/log/machine/machine.ts';
import { INVARIANTS } from '../checkers/index.ts';
import type { Failure } from '../nemesis/index.ts';
import { pageOf, textOf } from '../report/index.ts';
import type { Picture } from '../report/index.ts';
import { describeDecision } from '../schedule/index.ts';
import { commandSource } from './command-source.ts';
import type { Arbitrary } from './command-source.ts';
import { inShieldedProcess } from './host-process.ts';
import { REJECTED } from './machine-history.ts';
import type { Subject } from './machine-history.ts';
import { EMPTY_COMMAND } from './machine-workload.ts';
import { drawScenario, hasRollout, play, shrinkScenario } from './scenario.ts';
import type { Played } from './scenario.ts';

export interface CheckMachineOptions<State, Command, Result> {
  readonly machine: Machine<State, Command, Result>;
  /** The machine that is deployed now. Each run replaces it node by node, rolls one node back, and calls `upgrade`. */
  readonly previous?: Machine<unknown, never, unknown>;
  /** For an `apply` that means to change the state before it throws. Default: false. */
  readonly rejectionsMayChangeState?: boolean;
  /** A fast-check arbitrary. */
  readonly commands: Arbitrary<NoInfer<Command>>;
  /** Must not throw or return false after any command. */
  readonly invariant?: (state: State, context: { readonly version: number }) => unknown;
  /** The part of the state on which replicas must agree. Default: all of it, except private fields. */
  readonly observe?: (state: State, context: { readonly version: number }) => unknown;
  /** Default: 10. */
  readonly runs?: number;
  /** Default: 30. */
  readonly commandsPerRun?: number;
  /** Default: 3. */
  readonly nodes?: number;
  /** Repeats a check. Default: random. */
  readonly seed?: string | number;
  /** A file to which the interactive timeline of a failure is written. */
  readonly html?: string;
}

export interface MachineCheck {
  readonly seed: string;
  readonly runs: number;
  /** Commands that were applied, including the rejected ones. */
  readonly commands: number;
  readonly rejected: number;
  readonly faults: number;
  /** Snapshots that were restored and compared with the saved state. */
  readonly restores: number;
}

/** The smallest failing run that was found. */
export class MachineCheckError<Command = unknown> extends Error {
  override readonly name = 'MachineCheckError';
  /** Pass it as `seed` to repeat the failure in the first run. */
  declare readonly seed: string;
  /** The id of the violated invariant. */
  declare readonly invariant: string;
  declare readonly commands: readonly Command[];
  declare readonly faults: readonly string[];

  constructor(
    message: string,
    details: Pick<MachineCheckError<Command>, 'seed' | 'invariant' | 'commands' | 'faults'>,
  ) {
    super(message);
    Object.assign(this, details);
  }
}

const OPTIONS = [
  'machine',
  'previous',
  'rejectionsMayChangeState',
  'commands',
  'invariant',
  'observe',
  'runs',
  'commandsPerRun',
  'nodes',
  'seed',
  'html',
];

/** Resolves to what was tried. Rejects with a {@link MachineCheckError} if the machine is wrong. */
export async function checkMachine<State, Command, Result>(
  options: CheckMachineOptions<State, Command, Result>,
): Promise<MachineCheck> {
  checkOptions(options);
  const { runs = 10, commandsPerRun = 30, nodes = 3 } = options;
  const seed = String(options.seed ?? randomBytes(4).toString('hex'));
  const source = await commandSource(options.commands);
  return inShieldedProcess(async (enterTimeZone) => {
    const subject = { ...options, enterTimeZone };
    const total = { seed, runs, commands: 0, rejected: 0, faults: 0, restores: 0 };
    let rejection = '';
    let hasChanged = false;
    for (let run = 0; run < runs; run += 1) {
      const played = await play(
        subject,
        await drawScenario(run === 0 ? seed : `${seed}-${run}`, nodes, commandsPerRun, source, hasRollout(subject)),
      );
      const { result, workload } = played;
      if (result.failure !== null) throw await report(subject, played, result.failure);
      const { applied, indexOf, restores } = workload.history;
      for (const { input } of workload.calls) {
        const outcome = 'command' in input ? applied[indexOf.get(input.id) ?? -1]?.result : undefined;
        if (outcome !== undefined) total.commands += 1;
        if (outcome?.startsWith(REJECTED) !== true) continue;
        total.rejected += 1;
        rejection = outcome;
      }
      total.faults += Object.values(result.faults).reduce((sum, count) => sum + count, 0);
      total.restores += restores;
      hasChanged ||= applied.some(({ state }) => state !== applied[0]?.state);
    }
    if (total.rejected > 0 && total.rejected === total.commands)
      throw new Error(
        `checkMachine checked nothing: apply threw for all ${total.commands} commands; the last was ${rejection}`,
      );
    if (!hasChanged)
      throw new Error(
        'checkMachine checked nothing: no command changed the state; apply must change it in place, and private fields need observe',
      );
    return total;
  });
}

async function report<State, Command, Result>(
  options: CheckMachineOptions<State, Command, Result> & Subject<State, Command, Result>,
  first: Played<State, Command, Result>,
  firstFailure: Failure,
): Promise<MachineCheckError<Command>> {
  const { scenario, result, recorder } = await play(
    options,
    await shrinkScenario(options, options.commands, first),
    true,
  );
  const { seed, steps, decisions } = result.failure === null ? first.scenario : scenario;
  const failure = result.failure ?? firstFailure;
  const commands = steps.flatMap((step) => (step.kind === 'submit' ? [step.command.value] : []));
  const faults = decisions.filter(({ kind }) => kind !== 'start').map(describeDecision);
  const lines = [...headline(failure), ''];
  const picture =
    result.failure === null
      ? undefined
      : recorder?.picture(result, `checkMachine, seed ${seed}`, ['times are virtual']);
  if (picture === undefined)
    lines.push('The failure did not repeat. Does the machine keep anything outside its state?');
  else
    lines.push(
      `Shrunk to ${counted(commands, 'command')} and ${counted(faults, 'fault')}:`,
      textOf(withoutProbes(picture)),
    );
  lines.push('', `Repeat it with the option seed: '${seed}'`);
  if (picture !== undefined && options.html !== undefined) lines.push(write(options.html, pageOf(picture)));
  return new MachineCheckError(lines.join('\n'), { seed, invariant: failure.invariant, commands, faults });
}

/** Of the calls with which every run ends, only answered queries say anything about the machine. */
function withoutProbes(picture: Picture): Picture {
  const healedAt = picture.healedAt ?? Infinity;
  const operations = picture.operations.filter(
    ({ what, from, until }) => from < healedAt || (until !== null && !what.startsWith(EMPTY_COMMAND)),
  );
  return { ...picture, operations };
}

function headline({ invariant, text, details }: Failure): readonly string[] {
  if (invariant !== 'X2')
    return [text.replace(`${invariant}: `, ''), `This violates ${invariant}: ${INVARIANTS[invariant] ?? ''}.`];
  const frames = details.slice(details.lastIndexOf('TrapError')).split('\n');
  const caller = frames[frames.findIndex((frame) => /\bspring\b/.test(frame)) + 2];
  return [
    `the machine called ${text.split(' inside ')[0]}`,
    ...(caller === undefined ? [] : [caller]),
    'Replicas would disagree on the time or a random value: use timestamp and random from the third argument of apply.',
    'Timers, files and sockets cannot be simulated: give checkMachine a machine that works in memory.',
  ];
}

/** A file that cannot be written must not hide the failure. */
function write(path: string, page: string): string {
  try {
    writeFileSync(path, page);
    return `Timeline: ${path}`;
  } catch (error) {
    return `The timeline could not be written: ${String(error)}`;
  }
}

function counted({ length }: readonly unknown[], noun: string): string {
  return `${length} ${noun}${length === 1 ? '' : 's'}`;
}

function checkOptions(given: unknown): void {
  const refuse = (text: string): never => {
    throw new TypeError(`checkMachine: ${text}`);
  };
  const options = Object(given) as Readonly<Record<string, unknown>>;
  const unknown = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (unknown !== undefined) refuse(`unknown option ${unknown}; the options are ${OPTIONS.join(', ')}`);
  checkMachineOptions({ machine: options['machine'] ?? null });
  if (options['previous'] !== undefined) {
    checkMachineOptions({ machine: options['previous'] });
    const { machine, previous } = given as Required<CheckMachineOptions<unknown, unknown, unknown>>;
    const [from, to] = [versionOf(previous), versionOf(machine)];
    if (from > to) refuse(`previous has version ${from}, which is above machine.version (${to})`);
    if (from < (machine.minVersion ?? to)) refuse(`machine needs minVersion: ${from} to run beside previous`);
  }
  const { generate, shrink } = Object(options['commands']) as Partial<Arbitrary<unknown>>;
  if (typeof generate !== 'function' || typeof shrink !== 'function')
    refuse('commands must be a fast-check arbitrary, such as fc.record({ add: fc.integer() })');
  for (const [name, ...types] of [
    ['invariant', 'function'],
    ['observe', 'function'],
    ['html', 'string'],
    ['rejectionsMayChangeState', 'boolean'],
    ['seed', 'string', 'number'],
  ] as const)
    if (!['undefined', ...types].includes(typeof options[name])) refuse(`${name} must be a ${types.join(' or a ')}`);
  for (const [name, most] of [
    ['runs', 1_000_000],
    ['commandsPerRun', 2000],
    ['nodes', 7],
  ] as const) {
    const value = options[name] === undefined ? 1 : options[name];
    if (typeof value !== 'number' || !Number.isInteger(value) || value < 1 || value > most)
      refuse(`${name} must be an integer from 1 to ${most}`);
  }
}
