/** The real `HeartbeatThread`. Its script is text, so that it survives an application's bundler. */
import type { SecureContextOptions } from 'node:tls';
import type { HeartbeatThread } from '../ports/index.ts';

export interface ThreadTls {
  readonly context: SecureContextOptions;
  /** As for `peerNameMismatch`. */
  readonly peerNames: readonly string[];
}

const SCRIPT = `
const { parentPort, workerData } = process.getBuiltinModule('node:worker_threads');
const net = process.getBuiltinModule('node:net');
const sockets = new Map();
let timer;

function dial({ host, port }, tls) {
  if (tls === undefined) return net.connect({ host, port });
  const checkServerIdentity = (_host, { subjectaltname = '' }) => {
    const names = subjectaltname.toLowerCase().split(', ').flatMap((name) => [name, name.replace(/^dns:[^.]+[.]/, 'dns:*.')]);
    return tls.peerNames.some((name) => names.includes('dns:' + name.toLowerCase())) ? undefined : new Error('not a node certificate');
  };
  const options = { host, port, servername: net.isIP(host) === 0 ? host : undefined, rejectUnauthorized: true, checkServerIdentity };
  return process.getBuiltinModule('node:tls').connect({ ...tls.context, ...options });
}

function connect({ peers, greeting, tls }) {
  const wanted = new Map(peers.map((peer) => [peer.host + ' ' + peer.port, peer]));
  for (const [key, socket] of sockets) {
    if (!wanted.has(key)) socket.destroy();
    if (socket.destroyed) sockets.delete(key);
  }
  for (const [key, peer] of wanted) {
    if (sockets.has(key)) continue;
    const socket = dial(peer, tls).setNoDelay(true).resume();
    // The next heartbeat dials again. The peer transport reports why a peer cannot be reached.
    socket.on('error', () => socket.destroy());
    socket.write(greeting);
    sockets.set(key, socket);
  }
}

function beatLater(plan, left) {
  if (left === 0) return;
  timer = setTimeout(() => {
    connect(plan);
    for (const socket of sockets.values()) socket.write('.');
    beatLater(plan, left - 1);
  }, plan.everyMs);
}

parentPort.on('message', (plan) => {
  clearTimeout(timer);
  beatLater(plan, plan.count);
  connect(plan);
});
// Loading TLS must not delay the first heartbeat.
if (workerData) process.getBuiltinModule('node:tls').createSecureContext(workerData.context);
parentPort.postMessage('ready');
`;

/** `tls` is called for each plan, so that new connections use a renewed certificate. */
export function startNodeHeartbeatThread(
  onError: (error: unknown) => void,
  tls?: () => ThreadTls,
): Promise<HeartbeatThread> {
  return new Promise((resolve, reject) => {
    const { Worker } = process.getBuiltinModule('node:worker_threads');
    // Without the application's flags and NODE_OPTIONS, which may preload its modules.
    const worker = new Worker(SCRIPT, { eval: true, execArgv: [], env: {}, workerData: tls?.() });
    worker.on('error', reject);
    worker.once('message', () => {
      worker.on('error', onError).unref();
      resolve({
        schedule: (plan) => worker.postMessage({ ...plan, tls: tls?.() }, []),
        close: () => void worker.terminate(),
      });
    });
  });
}
