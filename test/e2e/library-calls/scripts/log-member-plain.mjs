/** Uses a plain log, and closes it under an open read. */
import assert from 'node:assert/strict';
import { openLog } from 'flotilla/log';

const options = { id: 1, directory: 'data', voters: [process.env.VOTERS] };
const log = await openLog(options);
const first = await log.append(Buffer.from('a'));
await log.appendBatch([Buffer.from('b'), Buffer.from('c')], { after: first });
assert.equal((await log.get(first)).offset, first);
const { last } = await log.bounds();
await log.trim(last);
for await (const { offset } of log.read({ from: last, follow: false })) assert.equal(offset, last);
const waiting = log
  .read({ from: last + 1 })
  [Symbol.asyncIterator]()
  .next();
await log.close();
assert((await waiting).done);
assert.equal(await log.closed, null);
console.log('finished');
