/**
 * `npm run task -- backlog [JOBS] [--baseline RATE] [--keep DIR [--profile]]`: three nodes with a budget of 512 MiB store five million
 * jobs and then drain them, beside a quiet queue. On the way, 100 consumers become 1,000, a partition is added, and the leader is killed
 * and restarted. Exits with 1 if a target is missed.
 *
 *   --baseline   the drain rate of an earlier run with a tenth of the jobs, such as 500000
 *   --keep       copies the nodes' logs into DIR
 *   --profile    also writes each node's CPU profiles there: of the sends, of the drain up to the kill, and of the rest
 */
import { cpSync, mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { isMainThread } from 'node:worker_threads';
import { startCluster } from '../../../chaos/testing.ts';
import type { RealCluster } from '../../../chaos/testing.ts';
import { connect } from '../../../src/client/connect.ts';
import type { Client, Queue } from '../../../src/client/connect.ts';
import { AdminClient } from '../../../src/client/index.ts';
import { connectClient } from '../bench-cluster.ts';
import { Jobs } from './jobs.ts';
import { NodeWatch } from './node-watch.ts';
import { runQuietQueue, startQuietQueue } from './quiet-queue.ts';
import type { Trip } from './quiet-queue.ts';

const TARGETS = { residentMib: 768, quietP99Ms: 250, rateRatio: 0.7 };
const SETTINGS = { 'memory.budget.bytes': 512 << 20, 'autopilot.initial': 'repair' };
const CONSUMERS_PER_CLIENT = 50;
/** Of each consumer. All of them together stay below `queue.max.in.flight`. */
const CONCURRENCY = 16;
/** From the kill to the restart. This is the failover, which the quiet queue's p99 leaves out. */
const DOWN_MS = 5000;
const PROGRESS_MS = 5000;
const STALL_MS = 60_000;
/** The jobs that are sent after the growth have no key, so none can overtake. */
const ALLOW_GROWTH = { key: 'queue.growth.allow.reorder', value: 'true' };

class Drill {
  readonly #cluster: RealCluster;
  readonly #jobs: Jobs;
  readonly #watch: NodeWatch;
  readonly #clients: Client[] = [];
  readonly #trips: Trip[] = [];
  readonly #startedAt = performance.now();
  #killedAt = Infinity;

  constructor(cluster: RealCluster, jobs: Jobs) {
    this.#cluster = cluster;
    this.#jobs = jobs;
    this.#watch = new NodeWatch(cluster);
  }

  /** Resolves to true if all targets are met. */
  async run(baseline: number | null): Promise<boolean> {
    const [jobs, watch] = [this.#jobs, this.#watch];
    const queue = await this.#openQueue();
    const stopQuietQueue = await startQuietQueue(this.#cluster.bootstrap, this.#trips);
    await watch.countElections();
    const progress = this.#showProgress();
    try {
      await this.#timed('sent', jobs.backlog, () => jobs.sendUpTo(queue, jobs.backlog));
      const drainedFrom = Date.now();
      let events = Promise.resolve();
      const rate = await this.#timed('drained', jobs.total, async () => {
        events = this.#disturb();
        await Promise.race([this.#untilDone(1), events.then(() => this.#untilDone(1))]);
      });
      await events;
      await stopQuietQueue();
      await watch.countElections();
      return this.#report(rate, baseline, await this.#unfinished(queue), this.#trips, drainedFrom);
    } finally {
      clearInterval(progress);
    }
  }

  async close(): Promise<void> {
    this.#watch.close();
    await Promise.all(this.#clients.map((client) => client.close()));
  }

  async #disturb(): Promise<void> {
    await this.#addConsumers(100);
    await this.#untilDone(0.2);
    await this.#addConsumers(900);
    await this.#untilDone(0.4);
    const client = connectClient(this.#cluster.bootstrap);
    const admin = new AdminClient(client);
    await client.retry(() => admin.alterConfigs({ kind: 'topic', name: 'jobs' }, [ALLOW_GROWTH]));
    await client.retry(() => admin.createPartitions('jobs', 2)).finally(() => client.close());
    this.#say('a partition is added');
    // A new client knows the new partition.
    const queue = await this.#openQueue();
    await Promise.all([this.#jobs.sendUpTo(queue, this.#jobs.total), this.#untilDone(0.6)]);
    await this.#killLeader();
  }

  async #killLeader(): Promise<void> {
    const [cluster, watch] = [this.#cluster, this.#watch];
    await this.#writeProfiles();
    await watch.countElections();
    const leader = watch.leaderOf('jobs-0');
    watch.sample();
    watch.down = leader;
    this.#killedAt = Date.now();
    await cluster.kill(leader);
    this.#say(`node ${leader}, the leader, is killed`);
    await sleep(DOWN_MS);
    await watch.countElections();
    await cluster.start(leader);
    watch.down = null;
    this.#say(`node ${leader} is ready again`);
  }

  async #openQueue(): Promise<Queue> {
    const client = await connect(this.#cluster.bootstrap, { timeout: STALL_MS });
    this.#clients.push(client);
    return client.queue('jobs', { orderBy: 'key' });
  }

  async #addConsumers(count: number): Promise<void> {
    const queues = await Promise.all(Array.from({ length: count / CONSUMERS_PER_CLIENT }, () => this.#openQueue()));
    for (const queue of queues)
      for (let index = 0; index < CONSUMERS_PER_CLIENT; index += 1)
        queue.work((job) => this.#jobs.onDelivery(job.value as Buffer), { concurrency: CONCURRENCY });
    this.#say(`${count} consumers have started`);
  }

  async #untilDone(share: number): Promise<void> {
    const jobs = this.#jobs;
    for (let [last, since] = [jobs.done, performance.now()]; jobs.done < share * jobs.total; await sleep(20)) {
      if (jobs.done > last) [last, since] = [jobs.done, performance.now()];
      if (performance.now() - since > STALL_MS) throw new Error(`no job for ${STALL_MS} ms, after ${last}`);
    }
  }

  /** The last acknowledgements may still be on their way. */
  async #unfinished(queue: Queue): Promise<number> {
    for (const end = performance.now() + STALL_MS; ; await sleep(200)) {
      const count = Object.values(await queue.counts()).reduce((sum: number, each: number) => sum + each, 0);
      if (count === 0 || performance.now() > end) return count;
    }
  }

  /** Resolves to the jobs a second. */
  async #timed(verb: string, count: number, work: () => Promise<void>): Promise<number> {
    const read = (): readonly [number, number, number] => {
      this.#watch.sample();
      const { user, system } = process.cpuUsage();
      return [performance.now() / 1000, this.#watch.cpuSeconds, (user + system) / 1e6];
    };
    const before = read();
    await work();
    const after = read();
    const rate = Math.round(count / (after[0] - before[0]));
    const micros = (index: 1 | 2): string => ((1e6 * (after[index] - before[index])) / count).toFixed(0);
    this.#say(`${verb} ${count} jobs at ${rate}/s; CPU µs a job: nodes ${micros(1)}, clients ${micros(2)}`);
    await this.#writeProfiles();
    return rate;
  }

  async #writeProfiles(): Promise<void> {
    if (process.env['BACKLOG_PROFILES'] === undefined) return;
    for (const id of this.#watch.running) process.kill(this.#cluster.pid(id), 'SIGWINCH');
    this.#say(`profiles of the processes ${this.#watch.running.map((id) => this.#cluster.pid(id)).join(', ')}`);
    await sleep(1000);
  }

  #showProgress(): NodeJS.Timeout {
    let last = 0;
    let shownTrips = 0;
    return setInterval(() => {
      const { sent, done } = this.#jobs;
      this.#watch.sample();
      const all = (field: 'resident' | 'disk'): string =>
        [...this.#watch.usage.values()].map((usage) => usage[field]).join(' ');
      const rate = Math.round((1000 * (sent + done - last)) / PROGRESS_MS);
      last = sent + done;
      const quiet = `quiet p99 ${p99(this.#trips.slice(shownTrips))} ms`;
      shownTrips = this.#trips.length;
      this.#say(
        `  sent ${sent}, done ${done}, ${rate}/s; ${quiet}; MiB resident ${all('resident')}, on disk ${all('disk')}`,
      );
    }, PROGRESS_MS);
  }

  #report(rate: number, baseline: number | null, left: number, trips: readonly Trip[], drainedFrom: number): boolean {
    const [{ done, total, repeated, outOfOrder }, watch] = [this.#jobs, this.#watch];
    let isMet = true;
    const check = (holds: boolean, text: string): void => {
      console.log(`${holds ? 'ok    ' : 'MISSED'} ${text}`);
      isMet &&= holds;
    };
    check(done === total && left === 0, `${done} of ${total} jobs done, ${repeated} repeated, ${left} left`);
    check(outOfOrder === 0, `${outOfOrder} jobs out of key order`);
    watch.sample();
    for (const [id, { peak, peakDisk, disk }] of watch.usage) {
      const { wall, cpu } = watch.longestBlock(id);
      const rest = `disk ${peakDisk} MiB at most, ${disk} at the end; longest block ${wall} ms, of CPU ${cpu} ms`;
      check(
        peak <= TARGETS.residentMib,
        `node ${id}: peak memory ${peak} MiB (target ${TARGETS.residentMib}); ${rest}`,
      );
    }
    check(watch.elections.length === 0, `elections other than the kill's: ${watch.elections.join('; ') || 'none'}`);
    console.log(`       handed back to the restarted node: ${watch.handedBack.join(', ') || 'nothing'}`);
    const outside = trips.filter(([sent, handled]) => handled < this.#killedAt || sent > this.#killedAt + DOWN_MS);
    const ofDrain = outside.filter(([sent]) => sent >= drainedFrom);
    const [sending, draining] = [p99(outside.filter(([sent]) => sent < drainedFrom)), p99(ofDrain)];
    const quiet = `${sending} ms beside the sends, ${draining} ms beside the drain (target ${TARGETS.quietP99Ms})`;
    check(Math.max(sending, draining) <= TARGETS.quietP99Ms, `quiet queue, p99 outside the failover: ${quiet}`);
    if (baseline === null) console.log(`       drain rate: ${rate}/s; pass it to a larger run with --baseline`);
    else {
      const ratio = `${(rate / baseline).toFixed(2)} times the baseline (target ${TARGETS.rateRatio})`;
      check(rate >= TARGETS.rateRatio * baseline, `drain rate: ${rate}/s, ${ratio}`);
    }
    return isMet;
  }

  #say(text: string): void {
    console.log(`${((performance.now() - this.#startedAt) / 1000).toFixed(0).padStart(4)} s  ${text}`);
  }
}

function p99(trips: readonly Trip[]): number {
  const times = trips.map(([sent, handled]) => handled - sent).sort((left, right) => left - right);
  return times[Math.ceil(0.99 * times.length) - 1] ?? Number.NaN;
}

async function main(): Promise<number> {
  const options = { baseline: { type: 'string' }, keep: { type: 'string' }, profile: { type: 'boolean' } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const { baseline, keep, profile = false } = values;
  const [count = '5000000', ...others] = positionals;
  const isValid = /^[1-9]\d{3,7}$/.test(count) && /^[1-9]\d{0,8}$/.test(baseline ?? '1') && others.length === 0;
  if (!isValid || (profile && keep === undefined)) {
    console.error('usage: backlog [JOBS] [--baseline RATE] [--keep DIR [--profile]], with 1000 to 99999999 jobs');
    return 64;
  }
  if (keep !== undefined) mkdirSync(keep, { recursive: true });
  if (keep !== undefined && profile) process.env['BACKLOG_PROFILES'] = resolve(keep);
  const cluster = await startCluster({
    faults: false,
    settings: SETTINGS,
    program: resolve('test/bench/backlog/up.mjs'),
  });
  const drill = new Drill(cluster, new Jobs(Number(count)));
  const keepLogs = (): void => {
    if (keep !== undefined) cpSync(join(cluster.dataDir, 'logs'), keep, { recursive: true });
  };
  // An interrupted run loses its data directory at once.
  const keeping = setInterval(keepLogs, PROGRESS_MS);
  try {
    return (await drill.run(baseline === undefined ? null : Number(baseline))) ? 0 : 1;
  } finally {
    clearInterval(keeping);
    keepLogs();
    await drill.close();
    await cluster.stop();
  }
}

if (isMainThread) process.exitCode = await main();
else await runQuietQueue();
