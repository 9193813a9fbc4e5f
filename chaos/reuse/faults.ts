/**
 * The faults of the `reuse` profile. Both clusters have the same node ids.
 *
 * | fault         | what happens                                                                                          |
 * |---------------|-------------------------------------------------------------------------------------------------------|
 * | hand-on       | a node restarts, and for a while its name leads clients and peers to a node of the other cluster       |
 * | hand-on-all   | the same for every node at once, so that only the other cluster responds                               |
 * | empty-node    | a node returns on an empty disk, cut off from its peers, under the old address of the other's node     |
 * | old-directory | a node is replaced, and its old directory starts again at another address                             |
 */
import type { SimCluster } from '../cluster/index.ts';
import { FAULTS } from '../nemesis/index.ts';
import type { FaultContext } from '../nemesis/index.ts';
import { allWhole, block, duration, nameOf, pick, running } from '../nemesis/harm.ts';
import type { Schedule } from '../schedule/index.ts';
import { CLIENT_NAMES } from './application.ts';
import type { Reach } from './markers.ts';

/** What a fault of one cluster needs of the other. */
export interface Neighborhood {
  readonly other: SimCluster;
  readonly onOther: Schedule['act'];
  readonly reach: Reach;
}

type Fault = (context: FaultContext, neighborhood: Neighborhood) => void;

const WHOLE_POLL_MS = 200;

/** Each of these machines finds `host` at `to` for up to so long. */
function resolveLate(
  { random, act, later }: FaultContext,
  machines: readonly string[],
  [host, to]: readonly [host: string, to: string],
  milliseconds: number,
): void {
  for (const from of machines)
    if (act({ kind: 'resolve', from, host, to }))
      later(duration(random, milliseconds / 2, milliseconds), () => act({ kind: 'resolve', from, host, to: host }));
}

/** Without `cluster.id`, an empty node knows its cluster only as the one that its `voters` lead to, so its names must be right. */
function needsTrueNames(cluster: SimCluster, node: number): boolean {
  return cluster.config(node).clusterId === null && cluster.machine(node).disk.wipes > 0 && !cluster.isReady(node);
}

/** Those that may resolve the node's name late. */
function peersOf(cluster: SimCluster, node: number): readonly string[] {
  return cluster
    .numbers()
    .flatMap((each) => (each === node || needsTrueNames(cluster, each) ? [] : cluster.host(each)));
}

/** The node is not running. */
function wipe({ cluster, act }: FaultContext, node: number): void {
  act({ kind: 'wipe', node });
  if (!needsTrueNames(cluster, node)) return;
  for (const host of cluster.numbers().map((each) => cluster.host(each)))
    if (cluster.world.network.lookUp(cluster.machine(node), host) !== host)
      act({ kind: 'resolve', from: cluster.host(node), host, to: host });
}

function handOn(context: FaultContext, other: SimCluster, node: number): void {
  const { cluster, random, act, restart } = context;
  const heir = random.below(2) === 0 ? node : (pick(random, other.numbers()) ?? node);
  const clients = CLIENT_NAMES.filter(() => random.below(4) > 0).map((name) => cluster.clientMachine(name).name);
  const peers = random.below(2) === 0 ? peersOf(cluster, node) : [];
  resolveLate(context, [...clients, ...peers], [cluster.host(node), other.host(heir)], duration(random, 2000, 10_000));
  if (act({ kind: 'kill', node })) restart(node, duration(random, 20, 3000));
}

function emptyNode(context: FaultContext, { other, onOther, reach }: Neighborhood): void {
  const { cluster, random, budget, act, later, restart } = context;
  const node = allWhole(cluster) ? pick(random, running(cluster)) : null;
  if (node === null || !budget.mayWipe(node) || !act({ kind: 'kill', node })) return;
  wipe(context, node);
  const aloneMs = duration(random, 2000, 6000);
  for (const peer of cluster.numbers()) {
    block(context, nameOf(node), nameOf(peer), aloneMs);
    block(context, nameOf(peer), nameOf(node), aloneMs);
  }
  restart(node, duration(random, 20, 500));
  resolveLate(context, peersOf(other, node), [other.host(node), cluster.host(node)], 2 * aloneMs);
  if (!onOther({ kind: 'kill', node })) return;
  later(duration(random, 500, 2 * aloneMs), () => onOther({ kind: 'start', node }));
  reach('empty-node-called');
}

/** If the successor stops meanwhile, the old directory may take its place, which costs as much as another lost disk. */
function oldDirectory(context: FaultContext): void {
  const { cluster, random, budget, act, later, restart } = context;
  const node = allWhole(cluster) ? pick(random, running(cluster)) : null;
  if (node === null || !budget.mayWipe(node) || !act({ kind: 'kill', node })) return;
  act({ kind: 'remember-disk', node });
  wipe(context, node);
  restart(node, duration(random, 20, 500));
  const startWhenWhole = (): void => {
    if (!allWhole(cluster) || !budget.mayWipe(node, () => cluster.twin(node).running))
      return later(WHOLE_POLL_MS, startWhenWhole);
    if (act({ kind: 'old-twin', node })) later(duration(random, 1000, 6000), () => act({ kind: 'end-twin', node }));
  };
  later(WHOLE_POLL_MS, startWhenWhole);
}

const NAME_FAULTS = {
  'hand-on': (context, { other }): void => {
    const node = pick(context.random, running(context.cluster));
    if (node !== null) handOn(context, other, node);
  },
  'hand-on-all': (context, { other }): void => {
    for (const node of running(context.cluster)) handOn(context, other, node);
  },
  'empty-node': emptyNode,
  'old-directory': oldDirectory,
} as const satisfies Readonly<Record<string, Fault>>;

const USUAL_FAULT_NAMES = ['kill-leader', 'stop', 'isolate'] as const;

export type ReuseFaultName = keyof typeof NAME_FAULTS | (typeof USUAL_FAULT_NAMES)[number];

export const NAME_FAULT_NAMES = Object.keys(NAME_FAULTS) as readonly ReuseFaultName[];
export const REUSE_FAULT_NAMES: readonly ReuseFaultName[] = [...NAME_FAULT_NAMES, ...USUAL_FAULT_NAMES];

export function reuseFaults(
  neighborhood: Neighborhood,
): Readonly<Record<ReuseFaultName, (context: FaultContext) => void>> {
  const own = Object.entries<Fault>(NAME_FAULTS).map(
    ([name, fault]) => [name, (context: FaultContext): void => fault(context, neighborhood)] as const,
  );
  return {
    ...FAULTS,
    ...(Object.fromEntries(own) as Record<keyof typeof NAME_FAULTS, (context: FaultContext) => void>),
  };
}
