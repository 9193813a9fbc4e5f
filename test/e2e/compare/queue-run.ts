/** Runs a queue program in virtual time: declares the queue, sends the jobs, and starts and stops the consumers. */
import { seededRandom } from '../../../raft/index.ts';
import type { QueueOptions } from '../../../src/client/api/jobs/queue-types.ts';
import { Consumer } from './consumer.ts';
import type { Application } from './consumer.ts';
import type { Observation } from './judge.ts';
import { lockMsOf, nativeLink, QUEUE, WIRE_LINKS } from './links.ts';
import type { Link } from './links.ts';
import { keepsKeyOrder, OBSERVED_JOBS, RESTART_MS, sharesWork, timeLimitOf } from './queue-programs.ts';
import type { QueueProgram } from './queue-programs.ts';
import { Site } from './site.ts';
import type { Product } from './site.ts';
import { Job, PRIORITIES, Tally } from './tally.ts';
import { smallDisk } from './topic-run.ts';

const DEPLOY_GRACE_MS = 1000;
const TRICKLE_MS = 50;
const BURST_INTERVAL_MS = 3000;
const DELAY_MS = 10_000;
const START_MS = 1000;
const COUNT_INTERVAL_MS = 2000;
const SEND_MS = 60_000;
const SENDS_AT_ONCE = 3000;

function jobsOf({ jobs, priorities, keys, delays, failures, jobMs }: QueueProgram): Job[] {
  const random = seededRandom('jobs');
  return Array.from({ length: jobs }, (_, id) => {
    const job = new Job(id);
    const isUrgent = id % 1000 === 999 || id === jobs - 1;
    if (priorities !== null)
      job.priority = priorities === 'mixed' ? random.below(PRIORITIES) : isUrgent ? PRIORITIES - 1 : 0;
    if (keys > 0) job.key = `key-${random.below(keys)}`;
    if (delays !== null) job.delayMs = delays === 'together' ? DELAY_MS : id % 5 === 0 ? random.below(DELAY_MS) : 0;
    if (failures === 'crash' ? id === Math.floor(jobs / 4) : id % 50 === 7) job.failure = failures;
    job.remainingMs = jobMs;
    return job;
  });
}

function queueOptions(program: QueueProgram): QueueOptions {
  const { partitions, maxAttempts, maxLength, overflow, order, maxConcurrency, jobsPerSecond } = program;
  return {
    partitions,
    lock: lockMsOf(program),
    ...(maxAttempts !== null && { maxAttempts }),
    ...(maxLength !== null && { maxLength, overflow }),
    ...((order === 'key' || order === 'strict') && { orderBy: order }),
    config: { 'queue.retry.schedule': '1s', ...(order === 'group' && { 'queue.order': order }) },
    ...(maxConcurrency !== null && { maxConcurrency }),
    ...(jobsPerSecond !== null && { rateLimit: { max: jobsPerSecond, per: '1s' } }),
  };
}

async function sendAll({ site, program, jobs, tally }: Application, link: Link): Promise<void> {
  const { traffic, diskMiB } = program;
  const bytes = diskMiB === null ? 100 : 50_000;
  const send = async (job: Job): Promise<void> => {
    const refusal = await link.send(job, String(job.id).padEnd(bytes)).catch(String);
    if (refusal !== null) return tally.refused(refusal);
    job.isAccepted = true;
    if (job.delayMs === 0) tally.ready(job);
    else site.cluster.world.after(job.delayMs, () => tally.ready(job));
  };
  const size = traffic === 'trickle' ? 1 : traffic === 'bursts' ? Math.ceil(jobs.length / 3) : SENDS_AT_ONCE;
  for (let at = 0; at < jobs.length; at += size) {
    // A broker may block a publisher until its consumers have made room.
    await Promise.race([Promise.all(jobs.slice(at, at + size).map(send)), site.sleep(SEND_MS)]);
    await site.sleep(traffic === 'trickle' ? TRICKLE_MS : traffic === 'bursts' ? BURST_INTERVAL_MS : 0);
  }
}

/** Keeps one consumer running, as a process supervisor or an autoscaler does. It ends with the simulation. */
async function supervise(application: Application, slot: number): Promise<never> {
  const { site, program } = application;
  const { lifecycle, periodMs, restarts } = program;
  const pauses = lifecycle === 'polled' || (lifecycle === 'scaled' && slot > 0);
  const isInterrupted = lifecycle === 'deployed' || lifecycle === 'killed';
  for (let count = 0; ; count += 1) {
    const consumer = new Consumer(application, slot);
    const isTimed = pauses || (isInterrupted && count < restarts);
    // Deploys roll through the consumers.
    const lifeMs = periodMs * (count === 0 && isInterrupted ? 1 + slot / program.consumers : 1);
    await Promise.race([consumer.wantsRestart, ...(isTimed ? [site.sleep(lifeMs)] : [])]);
    if (lifecycle === 'killed') consumer.kill();
    else await consumer.stop(lifecycle === 'deployed' ? DEPLOY_GRACE_MS : lockMsOf(program));
    await site.sleep(pauses ? periodMs : RESTART_MS);
  }
}

async function play(site: Site, program: QueueProgram): Promise<Observation> {
  const { protocol, declaration, traffic, delays } = program;
  const jobs = jobsOf(program);
  const tally = new Tally(jobs, program.consumers, () => site.now());
  const application = { site, program, jobs, tally };
  const onError = (error: unknown): void => tally.error(error);
  const client = site.client(site.cluster.clientPorts('operator'), onError);
  const declared = declaration === 'native' ? await client.queue(QUEUE, queueOptions(program)) : null;
  // Not every protocol has delays, keys and priorities on a queue that it has not declared.
  const sendsNatively =
    protocol === 'worker' || protocol === 'receive' || delays !== null || protocol.startsWith('amqp');
  const sender =
    declared !== null && sendsNatively
      ? nativeLink(declared)
      : await WIRE_LINKS[protocol].open({
          program,
          ports: site.cluster.clientPorts('sender'),
          host: site.host(0),
          name: 'sender',
          onError,
        });

  if (traffic === 'backlog') await sendAll(application, sender);
  void site.disturb();
  for (let slot = 0; slot < program.consumers; slot += 1) void supervise(application, slot);
  if (traffic !== 'backlog') await site.sleep(START_MS).then(() => sendAll(application, sender));

  const queue = declared ?? (await client.queue(QUEUE));
  const hasEnough = (): boolean => tally.done >= OBSERVED_JOBS;
  const enough = new Promise<void>((resolve) => (tally.onDone = () => (hasEnough() ? resolve() : undefined)));
  const limit = site.now() + timeLimitOf(program);
  let waiting: number;
  do {
    if (!hasEnough()) await Promise.race([site.sleep(COUNT_INTERVAL_MS), enough]);
    const { ready, delayed, acquired } = await queue.counts();
    waiting = ready + delayed + acquired;
  } while (waiting > 0 && tally.open > 0 && !hasEnough() && site.now() < limit);
  if (jobs.every(({ starts }) => starts === 0)) throw new Error(`no job has started: ${[...tally.notes].join('; ')}`);
  const measures = { ...tally.measures(waiting) };
  if (!keepsKeyOrder(program)) delete measures.outOfOrder;
  if (!sharesWork(program)) delete measures.idleConsumers;
  const kept = jobs.length - (measures.refused ?? 0) - (measures.removed ?? 0);
  return site.finish({ measures, kept, notes: [tally.shares(), ...tally.notes] });
}

export async function runQueueProgram(product: Product, program: QueueProgram, seed: number): Promise<Observation> {
  const { nodes, diskMiB, protocol } = program;
  const disk = diskMiB === null ? { settings: [] } : smallDisk(diskMiB, 4, 1);
  const settings = [...program.settings, ...disk.settings, ...(WIRE_LINKS[protocol]?.settings ?? [])];
  const site = await Site.start(product, seed, { ...disk, nodes, settings, conditions: program });
  return site.cluster.wait(play(site, program), timeLimitOf(program) + program.jobs * SEND_MS);
}
