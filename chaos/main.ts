/**
 * `npm run chaos` and `flotilla chaos`: whole clusters under simulated faults, every failure a seed that can be run again.
 *
 *   run      seeds on all cores (default)          replay   one failing schedule again, as a picture too
 *   live     real processes, sockets and disks     mutants  planted bugs, and which seed finds each
 *   explore  all orders of a small Raft group      check    what CI runs: regressions, canaries, seeds
 *   damage   real nodes restart on a damaged data directory
 *   exec     the user's own program against a real cluster
 */
import { availableParallelism } from 'node:os';
import { check } from './command/check.ts';
import { baselineIn, mutants } from './command/mutants.ts';
import { readRunOptions, UsageError } from './command/options.ts';
import { replay } from './command/replay.ts';
import { EXIT, run } from './command/run.ts';
import type { RunParts } from './command/run.ts';
import { helpCommand, usageOf } from './command/usage.ts';
import { serve } from './command/worker.ts';
import { exploreCommand } from './explore/command.ts';
import { liveCommand } from './live/command.ts';
import { damageCommand } from './live/damage/command.ts';
import { execCommand } from './live/exec/index.ts';
import { hostsCommand } from './live/hosts/index.ts';
import { ROUND_COMMAND, serveRound } from './live/hosts/round-process.ts';
import { canaries } from './mutants/index.ts';

const entry = process.argv[1] ?? '';

async function main(args: readonly string[]): Promise<number> {
  const [first = 'run', ...rest] = args;
  const command = first.startsWith('-') ? 'run' : first;
  const left = first.startsWith('-') ? args : rest;
  const own = left.includes('--') ? left.slice(0, left.indexOf('--')) : left;
  if (own.includes('--help') || own.includes('-h') || command === 'help') {
    // Options without a command are those of `run`.
    const subject = first === 'help' ? rest[0] : args.length > 1 ? command : first;
    process.stdout.write(`${usageOf(subject ?? '', own)}\n`);
    return EXIT.nothing;
  }
  if (command === 'live' && own.includes('--hosts')) return hostsCommand(left);
  if (process.platform === 'win32' && ['live', 'exec', 'damage'].includes(command))
    throw new UsageError(
      `chaos ${command} is not available on Windows: it needs Unix signals. Use WSL, or \`up --chaos\``,
    );
  const cores = availableParallelism();
  const parts: RunParts = { entry, canaries: (pool, jobs) => canaries(jobs, baselineIn(pool)) };
  switch (command) {
    case 'run':
      return run(readRunOptions(left, cores), parts);
    case 'check':
      return check(left, cores, parts);
    case 'replay':
      return replay(left);
    case 'live':
      // After Ctrl-C kafkajs asks for its cluster for ever, and cannot be told that there is none.
      return process.exit(await liveCommand(left));
    case 'exec':
      return execCommand(left);
    case 'damage':
      return damageCommand(left);
    case 'mutants':
      return mutants(left, cores);
    case 'explore':
      return exploreCommand(left);
    default:
      throw new UsageError(
        `unknown chaos command ${command}; use one of run, replay, exec, live, damage, mutants, explore, check`,
      );
  }
}

if (process.argv[2] === 'worker') serve();
else if (process.argv[2] === ROUND_COMMAND && process.send !== undefined) void serveRound(process.argv.slice(3));
else
  main(process.argv.slice(2)).then(
    (code) => {
      process.exitCode = code;
    },
    (error: unknown) => {
      if (error instanceof UsageError) {
        process.stderr.write(`${error.message}\nnext: ${helpCommand(process.argv[2])}\n`);
        process.exitCode = EXIT.usage;
        return;
      }
      // Left to Node it would end with 1, which says that something was found.
      process.stderr.write(`harness failure: ${error instanceof Error ? error.stack : String(error)}\n`);
      process.exit(EXIT.broken);
    },
  );
