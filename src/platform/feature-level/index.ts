/**
 * Cluster feature levels. A node writes a new metadata record, peer item or disk format only after the committed metadata has
 * reached the level that introduces it. The level never decreases. See docs/internals/feature-levels.md.
 */
import { VERSION } from '../../version.ts';

export const FeatureLevel = {
  /** The formats of the first release. A cluster whose metadata names no level is at this one. */
  Base: 1,
  V2: 2,
  V3: 3,
  V4: 4,
  V5: 5,
  V6: 6,
  V7: 7,
  V8: 8,
} as const;

/** Name of the level in Kafka's ApiVersions and UpdateFeatures. */
export const FEATURE_NAME = 'flotilla.version';

/** The levels that a node can run at; both ends are inclusive. */
export interface LevelRange {
  readonly minLevel: number;
  readonly maxLevel: number;
}

export interface Software extends LevelRange {
  readonly version: string;
}

export const THIS_SOFTWARE: Software = { version: VERSION, minLevel: FeatureLevel.Base, maxLevel: FeatureLevel.V8 };

/** Assumed for a node that advertises nothing. */
export const FIRST_RELEASE: Software = { version: '0.1.0', minLevel: FeatureLevel.Base, maxLevel: FeatureLevel.Base };

export function supportsLevel({ minLevel, maxLevel }: LevelRange, level: number): boolean {
  return minLevel <= level && level <= maxLevel;
}

export function describeLevels({ minLevel, maxLevel }: LevelRange): string {
  return minLevel === maxLevel ? `level ${minLevel}` : `levels ${minLevel} to ${maxLevel}`;
}

/** Reads a range from a protobuf message, where an absent field is 0. */
export function readLevelRange(message: {
  readonly minLevel?: number | null;
  readonly maxLevel?: number | null;
}): LevelRange {
  return {
    minLevel: Math.max(message.minLevel ?? 0, FeatureLevel.Base),
    maxLevel: Math.max(message.maxLevel ?? 0, FeatureLevel.Base),
  };
}

/** Why `node` cannot join a cluster at `level`; null if it can. */
export function levelMismatch(node: number, range: LevelRange, level: number): string | null {
  if (supportsLevel(range, level)) return null;
  const remedy =
    level > range.maxLevel ? `install a newer Flotilla on node ${node}` : 'run `flotilla cluster upgrade` first';
  return `the cluster is at feature level ${level}, but node ${node} supports only ${describeLevels(range)}; ${remedy}`;
}
