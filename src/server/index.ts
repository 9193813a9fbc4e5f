/** Public API of the server layer, which every client protocol builds on. */
export { checkCredentials, ClientLogin, requiresLogin } from './login.ts';
export type { Credentials, LoginOutcome, LoginRefusal } from './login.ts';
export { Admission, costsOf } from './quota.ts';
export type { Traffic } from './quota.ts';
export { ClientWork } from './client-work.ts';
export type { ReadPartition } from './client-work.ts';
export { ClientServer } from './client-server.ts';
export type { ClientConnection, ConnectionLimits, ProtocolStats } from './connection.ts';
export type { ConnectionInfo } from './connections.ts';
export type { ClientListener } from './listener.ts';
export type { ListenerPort } from './connections.ts';
export type { Reader, ReadTurns } from './read-turns.ts';
export { OrderedReplies } from './replies.ts';
export type { CloseCause, ConsumerInfo, Session } from './session.ts';
export { startHeartbeat } from './heartbeat.ts';
export { CONSUMER_BYTES, MemoryCharge, noSessionMemory, UNACKNOWLEDGED_BYTES } from './memory-charge.ts';
export { shownFields } from './session-details.ts';
export type { ChannelDetails, ConsumerDetails, SessionDetails, ShownFields } from './session-details.ts';
