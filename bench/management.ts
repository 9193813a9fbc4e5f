/**
 * `npm run task -- management:bench [--queues 10000 --nodes 3 --seconds 20 --interval 1000]`: times `GET /api/queues`, and what it
 * costs a publisher with confirms. Quiet rounds alternate with rounds in which a thread asks for the list, with `--interval` ms between
 * a response and the next request. Exits with 1 if a list takes more than 1 s, or the publisher's p99 more than doubles.
 */
import { once } from 'node:events';
import { get } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { connect } from 'amqplib';
import type { ConfirmChannel } from 'amqplib';
import { startCluster } from '../chaos/testing.ts';
import { percentile } from './figure.ts';

const PUBLISHES_PER_SECOND = 200;
const ROUNDS = 4;
const DECLARING_CHANNELS = 100;
const POLICY_WRITERS = 32;
const BODY = Buffer.alloc(1024);
const LIST_MS_MAX = 1000;
const SLOWDOWN_MAX = 2;

interface Polling {
  readonly url: string;
  readonly intervalMs: number;
}

/** The body is dropped, so that the client takes little of the machine. */
function timeList(url: string): Promise<number> {
  const started = performance.now();
  return new Promise((resolve, reject) => {
    get(url, (response) => {
      if (response.statusCode !== 200) reject(new Error(`${url}: status ${response.statusCode}`));
      response.resume().on('end', () => resolve(performance.now() - started));
    }).on('error', reject);
  });
}

/** In its own thread, so that reading the response does not delay the publisher's confirms. */
function servePolling({ url, intervalMs }: Polling): void {
  const poll = async (durationMs: number): Promise<void> => {
    const times: number[] = [];
    for (const end = performance.now() + durationMs; performance.now() < end; await sleep(intervalMs))
      times.push(await timeList(url));
    parentPort?.postMessage(times);
  };
  parentPort?.on('message', (durationMs: number) => void poll(durationMs));
}

/** At a fixed rate. A latency counts from when its message was due. */
async function publishFor(channel: ConfirmChannel, durationMs: number): Promise<number[]> {
  const [start, confirms] = [performance.now(), [] as Promise<number>[]];
  for (let due = start; due < start + durationMs; due += 1000 / PUBLISHES_PER_SECOND) {
    if (due > performance.now()) await sleep(due - performance.now());
    const since = Math.min(due, performance.now());
    confirms.push(
      new Promise((resolve, reject) =>
        channel.sendToQueue(`queue-${confirms.length % 30}`, BODY, {}, (error: Error | null) =>
          error === null ? resolve(performance.now() - since) : reject(error),
        ),
      ),
    );
  }
  return Promise.all(confirms);
}

/** One for each queue, as NServiceBus sets them. Resolves to the time that all took. */
async function setPolicies(url: string, queues: number): Promise<number> {
  const started = performance.now();
  const put = async (_: unknown, first: number): Promise<void> => {
    for (let index = first; index < queues; index += POLICY_WRITERS) {
      const body = JSON.stringify({ pattern: `^queue-${index}$`, definition: { 'max-length': 100_000 } });
      const response = await fetch(`${url}/queue-${index}`, { method: 'PUT', body });
      if (!response.ok) throw new Error(`policy ${index}: ${await response.text()}`);
    }
  };
  await Promise.all(Array.from({ length: POLICY_WRITERS }, put));
  return performance.now() - started;
}

async function measure(queues: number, nodes: number, seconds: number, intervalMs: number): Promise<boolean> {
  const cluster = await startCluster({ nodes, protocols: 'amqp,rabbitmq-management', faults: false });
  const url = `${cluster.node(1).management}/api/queues`;
  const poller = new Worker(new URL(import.meta.url), { workerData: { url, intervalMs } satisfies Polling });
  try {
    const connection = await connect(`amqp://${cluster.node(1).amqp}`);
    const policiesMs = await setPolicies(`${cluster.node(1).management}/api/policies/%2F`, queues);
    const declare = async (_: unknown, first: number): Promise<void> => {
      const channel = await connection.createChannel();
      for (let index = first; index < queues; index += DECLARING_CHANNELS) await channel.assertQueue(`queue-${index}`);
    };
    const declaring = performance.now();
    await Promise.all(Array.from({ length: DECLARING_CHANNELS }, declare));
    console.log(
      `policies set in ${policiesMs.toFixed(0)} ms, queues declared in ${(performance.now() - declaring).toFixed(0)} ms`,
    );
    const channel = await connection.createConfirmChannel();
    await publishFor(channel, 10_000);
    const firstMs = await timeList(url);
    const rows = (await (await fetch(url)).json()) as readonly { readonly messages?: number }[];
    const counted = rows.filter(({ messages }) => messages !== undefined).length;
    if (counted !== queues) throw new Error(`the list has ${counted} queues with counts instead of ${queues}`);
    const [quiet, polled, lists, roundMs] = [[] as number[], [] as number[], [] as number[], (seconds * 1000) / ROUNDS];
    for (let round = 0; round < ROUNDS; round += 1) {
      quiet.push(...(await publishFor(channel, roundMs)));
      poller.postMessage(roundMs);
      const [latencies, [times]] = await Promise.all([publishFor(channel, roundMs), once(poller, 'message')]);
      polled.push(...latencies);
      lists.push(...(times as number[]));
    }
    await connection.close();
    const row = (name: string, values: readonly number[]): string =>
      `| ${name} | ${values.length} | ${[0.5, 0.99, 1].map((share) => percentile(values, share).toFixed(1)).join(' | ')} |`;
    console.log(`${queues} queues on ${nodes} nodes\n\n| ms | count | p50 | p99 | max |\n|---|---|---|---|---|`);
    console.log(
      [
        row('first list', [firstMs]),
        row('list', lists),
        row('confirm, quiet', quiet),
        row('confirm, with lists', polled),
      ].join('\n'),
    );
    return Math.max(...lists) <= LIST_MS_MAX && percentile(polled, 0.99) <= SLOWDOWN_MAX * percentile(quiet, 0.99);
  } finally {
    await Promise.all([poller.terminate(), cluster.stop()]);
  }
}

async function main(): Promise<number> {
  const option = (value: string): { type: 'string'; default: string } => ({ type: 'string', default: value });
  const { values } = parseArgs({
    options: { queues: option('10000'), nodes: option('3'), seconds: option('20'), interval: option('1000') },
  });
  if (!Object.values(values).every((text) => /^\d{1,6}$/.test(text)) || Number(values.queues) < 30) {
    console.error('usage: npm run task -- management:bench [--queues 30..] [--nodes N] [--seconds N] [--interval MS]');
    return 64;
  }
  const { queues, nodes, seconds, interval } = values;
  return (await measure(Number(queues), Number(nodes), Number(seconds), Number(interval))) ? 0 : 1;
}

if (isMainThread) process.exitCode = await main();
else servePolling(workerData as Polling);
