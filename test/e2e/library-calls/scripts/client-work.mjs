/** Waits for results. The long timeouts must not outlive their calls. */
import assert from 'node:assert/strict';
import { connect } from 'flotilla/client';

const client = await connect(process.env.BOOTSTRAP);
const queue = await client.queue('worked', { keepResults: '1h', rateLimit: { max: 100, per: '1h' } });
const worker = queue.work((job) => job.json() * 2, { timeout: '1h' });
assert.equal(await queue.result(await queue.send(21, { delay: '200ms' }), { timeout: '1h' }), 42);
await new Promise((resolve) => worker.on('drained', resolve));
await worker.off('drained', assert.fail).pause();
await worker.stop({ timeout: '1h' });
const waiting = await queue.send(1);
await assert.rejects(queue.result(waiting, { timeout: '100ms' }));
await assert.rejects(queue.result(waiting, { signal: AbortSignal.timeout(100) }));
await client.close();
console.log('finished');
