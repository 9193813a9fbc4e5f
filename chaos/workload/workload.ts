/**
 * The workload of a campaign: everybody who works on the cluster while faults come and go.
 *
 * ```
 *  drawWorkload(random) ─▶ shape ─▶ startWorkload(stage, shape) ─▶ … faults … ─▶ stop ─▶ stage.end(): all settles, checks
 * ```
 * Each kind of user has a function that starts it; a new kind is a field of the shape, and a line in `startWorkload`.
 */
import { assert } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';
import type { NewTopic } from '../../src/client/index.ts';
import { SimCluster } from '../cluster/index.ts';
import { compactCoordinatorLogs } from './coordinator-logs.ts';
import { IdCollector } from './id-collector.ts';
import { LogTrimmer } from './log-trimmer.ts';
import { MetadataClient } from './metadata-client.ts';
import { MinimumChanger } from './minimum-changer.ts';
import { OffsetWatcher } from './offset-watcher.ts';
import { ERRANDS, PatientClient } from './patient-client.ts';
import { Pace } from './pace.ts';
import type { Span } from './pace.ts';
import { Rollout } from './rollout.ts';
import { RudeClient } from './rude-client.ts';
import { SequencedWriter } from './sequenced-writer.ts';
import type { BareStage } from './bare-stage.ts';
import { compactTransactions, prepareCompacted, RETENTION_BYTES, startCompacted } from './start-compacted.ts';
import { Stage } from './stage.ts';
import { makeQueueTopics, startQueues } from './start-queues.ts';
import { startTransactions, transactionalTopics } from './start-transactions.ts';
import { TopicRacer } from './topic-racer.ts';
import { WanderingReader } from './wandering-reader.ts';
import { WatermarkWatcher } from './watermark-watcher.ts';
import type { TopicShape, WorkloadShape } from './workload-shape.ts';
import { PartitionMover } from './partition-mover.ts';

export interface Workload {
  /** Nobody begins anything more; what is on its way goes on, and `Stage.quiet` waits for it. */
  stop(): void;
}

/** What a user is made with. */
interface Start {
  readonly stage: BareStage;
  readonly shape: WorkloadShape;
  readonly pace: Pace;
  /** Of the user of that name. */
  readonly random: (name: string) => Random;
}

/** Topics that come and go. */
const PASSING = ['c1', 'c2'];
/** What members that follow an expression do: their group rebalances whenever one of the others comes or goes. */
const FOLLOWED = 't|c[12]';
/** Operations. */
const STAYS = 30;
const DENSE_INDEX = { 'index.interval.bytes': '64' };
/** Segments are closed while there is little in them: only whole ones go. */
const RETENTION = { 'retention.bytes': String(RETENTION_BYTES), 'segment.ms': '300' };

/**
 * Makes the topics and starts everybody; the nodes must serve. Virtual time passes.
 *
 * @param storms when faults will come, from now on
 * @param otherTraffic bytes per second that other clients may write, which a throttled move must outpace
 */
export async function startWorkload(
  stage: BareStage,
  shape: WorkloadShape,
  storms: readonly Span[] = [],
  otherTraffic = 0,
): Promise<Workload> {
  const { world } = stage.cluster;
  const { queues = null, main } = shape;
  await makeTopics(stage, shape);
  if (queues !== null)
    await makeQueueTopics(simulated(stage), queues, (name, partitions, configs) =>
      makeTopic(stage, name, { ...main, partitions }, configs),
    );
  await compactCoordinatorLogs(stage, shape);
  const pace = new Pace(shape.phases, () => world.now(), storms);
  stage.pace = pace;
  const start = { stage, shape, pace, random: (name: string): Random => stage.random(name) };
  startWriters(start);
  startReaders(start);
  startMembers(start);
  startHeartbeaters(start);
  startMigrants(start);
  startMetadataClients(start);
  startMinimumChanger(start);
  startMover(start, otherTraffic);
  startUnusualClients(start);
  startPatientClients(start);
  startTransactions(stage, shape, pace, start.random);
  startCompacted(stage, shape, pace, start.random);
  if (queues !== null) startQueues(simulated(stage), queues, pace);
  return { stop: () => stage.stop() };
}

function simulated(stage: BareStage): Stage {
  assert(stage instanceof Stage, 'the queue workload needs a simulated cluster');
  return stage;
}

async function makeTopics(stage: BareStage, shape: WorkloadShape): Promise<void> {
  const { main, quorumTopic, sparse, fragile, trimmed, compacted } = shape;
  await makeTopic(stage, 't', main);
  if (quorumTopic) await stage.topic('q', { partitions: 1, configs: { replication: 'quorum' } });
  if (sparse) await stage.topic('s', { partitions: 2 });
  if (fragile !== null) {
    stage.history.fragile.add('f');
    await makeTopic(stage, 'f', fragile);
  }
  const configs = trimmed === 'retention' ? RETENTION : {};
  if (trimmed !== null) await stage.topic('r', { partitions: 2, configs });
  if (compacted !== null)
    await makeTopic(stage, 'k', { ...main, partitions: 2 }, await prepareCompacted(stage, compacted));
  for (const { name, partitions } of transactionalTopics(shape)) {
    const isCompacted = name === 'x' && compacted?.transactions === true;
    await makeTopic(
      stage,
      name,
      { ...main, partitions },
      isCompacted ? compactTransactions(stage, name, compacted) : {},
    );
  }
  expectStarts(stage, shape);
}

/** Of all topics that stay. */
function expectStarts({ topics, history }: BareStage, { trimmed, compacted }: WorkloadShape): void {
  for (const name of topics) {
    const isRetained = (name === 'r' && trimmed === 'retention') || (name === 'k' && compacted?.policy !== 'compact');
    history.starts.add(name, isRetained ? RETENTION_BYTES : null);
  }
}

async function makeTopic(
  stage: BareStage,
  name: string,
  shape: TopicShape,
  more: NewTopic['configs'] = {},
): Promise<void> {
  const { partitions, replicas, minInsync, denseIndex, unclean = false } = shape;
  const configs = {
    ...(minInsync === null ? {} : { 'min.insync.replicas': String(minInsync) }),
    ...(denseIndex ? DENSE_INDEX : {}),
    ...(unclean ? { 'unclean.leader.election.enable': 'true' } : {}),
    ...more,
  };
  const replicationFactor = Math.min(replicas, stage.machines.length);
  await stage.topic(name, { partitions, replicationFactor, configs });
}

/** Producers as users write them. */
function startWriters({ stage, shape }: Start): void {
  const { main, everyMs, padding, writers, quorumTopic, sparse, fragile, trimmed, bursts } = shape;
  const usual = { everyMs, pendingMax: 10, padding };
  const kinds = [{ idempotent: true }, {}, { acks: 1 }, { acks: 0 }] as const;
  for (const kind of kinds.slice(0, writers))
    stage.writer({ topic: 't', partitions: main.partitions, ...usual, ...kind }).start();
  if (quorumTopic) stage.writer({ topic: 'q', idempotent: true, ...usual }).start();
  if (fragile !== null) stage.writer({ topic: 'f', partitions: fragile.partitions, ...usual }).start();
  if (trimmed !== null) stage.writer({ topic: 'r', partitions: 2, idempotent: true, ...usual, padding: 100 }).start();
  if (sparse) stage.writer({ topic: 's', partitions: 2, acks: 1, everyMs: 400, pendingMax: 4 }).start();
  if (bursts) stage.burst({ topic: 't', partitions: main.partitions, everyMs: 300 }).start();
}

/** Consumers of assigned partitions, and who asks for offsets. */
function startReaders({ stage, shape, pace, random }: Start): void {
  const { main, quorumTopic, fragile, trimmed, wanderers, watchers, restMs } = shape;
  const { cluster, history } = stage;
  stage.reader({ topic: 't', partitions: main.partitions, restMs }).start();
  if (quorumTopic) stage.reader({ topic: 'q', restMs }).start();
  if (fragile !== null) stage.reader({ topic: 'f', partitions: fragile.partitions, restMs }).start();
  if (trimmed !== null) stage.reader({ topic: 'r', partitions: 2, trimmed: true, restMs }).start();
  const topics = [
    { topic: 't', partitions: main.partitions, trimmed: false },
    ...(trimmed === null ? [] : [{ topic: 'r', partitions: 2, trimmed: true }]),
    ...(quorumTopic ? [{ topic: 'q', partitions: 1, trimmed: false }] : []),
  ];
  for (let index = 0; index < wanderers; index += 1) {
    const name = `wanderer${index + 1}`;
    const topic = topics[index % topics.length] ?? topics[0];
    if (topic !== undefined)
      stage.wanderers.push(
        new WanderingReader(cluster, history, { name, ...topic, random: random(name), pace }).start(),
      );
  }
  for (const { topic, partitions } of watchers ? topics : []) {
    const name = `watcher-${topic}`;
    const options = { name, topic, partitions, random: random(name), pace, everyMs: 120 };
    stage.workers.push(new WatermarkWatcher(cluster, history, options).start());
  }
  if (trimmed !== 'delete-records') return;
  const options = { name: 'trimmer', topic: 'r', partitions: 2, random: random('trimmer'), pace, everyMs: 300 };
  stage.workers.push(new LogTrimmer(cluster, history, options).start());
}

/** A consumer group; every second one of them has whims. And who looks how far they are. */
function startMembers({ stage, shape, pace, random }: Start): void {
  for (let index = 1; index <= shape.members; index += 1) {
    const whims = index % 2 === 0 ? {} : { whims: random(`member${index}`) };
    const options = { name: `member${index}`, topic: 't', partitions: shape.main.partitions, restMs: shape.restMs };
    stage.member({ ...options, ...whims }).start();
  }
  if (shape.members === 0 || !shape.watchers) return;
  const options = { name: 'watcher-g', group: 'g', topic: 't', pace, everyMs: 120 };
  stage.workers.push(new OffsetWatcher(stage.cluster, stage.group('g'), options).start());
}

/** A group of the newer protocol, on the same topic; some are static members, some follow an expression. */
function startHeartbeaters({ stage, shape, random }: Start): void {
  const assignor = ([null, 'uniform', 'range'] as const)[random('assignor').below(3)] ?? null;
  for (let index = 1; index <= shape.heartbeaters; index += 1) {
    const name = `beater${index}`;
    const drawn = random(`kind of ${name}`);
    const instanceId = drawn.below(3) === 0 ? `instance${index}` : null;
    const regex = drawn.below(3) === 0 ? FOLLOWED : null;
    const options = { name, topic: 't', partitions: shape.main.partitions, random: random(name) };
    stage.heartbeater({ ...options, whims: index % 2 === 1, assignor, instanceId, regex }).start();
  }
}

/** A group whose members change their protocol, half of them under an instance id. */
function startMigrants({ stage, shape, pace, random }: Start): void {
  if (shape.migrants === 0) return;
  const migrants = Array.from({ length: shape.migrants }, (_, index) => {
    const name = `migrant${index + 1}`;
    const instanceId = random(name).below(2) === 0 ? name : null;
    const both = { group: 'm', topic: 't', partitions: shape.main.partitions, instanceId };
    const classic = stage.member({ ...both, name: `${name}-classic`, restMs: shape.restMs });
    const newer = stage.heartbeater({ ...both, name: `${name}-newer` });
    return { classic, newer, isStatic: instanceId !== null };
  });
  stage.workers.push(
    new Rollout(stage.cluster, { name: 'rollout', random: random('rollout'), pace, migrants }).start(),
  );
}

/** Users who make, change and delete topics of their own, all of them the same few, and others who write to these. */
function startMetadataClients({ stage, shape, pace, random }: Start): void {
  const { cluster, history, metadata } = stage;
  for (const topic of PASSING) {
    history.passing.add(topic);
    history.fragile.add(topic);
  }
  const names = (count: number, name: string): readonly string[] =>
    Array.from({ length: count }, (_, index) => `${name}${index + 1}`);
  const lookers = shape.admins > 0 ? names(shape.lookers, 'looker') : [];
  for (const name of [...names(shape.admins, 'admin'), ...lookers]) {
    const looks = lookers.includes(name);
    const worker = new MetadataClient(cluster, metadata, {
      name,
      topics: PASSING,
      replicasMax: Math.min(5, stage.machines.length),
      random: random(name),
      pace,
      everyMs: looks ? 40 : 150,
      looks,
      stays: lookers.length > 0 ? STAYS : 1,
      lifeOf: (node) => stage.lifeOf(node),
    });
    stage.workers.push(worker.start());
  }
  if (lookers.length > 0) {
    const options = { name: 'collector', random: random('collector'), pace, everyMs: 1000 };
    stage.workers.push(new IdCollector(cluster, history, options).start());
  }
  for (let index = 1; index <= shape.racers && shape.admins > 0; index += 1) {
    const name = `racer${index}`;
    const options = { name, topics: PASSING, random: random(name), pace, everyMs: 90 };
    stage.workers.push(new TopicRacer(cluster, history, options).start());
  }
}

/** Only of a topic whose users know that one copy may be all there is. */
function startMinimumChanger({ stage, shape, pace, random }: Start): void {
  if (!shape.changingMinimum || shape.fragile === null || shape.fragile.replicas === 1) return;
  stage.history.changing.add('f');
  const options = { name: 'minimum', topic: 'f', random: random('minimum'), pace, everyMs: 300 };
  stage.workers.push(new MinimumChanger(stage.cluster, options).start());
}

/** Users who do what the protocol allows and good clients do not, and what it forbids. */
function startUnusualClients({ stage, shape, pace, random }: Start): void {
  const { cluster, history } = stage;
  const topic = { topic: 't', partitions: shape.main.partitions, pace };
  for (let index = 1; index <= shape.sequenced; index += 1) {
    const name = `sequenced${index}`;
    const mayBeDamaged = (): boolean =>
      !(cluster instanceof SimCluster) || cluster.numbers().some((node) => cluster.machine(node).disk.damages > 0);
    const options = { name, ...topic, random: random(name), everyMs: 80, mayBeDamaged };
    stage.workers.push(new SequencedWriter(cluster, history, options).start());
  }
  if (!shape.rude) return;
  const options = { name: 'rude', ...topic, random: random('rude'), everyMs: 250 };
  stage.workers.push(new RudeClient(cluster, history, options).start());
}

/** Users who never give up what they have asked for; two are members of one group, and wait for each other. */
function startPatientClients({ stage, shape, pace, random }: Start): void {
  const errands = shape.patient ? ([...ERRANDS, 'group'] as const) : [];
  for (const [index, errand] of errands.entries()) {
    const name = `patient${index + 1}`;
    const { cluster } = stage;
    const lifeOf = (node: number): string | null => stage.answererOf(node);
    const where = { topic: 't', partitions: shape.main.partitions, lifeOf };
    const options = { name, errand, ...where, random: random(name), pace, everyMs: 200 };
    stage.workers.push(new PatientClient(cluster, options).start());
  }
}

function startMover({ stage, shape, pace, random }: Start, otherTraffic: number): void {
  if (!shape.moves) return;
  const limits = {
    machines: stage.machines,
    excluded: stage.history.fragile,
    throttle: 50_000 + 200 * shape.padding + otherTraffic,
  };
  stage.workers.push(
    new PartitionMover(stage.cluster, {
      name: 'mover',
      random: random('mover'),
      pace,
      everyMs: 600,
      ...limits,
    }).start(),
  );
}
