/** The `regions` profile: distant nodes, on links that bulk traffic fills. */
export { watchDisruptions } from './disruptions.ts';
export type { Disruption } from './disruptions.ts';
export { REGIONS_MARKERS, regionsCampaign } from './regions-campaign.ts';
export {
  drawRegionsShape,
  invalidRegionsShape,
  REGIONS_NODES_MIN,
  REGIONS_STEPS,
  smallerRegionsShapes,
} from './shape.ts';
export type { RegionsShape } from './shape.ts';
