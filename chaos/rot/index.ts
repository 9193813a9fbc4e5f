/** The `rot` profile: damaged segments on all replicas. */
export { ROT_FAULT_NAMES } from './faults.ts';
export { ROT_MARKERS } from './markers.ts';
export { rotCampaign } from './rot-campaign.ts';
export { drawRotShape, smallerRotShapes } from './shape.ts';
