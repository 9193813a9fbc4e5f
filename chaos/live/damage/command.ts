/** `flotilla chaos damage`: parses the command line, runs the rounds and prints the report. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { seededRandom } from '../../../raft/index.ts';
import { parsed, readOutput, UsageError, whole } from '../../command/options.ts';
import { EXIT } from '../../command/run.ts';
import { packageRoot } from '../node-program.ts';
import { DAMAGE_NAMES, drawPlan, FILE_GROUPS } from './plan.ts';
import type { PlanOptions } from './plan.ts';
import { runRotRound } from './rot-round.ts';
import type { RotPlan } from './rot-round.ts';
import { FAILURES, runRound } from './round.ts';
import type { RoundResult } from './round.ts';
import { ROT_DAMAGES } from './segment-rot.ts';

export const DAMAGE_USAGE = `flotilla chaos damage            kill real nodes, damage one data directory, restart, and check for data loss
  --rounds N                     number of rounds (default 300; 2 with --rot)
  --round N                      run only round N; with --rounds, start at round N
  --seed TEXT                    determines the plan of every round (default 1)
  --nodes N                      1, 3 or 5 (default 3); a single node must refuse to start or report any loss
  --damage NAME                  only this damage: ${DAMAGE_NAMES.join(', ')}
                                 with --rot: ${ROT_DAMAGES.join(', ')}
  --files NAME                   prefer these files: ${FILE_GROUPS.join(', ')}
  --rot N                        instead, damage N batches (up to 10000) across all replicas of one partition, under load
  --megabytes N                  with --rot: the size of that partition in MiB (default 32, up to 16384)
  --settings KEY=VALUE,…         additional node settings
  --package DIR                  test the build in this package directory, such as an older release
  -o json                        print {"seed","rounds","acknowledged","lost","outcomes","files","failures"},
                                 plus "logBytes" and "copiedBytes" with --rot`;

const ROUNDS_MAX = 1_000_000;
const ROT_BATCHES_MAX = 10_000;
const MEGABYTES_MAX = 16_384;

interface DamageOptions extends PlanOptions {
  readonly seed: string;
  readonly first: number;
  readonly rounds: number;
  readonly program: string;
  readonly settings: readonly string[];
  readonly json: boolean;
  readonly rot: RotPlan | null;
}

interface Finished extends RoundResult {
  readonly round: number;
  /** Data and logs of a failed round; null if the round passed. */
  readonly directory: string | null;
}

function readOptions(args: readonly string[]): DamageOptions {
  const names = ['rounds', 'round', 'seed', 'nodes', 'damage', 'files', 'settings', 'package', 'rot', 'megabytes'];
  const values = parsed(args, {
    ...Object.fromEntries(names.map((name) => [name, { type: 'string' as const }])),
    output: { type: 'string', short: 'o' },
  });
  const text = (name: string): string | undefined => values[name] as string | undefined;
  const choice = <T extends string>(name: string, allowed: readonly T[]): T | undefined => {
    const found = allowed.find((each) => each === text(name));
    if (found !== text(name)) throw new UsageError(`invalid --${name} ${text(name)}; use one of ${allowed.join(', ')}`);
    return found;
  };
  const first = whole('--round', text('round'), 1, ROUNDS_MAX);
  const batches = whole('--rot', text('rot'), 1, ROT_BATCHES_MAX);
  const megabytes = whole('--megabytes', text('megabytes'), 1, MEGABYTES_MAX);
  if (batches === null && megabytes !== null) throw new UsageError('--megabytes needs --rot');
  if (batches !== null && (text('files') !== undefined || text('nodes') === '1'))
    throw new UsageError('--rot damages the segments of several replicas; remove --files and --nodes 1');
  const rounds = batches === null ? 300 : 2;
  const options = {
    rot: batches === null ? null : { batches, megabytes: megabytes ?? 32, damage: choice('damage', ROT_DAMAGES) },
    seed: text('seed') ?? '1',
    first: first ?? 1,
    rounds: whole('--rounds', text('rounds'), 1, ROUNDS_MAX) ?? (first === null ? rounds : 1),
    nodes: Number(choice('nodes', ['1', '3', '5']) ?? 3),
    damage: batches === null ? choice('damage', DAMAGE_NAMES) : undefined,
    files: choice('files', FILE_GROUPS),
    program: resolve(text('package') ?? packageRoot(), 'dist/bin/node.js'),
    settings: text('settings')?.split(',') ?? [],
    json: readOutput(text('output')),
  };
  if (!existsSync(options.program)) throw new UsageError(`${options.program} does not exist; build that package first`);
  return options;
}

async function runOne(options: DamageOptions, round: number, interrupted: Promise<null>): Promise<Finished | null> {
  const random = seededRandom(`damage ${options.seed} round ${round}`);
  const plan = drawPlan(random, options);
  const directory = mkdtempSync(join(tmpdir(), 'flotilla-damage-'));
  const print = (line: string): void => void (options.json ? process.stderr : process.stdout).write(`${line}\n`);
  const hint = `  data and logs: ${directory}\n  to repeat it, replace --rounds with --round ${round}`;
  const { rot } = options;
  const common = { ...options, directory, plan, random, interrupted };
  const replication = round % 2 === 1 ? 'isr' : 'quorum';
  const running = rot === null ? runRound(common) : runRotRound({ ...common, rot, replication });
  const result = await running.catch((error: unknown) => {
    print(`round ${round} could not run\n${hint}`);
    throw error;
  });
  const failed = FAILURES.some((outcome) => outcome === result?.outcome);
  if (!failed) rmSync(directory, { recursive: true, force: true });
  if (result === null) return null;
  const outcome = failed ? result.outcome.toUpperCase() : result.outcome;
  const onVictim = `node ${plan.victim} ${result.description}; restarted ${plan.restartOrder.join(', ')}`;
  print(`round ${round} ${outcome}: ${rot === null ? onVictim : result.description}`);
  if (failed) print(`  ${result.detail}\n${hint}`);
  return { round, ...result, directory: failed ? directory : null };
}

function countEach(names: readonly string[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const name of names.toSorted()) counts[name] = (counts[name] ?? 0) + 1;
  return counts;
}

function summary({ seed, json, rot }: DamageOptions, results: readonly Finished[]): string {
  const acknowledged = results.reduce((sum, result) => sum + result.acknowledged, 0);
  const lost = results.reduce((sum, result) => sum + result.lost, 0);
  const outcomes = countEach(results.map(({ outcome }) => outcome));
  const files = countEach(results.map(({ kind }) => kind));
  const failures = results.filter(({ directory }) => directory !== null);
  const logBytes = results.reduce((sum, result) => sum + (result.logBytes ?? 0), 0);
  const copiedBytes = results.reduce((sum, result) => sum + (result.copiedBytes ?? 0), 0);
  const totals = { seed, rounds: results.length, acknowledged, lost, outcomes, files, failures };
  if (json) return JSON.stringify({ ...totals, ...(rot && { logBytes, copiedBytes }) });
  const share = ((100 * copiedBytes) / logBytes).toFixed(2);
  const list = (counts: Record<string, number>): string =>
    Object.entries(counts)
      .map(([name, count]) => `${count} ${name}`)
      .join(', ');
  return [
    `damaged: ${list(files)}`,
    `outcomes: ${list(outcomes)}`,
    ...(logBytes === 0 ? [] : [`repairs copied ${copiedBytes} bytes, ${share} % of the size of one replica`]),
    `${failures.length} of ${results.length} rounds failed; ${lost} of ${acknowledged} acknowledged records and commits lost`,
  ].join('\n');
}

/** Resolves to the exit code. Throws {@link UsageError}. */
export async function damageCommand(args: readonly string[]): Promise<number> {
  const options = readOptions(args);
  const interrupted = new Promise<null>((done) => {
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => done(null));
  });
  const results: Finished[] = [];
  while (results.length < options.rounds) {
    const result = await runOne(options, options.first + results.length, interrupted);
    if (result === null) break;
    results.push(result);
  }
  process.stdout.write(`${summary(options, results)}\n`);
  if (results.some(({ directory }) => directory !== null)) return EXIT.violation;
  return results.length < options.rounds ? EXIT.interrupted : EXIT.nothing;
}
