/** Lists, describes and deletes a topic and a queue, and asks for the health. */
import assert from 'node:assert/strict';
import { connect } from 'flotilla/client';

const client = await connect(process.env.BOOTSTRAP);
await client.createTopic('old-topic', { partitions: 2 });
await client.queue('old-queue');
assert.ok((await client.listTopics()).some(({ name }) => name === 'old-topic'));
assert.ok((await client.listQueues()).some(({ name }) => name === 'old-queue'));
assert.equal((await client.describeTopic('old-topic')).partitions.length, 2);
assert.equal((await client.describeQueue('old-queue')).kind, 'queue');
assert.deepEqual([await client.deleteTopic('old-topic'), await client.deleteQueue('old-queue')], [true, true]);
assert.equal(typeof (await client.health()).available, 'boolean');
await client.close();
console.log('finished');
