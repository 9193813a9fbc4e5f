/** Backs up a simulated cluster into memory, and restores it into the same or a second cluster. */
import { SimBackupStore } from '../../chaos/backup/sim-backup-store.ts';
import type { SimClusterOptions } from '../../chaos/cluster/index.ts';
import { SimCrypto } from '../../chaos/sim/sim-crypto.ts';
import { Stage } from '../../chaos/workload/index.ts';
import { createBackup, Repository } from '../../src/backup/index.ts';
import type { Manifest } from '../../src/backup/index.ts';
import { restoreBackup } from '../../src/backup/restore/index.ts';
import type { RestoreOptions, RestoreReport } from '../../src/backup/restore/index.ts';
import { beginBackup, Consumer, GroupAdmin } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { text } from './forwarding-rig.ts';

export const crypto = new SimCrypto('restore');
let clients = 0;

export const clientOf = ({ cluster }: Pick<Stage, 'cluster'>): KafkaClient => cluster.client(`tool${(clients += 1)}`);

export class Backup {
  readonly source: Pick<Stage, 'cluster'>;
  readonly store: SimBackupStore;
  readonly manifest: Manifest;

  constructor(source: Pick<Stage, 'cluster'>, store: SimBackupStore, manifest: Manifest) {
    this.source = source;
    this.store = store;
    this.manifest = manifest;
  }

  static async of(
    source: Pick<Stage, 'cluster'>,
    client = clientOf(source),
    cut: Parameters<typeof beginBackup>[1] = {},
    store = new SimBackupStore(client.ports.clock),
  ): Promise<Backup> {
    const { clock } = client.ports;
    const options = { store, clock, crypto, encryption: null, chunkBytes: 300, begin: () => beginBackup(client, cut) };
    return new Backup(source, store, (await source.cluster.wait(createBackup(options), 60_000)).manifest);
  }

  /** Stops the source, and starts an empty cluster beside it. */
  replacement(options: Partial<SimClusterOptions> = {}, name = 'target'): Promise<Stage> {
    const { cluster } = this.source;
    for (const node of cluster.numbers()) if (!cluster.dead().includes(node)) cluster.kill(node);
    return new Stage({ seed: 1, nodes: 1, ...options, beside: { world: cluster.world, name } }).open();
  }

  async restore(target: Pick<Stage, 'cluster'>, options: Partial<RestoreOptions> = {}): Promise<RestoreReport> {
    const { store, manifest } = this;
    const repository = await Repository.open({ store, crypto, encryption: null });
    const report = await target.cluster.wait(
      restoreBackup({ client: clientOf(target), repository, manifest, crypto, ...options }),
      120_000,
    );
    await target.cluster.run(300);
    return report;
  }
}

/** `offset:value` of each committed record of partition 0. */
export async function committedRecords(stage: Stage, topic: string): Promise<readonly string[]> {
  const assignments = [{ topic, partition: 0, from: 'earliest' as const }];
  const consumer = new Consumer(clientOf(stage), { assignments, isolation: 'committed', maxWaitMs: 50 });
  const found: string[] = [];
  do
    for (const { records } of await stage.wait(consumer.poll()))
      found.push(...records.map(({ offset, value }) => `${offset}:${text(value)}`));
  while (!consumer.caughtUp);
  return found;
}

export async function offsetsOf(stage: Stage, group: string): Promise<readonly string[]> {
  const offsets = await stage.wait(new GroupAdmin(clientOf(stage)).offsets(group));
  return offsets.map(({ topic, partition, offset }) => `${topic}-${partition}@${offset}`).sort();
}
