/** What a seed of the `reuse` profile decides before anything happens. */
import type { Random } from '../../raft/index.ts';
import type { Load } from './application.ts';
import { NAME_FAULT_NAMES, REUSE_FAULT_NAMES } from './faults.ts';
import type { ReuseFaultName } from './faults.ts';

export interface ReuseShape extends Load {
  readonly profile: 'reuse';
  /** Of each cluster. */
  readonly nodes: number;
  /** The nodes have `cluster.id`, so even an empty one may resolve its voters to the other cluster. */
  readonly hasClusterId: boolean;
  /** Both clusters draw from them. */
  readonly faults: readonly ReuseFaultName[];
  /** Mean virtual milliseconds between two faults in one cluster. */
  readonly pace: number;
  readonly milliseconds: number;
}

export function drawReuseShape(random: Random, fixed: Partial<ReuseShape> = {}): ReuseShape {
  const always = NAME_FAULT_NAMES[random.below(NAME_FAULT_NAMES.length)];
  return {
    profile: 'reuse',
    nodes: 3,
    everyMs: 80 + random.below(300),
    recreateMs: random.below(4) === 0 ? null : 300 + random.below(3000),
    faults: REUSE_FAULT_NAMES.filter((name) => random.below(3) === 0 || name === always),
    pace: 1500 + random.below(3000),
    milliseconds: 6000 + random.below(6000),
    hasClusterId: random.below(4) === 0,
    ...fixed,
  };
}

/** For the shrinker. */
export function smallerReuseShapes(): readonly ((shape: ReuseShape) => Partial<ReuseShape>)[] {
  return [() => ({ recreateMs: null }), () => ({ everyMs: 400 })];
}
