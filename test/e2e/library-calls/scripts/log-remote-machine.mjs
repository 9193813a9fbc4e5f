/** Connects while its server is still starting, and closes under an open watch. */
import assert from 'node:assert/strict';
import { connectLog } from 'flotilla/log';

const log = await connectLog({ servers: [process.env.LOG_SERVER] });
assert.equal(await log.submit({ add: 5 }), 5);
assert.equal(await log.query('total'), 5);
assert.equal(await log.query('total', undefined, { stale: true }), 5);
const watch = log.watch('total')[Symbol.asyncIterator]();
assert.equal((await watch.next()).value, 5);
const waiting = watch.next();
await log.close();
assert((await waiting).done);
assert.equal(await log.closed, null);
console.log('finished');
