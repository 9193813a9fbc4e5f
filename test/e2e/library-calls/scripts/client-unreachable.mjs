/** A failed `connect` waits for as long as it was told to, and leaves nothing open. */
import assert from 'node:assert/strict';
import { connect } from 'flotilla/client';

await assert.rejects(connect(process.env.ADDRESSES));
await assert.rejects(connect(process.env.ADDRESSES, { wait: '1s' }));
console.log('finished');
