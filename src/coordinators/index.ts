/** Public API of the coordinators of a node, composed. */
export { Coordinators } from './coordinators.ts';
export type { LagReport } from './consumer-lag.ts';
export { WITHHELD_STATE_REMEDY } from './log/index.ts';
