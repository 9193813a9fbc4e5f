/** Waits for a child, and reads its result. */
import assert from 'node:assert/strict';
import { connect } from 'flotilla/client';

const client = await connect(process.env.BOOTSTRAP);
const queue = await client.queue('parents');
await queue.send('parent');
const next = async () => (await queue.receive({ wait: '10s' }))[0];
await (await next()).waitFor('counted', [{ queue, value: 'child' }]);
await (await next()).ack({ result: 7 });
const parent = await next();
const results = [];
for await (const { result } of parent.children()) results.push(result);
assert.deepEqual([parent.stage, results], ['counted', [7]]);
await parent.ack();
await client.close();
console.log('finished');
