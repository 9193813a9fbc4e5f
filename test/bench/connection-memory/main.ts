/**
 * `npm run task -- connection-memory [FILTER --connections 1000 --seconds 20]`: for each load, a new node with a budget of 256 MiB gets
 * connections that hold what they may. Exits with 1 if its peak resident memory exceeds twice the budget, or if a healthy client
 * of that protocol or of Kafka is not served. Linux only.
 */
import { readFileSync } from 'node:fs';
import http2 from 'node:http2';
import net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startCluster } from '../../../chaos/testing.ts';
import type { RealCluster } from '../../../chaos/testing.ts';
import { AdminClient } from '../../../src/client/index.ts';
import { until as waitFor } from '../../e2e/deadline.ts';
import { batchOf, connectClient, fetchFrom, produceTo } from '../bench-cluster.ts';
import { LOADS, TOPICS } from './loads.ts';
import type { GrpcCall, ProtocolLoads, Script } from './loads.ts';

const BUDGET_MIB = 256;
/** The default request timeout of Kafka's clients. */
const PATIENCE_MS = 30_000;
const FIELDS: Readonly<Record<string, string>> = { 'rocketmq.grpc': 'rocketmqGrpc' };

type Client = net.Socket | http2.ClientHttp2Session;

/** The node may close the connection at any time, which is no failure of the load. */
function connect(address: string, script: Script): Client {
  const { hostname, port } = new URL(`tcp://${address}`);
  const client = Buffer.isBuffer(script)
    ? net.connect(Number(port), hostname).pause()
    : http2.connect(`http://${address}`, { maxSessionMemory: 1000 });
  return client.on('error', () => client.destroy());
}

/** Without `onData`, nothing is read. */
function send(client: Client, script: Script, onData?: (chunk: Buffer) => void): void {
  if (client.destroyed) return;
  if (client instanceof net.Socket) {
    if (onData !== undefined) client.on('data', onData).resume();
    return void client.write(script as Buffer);
  }
  for (const { method, body } of script as readonly GrpcCall[]) {
    const path = `/apache.rocketmq.v2.MessagingService/${method}`;
    const stream = client.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
    stream.on('error', () => stream.destroy()).write(body);
    if (body.readUInt32BE(1) + 5 === body.length) stream.end();
    if (onData !== undefined) stream.on('data', onData);
  }
}

async function countConnections(admin: string): Promise<number> {
  const metrics = await (await fetch(`${admin}/metrics`)).text();
  const counts = [...metrics.matchAll(/^flotilla_(?:protocol_)?connections(?:\{.*\})? (\d+)/gm)];
  return counts.reduce((sum, [, count]) => sum + Number(count), 0);
}

/** True if a new connection gets its reply before the deadline, and before the node closes it. */
function exchange(address: string, [script, success]: ProtocolLoads['probe'], deadline: number): Promise<boolean> {
  return new Promise((resolve) => {
    let replies = '';
    const client = connect(address, script);
    send(client, script, (chunk) => {
      replies += chunk.toString('latin1');
      if (success.test(replies)) client.destroy();
    });
    const timer = setTimeout(() => client.destroy(), deadline - performance.now());
    client.once('close', () => {
      clearTimeout(timer);
      resolve(success.test(replies));
    });
  });
}

/** Milliseconds until a client that reconnects is served, or Infinity. */
async function probe(address: string, loads: ProtocolLoads): Promise<number> {
  const start = performance.now();
  while (!(await exchange(address, loads.probe, start + PATIENCE_MS))) {
    if (performance.now() - start >= PATIENCE_MS) return Infinity;
    await sleep(100);
  }
  return performance.now() - start;
}

async function slowestProbe(address: string, loads: ProtocolLoads, until: number): Promise<number> {
  let slowest = 0;
  do {
    slowest = Math.max(slowest, await probe(address, loads));
    await sleep(500);
  } while (performance.now() < until);
  return slowest;
}

/** The queue gets `megabytes`, and the stream at most 64. */
async function fillTopics(cluster: RealCluster, megabytes: number): Promise<void> {
  const client = connectClient(cluster.bootstrap);
  const records = batchOf(15, 65_000);
  for (const name of Object.values(TOPICS)) {
    const configs = name === TOPICS.stream ? {} : { 'queue.mode': 'queue' };
    await client.retry(() =>
      new AdminClient(client).createTopic({ name, partitions: 1, replicationFactor: 1, configs }),
    );
    const batches = name === TOPICS.empty ? 0 : name === TOPICS.stream ? Math.min(64, megabytes) : megabytes;
    await waitFor(`${name} has a leader`, PATIENCE_MS, async () => {
      await client.refresh([name]);
      return fetchFrom(client, 1, name, 0, 0, { maxWaitMs: 0, partitionBytes: 1, bytes: 1 }).then(() => true);
    });
    for (let count = 0; count < batches; count += 1) await produceTo(client, 1, name, [{ partition: 0, records }]);
  }
  client.close();
}

function peakMib(pid: number): number {
  return Math.round(Number(/^VmHWM:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024);
}

/** Resolves to true if the target is met. */
async function measure(
  protocol: keyof typeof LOADS,
  name: string,
  script: Script,
  count: number,
  seconds: number,
): Promise<boolean> {
  const settings = { 'memory.budget.bytes': BUDGET_MIB << 20, flush: 'os' };
  const cluster = await startCluster({ nodes: 1, faults: false, protocols: 'all,openwire', settings });
  const clients: Client[] = [];
  try {
    await fillTopics(cluster, name.startsWith('unread') ? 600 : 1);
    const node = cluster.node(1);
    const address = Reflect.get(node, FIELDS[protocol] ?? protocol) as string;
    while (clients.length < count) {
      clients.push(connect(address, script));
      // The listen backlog is shorter than the load.
      if (clients.length % 100 === 0) await sleep(100);
    }
    const isAccepted = async (): Promise<boolean> => (await countConnections(node.admin)) >= count;
    await waitFor('the node has accepted the connections', PATIENCE_MS, isAccepted);
    for (const client of clients) send(client, script);
    const until = performance.now() + seconds * 1000;
    const [own, kafka] = await Promise.all([
      slowestProbe(address, LOADS[protocol], until),
      slowestProbe(node.kafka, LOADS.kafka, until),
    ]);
    const peak = peakMib(cluster.pid(1));
    const isMet = peak <= 2 * BUDGET_MIB && own + kafka < Infinity;
    const waits = [own, kafka].map((ms) => (ms === Infinity ? 'never' : `${(ms / 1000).toFixed(1)} s`));
    console.log(`| ${protocol} | ${name} | ${peak} MiB | ${waits.join(' | ')} | ${isMet ? 'met' : 'MISSED'} |`);
    return isMet;
  } finally {
    for (const client of clients) client.destroy();
    await cluster.stop();
  }
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { connections: { type: 'string', default: '1000' }, seconds: { type: 'string', default: '20' } },
  });
  const chosen = Object.entries(LOADS)
    .flatMap(([protocol, { loads }]) => Object.entries(loads).map(([name, make]) => ({ protocol, name, make })))
    .filter(
      ({ protocol, name }) =>
        positionals.length === 0 || positionals.some((text) => `${protocol} ${name}`.includes(text)),
    );
  if (chosen.length === 0 || ![values.connections, values.seconds].every((text) => /^[1-9]\d{0,3}$/.test(text))) {
    console.error(
      'usage: npm run task -- connection-memory [PART OF "PROTOCOL LOAD"...] [--connections 1..9999] [--seconds 1..9999]',
    );
    return 64;
  }
  console.log(
    '| protocol | load | peak memory | slowest client of it | slowest Kafka client | target |\n|---|---|---|---|---|---|',
  );
  let isMet = true;
  for (const { protocol, name, make } of chosen)
    isMet =
      (await measure(
        protocol as keyof typeof LOADS,
        name,
        make(),
        Number(values.connections),
        Number(values.seconds),
      )) && isMet;
  return isMet ? 0 : 1;
}

process.exitCode = await main();
