/** The adapter workload of a seed. Plain JSON, like the rest of the shape. */
import { present } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';
import { AMQP_SCENARIOS } from './amqp/index.ts';
import { AMQP1_SCENARIOS } from './amqp1/scenarios.ts';
import { drops } from './drops/scenario.ts';
import { JOB_SCENARIOS } from './jobs/index.ts';
import { leaks } from './leaks/scenario.ts';
import { OTHER_SCENARIOS } from './other-scenarios.ts';
import type { Scenario } from './scenario.ts';
import { transfers } from './transfers/scenario.ts';

export interface AdapterShape {
  readonly scenarios: readonly string[];
  readonly lockMs: number;
  /** The usual size of a message. */
  readonly bytes: number;
  /** The clients work for this long before the first fault. */
  readonly calmMs: number;
  /** One node's disk is full from the end of the faults until the queues are drained. Then dead letters meet tight disks. */
  readonly fullDisk: boolean;
  /** All nodes lose power after the faults, under any flush policy. */
  readonly blackout: boolean;
  /** After the faults, once the queues have reclaimed disk, every node restarts without its queue index. */
  readonly rebuild: boolean;
}

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  ...AMQP_SCENARIOS,
  ...AMQP1_SCENARIOS,
  ...OTHER_SCENARIOS,
  ...JOB_SCENARIOS,
  transfers,
  // It runs alone: the other scenarios could not create their queues beside it.
  leaks,
  // It runs alone: it stops a node while the others would set up.
  drops,
};
export const SCENARIO_NAMES = Object.keys(SCENARIOS);

export function scenarioOf(name: string): Scenario {
  return present(SCENARIOS[name], `the scenario ${name}`);
}

/** Each name has its own draw, so a new scenario changes few seeds. */
function drawSome(random: Random, scenarios: object, count: number): readonly string[] {
  return Object.keys(scenarios)
    .map((name) => ({ name, rank: random.fork(name).fraction() }))
    .sort((left, right) => left.rank - right.rank)
    .slice(0, count)
    .map(({ name }) => name);
}

export function drawAdapters(random: Random, onlyJobs = false): AdapterShape {
  const pick = <T>(label: string, first: T, ...others: readonly T[]): T =>
    [first, ...others][random.fork(label).below(others.length + 1)] ?? first;
  const ending = pick('ending', 'plain', 'plain', 'rebuild', 'rebuild', 'full disk', 'blackout');
  const drawn = onlyJobs
    ? drawSome(random, JOB_SCENARIOS, 3)
    : [
        ...drawSome(random, AMQP_SCENARIOS, 3),
        ...drawSome(random, OTHER_SCENARIOS, 2),
        ...drawSome(random, JOB_SCENARIOS, 1),
      ];
  return {
    // They take the place of another scenario, to keep the seed cheap.
    scenarios: pick('runs transfers', true, !onlyJobs, true, false) ? drawn.with(0, 'transfers') : drawn,
    lockMs: pick('lock', 1_800_000, 24 * 86_400_000),
    bytes: pick('bytes', 0, 300, 900),
    calmMs: pick('calm', 500, 1000, 2000),
    fullDisk: ending === 'full disk',
    blackout: ending === 'blackout',
    rebuild: ending === 'rebuild',
  };
}

/** Adds an AMQP 1.0 scenario, and keeps the others as they were drawn. */
export function withAmqp1(random: Random, shape: AdapterShape): AdapterShape {
  return { ...shape, scenarios: [...shape.scenarios, ...drawSome(random, AMQP1_SCENARIOS, 1)] };
}

/** Smaller variants, for the shrinker. */
export function lessAdapterWork({
  scenarios,
  fullDisk,
  blackout,
  rebuild,
}: AdapterShape): readonly ((shape: AdapterShape) => AdapterShape)[] {
  const without = (name: string) => (shape: AdapterShape) => ({
    ...shape,
    scenarios: shape.scenarios.filter((each) => each !== name),
  });
  const plainEnding = (shape: AdapterShape): AdapterShape => ({
    ...shape,
    fullDisk: false,
    blackout: false,
    rebuild: false,
  });
  return [...scenarios.map(without), ...(fullDisk || blackout || rebuild ? [plainEnding] : [])];
}

/** The node settings that its scenarios need. */
export function adapterSettings({ scenarios }: AdapterShape): readonly string[] {
  const all = scenarios.map(scenarioOf);
  const protocols = new Set(all.flatMap((scenario) => scenario.protocols));
  return [`protocols=${[...protocols].join(',') || 'none'}`, ...new Set(all.flatMap(({ settings = [] }) => settings))];
}

export function adapterOldSpace({ scenarios }: AdapterShape): number | undefined {
  return scenarios.map((name) => scenarioOf(name).oldSpaceBytes).find((bytes) => bytes !== undefined);
}
