/**
 * What must hold of the tier once the faults have ended.
 *
 *   T6  uploads, trims and deletions catch up; a store that stalls delays neither a write nor a read of the newest records
 *   T1  every recorded range is readable in the store
 */
import { AdminClient, Consumer, Producer } from '../../src/client/index.ts';
import { chunkKey, indexKeys } from '../../src/tier/format/index.ts';
import { DiskLog } from '../../storage/log/disk-log.ts';
import { checked } from '../activity.ts';
import { describeCluster, isIntact } from '../checkers/index.ts';
import { violated } from '../workload/index.ts';
import type { Stage } from '../workload/index.ts';
import type { RecordedLog } from './recorded-log.ts';
import type { TierChecks } from './tier-checks.ts';
import { COPY_DISABLE, setConfigs } from './topic-churn.ts';

/** Several times the deadline of a call that hung, and the longest wait before its retry. */
const CATCH_UP_MS = 90_000;
const POLL_MS = 250;
/** Less than a Fetch waits for the store when no partition has records. */
const LOCAL_MS = 450;
const PROBES = 4;

type Problem = readonly [invariant: string, text: string];

function findDamage({ history: { store } }: TierChecks, log: RecordedLog): Problem | null {
  const { tier, ledger } = log;
  const range = tier.ranges.find(
    ({ end, indexDigest: digest }) => !indexKeys(tier, { end, digest }).some((key) => isIntact(store, key)),
  );
  if (range !== undefined) return ['T1', `the store has no index of ${ledger.name} [${range.base},${range.end})`];
  const chunk = log.chunks().find((each) => !isIntact(store, chunkKey(tier, each)));
  return chunk === undefined ? null : ['T1', `the store lacks ${ledger.name} [${chunk.start},${chunk.end})`];
}

function findLag({ cluster }: Stage, { tier, ledger: { id, name } }: RecordedLog): Problem | null {
  const configs = cluster.image()?.topicsById.get(id.topicId)?.configs;
  const leader = cluster.replica(cluster.leader(id.topic, id.index) ?? 0, id.topic, id.index);
  if (leader === null || !(leader.replica.log instanceof DiskLog)) return ['T6', `${name} has no leader`];
  if (configs?.get(COPY_DISABLE) === 'true') return null;
  if (Math.max(tier.tieredEnd, leader.localStart) < leader.highWatermark)
    return ['T6', `the tier of ${name} ends at ${tier.tieredEnd}, and its log at ${leader.highWatermark}`];
  // The newest segment with records stays, and so do as many as `local.retention.bytes` needs.
  const [oldest, ...others] = leader.replica.log.set.segments.filter(({ end }) => end > leader.localStart);
  const left = others.reduce((sum, { bytes }) => sum + bytes, 0);
  const isDue =
    left > Number(configs?.get('local.retention.bytes') ?? (configs?.has('local.retention.ms') ? 0 : Infinity));
  return isDue ? ['T6', `the leader of ${name} keeps [${oldest?.base},${oldest?.end}) on its disk`] : null;
}

/** A record that is still on disk has not been read back, so the store may have lost it without any node knowing. */
function findLocal({ cluster }: Stage, { ledger: { id, name } }: RecordedLog): Problem | null {
  const leader = cluster.replica(cluster.leader(id.topic, id.index) ?? 0, id.topic, id.index);
  const isEmpty = leader !== null && leader.localStart === leader.logEnd;
  return isEmpty ? null : ['T6', `the leader of ${name} keeps [${leader?.localStart},${leader?.logEnd}) on its disk`];
}

function findGarbage(stage: Stage, checks: TierChecks): Problem | null {
  const [key] = checks.garbage();
  if (key !== undefined) return ['T6', `${key} is released, but still in the store`];
  const [retired] = stage.cluster.image()?.tiers.retired.values() ?? [];
  return retired === undefined ? null : ['T6', `the metadata keeps a retired tier of ${retired.topicName}`];
}

/** First with the topics' own local retention. Then the operator lowers that, until only the store has the records. */
export async function tierCatchesUp(stage: Stage, checks: TierChecks): Promise<void> {
  const inAnyLog = (find: (log: RecordedLog) => Problem | null): Problem | null =>
    checks.logs().reduce<Problem | null>((found, log) => found ?? find(log), null);
  await untilNone(stage, () => inAnyLog((log) => findLag(stage, log)));
  const admin = new AdminClient(stage.cluster.client('tier-operator'));
  for (const topic of new Set(checks.logs().map(({ ledger }) => ledger.id.topic)))
    await stage.wait(setConfigs(admin, topic, { [COPY_DISABLE]: null, 'local.retention.ms': '1' }));
  await untilNone(
    stage,
    () => inAnyLog((log) => findLocal(stage, log) ?? findDamage(checks, log)) ?? findGarbage(stage, checks),
  );
  for (const invariant of ['T1', 'T6']) checked(invariant, checks.logs().length);
}

async function untilNone({ cluster }: Stage, find: () => Problem | null): Promise<void> {
  const deadline = cluster.world.now() + CATCH_UP_MS;
  for (let problem = find(); problem !== null; problem = find()) {
    if (cluster.world.now() > deadline)
      violated(problem[0], `${CATCH_UP_MS} ms after faults ended, ${problem[1]}${describeCluster(cluster)}`);
    await cluster.run(POLL_MS);
  }
}

/** One consumer reads the end of a partition of `topic`, and the last uploads of all others, which no cache has yet. */
export async function servesWithoutStore({ cluster }: Stage, checks: TierChecks, topic: string): Promise<void> {
  const client = cluster.client('local-prober');
  const producer = new Producer(client, { acks: 'all' });
  const send = async (): Promise<number> =>
    (await producer.send({ topic, partition: 0, key: null, value: Buffer.from('probe') })).offset ?? 0;
  const others = checks.logs().filter(({ ledger: { id } }) => id.topic !== topic || id.index !== 0);
  const assignments = [
    { topic, partition: 0, from: { offset: await cluster.wait(send()) } },
    ...others.map(({ ledger: { id }, start, tier }) => ({
      topic: id.topic,
      partition: id.index,
      from: { offset: Math.max(start, tier.tieredEnd - 1) },
    })),
  ];
  const consumer = new Consumer(client, { assignments, maxWaitMs: 50 });
  const roundTrip = async (): Promise<void> => {
    const offset = await send();
    for (let isRead = false; !isRead;)
      isRead = (await consumer.poll()).some(
        (each) => each.topic === topic && each.partition === 0 && each.position > offset,
      );
  };
  const { store } = checks.history;
  store.fault = () => ({ kind: 'delay', afterMs: PROBES * LOCAL_MS });
  for (let probe = 0; probe < PROBES; probe += 1) {
    const since = cluster.world.now();
    await cluster.wait(roundTrip());
    const took = Math.round(cluster.world.now() - since);
    checked('T6');
    if (took > LOCAL_MS) violated('T6', `while the store stalled, a write to ${topic} and its read took ${took} ms`);
  }
  store.heal();
}
