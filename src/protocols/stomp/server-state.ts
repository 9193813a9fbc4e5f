/** What the STOMP connections of one node share: settings, the log and the client ids in use. */
import type { ProtocolConfig } from '../../config/index.ts';
import { limitedLog } from '../../platform/ports/index.ts';
import type { Clock, LogSink } from '../../platform/ports/index.ts';
import type { NodeServices } from '../index.ts';
import { parseOrigins } from './websocket-handshake.ts';

export interface ServerState {
  readonly node: NodeServices;
  readonly clock: Clock;
  readonly log: Pick<LogSink, 'log'>;
  readonly bodyBytesMax: number;
  readonly origins: readonly string[];
  /** Each with its principal and virtual host, so that one user cannot lock out another. */
  readonly clientIds: Set<string>;
}

export function serverState(node: NodeServices, { settings }: ProtocolConfig): ServerState {
  const { clock, log } = node.options.ports;
  return {
    node,
    clock,
    log: limitedLog(log, clock),
    bodyBytesMax: Number(settings['stomp.max.message.bytes']),
    origins: parseOrigins(settings['stomp.websocket.origins'] ?? null),
    clientIds: new Set(),
  };
}
