/** Calls that fail must reject, and leave nothing open. */
import assert from 'node:assert/strict';
import { connectLog, openLog, recoverLog, restoreLog } from 'flotilla/log';
import { machine } from '../counter.mjs';

const options = { id: 1, directory: 'data', voters: [process.env.VOTERS] };
const servers = process.env.ADDRESSES.split(',');
await assert.rejects(connectLog({ servers, timeoutMs: 500 }), { code: 'timeout' });
await assert.rejects(connectLog({ servers, signal: AbortSignal.timeout(200) }), { code: 'aborted' });
await assert.rejects(restoreLog({ ...options, from: 'missing', directory: 'a' }));
await assert.rejects(recoverLog({ ...options, from: 'missing', directory: 'b' }));
await assert.rejects(openLog({ ...options, directory: 'c', listen: process.env.BOOTSTRAP }), { code: 'cannot-listen' });
const voters = servers.map((address, at) => `${at + 1}@${address}`);
const alone = await openLog({ ...options, voters, machine, timeoutMs: 500 });
await assert.rejects(alone.submit({ add: 1 }), { code: 'timeout' });
await alone.close();
await assert.rejects(alone.query('total'), { code: 'closed' });
await assert.rejects(openLog({ ...options, id: 2, voters, machine }), { code: 'wrong-directory' });
console.log('finished');
