/** The face of simulated clusters. */
export { SimCluster } from './sim-cluster.ts';
export type { SimClusterOptions } from './sim-cluster.ts';
export { SimNodes } from './sim-nodes.ts';
export type { GroupRequest } from './sim-nodes.ts';
export { drawSizes, SIZE_NAMES } from './small-sizes.ts';
export type { Sizes } from './small-sizes.ts';
