/** Produces, and consumes with and without a group. One consumer is left to `close`. */
import assert from 'node:assert/strict';
import { connect, deduplicate } from 'flotilla/client';

const client = await connect(process.env.BOOTSTRAP);
assert.equal(await client.createTopic('events', { partitions: 2 }), true);
await client.produce('events', { id: 7 }, { key: 'k' });
let deliver;
const next = () => new Promise((resolve) => (deliver = resolve));
const handler = (message) => deliver(message);
const [first, runner] = await Promise.all([next(), client.consume('events', handler, { from: 'earliest' })]);
assert.deepEqual([first.json(), first.text()], [{ id: 7 }, '{"id":7}']);
await runner.stop();
await runner.done;
await Promise.all([next(), client.consume('events', deduplicate(handler), { group: 'g' })]);
await client.close();
console.log('finished');
