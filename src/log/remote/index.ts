/** Remote clients of an embedded log, and the members' side of them. */
export { ADMIN, serveAdmin } from './admin-methods.ts';
export type { Change } from './admin-methods.ts';
export type { ConnectOptions, RemoteLog } from './api.ts';
export type { LogClient } from './client.ts';
export { connectLogOn, openClient, remoteLog } from './connect.ts';
export type { ClientPorts } from './connect.ts';
export type { RemoteMethod } from './methods.ts';
export { serveLog } from './serve-log.ts';
export { serveMachine } from './serve-machine.ts';
export { ServedConnection } from './served-connection.ts';
export { ClientService } from './service.ts';
