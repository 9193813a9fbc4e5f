/** AMQP 0-9-1 as RabbitMQ speaks it, as an adapter on routing. The same port serves AMQP 1.0, which is in `v1/`. */
import type { ProtocolConfig } from '../../config/index.ts';
import { limitedLog } from '../../platform/ports/index.ts';
import type { NodeServices, ProtocolServer } from '../index.ts';
import type { Server } from './channel-context.ts';
import { AmqpConnection } from './connection.ts';

export { AMQP_MESSAGES } from './json-properties.ts';
export { preload } from './lazy-v1.ts';

export function createServer(node: NodeServices, config: ProtocolConfig): ProtocolServer {
  const { clock, log, crypto } = node.options.ports;
  const server: Server = {
    node,
    clock,
    log: limitedLog(log, clock),
    heartbeatSeconds: Number(config.settings['amqp.heartbeat.seconds']),
    bodyBytesMax: Number(config.settings['amqp.max.message.bytes']),
    isGuestLocal: config.settings['amqp.guest.loopback.only'] === 'true',
    turns: node.clients.turns,
    newConsumerTag: () => `amq.ctag-${crypto.randomBytes(16).toString('base64url')}`,
  };
  return node.clients.listener({
    protocol: config.name,
    ports: [config],
    errorMessage: 'AMQP connection closed',
    open: (connection) => new AmqpConnection(server, connection),
  });
}
