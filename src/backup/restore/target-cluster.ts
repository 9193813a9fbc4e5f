/** Reads what a restore must know of the cluster that it writes to. */
import { AdminClient, importingTopics } from '../../client/index.ts';
import type { KafkaClient } from '../../client/index.ts';
import { API_TABLE } from '../../kafka-wire/index.ts';
import { FEATURE_NAME, FLOOR_LEVEL, THIS_SOFTWARE } from '../../platform/feature-level/index.ts';
import { BackupError } from '../backup-error.ts';
import type { Target } from './plan.ts';
import { sendMetadata } from './requests.ts';
import type { MetadataResult } from './requests.ts';

export type TargetCluster = Omit<Target, 'sameCluster' | 'mayHaveUsedIds'> &
  Pick<MetadataResult, 'nextProducerId' | 'directories'> & { readonly clusterId: string | null };

/**
 * A cluster below the floor may drop the fields that it does not know, instead of refusing them. And a node of an older release stops
 * at a queue's record that it cannot read.
 */
async function requireLevel(client: KafkaClient, recordsLevel: number): Promise<void> {
  const request = { clientSoftwareName: 'flotilla', clientSoftwareVersion: THIS_SOFTWARE.version };
  const { finalizedFeatures } = await client.retry(() => client.any(API_TABLE.apiVersions.schema, request));
  const level = finalizedFeatures.find(({ name }) => name === FEATURE_NAME)?.maxVersionLevel ?? 0;
  if (level < FLOOR_LEVEL)
    throw new BackupError('refused', `the target cluster is below feature level ${FLOOR_LEVEL}`, 'upgrade it first');
  if (level < recordsLevel)
    throw new BackupError(
      'refused',
      `the target cluster is below feature level ${recordsLevel}, at which the backup was taken`,
      'upgrade it first',
    );
}

/** @param recordsLevel the feature level of the cluster whose records are restored */
export async function readTargetCluster(client: KafkaClient, recordsLevel = FLOOR_LEVEL): Promise<TargetCluster> {
  await requireLevel(client, recordsLevel);
  const { metadataEnd, nextProducerId, settings, directories } = await sendMetadata(client, [], { validateOnly: true });
  await client.refresh([]);
  const importing = await importingTopics(client);
  const { clusterId, topics: known } = await client.retry(() => client.refresh(null));
  const topics = new Map([...known].map(([name, { id }]) => [name, { id, restoredBy: null as string | null }]));
  for (const { topic, topicId, owner } of importing)
    topics.set(topic, { id: topicId, restoredBy: owner.kind === 'restore' ? owner.name : null });
  const { brokers } = await new AdminClient(client).describeCluster();
  // Only one worker of a machine can hold a replica.
  const nodes = new Set(brokers.map(({ node, machine = node }) => machine)).size;
  const machines = new Map(brokers.map(({ node, machine = node }) => [node, machine]));
  return { clusterId, nodes, machines, topics, metadataEnd, nextProducerId, settings, directories };
}
