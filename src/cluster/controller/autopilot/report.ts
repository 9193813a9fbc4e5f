/** What Autopilot shows of a round: each goal, its progress and its obstacle. */
import type { NodeId } from '../../../../raft/index.ts';
import { defineMethod } from '../../../replication/rpc/index.ts';
import {
  addingReplicas,
  autopilotMode,
  describeOtherSettings,
  isPinned,
  isSound,
  placementOf,
  reassigningPartitions,
  wantedVoters,
} from '../../metadata/index.ts';
import type { AutopilotMode, MetadataImage } from '../../metadata/index.ts';
import type { Goal, Obstacle, Plan } from '../placement/index.ts';
import { shortfalls } from './shortfalls.ts';
import { candidatesOf, isLeftAlone, nodesIn, replicaHolders } from './situation.ts';
import type { NodeFacts, Situation } from './situation.ts';
import { areVotersSettled, spreadOverRacks } from './voter-choice.ts';
import type { VoterChange } from './voter-choice.ts';

export const AUTOPILOT_GOALS = ['voters', 'copies', 'drains', 'racks', 'disks', 'balance'] as const;
/** `waiting` ends by itself or when a node returns, and `blocked` needs an operator. `off`: the mode leaves the goal out. */
export const GOAL_STATES = ['met', 'working', 'waiting', 'blocked', 'off'] as const;

export interface GoalReport {
  readonly goal: (typeof AUTOPILOT_GOALS)[number];
  readonly state: (typeof GOAL_STATES)[number];
  /** Moves, or changes of the voters. */
  readonly running: number;
  readonly planned: number;
  readonly obstacle: string | null;
}

export interface PlannedMove {
  readonly topic: string;
  readonly partition: number;
  readonly goal: string;
  readonly from: readonly number[];
  readonly to: readonly number[];
  readonly bytes: number;
}

export interface AutopilotReport {
  readonly mode: AutopilotMode;
  /** Why nothing starts. */
  readonly paused: string | null;
  readonly goals: readonly GoalReport[];
  readonly voters: {
    readonly wanted: number;
    readonly assigned: readonly number[];
    readonly next: readonly number[] | null;
  };
  readonly nodes: readonly NodeFacts[];
  readonly pinnedPartitions: number;
  /** `moves` has the first 1,000. */
  readonly plan: { readonly count: number; readonly bytes: number; readonly moves: readonly PlannedMove[] };
}

/** With a mode, the whole plan that it would make now. Null from a node that is not the controller. */
export const DESCRIBE_AUTOPILOT = defineMethod<{ readonly mode: AutopilotMode | null }, AutopilotReport | null>(
  'autopilot.describe',
  { timeoutMs: 15_000 },
);

export interface Round {
  readonly situation: Situation;
  readonly mode: AutopilotMode;
  readonly paused: string | null;
  readonly balanceWait: string | null;
  readonly voters: VoterChange | null;
  readonly plan: Plan;
}

const MOVES_SHOWN_MAX = 1000;

const OBSTACLES: Readonly<Record<Obstacle['reason'], string>> = {
  'no-leader': 'has no leader; start its nodes, or see `flotilla doctor`',
  'no-machine': 'has no other stable node to go to; add a node',
  'no-space':
    "fits on no other disk within 85% and the space that queues need, or in no node's memory; free space or add a node",
  'too-few-live': 'has too few stable nodes',
  pinned: 'is pinned; see `flotilla partition unpin`',
  'no-move': 'has no replica that another machine could take with a gain',
};

function pursues(mode: AutopilotMode, goal: Goal | 'voters'): boolean {
  return mode === 'balance' || (mode === 'repair' && goal !== 'disks' && goal !== 'balance');
}

/** Yields after each goal, because some visit every partition. */
export function* reportOf(planned: Round): Generator<void, AutopilotReport, void> {
  const round = { ...planned, situation: withAvoidedSettling(planned.situation) };
  const goals: GoalReport[] = [];
  for (const goal of AUTOPILOT_GOALS) {
    goals.push(goalReport(round, goal));
    yield;
  }
  const { situation, paused, voters, plan } = round;
  const { image, nodes } = situation;
  const steps = plan.steps.filter(({ goal }) => pursues(round.mode, goal));
  const moves = steps.slice(0, MOVES_SHOWN_MAX).map(({ target, ...step }): PlannedMove => {
    const partition = image.topicsByName.get(step.topic)?.partitions[step.partition];
    return { ...step, from: partition?.reassignment?.original ?? partition?.replicas ?? [], to: target };
  });
  const next = pursues(round.mode, 'voters') ? (voters?.nodes ?? null) : null;
  return {
    mode: autopilotMode(image),
    paused,
    goals,
    voters: { wanted: wantedVoters(image), assigned: image.assignedVoters, next },
    nodes,
    pinnedPartitions: [...image.topicsById.values()].reduce((sum, each) => sum + placementOf(each).pinned.length, 0),
    plan: { count: steps.length, bytes: steps.reduce((sum, { bytes }) => sum + bytes, 0), moves },
  };
}

/** Moves to an avoided node are only postponed, so the cluster is neither at rest nor in need of an operator. */
function withAvoidedSettling(situation: Situation): Situation {
  const nodes = situation.nodes.map((each): NodeFacts =>
    each.state === 'stable' && situation.avoided.includes(each.node) ? { ...each, state: 'settling' } : each,
  );
  return { ...situation, nodes };
}

interface Progress {
  readonly running: number;
  readonly planned: number;
  readonly blocked: string | null;
  readonly wait: string | null;
}

function goalReport(round: Round, goal: GoalReport['goal']): GoalReport {
  const { running, planned, blocked, wait } = goal === 'voters' ? voterProgress(round) : moveProgress(round, goal);
  const report = (state: GoalReport['state'], obstacle: string | null): GoalReport => ({
    goal,
    state,
    running,
    planned,
    obstacle,
  });
  if (round.mode === 'repair' && !pursues(round.mode, goal)) return report('off', null);
  if (running + planned === 0 && (blocked ?? wait) === null) return report('met', null);
  if (!pursues(round.mode, goal)) return report('off', blocked ?? wait);
  if (round.paused !== null) return report('waiting', round.paused);
  if (running + planned > 0) return report('working', blocked);
  return blocked === null ? report('waiting', wait) : report('blocked', blocked);
}

function voterProgress({ situation, voters }: Round): Progress {
  const { image } = situation;
  const dead = nodesIn(situation, 'dead').find((node) => image.assignedVoters.includes(node));
  const blocked =
    dead === undefined ? unusedVoter(situation) : `no observer can take the vote of node ${dead}; add a node`;
  return {
    running: Number(!areVotersSettled(image)),
    planned: Number(voters !== null),
    blocked: voters === null ? blocked : null,
    wait: waitFor(situation, 'voters', image.assignedVoters),
  };
}

/** A node that joined with other settings gets no vote for its rack. */
function unusedVoter(situation: Situation): string | null {
  const { image } = situation;
  const [found] = candidatesOf(situation)
    .filter((node) => spreadOverRacks(image, image.assignedVoters, [node]) !== null)
    .flatMap((node) => describeOtherSettings(image, node) ?? []);
  return found === undefined ? null : `${found.message}; ${found.fix}`;
}

function moveProgress({ situation, plan, balanceWait }: Round, goal: Goal): Progress {
  const topics = [...situation.image.topicsById.values()];
  const obstacles = plan.obstacles.filter((each) => each.goal === goal && isReal(situation, each));
  const [first] = obstacles;
  const subject = first?.reason === 'no-move' ? `machine ${first.machine}` : `${first?.topic}-${first?.partition}`;
  const more = obstacles.length > 1 ? ` (and ${obstacles.length - 1} more)` : '';
  const stuck = goal === 'copies' ? (stuckMove(situation) ?? pinnedShortfall(situation)) : unusedNode(situation, goal);
  const obstacle =
    first === undefined || (goal === 'balance' && stuck !== null)
      ? stuck
      : `${subject} ${OBSTACLES[first.reason]}${more}`;
  const holders = goal === 'copies' ? [...replicaHolders(situation.image)] : [];
  const wait = goal === 'balance' ? balanceWait : waitFor(situation, goal, holders);
  // A node that is settling may be the receiver that is missing.
  const isLasting = nodesIn(situation, 'settling').length === 0;
  return {
    running: topics.flatMap(reassigningPartitions).filter(({ reassignment }) => reassignment?.goal === goal).length,
    planned: plan.steps.filter((step) => step.goal === goal).length,
    blocked: isLasting ? obstacle : null,
    wait: wait ?? obstacle,
  };
}

/** The planner sees only the target of a move, and nothing of an operator's. */
function stuckMove(situation: Situation): string | null {
  const dead = nodesIn(situation, 'dead');
  for (const topic of situation.image.topicsById.values()) {
    for (const partition of reassigningPartitions(topic)) {
      const { index, leader, replicas, reassignment } = partition;
      const receiver = addingReplicas(partition).find((node) => dead.includes(node));
      if (leader === null && replicas.some((node) => dead.includes(node)))
        return `${topic.name}-${index} ${OBSTACLES['no-leader']}`;
      if (receiver !== undefined && reassignment?.goal === undefined)
        return `${topic.name}-${index} is moved by an operator to the dead node ${receiver}; see \`flotilla partition moves --cancel\``;
    }
  }
  return null;
}

/** Racks and balance do not use a node that joined with other settings. */
function unusedNode(situation: Situation, goal: Goal): string | null {
  const { image } = situation;
  const [found] = candidatesOf(situation).flatMap((node) => describeOtherSettings(image, node) ?? []);
  if (found === undefined) return null;
  const isAffected = goal === 'balance' || (goal === 'racks' && shortfalls(image).some(({ kind }) => kind === goal));
  return isAffected ? `${found.message}; ${found.fix}` : null;
}

function pinnedShortfall({ image }: Situation): string | null {
  const found = shortfalls(image).find(({ kind }) => kind === 'pinned-copies');
  return found === undefined ? null : `${found.message}; ${found.fix}`;
}

/** The snapshot keeps some partitions in place by calling them pinned or leaderless. */
function isReal({ image }: Situation, obstacle: Obstacle): boolean {
  if (obstacle.reason === 'no-move') return true;
  const topic = image.topicsByName.get(obstacle.topic);
  const partition = topic?.partitions[obstacle.partition];
  if (topic === undefined || partition === undefined || isLeftAlone(topic, partition)) return false;
  return obstacle.reason !== 'pinned' || isPinned(topic, partition.index);
}

function waitFor(
  { image, nodes, lowOnSpace }: Situation,
  goal: Goal | 'voters',
  holders: readonly number[],
): string | null {
  const absent = nodes.find(({ node, state }) => state === 'absent' && holders.includes(node));
  if (absent !== undefined)
    return `node ${absent.node} is ${absent.maintenanceUntil === null ? 'absent, but not dead yet' : 'in maintenance'}`;
  const idle = nodes.find(
    ({ node, state }) => state === 'settling' && holders.includes(node) && !isSound(image.brokers.get(node)),
  );
  if (idle !== undefined) return `node ${idle.node} is not serving, but not dead yet`;
  const full = goal === 'copies' ? lowOnSpace.find((node) => hasLaggingReplica(image, node)) : undefined;
  if (full !== undefined) return `node ${full} is low on disk space, and its replicas are out of sync`;
  return shortfalls(image).find(({ kind }) => kind === goal)?.message ?? null;
}

function hasLaggingReplica({ topicsById }: MetadataImage, node: NodeId): boolean {
  return [...topicsById.values()].some(({ partitions }) =>
    partitions.some(({ replicas, isr }) => replicas.includes(node) && !isr.includes(node)),
  );
}
