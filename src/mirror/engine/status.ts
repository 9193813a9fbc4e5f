/** What `list` and `status` say of a mirror. Fields are picked one by one, so that no credential is copied. */
import { partitionName } from '../../client/index.ts';
import type {
  MirrorPartitionStatus,
  MirrorState,
  MirrorStatus,
  MirrorSummary,
  TopicPartition,
} from '../../client/index.ts';
import { mirrorCopyOf, mirrorErrorOf } from '../../cluster/metadata/index.ts';
import type { Mirror, MirroredTopic, MirrorPhase } from '../../cluster/metadata/index.ts';
import type { MirrorHost } from '../service.ts';
import { isMirrored } from './discovery.ts';
import { gatherProgress, sourceEnds } from './progress.ts';
import { openSource, sourceError } from './source.ts';
import type { Source } from './source.ts';

export const stateOf = (phase: MirrorPhase): MirrorState =>
  phase === 'running' || phase === 'paused' || phase === 'promoted' ? phase : 'promoting';

function summaryOf({ name, phase, settings, topics }: Mirror): Omit<MirrorSummary, 'error'> {
  const { bootstrap, sourceClusterId, topicPattern, excludePattern, groupPattern, ignoreConfigs, sasl, tls } = settings;
  const transport = tls === null ? 'PLAINTEXT' : 'SSL';
  const failedTopics = [...topics.keys()].sort().flatMap((topic) => {
    const entry = topics.get(topic);
    const error = entry === undefined ? null : mirrorErrorOf(entry);
    return error === null ? [] : [{ topic, error }];
  });
  const protocol = sasl === null ? transport : (`SASL_${transport}` as const);
  const patterns = { topicPattern, excludePattern, groupPattern };
  return {
    name,
    state: stateOf(phase),
    bootstrap,
    sourceClusterId,
    protocol,
    ...patterns,
    ignoreConfigs,
    ...(settings.secret !== undefined && { secret: settings.secret }),
    topicCount: topics.size,
    failedTopics,
  };
}

/** Asks the nodes what they are retrying, but not the source. */
export async function listingOf(host: MirrorHost, mirror: Mirror): Promise<MirrorSummary> {
  const summary = summaryOf(mirror);
  if (summary.state === 'paused' || summary.state === 'promoted') return { ...summary, error: null };
  const { copies, supervisor } = await gatherProgress(host, mirror);
  const stalled = [...copies.values()].find(({ error }) => error !== null);
  return { ...summary, error: supervisor?.error ?? stalled?.error ?? null };
}

interface SourceView {
  /** Also of the topics that discovery has not found yet. */
  readonly partitionCounts: ReadonlyMap<string, number>;
  readonly ends: ReadonlyMap<string, number | string>;
  readonly error: string | null;
}

const NO_VIEW: SourceView = { partitionCounts: new Map(), ends: new Map(), error: null };

async function viewSource(host: MirrorHost, mirror: Mirror): Promise<SourceView> {
  let source: Source | null = null;
  try {
    const opened = await openSource(host.options, mirror.name, mirror.settings);
    source = opened;
    await source.client.refresh(null);
    const topics = [...source.client.metadata.topics.values()].filter((topic) =>
      isMirrored(opened, host.image(), mirror, topic),
    );
    const partitions = topics.flatMap(({ name, partitions: all }) =>
      all.map(({ index }) => ({ topic: name, partition: index })),
    );
    const partitionCounts = new Map(topics.map(({ name, partitions: all }) => [name, all.length]));
    return { partitionCounts, ends: await sourceEnds(source, partitions, 'uncommitted'), error: null };
  } catch (error) {
    return { ...NO_VIEW, error: sourceError(error) };
  } finally {
    source?.client.close();
  }
}

function promotedPartitions({ starts, skipped, promotedAt }: MirroredTopic): readonly MirrorPartitionStatus[] {
  return starts.map((start, partition) => {
    const [stableEnd = -1, end = -1] = [promotedAt?.stableEnds[partition], promotedAt?.ends[partition]];
    const offsets = end < 0 ? { end: null, divergesAt: null } : { end, divergesAt: Math.max(start, stableEnd) };
    return { partition, ...offsets, sourceEnd: null, lag: null, skipped: skipped?.[partition] ?? 0, error: null };
  });
}

export async function statusOf(host: MirrorHost, mirror: Mirror): Promise<MirrorStatus> {
  const isPromoted = mirror.phase === 'promoted';
  const [{ copies, supervisor, hasLaggingNode }, view] = await Promise.all([
    gatherProgress(host, mirror),
    isPromoted ? NO_VIEW : viewSource(host, mirror),
  ]);
  const partitionStatus = (wanted: TopicPartition, hasFailed: boolean): MirrorPartitionStatus => {
    const [copy, found] = [copies.get(partitionName(wanted)), view.ends.get(partitionName(wanted))];
    const [end, sourceEnd] = [copy?.end ?? null, typeof found === 'number' ? found : null];
    const start = mirror.topics.get(wanted.topic)?.starts[wanted.partition] ?? 0;
    const lag = end === null || sourceEnd === null || hasFailed ? null : Math.max(0, sourceEnd - Math.max(end, start));
    return {
      partition: wanted.partition,
      end,
      sourceEnd,
      lag,
      skipped: mirror.topics.get(wanted.topic)?.skipped?.[wanted.partition] ?? 0,
      error: copy?.error ?? (typeof found === 'string' ? found : null),
    };
  };
  const topics = [...new Set([...mirror.topics.keys(), ...view.partitionCounts.keys()])].sort().map((topic) => {
    const entry = mirror.topics.get(topic);
    const error = entry === undefined ? null : mirrorErrorOf(entry);
    const copied = mirrorCopyOf(host.image(), mirror, topic)?.partitions.length ?? 0;
    const length = Math.max(copied, error === null ? (view.partitionCounts.get(topic) ?? 0) : 0);
    return {
      topic,
      error,
      sourceTopicId: entry?.sourceTopicId || null,
      isFirstCopy: !isPromoted && entry?.isFirstCopy === true,
      partitions:
        isPromoted && entry !== undefined
          ? promotedPartitions(entry)
          : Array.from({ length }, (_unused, partition) => partitionStatus({ topic, partition }, error !== null)),
    };
  });
  const lags = topics.flatMap(({ error, partitions }) => (error === null ? partitions.map(({ lag }) => lag) : []));
  const isKnown = !isPromoted && view.error === null && !lags.includes(null);
  return {
    ...summaryOf(mirror),
    // Such a node would still refuse producers, with an error that they do not retry.
    ...(isPromoted && hasLaggingNode && { state: 'promoting' }),
    lag: isKnown ? lags.reduce<number>((sum, lag) => sum + (lag ?? 0), 0) : null,
    error: view.error ?? supervisor?.error ?? null,
    waitingFor: stateOf(mirror.phase) === 'promoting' ? (supervisor?.waitingFor ?? null) : null,
    commitsCopiedAt: supervisor?.commitsCopiedAt ?? null,
    skippedGroups: supervisor?.skippedGroups ?? [],
    unappliedConfigs: supervisor?.unappliedConfigs ?? [],
    topics,
  };
}
