/** Flotilla's and Prometheus's processes, and a stock client, for the checks of deploy/. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';
import { startNode } from '../../../chaos/live/manual-cluster.ts';
import { freePorts, nodeRandom } from '../../../src/platform/runtime/index.ts';
import { within } from '../deadline.ts';

/** The first argument names another installation to check. */
export const FLOTILLA = resolve(process.argv[2] ?? 'dist/bin/flotilla.js');
export const RECORDS = 90;
export const directory = mkdtempSync(join(tmpdir(), 'flotilla-deploy-'));
export const read = (path) => readFileSync(join('deploy', path), 'utf8');
export const ports = (count) => freePorts(count, '127.0.0.1', nodeRandom());

/** Killed at the exit. */
export const running = new Set();
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

/** Returns a function that sends SIGTERM and expects exit code 0. Any earlier exit fails the run. */
export function startFlotilla(args, env) {
  const node = startNode({ program: FLOTILLA, args, env });
  let isStopping = false;
  const exited = node.exited.then((code) => assert.ok(isStopping && code === 0, `exited with ${code}:\n${node.log}`));
  return () => {
    isStopping = true;
    node.signal('SIGTERM');
    return within('the node exits', 60_000, exited);
  };
}

/** The same for another program. */
export function start(command, args) {
  const child = spawn(command, args, { stdio: ['ignore', 'ignore', 'pipe'] });
  let log = '';
  running.add(child);
  child.stderr.on('data', (chunk) => (log = `${log}${chunk}`.slice(-4000)));
  child.on('error', (error) => assert.fail(`cannot run ${command} (${error.message}): install it and add it to PATH`));
  child.on('close', (code) => {
    running.delete(child);
    assert.ok(child.killed && code === 0, `${command} exited with ${code}:\n${log}`);
  });
  return async () => {
    child.kill('SIGTERM');
    await once(child, 'close', { signal: AbortSignal.timeout(60_000) });
  };
}

/** Polls until the assertions of `check` hold. */
export async function eventually(check) {
  const deadline = Date.now() + 60_000;
  for (;;) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > deadline) throw error;
      await sleep(500);
    }
  }
}

export const untilReady = (admin, path = '/readyz') =>
  eventually(async () => assert.equal((await fetch(`http://${admin}${path}`)).status, 200));

export const client = (broker, options = {}) =>
  new kafkajs.Kafka({ brokers: [broker], logLevel: kafkajs.logLevel.NOTHING, retry: { retries: 10 }, ...options });

/** Creates a topic with three partitions, spreads records evenly over them and reads them back without committing. */
export async function roundTrip(kafka, topic, replicationFactor = 3) {
  const [admin, producer, consumer] = [
    kafka.admin(),
    kafka.producer(),
    kafka.consumer({ groupId: topic, maxWaitTimeInMs: 200 }),
  ];
  for (const each of [admin, producer, consumer]) await each.connect();
  await admin.createTopics({ waitForLeaders: false, topics: [{ topic, numPartitions: 3, replicationFactor }] });
  await producer.send({
    topic,
    messages: Array.from({ length: RECORDS }, (_, at) => ({ partition: at % 3, value: String(at) })),
  });
  const seen = new Set();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ autoCommit: false, eachMessage: async ({ message }) => void seen.add(String(message.value)) });
  await eventually(() => assert.equal(seen.size, RECORDS));
  for (const each of [admin, producer, consumer]) await each.disconnect();
}

let topics = 0;

/** Serves records through one listener, whose clients must be given exactly `addresses`. IPv6 hosts have no brackets. */
export async function checkListener(addresses) {
  const [, host, port] = /^(.*):(\d+)$/.exec(addresses[0]);
  // kafkajs cannot parse an IPv6 address in its bootstrap list, and takes those of the metadata as they are.
  const socketFactory = ({ onConnect, ...broker }) =>
    connect(broker.host === 'bootstrap' ? { host, port } : { host: broker.host, port: broker.port }, onConnect);
  const kafka = client('bootstrap:1', { socketFactory });
  await roundTrip(kafka, `orders-${(topics += 1)}`);
  const admin = kafka.admin();
  await admin.connect();
  const { brokers } = await admin.describeCluster();
  assert.deepEqual(new Set(brokers.map((broker) => `${broker.host}:${broker.port}`)), new Set(addresses));
  await admin.disconnect();
}
