/**
 * `flotilla chaos explore`: its arguments, and how it ends.
 *
 * Exit code 0: nothing found; 1: something does not hold, told with a lightest schedule; 64: bad usage.
 */
import { getHeapStatistics } from 'node:v8';
import type { Policy } from '../../raft/index.ts';
import { THIS_SOFTWARE } from '../../src/platform/feature-level/index.ts';
import { parsed, UsageError, whole } from '../command/options.ts';
import type { Beginning } from './beginning.ts';
import { BUDGET, DEFAULTS, explore } from './explore.ts';
import type { Grain } from './move.ts';
import { BUDGET_MAX, type Budget } from './world-parts.ts';

export const EXPLORE_USAGE = `flotilla chaos explore           model-check a group of three replicas, up to a bound
  --seconds S                    time limit (default 60)
  --depth N                      maximum schedule weight (delivery 1, timeout 2, fault 2 or 3, outage 5)
  --policy quorum,isr            replication policies to search
  --level N                      feature level of isr groups (default: the newest)
  --grain fine,coarse,exchange   one step is a message, all messages of a connection, or a whole exchange or outage
  --from start,led,diverged      initial states
  --reach N                      a message may overtake N - 1 others on its connection (default 1: no reordering)
  --timeouts N --proposals N --crashes N --cuts N --stalls N --appointments N --lags N
                                 maximum number of events of each kind
  --outages N --rollbacks 0|1    the same for outages of all nodes and rolled-back disks, in the exchange grain`;

const POLICIES: readonly Policy[] = ['quorum', 'isr'];
const GRAINS: readonly Grain[] = ['fine', 'coarse', 'exchange'];
const BEGINNINGS: readonly Beginning[] = ['start', 'led', 'diverged'];
const REACH_MAX = 8;
const HEAP_SHARE_MAX = 0.85;

function listOf<T extends string>(name: string, text: string | undefined, all: readonly T[]): readonly T[] {
  const given = text?.split(',');
  if (given === undefined) return all;
  const unknown = given.find((value) => !(all as readonly string[]).includes(value));
  if (unknown !== undefined) throw new UsageError(`invalid --${name} ${unknown}; use one of ${all.join(', ')}`);
  return all.filter((value) => given.includes(value));
}

/** Every state stays in memory. */
function isHeapFull(): boolean {
  const { used_heap_size: used, heap_size_limit: limit } = getHeapStatistics();
  return used > HEAP_SHARE_MAX * limit;
}

/** Throws {@link UsageError}. */
export async function exploreCommand(args: readonly string[]): Promise<number> {
  const budgetNames = Object.keys(BUDGET) as (keyof Budget)[];
  const names = ['depth', 'seconds', 'policy', 'level', 'grain', 'from', 'reach', ...budgetNames];
  const values = parsed(args, Object.fromEntries(names.map((name) => [name, { type: 'string' as const }])));
  const text = (name: string): string | undefined => values[name] as string | undefined;
  const limits = budgetNames.map((name) => {
    // The guarantees cover one rolled-back disk.
    const max = name === 'rollbacks' ? 1 : BUDGET_MAX;
    return [name, whole(`--${name}`, text(name), 0, max) ?? BUDGET[name]];
  });
  const level = whole('--level', text('level'), THIS_SOFTWARE.minLevel, THIS_SOFTWARE.maxLevel) ?? null;
  return explore({
    depth: whole('--depth', text('depth'), 1, 1000) ?? DEFAULTS.depth,
    seconds: whole('--seconds', text('seconds'), 1, 1_000_000) ?? DEFAULTS.seconds,
    policies: listOf('policy', text('policy'), POLICIES),
    levels: level === null ? DEFAULTS.levels : [level],
    grains: listOf('grain', text('grain'), GRAINS),
    beginnings: listOf('from', text('from'), BEGINNINGS),
    reach: whole('--reach', text('reach'), 1, REACH_MAX) ?? DEFAULTS.reach,
    budget: Object.fromEntries(limits) as unknown as Budget,
    say: (line) => void process.stdout.write(`${line}\n`),
    now: () => performance.now(),
    isHeapFull,
  });
}
