/** Public API of cluster time. */
export { ClusterClock } from './cluster-clock.ts';
export type { ClockPeers, ClockReport } from './cluster-clock.ts';
