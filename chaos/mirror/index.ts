/** The `mirror` profile: one simulated cluster mirrors another. */
export { compareLogs, readAll } from './compare-logs.ts';
export { MIRROR_FAULT_NAMES } from './faults.ts';
export { MIRROR_MARKERS, mirrorCampaign } from './mirror-campaign.ts';
export { drawMirrorShape, smallerMirrorShapes } from './shape.ts';
