/**
 * Where the replicas of new partitions go.
 *
 * ```
 *  per partition: the best machines (`bestMachine`), with ties broken by lot
 *  then: which of them leads: leads are evened out over the machines by moving them along chains of partitions
 *  then: the best worker of each machine
 * ```
 *
 * Without racks, replicas of one topic differ by at most one between machines and between the workers of a machine, and so do
 * leads. No two replicas of a partition share a machine, nor a rack if there are enough racks. Machines that are low on space,
 * and then those that are not live, are used only where the others do not suffice. With preferred racks, one replica is in such a rack
 * and leads.
 */
import { assert, present } from '../../../../raft/index.ts';
import type { Random } from '../../../../raft/index.ts';
import { bestMachine, bestWorker, lowest, machinesOf } from './loads.ts';
import type { Machine } from './loads.ts';
import type { PlanNode } from './plan.ts';

/** A node with its replicas and leads, of this topic and of all topics. Counts spare each creation a scan of all partitions. */
export interface LoadedNode extends PlanNode {
  readonly topicReplicas: number;
  readonly topicLeads: number;
  readonly replicas: number;
  readonly leads: number;
}

const TOPIC = 'this';
const OTHER_TOPICS = 'others';

/** Replicas of each new partition, in order of preference. `replicationFactor` ≤ machines; at least one node is live. */
export function placePartitions(
  nodes: readonly LoadedNode[],
  partitions: number,
  replicationFactor: number,
  random: Random,
  leaderRacks: readonly string[] = [],
): readonly (readonly number[])[] {
  const machines = loadedMachines(nodes);
  assert(
    replicationFactor >= 1 && replicationFactor <= machines.length,
    () => `replication factor ${replicationFactor} over ${machines.length} machines`,
  );
  assert(
    nodes.some(({ liveness }) => liveness === 'live'),
    'no node serves',
  );
  const sets = Array.from({ length: partitions }, () => chooseSet(machines, replicationFactor, random, leaderRacks));
  const leads = spreadLeads(
    sets.map((set) => ableToLead(set, leaderRacks)),
    machines,
  );
  // All leaders first, so that the followers can even out the replica counts.
  const leaders = leads.map((machine) => takeWorker(machine, true));
  const seconds = new Map<Machine, number>();
  return sets.map((set, index) => [
    present(leaders[index], 'a leader'),
    ...followersOf(set, present(leads[index], 'a lead'), seconds).map((machine) => takeWorker(machine, false)),
  ]);
}

function loadedMachines(nodes: readonly LoadedNode[]): readonly Machine[] {
  const machines = machinesOf(nodes);
  const byId = new Map(nodes.map((each) => [each.node, each]));
  for (const worker of machines.flatMap(({ workers }) => workers)) {
    const { topicReplicas, topicLeads, replicas, leads } = present(byId.get(worker.info.node), 'a node');
    for (const load of [worker, worker.machine]) {
      load.add('replicas', TOPIC, topicReplicas);
      load.add('replicas', OTHER_TOPICS, replicas - topicReplicas);
      load.add('leads', TOPIC, topicLeads);
      load.add('leads', OTHER_TOPICS, leads - topicLeads);
    }
  }
  return machines;
}

function takeWorker({ workers }: Machine, leads: boolean): number {
  const worker = bestWorker(workers, TOPIC, leads);
  worker.add('replicas', TOPIC, 1);
  worker.add('leads', TOPIC, Number(leads));
  return worker.info.node;
}

function chooseSet(
  machines: readonly Machine[],
  size: number,
  random: Random,
  leaderRacks: readonly string[],
): readonly Machine[] {
  for (const machine of machines) machine.lot = random.below(1_000_000);
  const chosen: Machine[] = [];
  while (chosen.length < size) {
    const others = machines.filter((machine) => !chosen.includes(machine));
    chosen.push(present(bestMachine(others, chosen, { topic: TOPIC, leaderRacks }), 'a machine for a replica'));
  }
  for (const machine of chosen) machine.add('replicas', TOPIC, 1);
  return chosen;
}

/** A set starts with its least handicapped machine. */
function ableToLead(set: readonly Machine[], leaderRacks: readonly string[]): readonly Machine[] {
  const able = set.filter(({ handicap }) => handicap === set[0]?.handicap);
  const preferred = able.filter((machine) => machine.isIn(leaderRacks));
  return preferred.length > 0 ? preferred : able;
}

/** For each set the machine that leads: greedy, then evened out. */
function spreadLeads(sets: readonly (readonly Machine[])[], machines: readonly Machine[]): readonly Machine[] {
  const leads = sets.map((set) => {
    const leader = present(
      lowest(set, (machine) => [leadsOf(machine), machine.count('leads'), machine.lot]),
      'a serving replica',
    );
    leader.add('leads', TOPIC, 1);
    return leader;
  });
  while (moveLead(sets, leads, machines)) continue;
  return leads;
}

function leadsOf(machine: Machine): number {
  return machine.count('leads', TOPIC);
}

type Chain = Map<Machine, { readonly partition: number; readonly before: Machine }>;

/** Moves a lead from a loaded machine towards one with at least two fewer, along a chain of partitions; false when there is none. */
function moveLead(sets: readonly (readonly Machine[])[], leads: Machine[], machines: readonly Machine[]): boolean {
  for (const from of machines.toSorted((a, b) => leadsOf(b) - leadsOf(a))) {
    const cameBy: Chain = new Map();
    const queue: Machine[] = [from];
    for (const machine of queue) {
      if (leadsOf(machine) <= leadsOf(from) - 2) return follow(machine, from, cameBy, leads);
      for (const [partition, leader] of leads.entries()) {
        if (leader !== machine) continue;
        for (const next of sets[partition] ?? []) {
          if (next === from || cameBy.has(next)) continue;
          cameBy.set(next, { partition, before: machine });
          queue.push(next);
        }
      }
    }
  }
  return false;
}

function follow(to: Machine, from: Machine, cameBy: Chain, leads: Machine[]): true {
  to.add('leads', TOPIC, 1);
  from.add('leads', TOPIC, -1);
  for (let machine = to; machine !== from;) {
    const { partition, before } = present(cameBy.get(machine), 'a chain of leads');
    leads[partition] = machine;
    machine = before;
  }
  return true;
}

/** First the machine that was second least often, so that a dead leader's load spreads too. Handicapped machines come last. */
function followersOf(set: readonly Machine[], leader: Machine, seconds: Map<Machine, number>): readonly Machine[] {
  const timesSecond = (machine: Machine): number => seconds.get(machine) ?? 0;
  const rest = set
    .filter((machine) => machine !== leader)
    .toSorted((a, b) => a.handicap - b.handicap || timesSecond(a) - timesSecond(b) || a.lot - b.lot);
  const [second] = rest;
  if (second !== undefined) seconds.set(second, timesSecond(second) + 1);
  return rest;
}
