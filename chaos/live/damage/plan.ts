/** The plan of one damage round. It depends only on the seed and the round number, so one round can be repeated alone. */
import type { Random } from '../../../raft/index.ts';
import { some } from '../fault-context.ts';

const FILE_DAMAGES = ['flipped', 'zeroed', 'truncated', 'deleted', 'swapped', 'older-file'] as const;
const DIRECTORY_DAMAGES = ['older-copy', 'empty'] as const;
export const DAMAGE_NAMES = [...FILE_DAMAGES, ...DIRECTORY_DAMAGES] as const;
export type Damage = (typeof DAMAGE_NAMES)[number];

/** Every file of a data directory belongs to one of these. `store` is LevelDB; `derived` is indexes and producer snapshots. */
export const FILE_GROUPS = ['store', 'journal', 'metadata', 'segment', 'derived', 'other'] as const;
export type FileGroup = (typeof FILE_GROUPS)[number];

export interface DamagePlan {
  readonly nodes: number;
  /** The node whose directory is damaged. */
  readonly victim: number;
  /** The nodes that are killed, in the order in which they restart. */
  readonly restartOrder: readonly number[];
  readonly damage: Damage;
  /** Ignored when the whole directory is replaced. */
  readonly files: FileGroup;
  /** The victim restarts cleanly early in the round, which writes a checkpoint and LevelDB table files. */
  readonly cleanRestart: boolean;
  /** Enough is written to recycle the journal, so that older records exist only in segments. */
  readonly recyclesJournal: boolean;
  /** Batches and segments are large enough for direct writes and zero-copy reads. */
  readonly isBulk: boolean;
  /** Milliseconds between the start of the last writes and kill -9. */
  readonly killAfterMs: number;
}

/** What the command line fixes. */
export interface PlanOptions {
  readonly nodes: number;
  readonly damage?: Damage | undefined;
  readonly files?: FileGroup | undefined;
}

export function drawPlan(random: Random, { nodes, damage, files }: PlanOptions): DamagePlan {
  const oneOf = <T>(label: string, items: readonly [T, ...T[]]): T =>
    items[random.fork(label).below(items.length)] ?? items[0];
  const all = Array.from({ length: nodes }, (_, index) => index + 1);
  const victim = 1 + random.fork('victim').below(nodes);
  // A single node has nothing to compare a complete older copy or an empty directory with.
  const whole: readonly Damage[] = nodes === 1 || files !== undefined ? [] : [...DIRECTORY_DAMAGES, 'older-copy'];
  return {
    nodes,
    victim,
    restartOrder: random.fork('outage').below(4) === 0 ? [victim] : some(random.fork('order'), all, nodes),
    damage: damage ?? oneOf<Damage>('damage', ['flipped', ...FILE_DAMAGES, ...whole]),
    files: files ?? oneOf<FileGroup>('files', ['store', 'segment', ...FILE_GROUPS]),
    cleanRestart: random.fork('restart').below(3) === 0,
    recyclesJournal: random.fork('journal').below(2) === 0,
    isBulk: random.fork('bulk').below(4) === 0,
    killAfterMs: random.fork('kill').below(30),
  };
}
