/** One run of `checkMachine` as data: timed calls and faults. Removing either gives a smaller scenario. */
import { seededRandom } from '../../raft/index.ts';
import { versionOf } from '../../src/log/machine/index.ts';
import { isSameFailure } from '../nemesis/index.ts';
import type { RunResult } from '../nemesis/index.ts';
import type { NodeRecorder } from '../report/index.ts';
import { shrink } from '../schedule/index.ts';
import type { Decision, Schedule } from '../schedule/index.ts';
import type { Arbitrary, CommandSource, Generated } from './command-source.ts';
import type { LogFaultName } from './log-faults.ts';
import { LogNodes } from './log-nodes.ts';
import { recorderOf, runLogs } from './log-run.ts';
import type { FaultPlan } from './log-run.ts';
import type { Subject } from './machine-history.ts';
import { MachineWorkload } from './machine-workload.ts';
import { drawRollout } from './rollout.ts';
import type { RolloutStep } from './rollout.ts';

type Step<Command> = { readonly at: number; readonly node: number } & (
  | { readonly kind: 'submit'; readonly command: Generated<Command> }
  | { readonly kind: 'query' | 'stale query' | 'snapshot' | RolloutStep['kind'] }
);

export interface Scenario<Command> {
  readonly seed: string;
  readonly plan: FaultPlan;
  readonly steps: readonly Step<Command>[];
  /** Absent: the seed draws them. */
  readonly decisions?: readonly Decision[];
}

export interface Played<State, Command, Result> {
  /** With the decisions that were made. */
  readonly scenario: Required<Scenario<Command>>;
  readonly result: RunResult<FaultPlan>;
  readonly workload: MachineWorkload<State, Command, Result>;
  readonly recorder: NodeRecorder | null;
}

const MILLISECONDS = 3000;
const RESTART_MS = 400;
const CRASHES: readonly LogFaultName[] = ['kill', 'power-loss'];
const OTHER_FAULTS: readonly LogFaultName[] = [
  'kill-leader',
  'power-loss-all',
  'isolate-leader',
  'isolate',
  'one-way',
  'pause-leader',
  'clock-jump',
  'kill-at-disk',
];
const SHRINK_RUNS_MAX = 150;

export function hasRollout<State, Command, Result>({ machine, previous }: Subject<State, Command, Result>): boolean {
  return previous !== undefined || (machine.minVersion ?? Infinity) < versionOf(machine);
}

export async function drawScenario<Command>(
  seed: string,
  nodes: number,
  count: number,
  source: CommandSource<Command>,
  rolls: boolean,
): Promise<Scenario<Command>> {
  const random = seededRandom(seed).fork('scenario');
  const place = (): { at: number; node: number } => ({ at: random.below(MILLISECONDS), node: 1 + random.below(nodes) });
  const times = (kind: 'query' | 'stale query' | 'snapshot', length: number): Step<Command>[] =>
    Array.from({ length }, () => ({ ...place(), kind }));
  const commands = await source(random.below(2 ** 31), count);
  const steps = [
    ...commands.map((command): Step<Command> => ({ ...place(), kind: 'submit', command })),
    ...times('query', 12),
    ...times('stale query', 4),
    ...times('snapshot', 2 + random.below(4)),
  ];
  // Some calls coincide, so that they share a batch or race.
  const bunched = steps.map((step) => (random.below(3) === 0 ? { ...step, at: step.at - (step.at % 500) } : step));
  const faults = [...CRASHES, ...OTHER_FAULTS.filter(() => random.below(3) === 0)];
  if (rolls) bunched.push(...drawRollout(random, nodes, MILLISECONDS));
  return {
    seed,
    plan: { voters: nodes, faults, pace: 800, milliseconds: MILLISECONDS },
    steps: bunched.sort((left, right) => left.at - right.at),
  };
}

export async function play<State, Command, Result>(
  subject: Subject<State, Command, Result>,
  scenario: Scenario<Command>,
  records = false,
): Promise<Played<State, Command, Result>> {
  const { seed, plan, steps, decisions } = scenario;
  const sizes = { journalFileBytes: 64 << 10, snapshotChunkBytes: 4096 };
  const nodes = new LogNodes({ seed, nodes: plan.voters, voters: plan.voters, settings: {}, sizes });
  // A small interval keeps little of the log behind a snapshot, so that a node that was away needs a transfer.
  const workload = new MachineWorkload(nodes, 'machine', subject, { snapshotEveryBytes: 2048 });
  const perform = (step: Step<Command>): Promise<unknown> => {
    if (step.kind === 'submit') return workload.submit(step.node, { command: step.command.value });
    const { kind, node } = step;
    if (kind === 'query' || kind === 'stale query') return workload.query(node, kind === 'stale query');
    return kind === 'snapshot' ? workload.snapshot(node) : workload.roll({ kind, node });
  };
  const onAll = (kind: 'snapshot' | RolloutStep['kind']): Promise<unknown> =>
    nodes.world.complete(Promise.all(nodes.numbers().map((node) => perform({ at: 0, kind, node }))), {
      milliseconds: 120_000,
    });
  // The deployment of the previous machine is complete.
  const prepare = async (): Promise<void> => {
    if (subject.previous === undefined || !hasRollout({ machine: subject.previous })) return;
    await onAll('upgrade');
    await onAll('snapshot');
  };
  // The faults may have prevented the upgrade.
  const finish = async (recover: () => Promise<void>): Promise<void> => {
    if (workload.isUpgraded) return;
    for (const kind of ['deploy', 'upgrade'] as const) await onAll(kind).then(recover);
  };
  const begin = (): void => {
    for (const step of steps) nodes.world.decide(nodes.world.now() + step.at, () => void perform(step));
  };
  // Dead nodes return soon, or most commands would find none. Every run ends with a restart, so that a snapshot is restored.
  const moreFaults = (schedule: Schedule): void => {
    const { world } = nodes;
    for (let at = RESTART_MS; at < plan.milliseconds; at += RESTART_MS)
      world.decide(world.now() + at, () => nodes.dead().forEach((node) => schedule.act({ kind: 'start', node })));
    world.decide(world.now() + plan.milliseconds - 1, () => schedule.act({ kind: 'kill', node: plan.voters }));
  };
  const run = { nodes, workloads: [workload], shape: plan, decisions, moreFaults, prepare, begin, finish };
  const recorder = records ? recorderOf(run) : null;
  const result = await runLogs(run);
  return { scenario: { ...scenario, decisions: result.decisions }, result, workload, recorder };
}

/** Removes faults and calls, and simplifies commands, while the scenario fails in the same way. */
export async function shrinkScenario<State, Command, Result>(
  subject: Subject<State, Command, Result>,
  commands: Arbitrary<Command>,
  first: Played<State, Command, Result>,
): Promise<Required<Scenario<Command>>> {
  let best = first.scenario;
  let runs = 0;
  const enough = (): boolean => runs >= SHRINK_RUNS_MAX;
  const fails = async (change: Partial<Scenario<Command>>): Promise<boolean> => {
    runs += 1;
    const { scenario, result } = await play(subject, { ...best, ...change });
    if (!isSameFailure(result.failure, first.result.failure)) return false;
    best = scenario;
    return true;
  };
  // Most failures need no query and no network fault, and trying that first saves many runs.
  await fails({ steps: best.steps.filter(({ kind }) => !kind.endsWith('query')) });
  await fails({ decisions: best.decisions.filter((decision) => 'node' in decision) });
  const size = (): number => best.steps.length + best.decisions.length;
  for (let before = Infinity; size() < before && !enough();) {
    before = size();
    await shrink(best.decisions, { fails: (decisions) => fails({ decisions }), enough });
    await shrink(best.steps, { fails: (steps) => fails({ steps }), enough });
  }
  const simplify = async (index: number): Promise<boolean> => {
    const step = best.steps[index];
    if (step?.kind !== 'submit') return false;
    for (const command of commands.shrink(step.command.value as never, step.command.context)) {
      if (enough()) return false;
      if (await fails({ steps: best.steps.with(index, { ...step, command }) })) return true;
    }
    return false;
  };
  for (const index of best.steps.keys()) while (await simplify(index));
  return best;
}
