/** A stream with a message from AMQP and one from Kafka. Committed fixtures hold this sample, so its values must not change. */
import assert from 'node:assert/strict';
import { until } from '../deadline.ts';
import { TIMEOUT_MS } from './mixed-cluster.ts';
import { openChannel } from './queue-sample.ts';

const DECLARATION = { arguments: { 'x-queue-type': 'stream', 'x-max-age': '100Y' } };

export const stream = {
  async write(cluster, cli) {
    const { channel } = await openChannel(cluster);
    await channel.assertQueue('streamed', DECLARATION);
    channel.sendToQueue('streamed', Buffer.from('amqp'), { userId: 'guest' });
    await channel.waitForConfirms();
    await cli('produce streamed -H amqp-user-id=admin', 'kafka\n');
  },
  async verify(cluster) {
    const { connection, channel } = await openChannel(cluster);
    const got = [];
    const onMessage = ({ content, properties }) =>
      got.push(`${properties.headers['x-stream-offset']} ${content} ${properties.userId ?? 'none'}`);
    await channel.assertQueue('streamed', DECLARATION);
    await channel.prefetch(10);
    await channel.consume('streamed', onMessage, { arguments: { 'x-stream-offset': 'first' } });
    await until('both messages of the stream', TIMEOUT_MS, () => got.length === 2);
    // The Kafka producer's batch is marked as unverified.
    assert.deepEqual(got, ['0 amqp guest', '1 kafka none']);
    await connection.close();
  },
};
