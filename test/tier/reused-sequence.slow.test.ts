/** kafkajs may send other records with the sequences of a batch that it has sent before. */
import { expect, it } from 'vitest';
import { API_TABLE, errorCode } from '../../src/kafka-wire/index.ts';
import { buildBatch } from '../../storage/batch/index.ts';
import { TRIMMED, withTier } from '../rigs/tier-rig.ts';

it('tells a retry from new records when only the store has the first batch', async () => {
  await withTier({}, async (rig) => {
    await rig.topic(TRIMMED);
    const client = rig.cluster.client('sequenced');
    const init = { transactionalId: null, transactionTimeoutMs: 0, producerId: -1, producerEpoch: -1 };
    const { producerId } = await rig.stage.wait(client.any(API_TABLE.initProducerId.schema, init));
    const send = async (value: string) => {
      const records = buildBatch({
        records: [{ key: null, value: Buffer.from(value), timestamp: client.ports.clock.wallNow() }],
        producer: { id: producerId, epoch: 0, baseSequence: 0 },
      });
      const body = { acks: -1, timeoutMs: 2000, topicData: [{ name: 't', partitionData: [{ index: 0, records }] }] };
      const { topics } = await client.refresh(['t']);
      const topicData = body.topicData.map((each) => ({ ...each, topicId: topics.get('t')?.id ?? '' }));
      const answer = await client.on(rig.leaderNode(), API_TABLE.produce.schema, { ...body, topicData });
      return answer.responses[0]?.partitionResponses[0];
    };
    expect(await rig.stage.wait(send('first'))).toMatchObject({ errorCode: 0, baseOffset: 0 });
    await rig.produce(20);
    await rig.untilTrimmed(1);

    rig.store.condition = 'down';
    expect((await rig.stage.wait(send('second')))?.errorCode).toBe(errorCode('KAFKA_STORAGE_ERROR'));
    rig.store.heal();
    await rig.cluster.run(10_000);
    expect(await rig.stage.wait(send('first'))).toMatchObject({ errorCode: 0, baseOffset: 0 });
    expect(await rig.stage.wait(send('second'))).toMatchObject({ errorCode: 0, baseOffset: 21 });
  });
});
