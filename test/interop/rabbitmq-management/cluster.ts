/** The cluster that the management suites run against. As on a new RabbitMQ node, permissions are enforced and guest has them all. */
import { join } from 'node:path';
import { startCluster } from '../../../chaos/testing.ts';
import type { Suite } from '../suite.ts';

export const source = (name: string): string => join(process.cwd(), 'test/interop', 'rabbitmq-management', name);

/** The addresses are those of different nodes. */
export async function startFlotilla(nodes: number, basePort: number): ReturnType<Suite['start']> {
  const settings = { authorizer: true, 'super.users': 'User:ANONYMOUS' };
  const cluster = await startCluster({
    faults: false,
    nodes,
    basePort,
    settings,
    protocols: 'amqp,rabbitmq-management',
  });
  return {
    addresses: [cluster.nodes[0]?.management ?? '', cluster.nodes.at(-1)?.amqp ?? ''],
    close: () => cluster.stop(),
  };
}
