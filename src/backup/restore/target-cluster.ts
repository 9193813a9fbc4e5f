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

/** A cluster below the floor may drop the fields that it does not know, instead of refusing them. */
async function requireFloor(client: KafkaClient): Promise<void> {
  const request = { clientSoftwareName: 'flotilla', clientSoftwareVersion: THIS_SOFTWARE.version };
  const { finalizedFeatures } = await client.retry(() => client.any(API_TABLE.apiVersions.schema, request));
  if (finalizedFeatures.some(({ name, maxVersionLevel }) => name === FEATURE_NAME && maxVersionLevel >= FLOOR_LEVEL))
    return;
  throw new BackupError('refused', `the target cluster is below feature level ${FLOOR_LEVEL}`, 'upgrade it first');
}

export async function readTargetCluster(client: KafkaClient): Promise<TargetCluster> {
  await requireFloor(client);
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
