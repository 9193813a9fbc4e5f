/**
 * The part of the sample that needs feature level 2: a queue with messages in every lasting state, and a batch that the journal
 * only refers to. The committed fixtures hold it, so its values must not change.
 */
import assert from 'node:assert/strict';
import { connect } from '../../../src/client/connect.ts';
import { readAll } from '../stock-client.ts';

const LARGE = 'large '.repeat(50_000);

export async function writeLevel2Sample(brokers: string[]): Promise<void> {
  const client = await connect(brokers);
  const queue = await client.queue('jobs');
  for (const value of ['acknowledged', 'buried', 'ready']) await queue.send(value);
  await queue.send('delayed', { delay: '3600d' });
  const [acknowledged] = await queue.receive({ wait: '10s' });
  assert.ok(await acknowledged.ack());
  const [buried] = await queue.receive({ wait: '10s' });
  assert.ok(await buried.bury());
  await client.createTopic('large', { partitions: 1 });
  for (const value of ['small', LARGE]) await client.produce('large', value);
  await client.close();
}

export async function verifyLevel2Sample(brokers: string[]): Promise<void> {
  const client = await connect(brokers);
  try {
    const queue = await client.queue('jobs');
    const { ready, delayed, acquired, buried } = await queue.counts();
    assert.deepEqual([ready, delayed, acquired, buried], [1, 1, 0, 1]);
    const [message] = await queue.receive({ wait: '10s' });
    assert.deepEqual([message.text(), message.attempts], ['ready', 1]);
  } finally {
    await client.close();
  }
  const values = (await readAll(brokers, 'large')).map(({ value }) => value);
  assert.deepEqual(values, ['small', LARGE]);
}
