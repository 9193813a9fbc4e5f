/** Commits atomically, and answers a check-back. */
import assert from 'node:assert/strict';
import { connect } from 'flotilla/client';

const client = await connect(process.env.BOOTSTRAP);
const [first, second] = [await client.queue('first-step'), await client.queue('second-step')];
const sender = client.transactions('shop', { check: () => 'commit', checkAfter: '1s' });
await sender.send('first-step', 'order', () => 'unknown');
const [job] = await first.receive({ wait: '1m' });
await client.atomically((tx) => {
  tx.ack(job);
  tx.send(second, job.text());
  tx.produce('steps', 'done');
});
assert.equal((await second.receive({ wait: '1m' }))[0].text(), 'order');
await client.close();
console.log('finished');
