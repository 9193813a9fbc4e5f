/** Inspects, cancels, purges and replays messages. */
import assert from 'node:assert/strict';
import { connect } from 'flotilla/client';

const client = await connect(process.env.BOOTSTRAP);
const queue = await client.queue('managed', { history: '1h' });
await queue.pause();
await queue.send('later', { delay: '1h', jobId: 'j' });
await queue.send('once', { dedupeId: 'd' });
assert((await queue.send('once', { dedupeId: 'd' })).duplicate);
assert.equal((await queue.peek()).length, 2);
assert.equal((await queue.get({ jobId: 'j' })).state, 'delayed');
assert(await queue.cancel({ jobId: 'j' }));
assert.equal(await queue.purge(), 1);
assert.equal((await queue.history()).length, 2);
assert.equal((await queue.replay({ from: '-1h', cause: 'purged' })).replayed, 1);
await queue.resume();
assert.equal((await queue.counts()).ready, 1);
await client.close();
console.log('finished');
