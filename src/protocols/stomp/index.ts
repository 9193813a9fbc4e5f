/** STOMP 1.0 to 1.2 with ActiveMQ's conventions, as an adapter on routing. */
import type { ProtocolConfig } from '../../config/index.ts';
import { ProtocolListener } from '../index.ts';
import type { NodeServices, ProtocolServer } from '../index.ts';
import { StompConnection } from './connection.ts';
import { serverState } from './server-state.ts';

export function createServer(node: NodeServices, config: ProtocolConfig): ProtocolServer {
  const server = serverState(node, config);
  return new ProtocolListener(node, config, (socket, stats) => new StompConnection(server, socket, stats));
}
