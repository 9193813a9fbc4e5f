/** What the planner is given, and what it returns. See docs/internals/placement.md. */

export interface PlanNode {
  readonly node: number;
  readonly machine: number;
  readonly rack: string | null;
  /** Only a `live` node receives moves. A `down` node keeps its replicas, and those of a `dead` one are replaced. */
  readonly liveness: 'live' | 'down' | 'dead';
  /** Neither receives moves. A `draining` node is also emptied. */
  readonly restriction?: 'cordoned' | 'draining' | undefined;
  readonly lowOnSpace?: boolean;
  /** It gets only the replicas that no other node can take, and has no share in the balance. */
  readonly isLastResort?: boolean;
  /** Absent if unknown. */
  readonly disk?: PlanDisk | undefined;
  /** The state memory that is left for replicas: for repairs and internal topics, and for other moves. Absent if unknown. */
  readonly memory?: { readonly repairBytes: number; readonly spareBytes: number };
}

export interface PlanDisk {
  readonly capacityBytes: number;
  readonly usedBytes: number;
  /** Free space that no copy may take: `disk.free.min.bytes`. */
  readonly reservedBytes: number;
  /** The workers of a machine share a file system unless these differ. */
  readonly device?: number | undefined;
}

export interface PlanPartition {
  readonly topic: string;
  readonly partition: number;
  /** In order of preference. For a partition that is moving, its target. */
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly leader: number | null;
  /** Its first replica in one of these racks is the preferred leader. Only full disks take away the last such replica. */
  readonly leaderRacks?: readonly string[] | undefined;
  /** The size of one replica. */
  readonly bytes: number;
  /** The state memory that one replica is charged. */
  readonly memoryBytes?: number;
  /** Free space beyond `disk.free.min.bytes` that each of its replicas needs to take writes. Only queues need any. */
  readonly reserveBytes?: number;
  /** How many replicas it should have. By default, as many as it has. */
  readonly wanted?: number;
  /** How many nodes of a target must be live: `min.insync.replicas` or a majority. By default 1. */
  readonly liveMin?: number;
  /** It does not grow from one replica to two, which stop when either fails, unless two are wanted. */
  readonly isQuorum?: boolean;
  /** It is repaired before other partitions with as many copies. */
  readonly internal?: boolean;
  /** Racks, disks and balance count it, but do not move it. */
  readonly pinned?: boolean;
  /** Replicas that its pin keeps although their nodes count as dead. */
  readonly kept?: readonly number[] | undefined;
  /** It was balanced recently, so balance does not copy it. */
  readonly isResting?: boolean;
  readonly move?: RunningMove | undefined;
}

export interface RunningMove {
  readonly adding: readonly number[];
  readonly removing: readonly number[];
  /** What the new replicas already hold, together. */
  readonly copiedBytes: number;
  /** It needs its space, but does not count against `copiesPerMachineMax`. */
  readonly isParked?: boolean;
}

export interface Snapshot {
  /** A node that has replicas and is not listed counts as down, and as a machine of its own. */
  readonly nodes: readonly PlanNode[];
  readonly partitions: readonly PlanPartition[];
}

/**
 * In order of priority. `copies` replaces dead replicas and adds missing ones. Only `shrink` removes those above the wanted number.
 * `disks` relieves machines that are nearly full.
 */
export type Goal = 'copies' | 'drains' | 'shrink' | 'racks' | 'disks' | 'balance';

export interface PlanOptions {
  readonly goals: readonly Goal[];
  /**
   * Nobody asked for this plan. Copies keep a disk within 85% unless they are small, racks and balance use only disks
   * that are known to stay within 75%, and
   * no copy evens out only a topic.
   */
  readonly automatic?: boolean;
  readonly stepsMax?: number;
  /** How many copies a machine may receive at a time, including those of running moves. */
  readonly copiesPerMachineMax?: number;
  /** Differences up to this size are not worth a copy. By default 1 MiB. */
  readonly negligibleBytes?: number;
  /** The previous plan's `balancing`. Null: balancing has not started, and starts only for a noticeable gain. */
  readonly balancing?: readonly number[] | null;
}

/** One reassignment. The steps of a plan are safe in any order, and so is any subset of them. */
export interface Step {
  readonly topic: string;
  readonly partition: number;
  /** The most important goal that it serves. */
  readonly goal: Goal;
  readonly target: readonly number[];
  /** How much it copies. */
  readonly bytes: number;
}

export type Obstacle = PartitionObstacle | MachineObstacle;

export interface PartitionObstacle {
  readonly goal: Goal;
  readonly reason: 'no-leader' | 'no-machine' | 'no-space' | 'too-few-live' | 'pinned';
  readonly topic: string;
  readonly partition: number;
}

/** The machine stays too full or off its share: no replica that may move has both a suitable size and a receiver. */
export interface MachineObstacle {
  readonly goal: 'disks' | 'balance';
  readonly reason: 'no-move';
  readonly machine: number;
}

export interface Plan {
  /** Most urgent first, and at most one for each partition. */
  readonly steps: readonly Step[];
  readonly obstacles: readonly Obstacle[];
  /** A limit held steps back: plan again when moves have completed. */
  readonly hasMore: boolean;
  /** Machines whose limit of copies held back a step that is more urgent than balance. */
  readonly awaited: readonly number[];
  /** Machines that a limit left on their way from 20% to 10% off their share. */
  readonly balancing: readonly number[];
  /** Before the steps, a machine or worker is more than 20% off its share of the bytes, replicas or preferred leaders. */
  readonly isUneven: boolean;
}
