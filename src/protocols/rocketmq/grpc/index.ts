/** The gRPC protocol of RocketMQ 5, on the same topics and messages as the remoting protocol. */
import type { ProtocolConfig } from '../../../config/index.ts';
import type { NodeServices, ProtocolServer } from '../../index.ts';
import { IDLE_MS, RocketServer } from '../server.ts';
import { GroupFilters } from './group-filters.ts';
import { GrpcSession } from './session.ts';

export function createServer(node: NodeServices, config: ProtocolConfig): ProtocolServer {
  const server = new RocketServer(node);
  const filters = new GroupFilters(node);
  return node.clients.listener({
    protocol: config.name,
    ports: [{ ...config, tls: config.tls && { ...config.tls, alpn: ['h2'] } }],
    errorMessage: 'invalid gRPC request',
    limits: { idleMs: IDLE_MS },
    open: (connection) => new GrpcSession(server, filters, connection, config.tls === null),
    onStart: () => server.accessKeys?.start(),
    onStop: () => server.accessKeys?.stop(),
  });
}
