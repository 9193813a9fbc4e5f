/** The replica planner. It is pure, and the CLI imports it without the rest of the controller. */
export { placePartitions } from './new-partitions.ts';
export { FILL_MAX } from './file-system.ts';
export { planInSlices, planMoves } from './planner.ts';
export type { Goal, Obstacle, Plan, PlanDisk, PlanNode, PlanOptions, PlanPartition, Snapshot, Step } from './plan.ts';
