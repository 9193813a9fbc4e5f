/**
 * What faults are made of: whom to harm, how, and how the harm ends. Everything that is done is a decision (`schedule/`); what is
 * drawn here is which.
 */
import type { Random } from '../../raft/index.ts';
import type { Partition as PartitionRecord } from '../../src/cluster/metadata/index.ts';
import type { SimCluster, SimNodes } from '../cluster/index.ts';
import type { Deed } from '../schedule/index.ts';
import type { CrashMode } from '../sim/index.ts';
import type { Budget } from './budget.ts';

/** For faults that apply to any program on the nodes. */
export interface NodeFaultContext {
  readonly cluster: SimNodes;
  readonly random: Random;
  readonly budget: Pick<Budget, 'mayLosePower' | 'maySpoil' | 'mayFailLog' | 'mayWipe' | 'mayReplace'>;
  /** Does it now; false when it does not fit. */
  readonly act: (deed: Deed) => boolean;
  /** Calls back so many milliseconds later, unless the faults are over by then: the heal undoes what is left. */
  readonly later: (delay: number, then: () => void) => void;
  /** Starts the node after a while, or at the heal, unless it runs then. */
  readonly restart: (node: number, after: number) => void;
}

/** For faults that look into brokers. */
export interface FaultContext extends NodeFaultContext {
  readonly cluster: SimCluster;
  readonly budget: Budget;
}

const MODES: readonly CrashMode[] = ['lose-all', 'mixed', 'keep-all'];

export function pick<T>(random: Random, items: readonly T[]): T | null {
  return items.length === 0 ? null : (items[random.below(items.length)] ?? null);
}

/** Between `least` and `most` milliseconds, mostly short. */
export function duration(random: Random, least: number, most: number): number {
  return least + (most - least) * random.fraction() ** 2;
}

/** The longest that a node is away. */
const ABSENT_MS = 120_000;

/** How long a node is away: as {@link duration}, and one time in eight up to two minutes. The heal ends it. */
export function absence(random: Random, least: number, most: number): number {
  return random.below(8) === 0 ? duration(random, most, ABSENT_MS) : duration(random, least, most);
}

export function running(cluster: SimNodes): readonly number[] {
  return cluster.numbers().filter((number) => cluster.machine(number).running);
}

/** Two different nodes; null when there is only one. */
export function pickPair({ cluster, random }: NodeFaultContext): readonly [from: number, to: number] | null {
  const from = pick(random, cluster.numbers());
  const to = pick(
    random,
    cluster.numbers().filter((node) => node !== from),
  );
  return from === null || to === null ? null : [from, to];
}

export function nameOf(node: number): string {
  return `node${node}`;
}

export function kill({ act, random, restart }: NodeFaultContext, node: number | null): void {
  if (node !== null && act({ kind: 'kill', node })) restart(node, absence(random, 20, 4000));
}

/** Power loss where the budget allows it, else a kill. `wanted` is drawn when absent. */
export function losePower(context: NodeFaultContext, node: number, wanted?: CrashMode): void {
  const { act, random, restart, budget } = context;
  if (!budget.mayLosePower(node)) return kill(context, node);
  const mode = wanted ?? pick(random, MODES) ?? 'mixed';
  if (act({ kind: 'power-loss', node, mode })) restart(node, absence(random, 50, 4000));
}

/** Nothing from `from` arrives at `to` for so many milliseconds. */
export function block({ act, later }: NodeFaultContext, from: string, to: string, milliseconds: number): void {
  if (from === to || !act({ kind: 'block', from, to })) return;
  later(milliseconds, () => act({ kind: 'unblock', from, to }));
}

/** What `from` sends to `to` is slow for a while. */
export function slowLink(
  { act, later }: NodeFaultContext,
  [from, to]: readonly [from: number, to: number],
  latency: { readonly least: number; readonly tail: number },
  milliseconds: number,
): void {
  const link = { from: nameOf(from), to: nameOf(to) };
  if (!act({ kind: 'latency', ...link, ...latency })) return;
  later(milliseconds, () => act({ kind: 'usual-latency', ...link }));
}

/** Cut off from all other machines or, half the time, from the other nodes only; both ways. */
export function isolate(context: NodeFaultContext, node: number | null): void {
  const { cluster, random } = context;
  if (node === null) return;
  const self = nameOf(node);
  const all = random.below(2) === 0 ? cluster.world.machines().map(({ name }) => name) : cluster.numbers().map(nameOf);
  const milliseconds = duration(random, 50, 6000);
  for (const other of all) {
    block(context, self, other, milliseconds);
    block(context, other, self, milliseconds);
  }
}

/** Every replica of every partition is in sync, and every node serves. */
export function allWhole(cluster: SimNodes): boolean {
  return cluster.isWhole();
}

export function partitionOfSomething({ cluster, random }: FaultContext): PartitionRecord | null {
  const topics = [...(cluster.image()?.topicsById.values() ?? [])];
  return pick(
    random,
    topics.flatMap(({ partitions }) => partitions),
  );
}

export function leaderOfSomething(context: FaultContext): number | null {
  return partitionOfSomething(context)?.leader ?? null;
}

export function shuffled<T>({ random }: Pick<NodeFaultContext, 'random'>, items: readonly T[]): readonly T[] {
  const left = [...items];
  const drawn: T[] = [];
  while (left.length > 0) drawn.push(...left.splice(random.below(left.length), 1));
  return drawn;
}

/** At least two nodes, and not all; nobody where there are two or fewer. */
export function drawRack(context: NodeFaultContext): readonly number[] {
  const nodes = shuffled(context, context.cluster.numbers());
  return nodes.length < 3 ? [] : nodes.slice(0, 2 + context.random.below(nodes.length - 2));
}
