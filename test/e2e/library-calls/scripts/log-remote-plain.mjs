/** Uses a plain log remotely, and closes under an open read. */
import assert from 'node:assert/strict';
import { connectLog } from 'flotilla/log';

const log = await connectLog({ servers: [process.env.LOG_SERVER], name: 'plain' });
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
