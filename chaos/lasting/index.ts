/** The `lasting` profile: one fault that does not end until the clients have been judged. */
export { LASTING_FAULT_NAMES } from './faults.ts';
export { LASTING_MARKERS, lastingCampaign } from './lasting-campaign.ts';
export { drawLastingShape, smallerLastingShapes } from './shape.ts';
