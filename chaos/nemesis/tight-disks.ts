/**
 * A13: dead letters run into one, two or all disks that are at their reserve or floor, and a purge gets the cluster out. AMQP
 * publishes without confirms outlast full disks.
 */
import { present } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';
import { ClientError, openClient } from '../../src/client/index.ts';
import type { QueueMessage } from '../../src/client/index.ts';
import { checked } from '../activity.ts';
import { orClientError, readCounters, User } from '../adapters/index.ts';
import { AmqpClient } from '../wire/amqp-client.ts';
import { violated } from '../workload/index.ts';
import type { Stage } from '../workload/index.ts';
import { allWhole, pick } from './harm.ts';

const [JOBS, DEAD, QUIET] = ['tight-jobs', 'tight-dead', 'tight-quiet'] as const;
const JOB = Buffer.alloc(16_000);
const SENT = 40;
const REJECTED = 30;
/** A failover, the expiry of its locks, and a few purges. */
const BOUND_MS = 40_000;
const UNCONFIRMED = 5;
/** Longer than a publish may take. */
const FULL_MS = 32_000;

async function createQueues(stage: Stage, random: Random): Promise<void> {
  const replicationFactor = Math.min(3, stage.cluster.machineCount);
  const configs = {
    'queue.mode': 'queue',
    'queue.lock.ms': '5000',
    'queue.failover.grace.ms': '1000',
    'segment.bytes': String(1 << 20),
    replication: random.below(2) === 0 ? 'isr' : 'quorum',
  };
  const deadLetters = { 'queue.dead.letter': 'topic', 'queue.dead.letter.topic': DEAD };
  for (const name of [DEAD, QUIET, JOBS]) {
    const topic = {
      name,
      partitions: 1,
      replicationFactor,
      configs: { ...configs, ...(name === JOBS && deadLetters) },
    };
    // After a power loss, a request finds its connection reset, and the admin client does not repeat a creation.
    await insist(stage, `${name} is created`, async () => {
      await orClientError(stage.admin.createTopic(topic));
      return stage.cluster.image()?.topicsByName.has(name) === true;
    });
  }
}

/** Repeats `step` until it resolves to true. */
async function insist({ cluster, patience }: Stage, what: string, step: () => Promise<boolean>): Promise<void> {
  const boundMs = patience * BOUND_MS;
  checked('A13');
  for (const deadline = cluster.world.now() + boundMs; ; await cluster.run(250)) {
    const result = await cluster.wait(orClientError(step()), 2 * boundMs);
    if (result === true) return;
    const reason = result instanceof ClientError ? ` (${result.message})` : '';
    if (cluster.world.now() > deadline) violated('A13', `timed out waiting until ${what}${reason}`);
  }
}

/** Does nothing unless the nodes serve AMQP to guests. */
async function publishUnconfirmed(stage: Stage, random: Random): Promise<void> {
  const { cluster } = stage;
  const { protocols, limits } = cluster.config(1);
  if (!protocols.some(({ settings }) => settings['amqp.guest.loopback.only'] === 'false')) return;
  const published = (): number => {
    const counters = readCounters(cluster, { topic: QUIET, group: '' });
    return counters === 'loading' || counters === null ? -1 : counters.events.published;
  };
  await insist(stage, 'all nodes are ready', () => Promise.resolve(allWhole(cluster) && published() >= 0));
  const expected = published() + UNCONFIRMED;
  const user = new User(stage, 'unconfirmed');
  const client = await cluster.wait(user.connect(() => new AmqpClient(user.ports.clock), 'amqp'));
  await cluster.wait(client.login());
  client.send(1, 'channel.open');
  for (const { disk } of cluster.numbers().map((node) => cluster.machine(node)))
    disk.capacityBytes = disk.usedBytes() + limits.freeBytesMin / 2;
  await cluster.run(1500);
  for (let sent = 0; sent < UNCONFIRMED; sent += 1)
    client.send(1, 'basic.publish', { routingKey: QUIET }, { properties: {}, body: JOB });
  if (random.below(2) === 0) client.send(0, 'connection.close', { replyCode: 200 });
  await cluster.run(FULL_MS);
  stage.heal();
  await insist(stage, `${QUIET} has each message without confirms once`, () =>
    Promise.resolve(published() === expected),
  );
  cluster.world.machine(user.name).kill();
}

export async function fillDisksWithDeadLetters(stage: Stage, random: Random): Promise<void> {
  const { cluster } = stage;
  await createQueues(stage, random);
  const client = openClient(cluster.client('tight'), () => undefined);
  const [jobs, quiet] = await cluster.wait(Promise.all([client.queue(JOBS), client.queue(QUIET)]));
  const countersOf = (topic: string) => {
    const counters = readCounters(cluster, { topic, group: '' });
    return counters === 'loading' ? null : counters;
  };
  await insist(stage, 'a send is confirmed', () => quiet.send('x').then(() => true));
  await insist(stage, 'the jobs are confirmed', () =>
    Promise.all(Array.from({ length: SENT }, () => jobs.send(JOB))).then(() => true),
  );
  const held: QueueMessage[] = [];
  await insist(stage, 'the jobs are delivered', async () => {
    held.push(...(await jobs.receive({ max: REJECTED - held.length, wait: 1000 })));
    return held.length === REJECTED;
  });

  const { replicas } = present(cluster.record(JOBS, 0), JOBS);
  const first = random.below(replicas.length);
  const tight = [...replicas, ...replicas].slice(first, first + 1 + random.below(replicas.length));
  const reserve = cluster.config(1).limits.freeBytesMin;
  const left = pick(random, [reserve + 100_000, reserve / 2, reserve / 8]) ?? reserve;
  for (const { disk } of tight.map((node) => cluster.machine(node))) disk.capacityBytes = disk.usedBytes() + left;
  await cluster.run(random.below(1500));
  for (const job of held) void orClientError(job.reject());
  await cluster.run(1500);
  if (random.below(3) === 0) {
    cluster.kill(pick(random, tight) ?? 1);
    cluster.startDead();
  }

  const state = `with ${left} bytes free on nodes ${tight.join(', ')}`;
  if (left > reserve / 4)
    await insist(stage, `another queue delivers ${state}`, async () => {
      const [job] = await quiet.receive({ wait: 1000 });
      return job !== undefined && job.ack();
    });
  await insist(stage, `a purge empties ${JOBS} ${state}`, async () => {
    await jobs.purge();
    return Object.values(countersOf(JOBS)?.counts ?? [1]).every((count) => count === 0);
  });
  // Only a queue that refuses sends gives up its active segment.
  const isFreed = (node: number): boolean =>
    (cluster.replica(node, JOBS, 0)?.replica.log.sizeBytes ?? Infinity) < 300_000;
  if (2 * tight.length > replicas.length)
    await insist(stage, `the purge frees the disks ${state}`, () => Promise.resolve(tight.every(isFreed)));

  stage.heal();
  await insist(stage, `${DEAD} has each forwarded message once`, () => {
    const [source, target] = [countersOf(JOBS), countersOf(DEAD)];
    const copies = target?.events.published ?? -1;
    return Promise.resolve(source !== null && source.finished.forwarded <= copies && copies <= source.events.rejected);
  });
  cluster.world.machine('tight').kill();
  if (random.below(2) === 0) await publishUnconfirmed(stage, random);
  for (const topic of [JOBS, DEAD, QUIET])
    await insist(stage, `${topic} is deleted`, async () => {
      await orClientError(stage.admin.deleteTopic(topic));
      return cluster.image()?.topicsByName.has(topic) === false;
    });
}
