/** A finished and an unfinished import, each with a log start above 0, a gap and a transaction that the source left open. */
import assert from 'node:assert/strict';
import { parseAddress } from '../../../src/client/address.ts';
import { ImportAdmin, importingTopics, KafkaClient } from '../../../src/client/index.ts';
import { NodeClock, NodeNetwork, nodeRandom } from '../../../src/platform/runtime/index.ts';
import { buildBatch } from '../../../storage/batch/index.ts';

const START = 2 ** 32;
const TOPICS = ['imported', 'importing'];
const IN_TRANSACTION = { transactional: true, producer: { id: 0, epoch: 0, baseSequence: 0 } };

const batch = (baseOffset: number, text: string, more = {}): Uint8Array =>
  buildBatch({ baseOffset, records: [{ key: null, value: Buffer.from(text), timestamp: 1 }], ...more });

async function withKafka({ brokers }, body: (client: KafkaClient) => Promise<void>): Promise<void> {
  const ports = { clock: new NodeClock(), network: new NodeNetwork(() => undefined), random: nodeRandom() };
  const client = new KafkaClient(ports, { bootstrap: brokers.map(parseAddress), clientId: 'sample' });
  await body(client).finally(() => client.close());
}

export const imports = {
  write: (cluster) =>
    withKafka(cluster, async (client) => {
      for (const topic of TOPICS) {
        const admin = new ImportAdmin(client, topic);
        const [topicId] = await admin.create([
          { name: topic, partitions: 1, termAbove: 40, configs: { 'retention.ms': '-1' } },
        ]);
        const partition = { topic, topicId, partition: 0, logStart: START };
        const records = [batch(START, 'first'), batch(START + 5, 'second'), batch(START + 6, 'open', IN_TRANSACTION)];
        await admin.append({ ...partition, from: 0, records });
        if (topic === 'importing') continue;
        await admin.endPartition({ ...partition, commit: [] });
        await admin.finish([topicId]);
      }
    }),
  verify: (cluster, cli) =>
    withKafka(cluster, async (client) => {
      const restores = (await importingTopics(client)).filter(({ owner }) => owner.kind === 'restore');
      assert.deepEqual(
        restores.map(({ topic, owner }) => [topic, owner.name]),
        [['importing', 'importing']],
      );
      await new ImportAdmin(client, 'importing').finish(restores.map(({ topicId }) => topicId));
      for (const topic of TOPICS) {
        await cli(`produce ${topic}`, 'local\n');
        const lines = await cli(`consume ${topic} --from beginning -n 3 --isolation committed -o jsonl`);
        const read = lines
          .trimEnd()
          .split('\n')
          .map((line) => JSON.parse(line))
          .map(({ offset, value }) => `${offset - START} ${value}`);
        assert.deepEqual(read, ['0 first', '5 second', '8 local']);
      }
    }),
};
