/** Closes with a stuck handler and waiting calls. Each call must end, and so must later ones. */
import assert from 'node:assert/strict';
import { connect } from 'flotilla/client';

const client = await connect(process.env.BOOTSTRAP);
const queue = await client.queue('closed', { keepResults: '1h' });
const sent = await queue.send(1);
await new Promise((started) => queue.work(() => new Promise(() => started())));
const waiting = Promise.allSettled([queue.result(sent), queue.receive({ wait: '10m' })]);
const last = queue.send(2, { delay: '1h' });
await client.close({ timeout: '2s' });
assert.equal((await waiting)[0].status, 'rejected');
await last;
await assert.rejects(queue.send(3));
await client.close();
console.log('finished');
