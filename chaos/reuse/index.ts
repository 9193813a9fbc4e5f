/** The `reuse` profile: addresses, node ids and topic names that come to mean something else, in two clusters on one network. */
export { REUSE_FAULT_NAMES } from './faults.ts';
export { REUSE_MARKERS } from './markers.ts';
export { reuseCampaign } from './reuse-campaign.ts';
export { drawReuseShape, smallerReuseShapes } from './shape.ts';
