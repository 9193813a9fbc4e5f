/** The real heartbeat thread, against a listener in another thread, which can count while this one is blocked. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { expect, it, onTestFinished, vi } from 'vitest';
import { nodeRequest, openAuthority, writeCertificate } from '../../../src/cli/certificates/security-directory.ts';
import { startNodeHeartbeatThread } from '../../../src/platform/runtime/index.ts';
import { readCredentials } from '../../../src/platform/runtime/tls-credentials.ts';
import type { Credentials } from '../../../src/platform/runtime/tls-credentials.ts';

const [SERVED, ENDED] = [1, 2];
const LISTENER = `
const { parentPort, workerData: { context, result } } = require('node:worker_threads');
const finish = (value) => Atomics.compareExchange(result, 0, 0, value) === 0 && Atomics.notify(result, 0);
const server = require(context ? 'node:tls' : 'node:net').createServer({ ...context, requestCert: true }, (socket) => {
  let text = '';
  socket.on('data', (chunk) => (text += chunk) === 'hello...' && finish(${SERVED}));
  for (const event of ['error', 'close']) socket.on(event, () => finish(${ENDED}));
});
server.on('tlsClientError', () => finish(${ENDED}));
server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port));
`;

async function credentials(): Promise<Credentials> {
  const folder = mkdtempSync(join(tmpdir(), 'flotilla-heartbeats-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const certificate = join(folder, 'node.pem');
  await writeCertificate(certificate, await openAuthority(folder, 'create'), nodeRequest(['one.example'], 1));
  return readCredentials({ certificate, key: certificate, keyPassword: null, ca: join(folder, 'ca.crt') });
}

it.each([
  ['sends heartbeats without TLS', undefined, SERVED],
  ['sends heartbeats to a member', ['Flotilla-Node'], SERVED],
  ['sends heartbeats to a member that a wildcard names', ['*.example'], SERVED],
  ['sends nothing to another certificate', ['two.example'], ENDED],
])('%s while the event loop is blocked', async (_title, peerNames, expected) => {
  const tls = peerNames && { peerNames, context: await credentials() };
  const result = new Int32Array(new SharedArrayBuffer(4));
  const listener = new Worker(LISTENER, { eval: true, execArgv: [], workerData: { context: tls?.context, result } });
  onTestFinished(async () => void (await listener.terminate()));
  const [port] = (await once(listener, 'message')) as [number];
  const onError = vi.fn();
  const thread = await startNodeHeartbeatThread(onError, tls && (() => tls));
  thread.schedule({ peers: [{ host: '127.0.0.1', port }], greeting: 'hello', everyMs: 5, count: 3 });
  Atomics.wait(result, 0, 0, 30_000);
  thread.close();
  expect(result[0]).toBe(expected);
  expect(onError).not.toHaveBeenCalled();
});
