/** The gRPC protocol of RocketMQ 5, on the same topics and messages as the remoting protocol. */
import { present } from '../../../../raft/index.ts';
import type { ProtocolConfig } from '../../../config/index.ts';
import { limitedLog } from '../../../platform/ports/index.ts';
import { CheckBacks } from '../../../queue/check-backs/index.ts';
import { ProtocolListener } from '../../index.ts';
import type { NodeServices, ProtocolServer } from '../../index.ts';
import { accessKeysOf } from '../credentials.ts';
import { GrpcConnection } from './connection.ts';
import { GroupFilters } from './group-filters.ts';

export function createServer(node: NodeServices, config: ProtocolConfig): ProtocolServer {
  const { http2, log, clock } = node.options.ports;
  const keys = accessKeysOf(node);
  const parts = {
    node,
    keys,
    filters: new GroupFilters(node),
    checkBacks: new CheckBacks(clock),
    http2: present(http2, 'the HTTP/2 port'),
    log: limitedLog(log, clock),
    selfSignedTls: config.tls === null,
  };
  const tls = config.tls && { ...config.tls, alpn: ['h2'] };
  const listener = new ProtocolListener(
    node,
    { ...config, tls },
    (connection, stats) => new GrpcConnection(parts, connection, stats),
  );
  return {
    stats: listener.stats,
    setAvailable: (isAvailable) => listener.setAvailable(isAvailable),
    start: async () => {
      await keys?.start();
      return listener.start();
    },
    stop: () => {
      keys?.stop();
      return listener.stop();
    },
  };
}
