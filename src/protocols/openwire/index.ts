/** OpenWire, the protocol of ActiveMQ Classic's JMS client, as an adapter on routing. */
import type { ProtocolConfig } from '../../config/index.ts';
import { limitedLog } from '../../platform/ports/index.ts';
import { ClientIds } from '../../queue/activemq/index.ts';
import type { NodeServices, ProtocolServer } from '../index.ts';
import { OpenWireConnection } from './connection.ts';
import type { ServerState } from './context.ts';
import { QueueWatch } from './queue-watch.ts';

export function createServer(node: NodeServices, config: ProtocolConfig): ProtocolServer {
  const { clock, log } = node.options.ports;
  const server: ServerState = {
    node,
    clock,
    log: limitedLog(log, clock),
    bodyBytesMax: Number(config.settings['openwire.max.message.bytes']),
    clientIds: ClientIds.of(node),
    watch: new QueueWatch(node),
  };
  return node.clients.listener({
    protocol: config.name,
    ports: [config],
    errorMessage: 'OpenWire connection closed',
    open: (connection) => new OpenWireConnection(server, connection),
  });
}
