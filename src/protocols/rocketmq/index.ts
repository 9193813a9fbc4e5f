/** RocketMQ's remoting protocol. One listener is both name server and broker. */
import type { ProtocolConfig } from '../../config/index.ts';
import type { NodeServices, ProtocolServer } from '../index.ts';
import { Broker } from './remoting/broker.ts';
import { RemotingSession } from './remoting/session.ts';
import { IDLE_MS } from './server.ts';

export function createServer(node: NodeServices, config: ProtocolConfig): ProtocolServer {
  const broker = new Broker(node, config);
  return node.clients.listener({
    protocol: config.name,
    ports: [config],
    errorMessage: 'RocketMQ connection closed',
    // The first signed request is the login, and may be a send. The frame reader limits its size.
    limits: { idleMs: IDLE_MS, loginBytesMax: Infinity },
    open: (connection) => new RemotingSession(broker, connection),
    onStart: () => broker.accessKeys?.start(),
    onStop: () => broker.stop(),
  });
}
