/** Kafka's protocol, with kafkajs. */
import kafkajs from 'kafkajs';
import { BODY } from './operation.ts';
import type { Interface, Operation, Site } from './operation.ts';

export async function kafkaCalls({ cluster, client }: Site): Promise<Interface> {
  const { Kafka, logLevel, CompressionTypes, ConfigResourceTypes } = kafkajs;
  const kafka = new Kafka({ brokers: [...cluster.bootstrap], logLevel: logLevel.NOTHING });
  const [producer, admin] = [kafka.producer(), kafka.admin()];
  const transactional = kafka.producer({ transactionalId: 'calls' });
  const all = [producer, transactional, admin];
  for (const each of all) await each.connect();
  const onTopic = (call: (topic: string, index: number) => Promise<unknown>): Operation => ({
    prepare: (topic) => client.createTopic(topic).then(() => (at) => call(topic, at)),
  });
  const messages = [{ value: BODY }];
  const read = (call: () => Promise<unknown>): Operation => ({ prepare: () => call, atOnce: 100 });
  const resource = { type: ConfigResourceTypes.TOPIC, name: 'topic-0' };
  const transaction = async (topic: string): Promise<void> => {
    const open = await transactional.transaction();
    await open.send({ topic, messages });
    await open.commit();
  };
  return {
    send: onTopic((topic) => producer.send({ topic, messages })),
    operations: {
      'send with gzip': onTopic((topic) => producer.send({ topic, messages, compression: CompressionTypes.GZIP })),
      transaction: { ...onTopic(transaction), atOnce: 1 },
      listTopics: read(() => admin.listTopics()),
      listGroups: read(() => admin.listGroups()),
      describeCluster: read(() => admin.describeCluster()),
      describeGroups: read(() => admin.describeGroups(['group-0'])),
      describeConfigs: read(() => admin.describeConfigs({ resources: [resource], includeSynonyms: false })),
      fetchOffsets: read(() => admin.fetchOffsets({ groupId: 'group-0', topics: ['topic-0'] })),
      fetchTopicOffsets: read(() => admin.fetchTopicOffsets('topic-0')),
      fetchTopicOffsetsByTimestamp: read(() => admin.fetchTopicOffsetsByTimestamp('topic-0', 1)),
      alterConfigs: {
        ...onTopic((name, at) => {
          const configEntries = [{ name: 'retention.ms', value: String(3_600_000 + at) }];
          return admin.alterConfigs({ validateOnly: false, resources: [{ ...resource, name, configEntries }] });
        }),
        atOnce: 20,
      },
      createTopics: {
        prepare: (name) => (at) => admin.createTopics({ topics: [{ topic: `${name}-${at}` }] }),
        atOnce: 20,
      },
    },
    close: () => Promise.all(all.map((each) => each.disconnect())),
  };
}
