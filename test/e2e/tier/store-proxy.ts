/** A proxy on loopback that delays and counts the requests to a store, and can be down. Its own thread keeps it out of measurements. */
import { once } from 'node:events';
import type { AddressInfo, Socket } from 'node:net';
import { Worker } from 'node:worker_threads';

export interface RequestCounts {
  readonly gets: number;
  readonly puts: number;
  readonly chunkGets: number;
  readonly chunkPuts: number;
}

export interface StoreProxy {
  readonly endpoint: string;
  counts(): RequestCounts;
  /** While it is down, it resets every connection. */
  setDown(isDown: boolean): void;
  stop(): Promise<unknown>;
}

/** Runs in the thread, so it uses nothing from outside. A request begins with the first bytes after a response. */
function serve(target: number, latencyMs: number): void {
  const { connect, createServer } = process.getBuiltinModule('node:net');
  const { parentPort, workerData: counts } = process.getBuiltinModule('node:worker_threads');
  const clients = new Set<Socket>();
  let isDown = false;
  const server = createServer({ noDelay: true }, (client) => {
    const store = connect({ host: '127.0.0.1', port: target, noDelay: true });
    let isIdle = true;
    for (const socket of [client, store]) socket.on('error', () => client.destroy());
    client.on('close', () => clients.delete(client) && store.destroy());
    clients.add(client);
    if (isDown) return void client.resetAndDestroy();
    store.on('data', () => (isIdle = true)).pipe(client);
    client.on('data', (bytes: Buffer) => {
      if (!isIdle) return void store.write(bytes);
      isIdle = false;
      const [, method, chunk] = /^(GET|PUT) \S*?(\.chunk)? HTTP/.exec(bytes.toString('latin1', 0, 2000)) ?? [];
      if (method !== undefined) Atomics.add(counts, (method === 'PUT' ? 1 : 0) + (chunk === undefined ? 0 : 2), 1);
      client.pause();
      setTimeout(() => {
        store.write(bytes);
        client.resume();
      }, latencyMs);
    });
  });
  parentPort?.on('message', (down: boolean) => {
    isDown = down;
    if (down) for (const client of clients) client.resetAndDestroy();
  });
  server.listen(0, '127.0.0.1', () => parentPort?.postMessage((server.address() as AddressInfo).port));
}

export async function startStoreProxy(target: number, latencyMs: number): Promise<StoreProxy> {
  const counts = new Int32Array(new SharedArrayBuffer(16));
  const thread = new Worker(`(${String(serve)})(${target}, ${latencyMs})`, { eval: true, workerData: counts });
  const [port] = await once(thread, 'message');
  return {
    endpoint: `http://127.0.0.1:${port}`,
    counts() {
      const [otherGets = 0, otherPuts = 0, chunkGets = 0, chunkPuts = 0] = counts;
      return { gets: otherGets + chunkGets, puts: otherPuts + chunkPuts, chunkGets, chunkPuts };
    },
    setDown: (isDown) => thread.postMessage(isDown),
    stop: () => thread.terminate(),
  };
}
