/** Half and delayed messages wait in internal queues. Counts those that `--topics` or `--exclude` separates from their destination. */
import { DELAY_TOPIC_PREFIX } from '../../cluster/controller/index.ts';
import { applyRecords, emptyImage, haveSameOrigin, isHalfTopic } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../cluster/metadata/index.ts';
import { isOrphanedHalf, unwrapHalf } from '../../queue/forwarding/index.ts';
import { DELAYED_TOPIC, holderState, routeHeld, Routes } from '../../queue/routing/index.ts';
import type { RecordHeader } from '../../../storage/batch/index.ts';
import type { BackupCrypto } from '../envelope.ts';
import type { Manifest } from '../manifest.ts';
import { routingEntries } from './definitions.ts';
import type { LogSource } from './log-source.ts';
import type { RestorePlan, Target } from './plan.ts';
import { unfinishedRecords } from './queue-salvage.ts';

export interface StrandedMessages {
  /** The internal queue. */
  readonly holder: string;
  /** Their destination, by its name in the backup. */
  readonly topic: string;
  readonly messages: number;
  /** Which of the two is not restored. */
  readonly missing: 'holder' | 'topic';
}

interface Context {
  /** With the topics that the backup excluded. */
  readonly image: MetadataImage;
  readonly manifest: Manifest;
  readonly plan: RestorePlan;
  readonly target: Target;
  /** Not that of the restore, whose losses do not include damage in other topics. */
  readonly source: LogSource;
  readonly crypto: Pick<BackupCrypto, 'hash'>;
  readonly checkpoint: () => void;
}

type Destinations = (headers: readonly RecordHeader[]) => readonly string[];

function routedIn(image: MetadataImage, { crypto }: Context): Destinations {
  const routes = new Routes({ image: () => image, ports: { crypto } });
  return (headers) =>
    holderState(image, headers) === 'exists'
      ? routeHeld(routes, headers).targets.flatMap(({ topic, temporary }) => (temporary === null ? topic : []))
      : [];
}

function destinationsOf(holder: Topic, context: Context): Destinations {
  if (holder.name === DELAYED_TOPIC) return routedIn(context.image, context);
  if (!isHalfTopic(holder)) return () => [holder.name.slice(DELAY_TOPIC_PREFIX.length)];
  return (headers) => {
    const half = unwrapHalf(headers);
    return half === null || isOrphanedHalf(context.image, half) ? [] : [half.topic];
  };
}

/** The destinations that a message will not reach, as far as they concern this restore. */
function missedBy(holder: Topic, restored: ReadonlySet<string>, context: Context): Destinations {
  const [{ image, plan, target }, all] = [context, destinationsOf(holder, context)];
  if (!restored.has(holder.name)) return (headers) => all(headers).filter((topic) => restored.has(topic));
  if (holder.name === DELAYED_TOPIC) {
    const after = applyRecords(
      { ...plan.image, routing: emptyImage().routing },
      routingEntries(plan).flat(),
      plan.image.end,
      image.term,
    );
    const routed = routedIn(after, context);
    return (headers) => {
      const reached = new Set(routed(headers));
      return all(headers).filter((topic) => !reached.has(topic));
    };
  }
  return (headers) =>
    all(headers).filter((topic) => {
      const [wanted, existing] = [unwrapHalf(headers)?.instance?.id, target.topics.get(topic)?.id];
      return !restored.has(topic) && (existing === undefined || !haveSameOrigin(wanted ?? existing, existing));
    });
}

function describe({ holder, topic, messages, missing }: StrandedMessages, { image, target }: Context): string {
  const what = `${holder}: ${messages} ${messages === 1 ? 'message' : 'messages'} for ${topic}`;
  const survives = (name: string): boolean => target.topics.get(name)?.id === image.topicsByName.get(name)?.id;
  // Delayed messages find their topic by name, half messages by id.
  const isDelayed = holder === DELAYED_TOPIC || holder.startsWith(DELAY_TOPIC_PREFIX);
  if (missing === 'holder' && survives(holder) && (isDelayed || survives(topic)))
    return (
      `${what} will not be restored: the cluster's own ${holder} can still deliver them, ` +
      `but only to ${topic}, and not if ${topic} is missing when they are due or their exchange was deleted; ` +
      'restore both into another cluster to get those that do not arrive'
    );
  if (missing === 'holder')
    return target.topics.has(holder)
      ? `${what} will stay in the backup, because the cluster already has ${holder}; restore both into another cluster to get them`
      : `${what} will stay in the backup unless --topics names both ${topic} and ${holder}`;
  return holder === DELAYED_TOPIC
    ? `${what} will be dropped unless this cluster has their exchange and its route to ${topic}`
    : `${what} will not be delivered, because ${topic} is not restored`;
}

export async function findStranded(
  context: Context,
  warn: (text: string) => void,
): Promise<readonly StrandedMessages[]> {
  const { image, manifest, plan, source, checkpoint } = context;
  if (!plan.records || (plan.full && !manifest.excludedTopics?.length)) return [];
  const restored = new Set(plan.topics.map((each) => each.source.name));
  const mayStrand = (topic: Topic): boolean =>
    topic.name.startsWith(DELAY_TOPIC_PREFIX)
      ? restored.has(topic.name) !== restored.has(topic.name.slice(DELAY_TOPIC_PREFIX.length))
      : isHalfTopic(topic) || topic.name === DELAYED_TOPIC;
  const stranded: StrandedMessages[] = [];
  for (const holder of [...image.topicsByName.values()].filter((topic) => topic.internal && mayStrand(topic))) {
    const logs = manifest.partitions.filter(({ topicId }) => topicId === holder.id);
    const [missed, counts] = [missedBy(holder, restored, context), new Map<string, number>()];
    for (const log of logs) {
      await source.scan(log, checkpoint);
      for await (const { headers } of unfinishedRecords(source, holder, log))
        for (const topic of missed(headers)) counts.set(topic, (counts.get(topic) ?? 0) + 1);
    }
    if (logs.length < holder.partitions.length || logs.some((log) => source.gaps(log).length > 0))
      warn(
        `${holder.name} is missing from the backup or damaged, so its messages for other topics cannot all be counted`,
      );
    const missing = restored.has(holder.name) ? 'topic' : 'holder';
    for (const [topic, messages] of counts) stranded.push({ holder: holder.name, topic, messages, missing });
  }
  for (const each of stranded) warn(describe(each, context));
  return stranded;
}
