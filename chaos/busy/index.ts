/** Clients of a node whose work takes time. The chaos suite and the comparison of builds share them. */
export { IMPATIENT_TOPIC, sendImpatiently } from './impatient-producers.ts';
export { Leavers } from './leavers.ts';
export type { LeaverPlan, LeaverResult } from './leavers.ts';
export { LEAVING_CLIENTS, LEAVING_SETTINGS } from './leaving-clients.ts';
export type { LeavingProtocol } from './leaving-clients.ts';
export { Neighbours } from './neighbours.ts';
export { BatchOrder, PipelinedProducer } from './pipelined-producer.ts';
export { Spike } from './spike.ts';
