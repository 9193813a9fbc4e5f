/**
 * `npm run task -- jobs:rate-limit [--seconds 30] [--rate 100] [--workers 8] [--partitions 1] [--prefetch N]`: workers share a
 * backlog under a rate limit, and the leader of partition 0 is killed halfway. Exits with 1 if a target is missed.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startCluster } from '../chaos/testing.ts';
import { connect } from '../src/client/connect.ts';

const PERIOD_MS = 1000;
const HANDLER_MS = 5;
const QUEUE = 'limited';

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '30' },
    rate: { type: 'string', default: '100' },
    workers: { type: 'string', default: '8' },
    partitions: { type: 'string', default: '1' },
    prefetch: { type: 'string' },
  },
});

function positive(name: keyof typeof values): number {
  const value = Number(values[name]);
  if (!Number.isInteger(value) || value < 1) throw new Error(`--${name} must be a positive integer`);
  return value;
}

/** The most starts in any one period. */
function peak(starts: readonly number[]): number {
  let most = 0;
  let first = 0;
  for (const [last, at] of starts.entries()) {
    while ((starts[first] ?? at) <= at - PERIOD_MS) first += 1;
    most = Math.max(most, last - first + 1);
  }
  return most;
}

/** Starts per second, between starts that are a whole number of periods' permits apart. NaN if there are too few. */
function steadyRate(starts: readonly number[], rate: number): number {
  const count = Math.floor((starts.length - 1) / rate) * rate;
  const spans = starts.slice(count).map((at, index) => at - (starts[index] ?? at));
  return count <= 0 ? Number.NaN : (1000 * count * spans.length) / spans.reduce((sum, span) => sum + span, 0);
}

const [seconds, rate, partitions] = [positive('seconds'), positive('rate'), positive('partitions')];
const cluster = await startCluster();
try {
  const open = () => connect(cluster.bootstrap, { onError: () => undefined });
  const [producer, clients] = await Promise.all([
    open(),
    Promise.all(Array.from({ length: positive('workers') }, open)),
  ]);
  const queue = await producer.queue(QUEUE, { partitions, rateLimit: { max: rate, per: PERIOD_MS } });
  await Promise.all(
    Array.from({ length: rate * (seconds + 10) }, (_, index) => queue.send(index, { key: `${index}` })),
  );
  const starts: number[] = [];
  const handler = async (): Promise<void> => {
    starts.push(performance.now());
    await sleep(HANDLER_MS);
  };
  const options = { concurrency: 4, ...(values.prefetch !== undefined && { prefetch: positive('prefetch') }) };
  for (const client of clients) (await client.queue(QUEUE)).work(handler, options);
  await sleep(500 * seconds);
  const leader = await cluster.leader(QUEUE, 0);
  const killedAt = performance.now();
  await cluster.kill(leader);
  await sleep(500 * seconds);
  const measured = [...starts];
  await Promise.all([producer, ...clients].map((client) => client.close()));

  const gaps = measured.map((at, index) => (at > killedAt ? at - (measured[index - 1] ?? at) : 0));
  const longestGap = gaps.reduce((most, gap) => Math.max(most, gap), 0);
  const resumedAt = measured.find((at) => at > killedAt + PERIOD_MS) ?? Infinity;
  const phases = [measured.filter((at) => at < killedAt), measured.filter((at) => at >= resumedAt)];
  const [before = 0, after = 0] = phases.map((phase) => steadyRate(phase, rate));
  console.log(`limit ${rate}/s, ${clients.length} workers, ${partitions} partitions, ${measured.length} jobs started`);
  console.log(`most starts in any second: ${peak(measured)} (target: at most ${2 * rate}, the limit and one burst)`);
  console.log(`before the failover ${before.toFixed(1)}/s, after it ${after.toFixed(1)}/s (target: ${0.95 * rate}/s)`);
  console.log(`longest time without a start after the kill: ${longestGap.toFixed(0)} ms`);
  if (!(peak(measured) <= 2 * rate && Math.min(before, after) >= 0.95 * rate)) process.exitCode = 1;
} finally {
  await cluster.stop();
}
