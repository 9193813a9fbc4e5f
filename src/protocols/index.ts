/** Public API of the contract that every protocol builds on. */
export type { ClusterPorts, NodeHealth, NodeServices, ProtocolServer, RelayedClient } from './protocol.ts';
export type { AmqpMessages } from './amqp-messages.ts';
export { IgnoredOptions } from './ignored-options.ts';
export type { IgnoredOption } from './ignored-options.ts';
export { nodeName } from './node-name.ts';
export { voterContact } from './voter-contact.ts';
export type { VoterContact } from './voter-contact.ts';
