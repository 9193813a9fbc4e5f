/** The connections of a sequence to a simulated cluster that serves beanstalkd. Where it can, each client connects to another node. */
import type { SimCluster } from '../../../chaos/cluster/index.ts';
import type { Connection, Network } from '../../../src/platform/ports/index.ts';
import type { Link, Server } from './sequence.ts';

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

export function serverOf(cluster: SimCluster): Server {
  const { network } = cluster.clientPorts();
  return {
    connect: (client: number) => connect(cluster, network, 1 + (client % cluster.numbers().length)),
    until: async (holds: () => boolean) => void (await cluster.until(holds, RESPONSE_MS, 'a response')),
    settle: () => cluster.run(SETTLE_MS),
    sleep: (milliseconds: number) => cluster.run(milliseconds),
    now: () => cluster.world.now(),
  };
}
