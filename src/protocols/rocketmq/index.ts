/** RocketMQ's remoting protocol. One listener is both name server and broker. */
import type { ProtocolConfig } from '../../config/index.ts';
import { ProtocolListener } from '../index.ts';
import type { NodeServices, ProtocolServer } from '../index.ts';
import { Broker } from './remoting/broker.ts';
import { RemotingConnection } from './remoting/connection.ts';

export function createServer(node: NodeServices, config: ProtocolConfig): ProtocolServer {
  const broker = new Broker(node, config);
  const listener = new ProtocolListener(node, config, (socket, stats) => new RemotingConnection(broker, socket, stats));
  return {
    stats: listener.stats,
    setAvailable: (isAvailable) => listener.setAvailable(isAvailable),
    start: async () => {
      await broker.accessKeys?.start();
      return listener.start();
    },
    stop: async () => {
      await listener.stop();
      broker.stop();
    },
  };
}
