/** The `year` profile: 365 days of steady use, with the idle time skipped. */
export { drawYearShape, invalidYearShape, smallerYearShapes, YEAR_FAULT_NAMES } from './shape.ts';
export type { YearShape } from './shape.ts';
export { YEAR_MARKERS, yearCampaign } from './year-campaign.ts';
