// A replicated key-value store over HTTP. Start one process per node, and send requests to any of them:
//
//   VOTERS=1@127.0.0.1:7001,2@127.0.0.1:7002,3@127.0.0.1:7003 node server.js 1 ./data1 8001
//
//   curl localhost:8001 -d '{"op":"put","key":"colour","value":"red","ifRevision":0}'
//   curl localhost:8002/colour
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { openLog } from 'flotilla/log';
import { keyValueMachine } from './machine.js';

const [id, directory, port] = process.argv.slice(2);
const voters = process.env.VOTERS.split(',');
const store = await openLog({ id: Number(id), directory, voters, machine: keyValueMachine });

async function respond(request) {
  if (request.method === 'GET') {
    const key = decodeURIComponent(request.url.slice(1));
    const entry = await store.query((state) => state.entries.get(key));
    return entry === undefined ? [404, { error: 'no such key' }] : [200, entry];
  }
  if (!(request.headers['content-length'] <= 65_536)) return [413, { error: 'send a Content-Length of at most 65536' }];
  const result = await store.submit(await json(request));
  return [result.ok ? 200 : 409, result];
}

function failure({ code, message, mayHaveCommitted = false }) {
  return [code === undefined || code === 'rejected' ? 400 : 503, { error: message, mayHaveCommitted }];
}

async function serve(request, response) {
  const send = ([status, body]) => {
    const text = `${JSON.stringify(body)}\n`; // throws for a value that is nested too deeply
    response.writeHead(status, { 'content-type': 'application/json' }).end(text);
  };
  await respond(request)
    .then(send)
    .catch((error) => send(failure(error)));
}

const server = createServer((request, response) => void serve(request, response));
server.listen(Number(port), '127.0.0.1', () => console.log(`node ${id} listens on port ${port}`));

// The machine sees time pass only in commands, so the leader sends one when a lease is due.
async function reap() {
  const isDue = ({ leases }) => [...leases.values()].some(({ expires }) => expires <= Date.now());
  try {
    if (store.leadership().isLeader && (await store.query(isDue, { stale: true }))) await store.submit({ op: 'tick' });
  } catch (error) {
    console.error(`cannot expire leases yet: ${error.message}`);
  }
}
const reaper = setInterval(() => void reap(), 100);

process.once('SIGINT', () => void store.close()).once('SIGTERM', () => void store.close());
const error = await store.closed;
clearInterval(reaper);
server.close();
if (error !== null) throw error;
