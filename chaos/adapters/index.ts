/** The adapter workload: clients of AMQP, STOMP, beanstalkd, RocketMQ and the HTTP API on simulated nodes. */
export { AdapterWorkload } from './adapter-workload.ts';
export { readCounters } from './counters.ts';
export { mayBePurged, transfersByInput } from './ledger/index.ts';
export type { Ledger, MessageHistory } from './ledger/index.ts';
export { LOOKUPS, MISSING } from './lookups/lookups.ts';
export { orClientError } from './native/clients.ts';
export { untilClosed, User } from './user.ts';
export { adapterOldSpace, adapterSettings, drawAdapters, lessAdapterWork, SCENARIO_NAMES, withAmqp1 } from './shape.ts';
export type { AdapterShape } from './shape.ts';
