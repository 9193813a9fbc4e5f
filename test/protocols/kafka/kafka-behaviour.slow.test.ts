/** Details of Kafka's behaviour that clients, tools and copied configuration files rely on. */
import { expect, it } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';
import { produceRequest } from '../../../chaos/workload/produce-request.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';
import { buildBatch } from '../../../storage/batch/index.ts';

const newTopic = (name, more = {}) => ({ name, partitions: null, replicationFactor: null, configs: {}, ...more });

async function start(settings = {}) {
  const cluster = await startCluster({ clock: 'virtual', settings });
  const client = cluster.client();
  await cluster.until(client.refresh(null));
  return { cluster, client, ask: (node, api, request) => cluster.until(client.on(node, api.schema, request)) };
}

function produce(topic, acks, records = 1) {
  const batch = buildBatch({ records: Array(records).fill({ key: null, value: Buffer.from('v'), timestamp: -1 }) });
  return { ...produceRequest({ topic, partition: 0 }, batch, 5000), acks };
}

it.each([
  [{ 'default.replication.factor': 1 }, [3, 3], undefined],
  [
    {
      'offsets.topic.replication.factor': 1,
      'transaction.state.log.replication.factor': 2,
      'transaction.state.log.min.isr': 2,
    },
    [1, 2],
    '2',
  ],
])('with %j the internal topics have %j replicas', async (settings, replicas, minIsr) => {
  const { cluster, ask } = await start({
    'offsets.topic.num.partitions': 1,
    'transaction.state.log.num.partitions': 1,
    ...settings,
  });
  for (const keyType of [0, 1]) await ask(1, API_TABLE.findCoordinator, { keyType, coordinatorKeys: ['id'] });
  await cluster.pass(1000);
  const topics = ['__consumer_offsets', '__transaction_state'].map((name) =>
    cluster.simulation.image().topicsByName.get(name),
  );
  expect(topics.map(({ partitions }) => partitions[0].replicas.length)).toEqual(replicas);
  expect(topics[1].configs.get('min.insync.replicas')).toBe(minIsr);
});

it('keeps acks=0 records sent right after topic creation, in order', async () => {
  const { cluster, client } = await start();
  cluster.delay(cluster.controller(), cluster.controller() === 3 ? 2 : 3, 50);
  for (const leader of [1, 2, 3]) {
    const topic = `led-by-${leader}`;
    const link = await cluster.until(client.link(leader));
    await cluster.until(cluster.admin.createTopic(newTopic(topic, { assignments: [[leader]] })));
    const sent = [1, 2].map((records) => link.tell(API_TABLE.produce.schema, produce(topic, 0, records), 5000));
    const last = link.request(API_TABLE.produce.schema, produce(topic, 1), 5000);
    const [response] = await cluster.until(Promise.all([last, ...sent]));
    expect(response.responses[0].partitionResponses[0]).toMatchObject({ errorCode: 0, baseOffset: 3 });
  }
});

it('closes the connection if the topic of an acks=0 request never appears', async () => {
  const { cluster, client } = await start();
  const link = await cluster.until(client.link(1));
  await cluster.until(link.tell(API_TABLE.produce.schema, produce('missing', 0), 5000));
  await cluster.pass(1500);
  expect(link.open).toBe(false);
});

it('every replica answers DescribeProducers, and every voter has a LastFetchTimestamp', async () => {
  const { cluster, ask } = await start();
  await cluster.createTopic('t');
  await cluster.until(cluster.producer().send({ topic: 't', key: null, value: Buffer.from('v') }));
  const quorum = await ask(1, API_TABLE.describeQuorum, {
    topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }],
  });
  expect
    .soft(quorum.topics[0].partitions[0].currentVoters.map((voter) => voter.lastFetchTimestamp > 0))
    .toEqual([true, true, true]);
  for (const node of [1, 2, 3]) {
    const { topics } = await ask(node, API_TABLE.describeProducers, { topics: [{ name: 't', partitionIndexes: [0] }] });
    expect(topics[0].partitions).toMatchObject([{ errorCode: 0, activeProducers: [{ lastSequence: 0 }] }]);
  }
});

it('errors contain the phrases that tools match on', async () => {
  const { cluster, ask } = await start();
  await cluster.createTopic('a.b', 2);
  for (const [topic, phrase] of [
    [newTopic('a.b'), "Topic 'a.b' already exists."],
    [newTopic('a_b'), 'collides with existing topic'],
    [newTopic('t', { replicationFactor: 4 }), 'Unable to replicate the partition 4 time(s)'],
    [newTopic('t', { replicationFactor: 0 }), 'Replication factor must be larger than 0'],
    [newTopic('t', { configs: { nope: '1' } }), 'Unknown topic config name: nope'],
  ])
    await expect(cluster.until(cluster.admin.createTopic(topic))).rejects.toThrow(phrase);
  for (const [name, count, phrase] of [
    ['a.b', 2, 'already has 2 partition'],
    ['a.b', 1, 'would not be an increase'],
    ['t', 1, 'does not exist'],
  ]) {
    const request = { topics: [{ name, count, assignments: null }], timeoutMs: 1000, validateOnly: false };
    expect((await ask(1, API_TABLE.createPartitions, request)).results[0].errorMessage).toContain(phrase);
  }
});
