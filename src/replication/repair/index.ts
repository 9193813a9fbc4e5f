/** Public API of finding and repairing damage across replicas. */
export { LogRepairs } from './log-repairs.ts';
export type { LogRepairsOptions, RepairOutcome } from './log-repairs.ts';
