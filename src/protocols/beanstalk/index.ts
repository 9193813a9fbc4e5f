/** The beanstalkd protocol, as an adapter on the queue service. */
import type { ProtocolConfig } from '../../config/index.ts';
import type { NodeServices, ProtocolServer } from '../index.ts';
import { BeanstalkConnection } from './connection.ts';
import { ServerState } from './server-state.ts';
import { sourceOf } from './tubes.ts';

export function createServer(node: NodeServices, config: ProtocolConfig): ProtocolServer {
  const server = new ServerState(node, config);
  node.routing.setReferences(() => [...server.referencedTubes()].map((tube) => sourceOf(tube).topic));
  return node.clients.listener({
    protocol: config.name,
    ports: [config],
    errorMessage: 'beanstalk connection closed',
    open: (connection) => new BeanstalkConnection(server, connection),
  });
}
