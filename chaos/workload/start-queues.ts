/**
 * The queue workload.
 *
 * ```
 *  sender ─▶ jobs ─▶ consumers        jobs ─dead letters─▶ jobs.dlq ─redrive─▶ jobs
 *  timer  ─▶ timers ─▶ due            half messages ─commit─▶ jobs or due
 *  jobs ─▶ share group                writer ─▶ events ─▶ share group
 *  mail ─dead letters─▶ amq.fanout ─▶ mail-a, mail-b
 * ```
 */
import { present } from '../../raft/index.ts';
import {
  checkIndexes,
  openMessages,
  PlainShareLedger,
  queueShareLedger,
  readPartition,
  unsettledReplica,
} from '../checkers/index.ts';
import type { LedgerMessage, LedgerPolicy, ShareLedger } from '../checkers/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import type { Worker } from './bare-stage.ts';
import { MAIL, makeFanOut } from './fan-out.ts';
import { HALF_TOPIC, HalfSender } from './half-sender.ts';
import { violated } from './history.ts';
import type { Pace } from './pace.ts';
import { QueueConsumer } from './queue-consumer.ts';
import { QueueOperator } from './queue-operator.ts';
import { QueueSender } from './queue-sender.ts';
import type { QueueShape } from './queue-shape.ts';
import { SHARE_GROUP, ShareConsumer } from './share-consumer.ts';
import type { Stage } from './stage.ts';

const [JOBS, DEAD_LETTERS, TIMERS, DUE, EVENTS] = ['jobs', 'jobs.dlq', 'timers', 'due', 'events'];
const SHARE_DELIVERY_LIMIT = 10;
const SHARE_CONFIGS = [
  { key: 'share.auto.offset.reset', value: 'earliest' },
  { key: 'share.delivery.count.limit', value: String(SHARE_DELIVERY_LIMIT) },
  { key: 'share.partition.max.record.locks', value: '100' },
];
const KEEPS_ALL: LedgerPolicy = { order: 'none', deliveryLimit: null, deadLetter: 'bury', lengthMax: null };
const KEEPS_ALL_CONFIGS = { 'queue.mode': 'queue', 'queue.dead.letter': 'bury', 'queue.delivery.limit': '-1' };
/** Longer than any delay of the workload. A message that is due later was appended by a clock that had jumped. */
const HORIZON_MS = 5000;
/** How long a healthy cluster may go without progress: the longest lock, grace period and idle session, and the index's retry. */
const STALLED_MS = 40_000;
const LOOK_MS = 250;

type MakeTopic = (name: string, partitions: number, configs: Readonly<Record<string, string>>) => Promise<void>;

function configsOf(shape: QueueShape): Readonly<Record<string, string>> {
  return {
    ...(shape.quorum && { replication: 'quorum' }),
    'queue.mode': 'queue',
    'queue.order': shape.order,
    ...(shape.concurrencyPerKey != null && { 'queue.concurrency.per.key': String(shape.concurrencyPerKey) }),
    'queue.delivery.limit': String(shape.deliveryLimit ?? -1),
    'queue.dead.letter': shape.deadLetter,
    'queue.max.length': String(shape.lengthMax ?? -1),
    'queue.overflow': 'drop-head',
    'queue.lock.ms': String(shape.lockMs),
    'queue.failover.grace.ms': String(shape.graceMs),
    'queue.retry.schedule': shape.retrySchedule,
    'queue.max.in.flight': String(shape.inFlightMax),
    'queue.single.active.consumer': String(shape.singleActive),
  };
}

export async function makeQueueTopics(stage: Stage, shape: QueueShape, make: MakeTopic): Promise<void> {
  const { invariants, history, admin } = stage;
  const { queues } = invariants;
  queues.follow(JOBS, { ...shape, isolatesSuspects: true });
  queues.follow(DEAD_LETTERS, KEEPS_ALL);
  queues.follow(TIMERS, KEEPS_ALL);
  queues.follow(HALF_TOPIC, { ...KEEPS_ALL, deliveryLimit: 15 });
  queues.follow(DUE, null);
  for (const topic of [JOBS, DEAD_LETTERS, DUE]) history.forwardTargets.add(topic);
  await make(JOBS, shape.partitions, configsOf(shape));
  if (shape.deadLetterExists) await make(DEAD_LETTERS, 1, KEEPS_ALL_CONFIGS);
  if (shape.timers || shape.halves) await make(DUE, 2, {});
  if (shape.timers) await make(TIMERS, 1, { ...KEEPS_ALL_CONFIGS, 'queue.forward.topic': DUE });
  if (shape.fanOut) await makeFanOut(stage, (name, partitions) => make(name, partitions, {}));
  if (shape.plainSharers === 0) return;
  queues.follow(EVENTS, null);
  await make(EVENTS, shape.partitions, {});
  await stage.wait(admin.alterConfigs({ kind: 'group', name: SHARE_GROUP }, SHARE_CONFIGS));
}

export function startQueues(stage: Stage, shape: QueueShape, pace: Pace): void {
  const { partitions, padding, backlog, lockMs } = shape;
  const user = (name: string, everyMs: number) => ({ name, everyMs, pace, random: stage.random(name), topic: JOBS });
  const jobs = { partitions, padding, backlog, delayedOneIn: 4, parks: shape.order !== 'strict' };
  const timers = { topic: TIMERS, partitions: 1, padding, backlog: 0, delayedOneIn: 1, parks: true };
  const { queues } = stage.invariants;
  const indexes = Array.from({ length: partitions }, (_, index) => index);
  const sharers = (count: number, topic: string, ledgers: readonly ShareLedger[]): ShareConsumer[] =>
    Array.from(
      { length: count },
      (_, index) =>
        new ShareConsumer(stage, { ...user(`${topic}-sharer${index + 1}`, 0), topic, ledgers, stallMs: 2 * lockMs }),
    );
  const plain = (shape.plainSharers === 0 ? [] : indexes).map(
    (index) => new PlainShareLedger(present(queues.log(EVENTS, index), EVENTS), SHARE_DELIVERY_LIMIT),
  );
  if (plain.length > 0)
    stage.writer({ topic: EVENTS, partitions, idempotent: true, everyMs: 40, pendingMax: 10 }).start();
  const servers = [
    ...Array.from(
      { length: shape.consumers },
      (_, index) => new QueueConsumer(stage, { ...user(`worker${index + 1}`, 0), lockMs }),
    ),
    ...sharers(
      shape.sharers,
      JOBS,
      indexes.map((index) => queueShareLedger(queues.ledger(JOBS, index))),
    ),
    ...sharers(shape.plainSharers, EVENTS, plain),
    ...(shape.halves ? [new HalfSender(stage, { ...user('half', 150), targets: [JOBS, DUE] })] : []),
  ];
  const redrives = shape.redrive && shape.deadLetter === 'topic';
  const users = [
    new QueueSender(stage, { ...user('sender', 80), ...jobs }),
    ...(shape.timers ? [new QueueSender(stage, { ...user('timer', 150), ...timers })] : []),
    ...(shape.fanOut
      ? [new QueueSender(stage, { ...user('mailer', 100), ...timers, topic: MAIL, delayedOneIn: 4 })]
      : []),
    ...(shape.operator ? [new QueueOperator(stage, user('kicker', 300))] : []),
    ...(redrives ? [new QueueOperator(stage, { ...user('redriver', 400), redrives: DEAD_LETTERS })] : []),
  ];
  stage.workers.push(...[...users, ...servers].map((each) => each.start()), auditor(stage, servers, plain));
}

/** Creates a plain topic with a writer, and a share group member that joins `delayMs` later. */
export async function startLateSharer(
  stage: Stage,
  topic: string,
  configs: Readonly<Record<string, string>>,
  delayMs: number,
): Promise<void> {
  const { cluster, invariants, admin, history } = stage;
  const name = 'late-sharer';
  invariants.queues.follow(topic, null);
  history.starts.add(topic, null);
  await stage.topic(topic, { configs });
  await stage.wait(admin.alterConfigs({ kind: 'group', name: SHARE_GROUP }, SHARE_CONFIGS));
  const ledgers = [new PlainShareLedger(present(invariants.queues.log(topic, 0), topic), SHARE_DELIVERY_LIMIT)];
  const member = new ShareConsumer(stage, { name, topic, ledgers, random: stage.random(name), stallMs: 1000 });
  let isStarted = false;
  const start = (): void => {
    if (!isStarted) member.start();
    isStarted = true;
  };
  const stop = (): void => {
    start();
    member.stop();
  };
  const atEnd = async (): Promise<void> => {
    await shared(stage, cluster.client(`${name}-auditor`), ledgers);
    member.close();
  };
  cluster.world.after(delayMs, start);
  stage.writer({ topic, idempotent: true, everyMs: 80, pendingMax: 10 }).start();
  stage.workers.push({ name, pending: 0, keepsGroupsBusy: true, stop, atEnd });
}

/** `servers` work until the queues are drained. */
function auditor(stage: Stage, servers: readonly { close(): void }[], plain: readonly PlainShareLedger[]): Worker {
  const name = 'queue-auditor';
  const atEnd = async (): Promise<void> => {
    const client = stage.cluster.client(name);
    await drained(stage, client);
    await shared(stage, client, plain);
    for (const server of servers) server.close();
    await indexed(stage, client);
    await readTargets(stage, client);
    client.close();
    for (const marker of stage.invariants.queues.reached) stage.markers.reach(marker);
  };
  const keepsGroupsBusy = servers.some((server) => server instanceof ShareConsumer);
  return { name, pending: 0, keepsGroupsBusy, stop: () => undefined, atEnd };
}

async function drained({ invariants: { queues }, cluster, patience }: Stage, client: KafkaClient): Promise<void> {
  const open = (): readonly LedgerMessage[] =>
    queues.all().flatMap(({ topic, ledger }) => {
      const messages = ledger === null ? [] : openMessages(ledger, client.ports.clock.wallNow() + HORIZON_MS);
      return messages.filter(({ state }) => topic !== DEAD_LETTERS || state !== 'ready');
    });
  const finished = (): number =>
    queues.all().reduce((sum, { ids, ledger }) => sum + ids.size - (ledger?.unfinished.size ?? 0), 0);
  let progress = { finished: -1, at: 0 };
  for (let [first] = open(); first !== undefined; [first] = open()) {
    if (finished() > progress.finished) progress = { finished: finished(), at: cluster.world.now() };
    if (cluster.world.now() - progress.at > patience * STALLED_MS)
      violated(
        'Q4',
        `${first.name} stays ${first.state} (${first.cause}) in a healthy cluster; ${open().length} are stuck`,
      );
    await client.sleep(LOOK_MS);
  }
}

async function shared(
  { cluster, patience }: Stage,
  client: KafkaClient,
  ledgers: readonly PlainShareLedger[],
): Promise<void> {
  const owed = (): readonly string[] => ledgers.flatMap((ledger) => ledger.owed());
  let progress = { left: Infinity, at: 0 };
  for (let left = owed(); left.length > 0; left = owed()) {
    if (left.length < progress.left) progress = { left: left.length, at: cluster.world.now() };
    if (cluster.world.now() - progress.at > patience * STALLED_MS)
      violated('Q1', `no member has settled ${left[0]}, and it is not delivered; ${left.length} are missing`);
    await client.sleep(LOOK_MS);
  }
}

async function indexed({ invariants: { queues }, cluster, patience }: Stage, client: KafkaClient): Promise<void> {
  const deadline = cluster.world.now() + patience * STALLED_MS;
  for (let found = unsettledReplica(cluster, queues); found !== null; found = unsettledReplica(cluster, queues)) {
    if (cluster.world.now() > deadline) violated(...found);
    await client.sleep(LOOK_MS);
  }
  checkIndexes(cluster, queues);
}

/** A plain Kafka consumer must read the committed messages of a forwarding target, and none of its control records. */
async function readTargets({ invariants, history }: Stage, client: KafkaClient): Promise<void> {
  for (const log of invariants.queues.all().filter(({ topic }) => history.forwardTargets.has(topic))) {
    const expected = [...log.ids];
    const read = await readPartition(client, log.topic, log.partition);
    for (const [offset, id] of [...read, ...expected.filter(([at]) => at >= log.start)])
      if (read.get(offset) !== log.ids.get(offset))
        violated(
          'D1',
          `a consumer and the committed log disagree about ${id} at ${log.topic}-${log.partition}@${offset}`,
        );
  }
}
