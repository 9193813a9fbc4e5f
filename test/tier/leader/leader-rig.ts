import { expect } from 'vitest';
import type { SimCluster } from '../../../chaos/cluster/index.ts';
import { AdminClient } from '../../../src/client/index.ts';
import { clientOf } from '../../rigs/restore-rig.ts';
import { TransactionalClient } from '../../rigs/transactional-client.ts';
import type { TierRig } from '../../rigs/tier-rig.ts';

/** Nodes 4 and 5 hold the partition, so that the metadata survives them. */
export const FIVE_NODES = { nodes: 5, voters: 3, settings: ['transaction.state.log.num.partitions=1'] };

export function createOn(rig: TierRig, replicas: readonly number[], configs = {}): Promise<void> {
  const shape = { partitions: null, replicationFactor: null, assignments: [replicas] };
  return rig.topic({ 'min.insync.replicas': '1', ...configs }, 't', shape);
}

export const untilIsr = (rig: TierRig, ...nodes: number[]): Promise<void> =>
  rig.until(
    `the ISR is ${nodes.join()}`,
    () =>
      rig.cluster
        .record('t', 0)
        .isr.toSorted((a, b) => a - b)
        .join() === nodes.join(),
  );

export const untilLeads = (rig: TierRig, node: number): Promise<void> =>
  rig.until(`node ${node} leads`, () => rig.cluster.replica(node, 't', 0)?.leading != null);

export async function restart(cluster: SimCluster, ...nodes: number[]): Promise<void> {
  for (const node of nodes) cluster.launch(node);
  await cluster.until(() => nodes.every((node) => cluster.isReady(node)), 30_000, `${nodes.join()} are ready`);
}

export function quarantined(cluster: SimCluster, node: number): string {
  const { disk } = cluster.machine(node);
  const paths = disk.paths().filter((path) => path.includes('@quarantine'));
  return paths.map((path) => Buffer.from(disk.cachedBytes(path)).toString('latin1')).join('');
}

export interface Transactor {
  write(value: string): Promise<void>;
  end(isCommit: boolean): Promise<void>;
}

export async function transactor({ cluster }: TierRig, id: string): Promise<Transactor> {
  const client = new TransactionalClient(cluster, id, id, 2);
  client.timeoutMs = 600_000;
  await cluster.wait(client.init());
  return {
    write: async (value) => expect(await cluster.wait(client.write('t', 0, [value]))).toBe(0),
    end: async (isCommit) => expect(await cluster.wait(client.end(isCommit))).toBe(0),
  };
}

export const valuesOf = async (rig: TierRig): Promise<readonly string[]> =>
  (await rig.read()).map((record) => record.slice(record.indexOf(':') + 1));

export function setConfigs({ cluster }: TierRig, configs: Readonly<Record<string, string>>): Promise<void> {
  const changes = Object.entries(configs).map(([key, value]) => ({ key, value }));
  return cluster.wait(new AdminClient(clientOf({ cluster })).alterConfigs({ kind: 'topic', name: 't' }, changes));
}
