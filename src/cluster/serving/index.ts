/** Public API of the rules that say whether a node may serve or lead. */
export { NodeServing } from './node-serving.ts';
export type { Serving, ServingSources } from './node-serving.ts';
export { isRegistered } from './node-state.ts';
export type { HealthFacts } from './node-state.ts';
export { betterSuccessor, mayReturnTo, preferring, rankSuccessors } from './successor.ts';
export type { SuccessorFacts } from './successor.ts';
export { CatchUp } from './catch-up.ts';
export { ADMISSION } from './admission.ts';
