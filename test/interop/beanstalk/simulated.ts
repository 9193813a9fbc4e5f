/** Runs a sequence of beanstalkd commands on a new simulated cluster. */
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { present } from '../../../raft/index.ts';
import { createServer } from '../../../src/protocols/beanstalk/index.ts';
import { CLIENTS, runSequence } from './sequence.ts';
import type { Server, Step } from './sequence.ts';
import { needsOneNode } from './sequences.ts';
import { serverOf } from './simulated-clients.ts';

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
  return { cluster, server: serverOf(cluster) };
}

export async function onSimulator(steps: readonly Step[]): Promise<string[][]> {
  const { server } = await simulatedServer(needsOneNode(steps) ? 1 : CLIENTS);
  return runSequence(server, steps);
}
