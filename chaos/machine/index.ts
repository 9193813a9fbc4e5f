/** `flotilla/log` in the simulator: the `log` profile. `checkMachine` is exported by `flotilla/testing`. */
export { drawLogShape, logCampaign, SMALL_LOG_SIZES, smallerLogShapes } from './log-campaign.ts';
export type { LogShape } from './log-campaign.ts';
export { LOG_FAULT_NAMES } from './log-faults.ts';
export { LOG_MARKERS } from './log-markers.ts';
