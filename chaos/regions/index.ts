/** The `regions` profile: distant nodes, on links that bulk traffic fills. */
export { watchDisruptions } from './disruptions.ts';
export type { Disruption } from './disruptions.ts';
