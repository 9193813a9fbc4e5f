/** The beanstalkd protocol, as an adapter on the queue service. */
import type { ProtocolConfig } from '../../config/index.ts';
import type { Principal } from '../../security/index.ts';
import { ProtocolListener } from '../index.ts';
import type { NodeServices, ProtocolServer } from '../index.ts';
import { BeanstalkConnection } from './connection.ts';
import { ServerState } from './server-state.ts';

export function createServer(node: NodeServices, config: ProtocolConfig): ProtocolServer {
  const server = new ServerState(node, Number(config.settings['beanstalk.max.job.bytes']));
  const principal = config.settings['beanstalk.principal'] as Principal;
  return new ProtocolListener(node, config, (socket) => new BeanstalkConnection(server, socket, principal));
}
