/**
 * The command: explores, tells how far it is, and how it ended.
 *
 *   for policy × level × grain × beginning ─▶ a search, a share of the time each, in turns ─▶ verdict
 *
 * Grains: move.ts. Beginnings: beginning.ts.
 */
import type { Policy } from '../../raft/index.ts';
import { describeMessage } from '../../raft/index.ts';
import { THIS_SOFTWARE } from '../../src/platform/feature-level/index.ts';
import { begin, type Beginning } from './beginning.ts';
import { Broken } from './ghost.ts';
import { describeMove, type Grain, type Move, movesOf } from './move.ts';
import { type Found, Search } from './search.ts';
import { SmallWorld } from './small-world.ts';
import type { Budget, World } from './world-parts.ts';

export interface ExploreOptions {
  /** Longest schedule in moves; none: as long as there is time. */
  readonly depth: number;
  /** Of all searches together. */
  readonly seconds: number;
  readonly policies: readonly Policy[];
  /** Feature levels of isr groups. Quorum groups do not depend on the level. */
  readonly levels: readonly number[];
  readonly grains: readonly Grain[];
  readonly beginnings: readonly Beginning[];
  /** How many messages under way on one connection may be the next; 1: streams. */
  readonly reach: number;
  readonly budget: Budget;
  readonly say: (line: string) => void;
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** The searches end early when this is true. */
  readonly isHeapFull?: () => boolean;
}

export const BUDGET: Budget = {
  timeouts: 2,
  proposals: 2,
  crashes: 2,
  cuts: 1,
  stalls: 1,
  appointments: 2,
  lags: 1,
  outages: 1,
  rollbacks: 1,
};

/** What `flotilla chaos explore` does without arguments. */
export const DEFAULTS = {
  depth: Infinity,
  seconds: 60,
  policies: ['quorum', 'isr'],
  levels: [THIS_SOFTWARE.maxLevel],
  grains: ['fine', 'coarse', 'exchange'],
  beginnings: ['start', 'led', 'diverged'],
  reach: 1,
  budget: BUDGET,
} as const;

/** Only whole exchanges from an empty cluster get through several elections, so that search gets more time. */
const DEEPEST_SHARE = 8;

interface Task {
  readonly name: string;
  readonly world: SmallWorld;
  readonly first: World;
  readonly search: Search;
  /** Its part of the time, relative to the others. */
  readonly share: number;
  spent: number;
  open: boolean;
}

function tasksOf(options: ExploreOptions): readonly Task[] {
  return options.policies.flatMap((policy) =>
    (policy === 'isr' ? options.levels : [THIS_SOFTWARE.maxLevel]).flatMap((level) =>
      options.grains.flatMap((grain) => tasksOfGrain(options, policy, level, grain)),
    ),
  );
}

/** They share one cache of turns and decisions. */
function tasksOfGrain(options: ExploreOptions, policy: Policy, level: number, grain: Grain): readonly Task[] {
  const { beginnings, reach, budget } = options;
  const world = new SmallWorld({ policy, level, inOrder: reach === 1, prompt: grain === 'exchange' });
  return beginnings.map((beginning) => {
    const first = begin(world, beginning, budget);
    const search = new Search(world, first, movesOf(policy, grain, reach));
    const name = `${policy}, ${grain}, from ${beginning}${policy === 'isr' ? `, level ${level}` : ''}`;
    const share = grain === 'exchange' && beginning === 'start' ? DEEPEST_SHARE : 1;
    return { name, world, first, search, share, spent: 0, open: true };
  });
}

function progressOf({ name, search, spent }: Task): string {
  const { states, depth, exhausted, losses } = search.state;
  const rate = Math.round(states / Math.max(spent / 1000, 0.001));
  const reach = exhausted ? 'search complete' : `all schedules of weight ${depth}`;
  const tolerated = [...losses].map(([loss, count]) => `${count} ${loss}`).join(', ');
  const suffix = tolerated === '' ? '' : `; documented losses after a rollback: ${tolerated}`;
  return `${name}: ${states} states, ${reach}, ${(spent / 1000).toFixed(1)} s, ${rate} states/s${suffix}`;
}

/** The schedule with what arrives in each move, up to the last. */
function describeWay({ world, first }: Task, { moves }: Found): readonly string[] {
  const state = first.slice();
  return moves.map((move, at) => {
    const number = move.kind === 'deliver' ? world.parts.queue(state, move.node, move.to)[move.at] : undefined;
    const message = number === undefined ? null : world.parts.message(number);
    const text = `${describeMove(move)}${message === null ? '' : `: ${describeMessage(message.message)}`}`;
    makeLeniently(world, state, move);
    return `${String(at + 1).padStart(3)}. ${text}`;
  });
}

function makeLeniently(world: SmallWorld, state: World, move: Move): void {
  try {
    world.make(state, move);
  } catch (error) {
    // The last move is the one that breaks it.
    if (!(error instanceof Broken)) throw error;
  }
}

const PROGRESS_EVERY = 5000;

/** The open task that has used the least of its share. */
function nextOf(tasks: readonly Task[]): Task | null {
  let next: Task | null = null;
  for (const task of tasks)
    if (task.open && (next === null || task.spent / task.share < next.spent / next.share)) next = task;
  return next;
}

/** Goes on until something is found, time is up, or nothing is left; pauses now and then. */
function* goThrough(tasks: readonly Task[], options: ExploreOptions): Generator<null, Task | null> {
  const started = options.now();
  let told = started;
  for (let task = nextOf(tasks); task !== null; task = nextOf(tasks)) {
    const before = options.now();
    if (before - started >= options.seconds * 1000) return null;
    if (options.isHeapFull?.() === true) {
      options.say('stopped early: the heap is nearly full; raise it with NODE_OPTIONS=--max-old-space-size=MIB');
      return null;
    }
    if (before - told >= PROGRESS_EVERY) {
      told = before;
      for (const other of tasks) options.say(progressOf(other));
      yield null;
    }
    task.open = task.search.advance(options.depth);
    task.spent += options.now() - before;
    if (task.search.state.found !== null) return task;
  }
  return null;
}

/** The exit code: 0 nothing found, 1 a violation, told with a shortest schedule. */
export async function explore(options: ExploreOptions): Promise<number> {
  const tasks = tasksOf(options);
  const going = goThrough(tasks, options);
  for (;;) {
    const round = going.next();
    if (round.done !== true) {
      // Between rounds others may run, a signal's handler above all.
      await Promise.resolve();
      continue;
    }
    for (const task of tasks) options.say(progressOf(task));
    const broken = round.value;
    const found = broken?.search.state.found ?? null;
    if (broken === null || found === null) {
      options.say('nothing found');
      return 0;
    }
    options.say(`found (${broken.name}): ${found.reason}`);
    for (const line of describeWay(broken, found)) options.say(line);
    return 1;
  }
}
