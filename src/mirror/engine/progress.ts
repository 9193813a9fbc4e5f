/** Measures a mirror: asks every node how far the copies that it leads have come, and the source where its logs end. */
import { ClientError, listOffsets, partitionName } from '../../client/index.ts';
import type { MirrorStatus, TopicPartition } from '../../client/index.ts';
import { mirrorCopyOf } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Mirror } from '../../cluster/metadata/index.ts';
import { defineMethod } from '../../replication/rpc/index.ts';
import type { MirrorHost } from '../service.ts';
import type { Fetcher } from './fetcher.ts';
import type { Source } from './source.ts';

export interface CopyProgress extends TopicPartition {
  readonly topicId: string;
  /** The high watermark. */
  readonly end: number;
  readonly logEnd: number;
  /** The last stable offset; null while it is unknown. */
  readonly stableEnd: number | null;
  readonly hasCaughtUp: boolean;
  /** The log was found equal to the source's in its current epoch. */
  readonly isVerified: boolean;
  /** See `MirroredTopic.safeUntil`. Null while the partition is not being copied. */
  readonly safeUntil: number | null;
  readonly error: string | null;
}

export type SupervisorReport = Pick<
  MirrorStatus,
  'error' | 'waitingFor' | 'commitsCopiedAt' | 'skippedGroups' | 'unappliedConfigs'
>;

export interface NodeProgress {
  /** Of the mirror, as far as the node has acted on it. */
  readonly version: number;
  readonly partitions: readonly CopyProgress[];
  /** Only from the controller. */
  readonly supervisor: SupervisorReport | null;
}

export const PROGRESS = defineMethod<string, NodeProgress | null>('mirror.progress', {
  timeoutMs: 2000,
  isRequest: (name) => typeof name === 'string',
});

/** Leaves out a new leader's partitions until their high watermark is known. */
export function ledProgress(host: MirrorHost, mirror: Mirror, fetcher: Fetcher | null): readonly CopyProgress[] {
  const image = host.image();
  return [...mirror.topics.keys()].flatMap((topic) =>
    (mirrorCopyOf(image, mirror, topic)?.partitions ?? []).flatMap(({ topicId, index }) => {
      const hosted = host.hosting.partition(topicId, index);
      const end = hosted?.latest();
      if (hosted === null || typeof end !== 'number') return [];
      const copy = fetcher?.copies.get(hosted);
      return [
        {
          topic,
          topicId,
          partition: index,
          end,
          logEnd: hosted.logEnd,
          stableEnd: hosted.lastStableOffset(),
          hasCaughtUp: copy?.hasCaughtUp === true,
          isVerified: copy?.isVerified === true,
          safeUntil: copy?.guard.safeUntil ?? null,
          error: copy?.error ?? null,
        },
      ];
    }),
  );
}

export interface Progress {
  /** By `partitionName`. Holds what the current leaders reported for this version of the mirror. */
  readonly copies: ReadonlyMap<string, CopyProgress>;
  readonly supervisor: SupervisorReport | null;
  /** A node that answered has not reached this version yet. */
  readonly hasLaggingNode: boolean;
}

export async function gatherProgress(host: MirrorHost, { name, version }: Mirror): Promise<Progress> {
  const nodes = [...host.image().brokers.values()].filter(({ fenced }) => !fenced).map(({ node }) => node);
  const reports = await Promise.all(
    nodes.map(async (node) => [node, (await host.rpc.call(node, PROGRESS, name)).value] as const),
  );
  const copies = new Map<string, CopyProgress>();
  let supervisor: SupervisorReport | null = null;
  for (const [node, report] of reports) {
    if (report?.version !== version) continue;
    if (node === host.metadataLeader) supervisor = report.supervisor;
    for (const copy of report.partitions)
      if (host.image().topicsById.get(copy.topicId)?.partitions[copy.partition]?.leader === node)
        copies.set(partitionName(copy), copy);
  }
  return { copies, supervisor, hasLaggingNode: reports.some(([, report]) => (report?.version ?? version) < version) };
}

/** For each topic that has a copy, the progress of its partitions, as far as their leaders reported it. */
export function progressByTopic(
  image: MetadataImage,
  mirror: Mirror,
  { copies }: Progress,
): readonly {
  readonly topic: string;
  readonly topicId: string;
  readonly partitions: readonly (CopyProgress | null)[];
}[] {
  return [...mirror.topics.keys()].flatMap((topic) => {
    const copy = mirrorCopyOf(image, mirror, topic);
    if (copy === null) return [];
    const reports = copy.partitions.map(({ index: partition }) => copies.get(partitionName({ topic, partition })));
    return { topic, topicId: copy.id, partitions: reports.map((each) => (each?.topicId === copy.id ? each : null)) };
  });
}

/** By `partitionName`; a string is the error. With `committed`, the last stable offsets. */
export async function sourceEnds(
  { client }: Source,
  partitions: readonly TopicPartition[],
  isolation: 'committed' | 'uncommitted',
): Promise<ReadonlyMap<string, number | string>> {
  const results = await listOffsets(client, partitions, 'latest', { isolation });
  return new Map(
    [...results].map(([name, result]) => [
      name,
      result instanceof ClientError ? `source: ${result.message}` : result.offset,
    ]),
  );
}
