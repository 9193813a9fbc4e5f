/** What a salvage cannot bring back, for each partition: as data for the report, and as warnings. */
import { queueMode, topicConfigList } from '../../cluster/metadata/index.ts';
import { OFFSETS_TOPIC } from '../../coordinators/groups/index.ts';
import type { Manifest } from '../manifest.ts';
import type { TransactionSpan } from '../../partition/index.ts';
import type { OffsetRange } from './bridge.ts';
import type { CoordinatorState } from './coordinator-logs.ts';
import type { Gap, LogSource } from './log-source.ts';
import { isCoordinatorTopic, someOf } from './plan.ts';
import type { RestorePlan } from './plan.ts';
import { salvageQueue } from './queue-salvage.ts';
import type { Redelivery } from './queue-salvage.ts';

export interface Loss {
  /** Its name in the backup. */
  readonly topic: string;
  readonly partition: number;
  /** A partial backup lacks the whole partition. */
  readonly omitted: boolean;
  readonly missing: readonly Gap[];
  /** Restored as aborted, because their outcome is unknown. */
  readonly withheld: readonly TransactionSpan[];
  /** Queue messages that may have been finished. */
  readonly redeliveries: readonly Redelivery[];
  /** Groups whose positions may be older than they were. */
  readonly groups: readonly string[];
}

const NOTHING = { omitted: false, missing: [], withheld: [], redeliveries: [], groups: [] } as const;

/** Also gives `source` the repairs of the damaged queues. */
export async function findLosses(
  source: LogSource,
  manifest: Manifest,
  plan: RestorePlan,
  coordinators: CoordinatorState,
): Promise<readonly Loss[]> {
  const topics = new Map(plan.topics.map((each) => [each.source.name, each.source]));
  const losses: Loss[] = (manifest.omitted ?? [])
    .filter(({ topic }) => topics.has(topic) || isCoordinatorTopic(topic))
    .map(({ topic, index }) => ({ topic, partition: index, ...NOTHING, omitted: true }));
  for (const [log, { gaps, bridge }] of source.scans) {
    const undecided = bridge.open.filter(
      ({ producerId }) => bridge.doomed.has(producerId) || coordinators.isUndecided(producerId),
    );
    const withheld = [...bridge.withheld, ...undecided];
    if (gaps.length + withheld.length === 0) continue;
    const topic = topics.get(log.topic);
    const queue =
      topic !== undefined && queueMode(topic) !== null && gaps.length > 0
        ? await salvageQueue(source, topic, log, manifest.timeMs)
        : null;
    if (queue?.repair) source.repairs.set(log, queue.repair);
    const [redeliveries, groups] = [queue?.redeliveries ?? [], coordinators.groupIds.get(log) ?? []];
    losses.push({
      topic: log.topic,
      partition: log.index,
      omitted: false,
      missing: gaps,
      withheld,
      redeliveries,
      groups,
    });
  }
  return losses.sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
}

const rangesText = (ranges: readonly OffsetRange[]): string =>
  someOf(ranges.map(({ first, last }) => (first === last ? `${first}` : `${first} to ${last}`)));

export function lossWarnings(plan: RestorePlan, losses: readonly Loss[]): readonly string[] {
  return losses.flatMap((loss) => [...describe(plan, loss)].map((text) => `${loss.topic}-${loss.partition}: ${text}`));
}

export function* describeGaps({ missing, withheld }: Pick<Loss, 'missing' | 'withheld'>): Generator<string> {
  for (const gap of missing) yield `missing offsets ${rangesText([gap])}: ${gap.cause}`;
  if (withheld.length > 0) yield `transactions with an unknown outcome are aborted, at offsets ${rangesText(withheld)}`;
}

function* describe(
  { image }: RestorePlan,
  { topic: name, omitted, missing, withheld, redeliveries, groups }: Loss,
): Generator<string> {
  if (omitted)
    yield `this partial backup lacks it${isCoordinatorTopic(name) ? '' : ', so it starts empty at offset 0'}`;
  yield* describeGaps({ missing, withheld });
  for (const group of new Set(redeliveries.map((each) => each.group))) {
    const ranges = rangesText(redeliveries.filter((each) => each.group === group));
    yield `messages may be delivered again${group === '' ? '' : ` to ${group}`}, at offsets ${ranges}`;
  }
  if (groups.length > 0) yield `these groups may continue at older offsets: ${someOf(groups)}`;
  if (name === OFFSETS_TOPIC) yield 'a group whose commits were all lost starts as a new group does';
  const topic = missing.length === 0 || isCoordinatorTopic(name) ? undefined : image.topicsByName.get(name);
  if (topic === undefined) return;
  if (queueMode(topic) !== null)
    yield 'schedules, deduplication ids and older messages that were stored at the missing offsets are lost too';
  else if (topicConfigList(image, topic, 'cleanup.policy').includes('compact'))
    yield 'keys that were changed or deleted at the missing offsets may have their older values';
}
