/** Checks a plan, starts its moves and describes the result. */
import { present } from '../../../raft/index.ts';
import { ReassignmentAdmin } from '../../client/index.ts';
import type { ConfigEntry } from '../../client/index.ts';
import { FILL_MAX } from '../../cluster/controller/placement/index.ts';
import { invalidTarget, REASSIGNMENT_RATE } from '../../cluster/metadata/index.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { bytesText, counted, table } from '../output.ts';
import { machineIn, nameOf } from './layout.ts';
import type { Layout, PartitionName, PlacedPartition } from './layout.ts';
import { followMoves } from './progress.ts';
import type { Move } from './progress.ts';

export interface MoveOptions {
  readonly dryRun?: boolean;
  /** Bytes per second; 0 removes the throttle. */
  readonly throttle?: number;
  readonly wait?: boolean;
}

/** Without one, the partitions are pinned. */
export type Intent = Parameters<ReassignmentAdmin['alter']>[1];

export interface MoveResult {
  readonly state: 'planned' | 'started' | 'completed';
  readonly bytes: number;
  readonly moves: readonly Move[];
}

export interface Target extends PartitionName {
  readonly target: readonly number[];
}

interface RefusedTarget extends Target {
  readonly reason: string;
}

const PARTITIONS_PER_REQUEST = 1000;

export function moveOf({ topic, partition, hosts, ongoing, bytes }: PlacedPartition, to: readonly number[]): Move {
  const from = hosts.filter((node) => ongoing?.adding.includes(node) !== true);
  return { topic, partition, from, to, bytes: bytes * to.filter((node) => !from.includes(node)).length };
}

/** Refuses the whole plan if one step is unsafe. */
export async function checkedMoves(
  context: CliContext,
  layout: Layout,
  targets: readonly Target[],
): Promise<readonly Move[]> {
  const {
    moves,
    refused: [first],
  } = await judgeMoves(context, layout, targets);
  if (first !== undefined)
    throw new CliError(EXIT.data, `cannot move ${nameOf(first)} to ${first.target.join(',')}: ${first.reason}`);
  return moves;
}

/** Separates the safe moves from the others. A later target for the same partition replaces an earlier one. */
export async function judgeMoves(
  context: CliContext,
  layout: Layout,
  targets: readonly Target[],
): Promise<{ readonly moves: readonly Move[]; readonly refused: readonly RefusedTarget[] }> {
  // An empty request changes nothing, and fails if the cluster cannot reassign at all.
  await new ReassignmentAdmin(context.access.kafka).alter([]);
  const configs = new Map<string, readonly ConfigEntry[]>();
  const keys = ['min.insync.replicas', 'replication'];
  // By machine, because its workers share a disk.
  const free = new Map<number, number>();
  for (const [node, disk] of layout.disks)
    if (disk !== null && disk.freeBytes >= 0) free.set(machineIn(layout, node), disk.freeBytes);
  const moves: Move[] = [];
  const refused: RefusedTarget[] = [];
  for (const [name, { topic, target }] of new Map(targets.map((each) => [nameOf(each), each]))) {
    const own =
      configs.get(topic) ?? (await context.access.admin.describeConfigs({ kind: 'topic', name: topic }, { keys }));
    configs.set(topic, own);
    const partition = present(layout.partitions.get(name), name);
    const reason = whyUnsafe(layout, partition, target, own) ?? reserveSpace(layout, free, partition, target);
    if (reason === null) moves.push(moveOf(partition, target));
    else refused.push({ topic, partition: partition.partition, target, reason });
  }
  warnOfFullDisks(context, layout, free);
  return { moves, refused };
}

/** Autopilot would not make these copies, but an operator may. */
function warnOfFullDisks(context: CliContext, layout: Layout, free: ReadonlyMap<number, number>): void {
  const disks = new Map([...layout.disks].map(([node, disk]) => [machineIn(layout, node), disk]));
  for (const [machine, disk] of disks) {
    const left = free.get(machine);
    if (disk === null || left === undefined || left >= disk.freeBytes || disk.totalBytes <= 0) continue;
    const fill = 1 - left / disk.totalBytes;
    if (fill <= FILL_MAX) continue;
    const state = `will be ${Math.ceil(100 * fill)}% full, with ${bytesText(left)} free`;
    context.note(
      `warning: the disk of node ${machine} ${state}. Its queues and topics refuse writes when it runs out of space.`,
    );
  }
}

function whyUnsafe(
  layout: Layout,
  partition: PlacedPartition,
  target: readonly number[],
  configs: readonly ConfigEntry[],
): string | null {
  const minimum = configs.find(({ key, source }) => key === 'min.insync.replicas' && source !== 'default');
  const facts = {
    replicas: partition.hosts,
    replicationFactor: moveOf(partition, target).from.length,
    hasLeader: partition.leader !== null,
    isQuorum: configs.some(({ value }) => value === 'quorum'),
    configuredMinimum: minimum === undefined ? null : Number(minimum.value),
    availability: (node: number) => layout.nodes.find((each) => each.node === node)?.availability ?? 'unregistered',
    machineOf: (node: number) => machineIn(layout, node),
  };
  return invalidTarget(facts, target);
}

function reserveSpace(
  layout: Layout,
  free: Map<number, number>,
  { hosts, bytes }: PlacedPartition,
  target: readonly number[],
): string | null {
  for (const node of target.filter((each) => !hosts.includes(each))) {
    const machine = machineIn(layout, node);
    const left = free.get(machine) ?? Infinity;
    if (bytes > left) return `it needs ${bytesText(bytes)}, and node ${node} would have ${bytesText(left)} free`;
    free.set(machine, left - bytes);
  }
  return null;
}

export async function runMoves(
  context: CliContext,
  moves: readonly Move[],
  { dryRun, throttle, wait }: MoveOptions,
  intent?: Intent,
): Promise<MoveResult> {
  const plan = { bytes: moves.reduce((sum, { bytes }) => sum + bytes, 0), moves };
  if (dryRun === true) return { state: 'planned', ...plan };
  for (let at = 0; at < moves.length; at += PARTITIONS_PER_REQUEST) {
    const part = moves.slice(at, at + PARTITIONS_PER_REQUEST);
    // For each request, because the throttle is removed whenever no reassignment is left.
    if (throttle !== undefined && part.some(({ from, to }) => to.some((node) => !from.includes(node))))
      await setThrottle(context, throttle);
    const [refused] = await new ReassignmentAdmin(context.access.kafka).alter(
      part.map((move) => ({ ...move, target: move.to })),
      intent,
    );
    if (refused !== undefined)
      throw new CliError(EXIT.data, refused.message, 'see `flotilla partition moves` for the moves that started');
  }
  if (wait === false && moves.length > 0) return { state: 'started', ...plan };
  await followMoves(context, moves);
  return { state: 'completed', ...plan };
}

export async function cancelMoves(
  context: CliContext,
  partitions: readonly PartitionName[],
  intent?: Intent,
): Promise<void> {
  for (let at = 0; at < partitions.length; at += PARTITIONS_PER_REQUEST) {
    const part = partitions.slice(at, at + PARTITIONS_PER_REQUEST).map((each) => ({ ...each, target: null }));
    for (const error of await new ReassignmentAdmin(context.access.kafka).alter(part, intent)) {
      if (error.code !== 'NO_REASSIGNMENT_IN_PROGRESS') throw error;
      context.note(`already completed: ${error.message}`);
    }
  }
}

export function setThrottle({ access }: CliContext, rate: number): Promise<void> {
  return access.admin.alterConfigs({ kind: 'broker', node: null }, [
    { key: REASSIGNMENT_RATE, value: rate === 0 ? null : String(rate) },
  ]);
}

export function describeMoves({ state, bytes, moves }: MoveResult): string {
  if (moves.length === 0) return 'nothing to move';
  const rows = moves.map((move) => [move.topic, move.partition, move.from, move.to, bytesText(move.bytes)]);
  const summary = `${counted(moves.length, 'move')} ${state}, ${bytesText(bytes)} ${state === 'completed' ? 'copied' : 'to copy'}`;
  return `${table(['topic', 'partition', 'from', 'to', 'copy'], rows)}\n${summary}`;
}
