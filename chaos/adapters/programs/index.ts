/** What the producers and consumers of STOMP, beanstalkd, RocketMQ, HTTP and the native client have in common. */
export { checkRefusal, checkSoon, confirmIfCalm, GroupOrder } from './checks.ts';
export { reconnecting, sendInRounds } from './connections.ts';
export type { Connector } from './connections.ts';
export { compose, optionHeadersOf, track } from './sending.ts';
export type { Outgoing, SendPlan } from './sending.ts';
export { createQueue, createTopic } from './setup.ts';
export { Source } from './source.ts';
