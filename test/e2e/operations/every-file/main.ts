/**
 * `npm run task -- every-file [PATTERN...] [--except PATTERN] [--seed S] [--list]`: fills three real nodes with ISR, quorum and compacted
 * topics, a queue, groups and transactions. It takes the kinds of file from their directories, and damages copies of them.
 * Run it after a change to any file in a data directory, to repair or to salvage.
 *
 * A cell such as `meta/N.ldb cut killed all` has four parts:
 *
 *   kind    a path without its numbers; a star for the partition means one file in every partition
 *   damage  flipped (a bit), zeroed (a sector), cut, deleted
 *   state   running, stopped, killed
 *   nodes   one, all
 *
 * A run follows the commands that errors name, and reads everything back. A record may be missing only if all its copies were damaged
 * and a command accepted the loss. Running nodes are then killed, restarted and read again. Kinds that must heal by themselves share
 * runs. A failed run keeps its directories and output.
 *
 * The task runs the cells that match all its patterns and not `--except`. `--list` prints them, and `--seed` moves the damage.
 */
import { parseArgs } from 'node:util';
import { manualCluster } from '../../../../chaos/live/manual-cluster.ts';
import { seededRandom } from '../../../../raft/index.ts';
import { Drill } from './drill.ts';
import type { Run } from './drill.ts';
import { DAMAGES, SCOPES, shareRuns, STATES } from './files.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: '1' },
    except: { type: 'string', default: '^$' },
    list: { type: 'boolean' },
  },
});
const [except, ...patterns] = [values.except, ...positionals].map((each) => new RegExp(each));
const counts = new Map<string, number>();

function nameOf({ damage, state, scope }: Omit<Run, 'kinds'>, kind: string): string {
  return `${kind} ${damage} ${state} ${scope}`;
}

function selectedRuns(drill: Drill): Run[] {
  const isSelected = (name: string): boolean => patterns.every((each) => each.test(name)) && !except.test(name);
  const rows = SCOPES.flatMap((scope) =>
    DAMAGES.flatMap((damage) => STATES.map((state) => ({ damage, state, scope }))),
  );
  return rows.flatMap((row) =>
    shareRuns(
      drill.kinds(row.state).filter((kind) => isSelected(nameOf(row, kind))),
      row,
    ).map((kinds) => ({
      ...row,
      kinds,
    })),
  );
}

async function play(drill: Drill, run: Run): Promise<void> {
  const since = performance.now();
  const outcome = await drill.play(run);
  const steps = outcome.steps.join(', ');
  const { failure } = outcome;
  const verdict = failure === null ? (steps === '' ? 'healed' : 'recovered') : 'FAILED';
  counts.set(verdict, (counts.get(verdict) ?? 0) + run.kinds.length - drill.absent.size);
  const seconds = Math.round((performance.now() - since) / 1000);
  console.log(`${verdict.padEnd(10)}${nameOf(run, run.kinds.join())} (${seconds} s)${steps && ` after ${steps}`}`);
  for (const kind of drill.absent) console.log(`          not tested: no node had ${kind}`);
  if (failure !== null) console.log(`          ${failure}`);
}

const cluster = await manualCluster();
try {
  const drill = new Drill(cluster, seededRandom(values.seed));
  await drill.populate();
  const runs = selectedRuns(drill);
  if (runs.length === 0) throw new Error('no cell matches; --list without a pattern shows them all');
  for (const run of runs)
    if (values.list === true) for (const kind of run.kinds) console.log(nameOf(run, kind));
    else await play(drill, run);
} finally {
  await cluster.stop();
}
for (const [verdict, count] of counts) console.log(`${verdict}: ${count} cells`);
process.exitCode = counts.has('FAILED') ? 1 : 0;
