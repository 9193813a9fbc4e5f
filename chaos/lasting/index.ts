/** The `lasting` profile: one fault that does not end until the clients have been judged. */
export { SIMULATED_FAULT_NAMES } from './simulated-faults.ts';
export { LASTING_MARKERS, lastingCampaign } from './lasting-campaign.ts';
export { drawLastingShape, smallerLastingShapes } from './shape.ts';
