/** Restores and recovers while no log is open. */
import assert from 'node:assert/strict';
import { openLog, recoverLog, restoreLog } from 'flotilla/log';
import { machine } from '../counter.mjs';

const options = { id: 1, directory: 'data', voters: [process.env.VOTERS] };
const log = await openLog({ ...options, machine });
await log.submit({ add: 5 });
await log.backup('backup');
await log.close();
await restoreLog({ ...options, from: 'backup', directory: 'restored' });
await recoverLog({ ...options, from: 'data', directory: 'recovered' });
for (const directory of ['restored', 'recovered']) {
  const copy = await openLog({ ...options, directory, machine });
  assert.equal(await copy.query((state) => state.total), 5);
  await copy.close();
}
console.log('finished');
