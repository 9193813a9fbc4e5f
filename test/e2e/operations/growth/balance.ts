/**
 * Three nodes with 60 partitions of uneven sizes become six. Autopilot must bring each node's bytes within 20% of the mean, and then
 * move nothing. A producer's latency is only reported, because it depends on the machine.
 */
import assert from 'node:assert/strict';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { batchOf, connectClient, leaderOf, makeTopic, produceTo } from '../../../bench/bench-cluster.ts';
import { percentile, rounded } from '../../../bench/figure.ts';
import { Producer, ReassignmentAdmin } from '../../../../src/client/index.ts';
import { until } from '../../deadline.ts';
import { PATIENCE_MS, withFirstNode } from '../fleet.ts';
import { sum } from './kafka-load.ts';

const TOPIC = 'uneven';
const PARTITIONS = 60;
const INTERVAL_MS = 2000;
const SETTINGS = { 'autopilot.stable.ms': 3000, 'autopilot.interval.ms': INTERVAL_MS };
const SEND_EVERY_MS = 10;
const WARM_UP_MS = 5000;
const POLL_MS = 200;
const BALANCED_MS = 600_000;

/** The sizes follow Zipf's law with an offset, so the largest partition has 20 times the bytes of the smallest. */
async function fill(client, bytes) {
  const weights = Array.from({ length: PARTITIONS }, (_, at) => 1 / (at + 3));
  const records = batchOf(128, 1000);
  const batches = weights.flatMap((weight, partition) =>
    Array(Math.round((bytes * weight) / sum(weights) / records.length)).fill(partition),
  );
  const write = async () => {
    for (let partition = batches.pop(); partition !== undefined; partition = batches.pop())
      await produceTo(client, leaderOf(client, TOPIC, partition), TOPIC, [{ partition, records }]);
  };
  await Promise.all(Array.from({ length: 16 }, write));
}

/** Sends to the partitions in turn, without waiting for responses, so that a stall counts for every record that it delays. */
function startProducer(client) {
  const producer = new Producer(client, {});
  const value = Buffer.alloc(1000, 'x');
  const sends: Promise<{ at: number; ms: number }>[] = [];
  const timer = setInterval(() => {
    const at = performance.now();
    const sent = producer.send({ topic: TOPIC, partition: sends.length % PARTITIONS, key: null, value });
    sends.push(sent.then(() => ({ at, ms: performance.now() - at })));
  }, SEND_EVERY_MS);
  return () => {
    clearInterval(timer);
    return Promise.all(sends);
  };
}

/** Of the topic's segment files on each node. */
function bytesOnDisk({ nodes }) {
  return nodes.ids.map((id) => {
    const logs = join(nodes.dataDirOf(id), 'logs');
    const files = readdirSync(logs, { recursive: true }).filter(
      (path) => path.startsWith(TOPIC) && path.endsWith('.log'),
    );
    return sum(files.map((path) => statSync(join(logs, path)).size));
  });
}

async function replicasOf(client) {
  const { topics } = await client.refresh([TOPIC]);
  return topics.get(TOPIC).partitions.map(({ replicas }) => replicas);
}

/** From the last poll that saw no move to the first that saw the last one complete. */
async function watchMoves(client, settled) {
  const [admin, period, state] = [new ReassignmentAdmin(client), [], { isSettled: false }];
  const poll = async () => {
    for (let last = performance.now(); !state.isSettled; await sleep(POLL_MS)) {
      if ((await admin.list()).length > 0) period.splice(0, 2, period[0] ?? last, performance.now() + POLL_MS);
      last = performance.now();
    }
  };
  await Promise.all([poll(), settled.finally(() => (state.isSettled = true))]);
  assert.equal(period.length, 2, 'no move was seen');
  return period;
}

async function expectEven(fleet) {
  // A node deletes a replica's files after the move.
  const bytes = await until('bytes within 20% of the mean', 10_000, () => {
    const now = bytesOnDisk(fleet);
    assert.ok(offMean(now) <= 0.2, `bytes per node: ${now}`);
    return now;
  });
  console.log(`MB per node after: ${megabytesOf(bytes)}; at most ${rounded(100 * offMean(bytes))}% off the mean`);
}

const megabytesOf = (bytes) => bytes.map((each) => Math.round(each / 1e6)).join(', ');
const offMean = (bytes) => Math.max(...bytes.map((each) => Math.abs((each * bytes.length) / sum(bytes) - 1)));

async function pause(ms) {
  const from = performance.now();
  await sleep(ms);
  return [from, performance.now()];
}

function reportLatency(sends, periods) {
  const p99 = {};
  for (const [name, [from, to]] of Object.entries(periods)) {
    const times = sends.filter(({ at }) => at >= from && at < to).map(({ ms }) => ms);
    const [median, tail, worst] = [0.5, 0.99, 1].map((share) => rounded(percentile(times, share)));
    p99[name] = tail;
    const seconds = rounded((to - from) / 1000);
    console.log(`${name}: ${seconds} s, ${times.length} sends, p50 ${median} ms, p99 ${tail} ms, max ${worst} ms`);
  }
  console.log(`p99 during the moves: ${rounded(p99.during / p99.before)} times that before`);
}

export function balance({ megabytes, seconds, rate }) {
  // The default leaves a small cluster's bytes alone.
  const scaled = Number(megabytes) < 1000 ? { 'autopilot.balance.min.bytes': 16_000 * Number(megabytes) } : {};
  return withFirstNode({ ...SETTINGS, ...scaled }, async (fleet) => {
    for (const id of [2, 3]) await fleet.start(id);
    await fleet.settled();
    if (rate !== undefined) await fleet.cli(`config set cluster autopilot.throttled.rate=${rate}`);
    const [client, writer] = [connectClient(fleet.nodes.bootstrap), connectClient(fleet.nodes.bootstrap)];
    await makeTopic(client, TOPIC, PARTITIONS);
    await fill(client, 1e6 * Number(megabytes));
    console.log(`MB per node before: ${megabytesOf(bytesOnDisk(fleet))}`);
    const stopProducer = startProducer(writer);
    await sleep(WARM_UP_MS);
    const before = await pause(1000 * Number(seconds));
    for (const id of [4, 5, 6]) await fleet.start(id);
    console.log('three more nodes are ready');
    const during = await watchMoves(client, fleet.settled(undefined, BALANCED_MS));
    console.log('Autopilot has met its goals');
    const placed = await until('the last move is in the metadata', PATIENCE_MS, async () => {
      const replicas = await replicasOf(client);
      return replicas.every(({ length }) => length === 3) && replicas;
    });
    const after = await pause(Math.max(1000 * Number(seconds), 3 * INTERVAL_MS));
    reportLatency(await stopProducer(), { before, during, after });
    console.log(
      `${placed.flat().filter((node) => node > 3).length} of ${3 * PARTITIONS} replicas are on the new nodes`,
    );
    await expectEven(fleet);
    assert.deepEqual(await replicasOf(client), placed, 'a replica moved after the goals were met');
    assert.equal((await fleet.autopilot()).plan.count, 0);
    for (const each of [client, writer]) each.close();
  });
}
