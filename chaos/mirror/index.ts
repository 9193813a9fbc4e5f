/** The `mirror` profile: one simulated cluster mirrors another. */
export { MIRROR_FAULT_NAMES } from './faults.ts';
export { MIRROR_MARKERS, mirrorCampaign } from './mirror-campaign.ts';
export { drawMirrorShape, smallerMirrorShapes } from './shape.ts';
