/**
 * The help of `flotilla chaos` and of each of its commands, in 80 columns. The commands read their options themselves (`options.ts`).
 */
import { EXPLORE_USAGE } from '../explore/command.ts';
import { LIVE_USAGE } from '../live/command.ts';
import { DAMAGE_USAGE } from '../live/damage/command.ts';
import { EXEC_USAGE } from '../live/exec/options.ts';
import { HOSTS_USAGE } from '../live/hosts/options.ts';
import { FAMILIES, PROFILE_NAMES } from '../nemesis/index.ts';
import type { FamilyName } from '../nemesis/index.ts';
import { OWN_PROFILES, ownProfile } from '../seed.ts';
import type { SeedShape } from '../seed.ts';
import { row, wrap } from '../text.ts';

const OVERVIEW = `flotilla chaos [COMMAND]  Run whole clusters under injected faults and check their invariants
  run  simulate random workloads and faults (default)
  replay FILE  rerun the faults of a failed seed
  mutants [ID …]  check that planted bugs are caught
  exec -- COMMAND  run your own program against a cluster under faults
  live  inject faults into real processes
  damage  damage the files of real nodes
  explore  model-check replication and elections
  check  run what CI runs`;

const FAULT_KINDS = `Faults (\`flotilla chaos run --help\` has their names for --faults):
  processes  kills, power losses, pauses, restarts, out of memory
  network  partitions, one-way cuts, slow links, broken connections
  disks  slow, full, failing, damaged and rolled-back disks
  clocks  clocks that jump, drift or stop`;

const EXAMPLES = `Examples:
  $ flotilla chaos run --profile basic --seed 1 --html
  $ flotilla chaos run --seeds 100 --faults kill-leader,isolate
  $ flotilla chaos mutants M12 --shrink
  $ flotilla chaos replay fail-M12.json
  $ flotilla chaos exec --seed 1 -- npm test

\`flotilla chaos COMMAND --help\` lists a command's options.`;

/** A title and rows, each of two columns that two or more spaces separate. A deeply indented line continues its row. */
const COMMANDS: Readonly<Record<string, string>> = {
  run: `flotilla chaos [run]  simulate clusters under random workloads and faults, and check their invariants
  --minutes M  run random seeds for M minutes (default 10)
  --seeds N  run N consecutive seeds
  --from HEX  the first of these seeds (default 1)
  --seed HEX  run one seed
  --html [FILE]  with --seed: write its timeline (run-SEED.html)
  --profile P  ${[...PROFILE_NAMES, ...Object.keys(OWN_PROFILES)].join(', ')}
  --faults a,b  inject only these faults (see below)
  --nodes N  cluster size, 1 to 7 (growth: up to 9; regions: at least 3)
  --ms N  inject faults for N simulated milliseconds
  --shape JSON  fix random parameters, such as {"flush":"os"}
  --jobs N  worker processes (default: one per core)
  --twice  run every seed twice and compare the traces
  --stop  stop at the first violation
  --no-shrink  do not minimise failing schedules
  --no-canaries  skip the planted bugs that test the checkers
  --quiet  print no progress
  --out DIR  directory for fail-SEED.json and the timeline
  -o json  print the report as one line of JSON`,
  replay: `flotilla chaos replay FILE  rerun the fault schedule of a failed seed or of a planted bug
  --html FILE  write a timeline of nodes, faults and requests
  --no-plant  do not plant the bug that the file names
  -o json  print {"seed","hash","isSame","violation","decisions","misfits"}; isSame is true if the recorded invariant fails again`,
  mutants: `flotilla chaos mutants [ID …]  plant known bugs in a copy of the code and check that they are caught
  --shrink  find a short schedule that exposes each bug, and write it to fail-ID.json; up to two minutes per bug
  --out DIR  directory for these files (default .)
  --suite NAME  what must catch the bugs: cluster (chaos seeds; default), or in a checkout raft, storage, model, memory, rescue,
    tier or explore; for those, ID may be part of a bug's description or file name
  --sample N  plant a random sample of N bugs
  --sample-seed TEXT  determines the sample (default 1)
  --seeds N  maximum seeds per bug (default 1000)
  --swarm  use random faults instead of those chosen for each bug
  --canaries  plant only the bugs that every campaign runs
  --jobs N  bugs to run in parallel (default: one per core)
  --quiet  print only bugs that were not caught
  -o json  print [{"id","name","caught","seeds","invariant","seed","hinted"}], plus "schedule" and "replay" with --shrink`,
  exec: EXEC_USAGE,
  live: `${LIVE_USAGE}\n\n${HOSTS_USAGE}`,
  damage: DAMAGE_USAGE,
  explore: EXPLORE_USAGE,
  check: `flotilla chaos check  run the regression replays, the canaries, and seeds of every profile
  --seeds N  number of seeds (default 24); the log profile then runs as many, up to 8
  --from HEX  the first of these seeds (default: derived from this commit)
  --jobs N  processes at a time (default: one per core)`,
};

const FAMILY_LABELS: Readonly<Record<FamilyName, string>> = {
  process: 'processes',
  life: 'crashes',
  network: 'network',
  disk: 'disks',
  damage: 'damage',
  deceit: 'lying disks',
  beyond: 'beyond the budget',
  clock: 'clocks',
  voters: 'voters',
  machines: 'workers',
  queues: 'queues',
  store: 'the store',
  recipes: 'sequences',
};

const EXIT_CODES = 'Exit codes: 0 no violation, 1 violation found, 2 harness failure, 64 usage error, 130 interrupted.';
const COLUMN = 22;
const FAULT_COLUMN = 15;

function layOut(usage: string): string {
  const lines = usage.replaceAll(/\n {4,}/g, ' ').split('\n');
  const laidOut = lines.map((line) => {
    const [label = '', text] = line.trim().split(/ {2,}/);
    if (text === undefined) return wrap(label, line.startsWith(' ') ? '  ' : '');
    if (line.startsWith(' ')) return row(label, text, COLUMN);
    return `${label}\n${wrap(`${text.charAt(0).toUpperCase()}${text.slice(1)}.`)}\n`;
  });
  return laidOut.join('\n');
}

function faultsOf(profile: string | undefined): string {
  const own = ownProfile({ profile } as SeedShape);
  if (own !== null) return `Faults of the ${profile} profile:\n${wrap(own.faults.join(', '), '  ')}`;
  const rows = Object.entries(FAMILY_LABELS).map(([family, label]) =>
    row(label, Object.keys(FAMILIES[family as FamilyName]).join(', '), FAULT_COLUMN),
  );
  const others = `For the faults of ${Object.keys(OWN_PROFILES).join(', ')}, add --profile P.`;
  return ['Faults:', ...rows, wrap(others, '  ')].join('\n');
}

/** The help of one command, or the overview if there is none of that name. `args` may name the profile whose faults to list. */
export function usageOf(command: string, args: readonly string[] = []): string {
  if (!Object.hasOwn(COMMANDS, command))
    return [layOut(OVERVIEW), layOut(FAULT_KINDS), EXAMPLES, wrap(EXIT_CODES)].join('\n\n');
  const faults = command === 'run' ? [faultsOf(/--profile[ =](\S+)/.exec(args.join(' '))?.[1])] : [];
  return [layOut(COMMANDS[command] ?? ''), ...faults, wrap(EXIT_CODES)].join('\n\n');
}

/** The command that shows the help for a command line that starts with `first`. */
export function helpCommand(first = 'run'): string {
  const command = first.startsWith('-') ? 'run' : first;
  return `flotilla chaos ${Object.hasOwn(COMMANDS, command) ? `${command} ` : ''}--help`;
}
