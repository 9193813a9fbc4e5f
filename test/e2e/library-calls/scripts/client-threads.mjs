/** Runs handlers in threads, and closes with one idle and one stuck. */
import assert from 'node:assert/strict';
import { connect } from 'flotilla/client';

const client = await connect(process.env.BOOTSTRAP);
const queue = await client.queue('threaded', { keepResults: '1h' });
queue.work(new URL('../thread-handler.mjs', import.meta.url), { concurrency: 2, timeout: '1h' });
const stuck = await queue.send(0);
assert.equal(await queue.result(await queue.send(21)), 42);
while ((await queue.get(stuck)).progress !== 50);
await client.close({ timeout: '200ms' });
console.log('finished');
