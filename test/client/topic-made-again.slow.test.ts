/** A topic that is deleted and made again under a consumer: another log under the same name. */
import { expect, it } from 'vitest';
import { AdminClient, Consumer, Producer } from '../../src/client/index.ts';
import type { ConsumerEvent, KafkaClient } from '../../src/client/index.ts';
import type { Stage } from '../../chaos/workload/index.ts';
import { tell } from '../rigs/story.ts';

async function write(stage: Stage, client: KafkaClient, prefix: string, count: number): Promise<void> {
  const producer = new Producer(client);
  for (let number = 0; number < count; number += 1)
    await stage.cluster.wait(
      producer.send({ topic: 'x', partition: 0, key: null, value: Buffer.from(`${prefix}${number}`) }),
    );
}

async function read(stage: Stage, consumer: Consumer, polls: number): Promise<readonly string[]> {
  const values: string[] = [];
  for (let poll = 0; poll < polls; poll += 1)
    for (const { records } of await stage.cluster.wait(consumer.poll()))
      values.push(...records.map(({ value }) => Buffer.from(value ?? []).toString()));
  return values;
}

it.each([
  ['shorter than', 2],
  ['longer than', 8],
])('is read from its beginning: %s where the consumer was', async (_name, count) => {
  await tell({}, async (stage) => {
    const { cluster } = stage;
    await stage.topic('x', { partitions: 1 });
    const writer = cluster.client('writer');
    await write(stage, writer, 'a', 5);
    const events: ConsumerEvent[] = [];
    const consumer = new Consumer(cluster.client('reader'), {
      assignments: [{ topic: 'x', partition: 0, from: 'earliest' }],
      maxWaitMs: 100,
      onEvent: (event) => events.push(event),
    });
    expect(await read(stage, consumer, 6)).toHaveLength(5);
    await cluster.wait(new AdminClient(writer).deleteTopic('x'));
    await stage.topic('x', { partitions: 1 });
    await cluster.wait(writer.refresh(['x']));
    await write(stage, writer, 'b', count);
    const values = await read(stage, consumer, 30);
    expect(values).toEqual(Array.from({ length: count }, (_, number) => `b${number}`));
    expect(events).toEqual([{ kind: 'truncated', topic: 'x', partition: 0, from: 5, to: 0 }]);
  });
});
