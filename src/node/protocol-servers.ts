/** Loads the code of the protocols that a node has enabled. */
import { isHttpProtocol, MANAGEMENT, SCHEMA_REGISTRY } from '../config/index.ts';
import type { AdapterName, ProtocolConfig, ProtocolName } from '../config/index.ts';
import type { AmqpMessages, NodeServices, ProtocolServer } from '../protocols/index.ts';
import { loadSchemaRegistry } from './lazy-schemas.ts';

interface ProtocolModule {
  readonly createServer: (node: NodeServices, config: ProtocolConfig) => ProtocolServer;
  readonly AMQP_MESSAGES?: AmqpMessages;
  /** Loads what it would otherwise load on first use. */
  readonly preload?: () => Promise<void>;
}

// oxlint-disable flotilla/no-dynamic-import -- the simulator preloads them
const MODULES = {
  amqp: () => import('../protocols/amqp/index.ts'),
  beanstalk: () => import('../protocols/beanstalk/index.ts'),
  openwire: () => import('../protocols/openwire/index.ts'),
  rocketmq: () => import('../protocols/rocketmq/index.ts'),
  'rocketmq.grpc': () => import('../protocols/rocketmq/grpc/index.ts'),
  stomp: () => import('../protocols/stomp/index.ts'),
} satisfies Readonly<Record<AdapterName, () => Promise<ProtocolModule>>>;

const preloaded = new Map<ProtocolName, ProtocolModule>();

/** For the simulator, in which a node cannot wait for an import. */
export async function preloadProtocols(protocols: readonly Pick<ProtocolConfig, 'name'>[]): Promise<void> {
  for (const { name } of protocols) {
    const adapter = name === MANAGEMENT ? 'amqp' : name;
    if (adapter === SCHEMA_REGISTRY) await loadSchemaRegistry();
    else preloaded.set(adapter, await MODULES[adapter]());
    await preloaded.get(adapter)?.preload?.();
  }
}

export async function loadAmqpMessages(): Promise<AmqpMessages> {
  return preloaded.get('amqp')?.AMQP_MESSAGES ?? (await MODULES.amqp()).AMQP_MESSAGES;
}

/** Null for the HTTP protocols, which are loaded with the HTTP API. */
export async function loadProtocol(node: NodeServices, config: ProtocolConfig): Promise<ProtocolServer | null> {
  if (isHttpProtocol(config.name)) return null;
  return (preloaded.get(config.name) ?? (await MODULES[config.name]())).createServer(node, config);
}
