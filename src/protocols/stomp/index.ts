/** STOMP 1.0 to 1.2 with ActiveMQ's conventions, as an adapter on routing. */
import type { ProtocolConfig } from '../../config/index.ts';
import type { NodeServices, ProtocolServer } from '../index.ts';
import { StompConnection } from './connection.ts';
import { serverState } from './server-state.ts';

export function createServer(node: NodeServices, config: ProtocolConfig): ProtocolServer {
  const server = serverState(node, config);
  return node.clients.listener({
    protocol: config.name,
    ports: [config],
    errorMessage: 'STOMP connection closed',
    open: (connection) => new StompConnection(server, connection),
  });
}
