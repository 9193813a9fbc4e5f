/** Uses a state machine, and closes it under an open watch. */
import assert from 'node:assert/strict';
import { openLog } from 'flotilla/log';
import { machine } from '../counter.mjs';

const options = { id: 1, directory: 'data', voters: [process.env.VOTERS] };
const log = await openLog({
  ...options,
  machine: { ...machine, minVersion: 1, version: 2, migrate: (state) => state },
});
assert.equal(await log.submit({ add: 5 }), 5);
assert.equal(await log.query('total'), 5);
assert.equal(await log.query('total', undefined, { stale: true }), 5);
const watch = log.watch('total')[Symbol.asyncIterator]();
assert.equal((await watch.next()).value, 5);
const waiting = watch.next();
assert((await log.snapshot()).bytes > 0);
assert.equal(await log.upgrade(), 2);
assert.equal(log.status().role, 'leader');
assert.match(log.metrics(), /flotilla_embedded_term/);
await log.close();
assert((await waiting).done);
assert.equal(await log.closed, null);
console.log('finished');
