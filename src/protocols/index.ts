/** Public API of the contract that every protocol builds on. */
export type { NodeServices, ProtocolServer, RelayedClient } from './protocol.ts';
export type { ProtocolStats } from '../server/index.ts';
export { ProtocolListener } from './protocol-listener.ts';
export type { ProtocolConnection } from './protocol-listener.ts';
export { reportIgnoredConfigs } from './ignored-configs.ts';
export { IgnoredOptions } from './ignored-options.ts';
export type { IgnoredOption } from './ignored-options.ts';
export { Admission } from './admission.ts';
export { ClientLogin, requiresLogin } from './client-login.ts';
export type { Credentials, LoginOutcome } from './client-login.ts';
