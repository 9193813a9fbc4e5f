/** Loads the code of the protocols that a node has enabled. The build gives each of these imports a bundle of its own. */
import type { ProtocolConfig, ProtocolName } from '../config/index.ts';
import type { NodeServices, ProtocolServer } from '../protocols/index.ts';

interface ProtocolModule {
  readonly createServer: (node: NodeServices, config: ProtocolConfig) => ProtocolServer;
}

// oxlint-disable flotilla/no-dynamic-import -- the simulator preloads them
const MODULES: Readonly<Record<ProtocolName, () => Promise<ProtocolModule>>> = {
  amqp: () => import('../protocols/amqp/index.ts'),
  beanstalk: () => import('../protocols/beanstalk/index.ts'),
  rocketmq: () => import('../protocols/rocketmq/index.ts'),
  'rocketmq.grpc': () => import('../protocols/rocketmq/grpc/index.ts'),
  stomp: () => import('../protocols/stomp/index.ts'),
};

const preloaded = new Map<ProtocolName, ProtocolModule>();

/** For the simulator, in which a node cannot wait for an import. */
export async function preloadProtocols(protocols: readonly ProtocolConfig[]): Promise<void> {
  for (const { name } of protocols) preloaded.set(name, await MODULES[name]());
}

export async function loadProtocol(node: NodeServices, config: ProtocolConfig): Promise<ProtocolServer> {
  return (preloaded.get(config.name) ?? (await MODULES[config.name]())).createServer(node, config);
}
