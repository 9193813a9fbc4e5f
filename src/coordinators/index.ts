/** Public API of the coordinators of a node, composed. */
export { Coordinators } from './coordinators.ts';
export type { LagReport } from './consumer-lag.ts';
