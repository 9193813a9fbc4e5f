/** Moves batches of a pattern exactly once, and pauses and seeks. It closes while the consumer is paused. */
import assert from 'node:assert/strict';
import { connect } from 'flotilla/client';

const client = await connect(process.env.BOOTSTRAP);
await client.createTopic('clicks.web', { partitions: 1 });
await client.produce('clicks.web', 'x'.repeat(1000), { compression: 'snappy' });
let deliver;
const next = () => new Promise((resolve) => (deliver = resolve));
const handler = async ([message]) => {
  await client.atomically((tx) => (tx.produce('counted-clicks', 1), tx.ack(message)));
  deliver(message.id);
};
const [first, consumer] = await Promise.all([
  next(),
  client.consume(/^clicks\./, handler, {
    group: 'counter',
    batch: 10,
    commit: 'transaction',
    timeout: '10m',
    onAssigned() {},
  }),
]);
consumer.pause();
assert.deepEqual(await consumer.seek('earliest'), [{ topic: 'clicks.web', partition: 0, offset: 0 }]);
consumer.resume();
assert.equal(await next(), first);
consumer.pause();
assert.equal((await client.groupLag('counter')).lag, 0);
await client.close();
console.log('finished');
