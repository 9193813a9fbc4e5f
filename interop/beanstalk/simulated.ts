/** Runs a sequence of beanstalkd commands on a new simulated cluster. Where it can, each client connects to another node. */
import { SimCluster } from '../../chaos/cluster/index.ts';
import { present } from '../../raft/index.ts';
import type { Connection, Network } from '../../src/platform/ports/index.ts';
import { createServer } from '../../src/protocols/beanstalk/index.ts';
import { CLIENTS, runSequence } from './sequence.ts';
import type { Link, Server, Step } from './sequence.ts';
import { needsOneNode } from './sequences.ts';

const SETTLE_MS = 15;
const RESPONSE_MS = 10_000;

async function connect(cluster: SimCluster, network: Network, node: number): Promise<Link> {
  let connection: Connection | null = null;
  const link: Link = {
    input: '',
    isClosed: false,
    write: (text) => void connection?.write([Buffer.from(text, 'latin1')]),
    end: () => connection?.end(),
  };
  const onClose = (): void => void (link.isClosed = true);
  const handler = { onData: (chunk: Buffer) => void (link.input += chunk.toString('latin1')), onDrain() {}, onClose };
  const opened = (given: Connection): typeof handler => {
    connection = given;
    return handler;
  };
  network.connect(`node${node}`, 11_300, opened, onClose);
  await cluster.until(() => connection !== null, RESPONSE_MS, 'a connection');
  return link;
}

export async function simulatedServer(
  nodes: number,
): Promise<{ readonly cluster: SimCluster; readonly server: Server }> {
  const cluster = new SimCluster({ seed: 1, nodes, settings: ['log.level=warn'] });
  await cluster.startAll();
  for (const number of cluster.numbers()) {
    const [config] = cluster.config(number, ['protocols=beanstalk']).protocols;
    await cluster.wait(
      createServer(present(cluster.node(number), 'the node').node, present(config, 'the listener')).start(),
    );
  }
  const { network } = cluster.clientPorts();
  const server = {
    connect: (client: number) => connect(cluster, network, 1 + (client % nodes)),
    until: async (holds: () => boolean) => void (await cluster.until(holds, RESPONSE_MS, 'a response')),
    settle: () => cluster.run(SETTLE_MS),
    sleep: (milliseconds: number) => cluster.run(milliseconds),
    now: () => cluster.world.now(),
  };
  return { cluster, server };
}

export async function onSimulator(steps: readonly Step[]): Promise<string[][]> {
  const { server } = await simulatedServer(needsOneNode(steps) ? 1 : CLIENTS);
  return runSequence(server, steps);
}
