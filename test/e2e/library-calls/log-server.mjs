/** Serves the remote scripts from another process, so that only their client can keep them alive. */
import { openLog } from 'flotilla/log';
import { machine } from './counter.mjs';

const options = { id: 1, directory: 'data', voters: [`1@${process.env.LOG_SERVER}`] };
const stopped = new Promise((resolve) => process.once('SIGTERM', resolve));
const logs = await Promise.all([openLog({ ...options, machine }), openLog({ ...options, name: 'plain' })]);
await stopped;
await Promise.all(logs.map((log) => log.close()));
console.log('finished');
