/**
 * Loaded into each node. Each SIGWINCH runs the inspector commands in the file `request` of the directory WORK_PROBE, and writes the
 * last one's result there, under the node's process id.
 */
const { readFileSync, renameSync, writeFileSync } = require('node:fs');
const { Session } = require('node:inspector/promises');
const { isMainThread } = require('node:worker_threads');

async function respond(session, directory) {
  let result;
  for (const [method, parameters] of JSON.parse(readFileSync(`${directory}/request`, 'utf8')))
    result = await session.post(method, parameters);
  writeFileSync(`${directory}/${process.pid}.new`, JSON.stringify(result));
  renameSync(`${directory}/${process.pid}.new`, `${directory}/${process.pid}`);
}

if (isMainThread) {
  const session = new Session();
  session.connect();
  process.on('SIGWINCH', () => void respond(session, process.env.WORK_PROBE));
}
