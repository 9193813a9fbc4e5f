/**
 * The help text of `flotilla chaos`: commands, options, exit codes, examples. Kept by hand, because the options of a command are read
 * by the command (`options.ts`).
 */
import { EXPLORE_USAGE } from '../explore/command.ts';
import { LIVE_USAGE } from '../live/command.ts';
import { DAMAGE_USAGE } from '../live/damage/command.ts';
import { EXEC_USAGE } from '../live/exec/options.ts';
import { HOSTS_USAGE } from '../live/hosts/options.ts';

const PARTS: Readonly<Record<string, string>> = {
  run: `flotilla chaos [run]             simulate clusters under random workloads and faults, and check all invariants
  --minutes M                    run for M minutes, starting at a random seed (default 10)
  --seeds N [--from HEX]         run N consecutive seeds, starting at HEX (default 1)
  --seed HEX                     run one seed and print its trace hash
  --html [FILE]                  with --seed: write its timeline (default run-SEED.html in --out)
  --profile P                    default, network, disk, clock, membership, transactions, queues, adapters, jobs, powerloss, upgrade,
                                 machines, lasting, rot, beyond, year, mirror and backup (two clusters),
                                 or log (flotilla/log instead of brokers)
  --faults a,b                   inject only these faults
  --nodes N                      cluster size, 1 to 7
  --ms N                         duration of the fault phase in virtual milliseconds
  --shape JSON                   fix these parameters instead of randomising them, such as {"flush":"os"}
  --jobs N                       worker processes (default: one per core)
  --twice                        run every seed twice and compare the traces (default: one seed in 25)
  --stop                         stop at the first violation
  --no-shrink                    do not minimise failing schedules
  --no-canaries                  skip the planted bugs that test the checkers
  --quiet                        print no progress
  --out DIR                      directory for fail-SEED.json (default .)
  -o json                        print {"seeds","simulatedHours","coreSeconds","faults","markersReached","markersTotal",
                                 "markersMissed","violations"} as the last line, plus "hash" with --seed`,
  replay: `flotilla chaos replay FILE       rerun the fault schedule of a failed seed
  --html FILE                    write a self-contained timeline of nodes, faults, requests and messages
  -o json                        print {"seed","hash","isSame","violation","decisions","misfits"};
                                 isSame is true if the recorded invariant fails again`,
  mutants: `flotilla chaos mutants [ID …]    plant known bugs in a copy of the code and check that they are caught
  --suite NAME                   what must catch them: cluster (chaos seeds; default), or in a checkout raft, storage, model
                                 or explore; for those four, ID may be part of a bug's description or file name
  --sample N                     plant a random sample of N bugs
  --sample-seed TEXT             determines the sample (default 1)
  --seeds N                      maximum seeds per bug (default 1000)
  --swarm                        use random faults and workloads instead of each bug's hint
  --shrink                       print a minimal schedule for each bug ("schedule" in JSON); up to two minutes per bug
  --canaries                     plant only the bugs that every campaign runs
  --jobs N                       bugs to run in parallel (default: one per core)
  --quiet                        print only bugs that were not caught
  -o json                        print [{"id","name","caught","seeds","invariant","seed","hinted"}]`,
  exec: EXEC_USAGE,
  live: `${LIVE_USAGE}\n\n${HOSTS_USAGE}`,
  damage: DAMAGE_USAGE,
  explore: EXPLORE_USAGE,
  check: `flotilla chaos check             run the regression replays, the canaries, and seeds derived from this commit
  --seeds N                      number of seeds (default 24); the log profile then runs as many, up to 8
  --jobs N                       processes at a time (default: all cores); 1 needs the least CPU time`,
};

const EXIT_CODES = 'Exit codes: 0 no violation, 1 violation found, 2 harness failure, 64 usage error, 130 interrupted.';

const EXAMPLES = `Examples:
  $ flotilla chaos run --seeds 1000 --profile disk
  $ flotilla chaos run --seed 8f3a --html
  $ flotilla chaos replay fail-8f3a.json --html run.html
  $ flotilla chaos exec --seed 1 -- npm test
  $ flotilla chaos live --minutes 10
  $ flotilla chaos mutants M12 M42`;

/** Of one command; of all, with examples, when there is none of that name. */
export function usageOf(command: string): string {
  const own = PARTS[command];
  const parts = own === undefined ? [...Object.values(PARTS), EXIT_CODES, EXAMPLES] : [own, EXIT_CODES];
  return parts.join('\n\n');
}
