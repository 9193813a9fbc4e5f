/** Makes one plan from the reports of all survivors. Pure. */
import type { NodeId } from '../../../raft/index.ts';
import { ID_MARGINS, TERM_JUMP } from '../../cluster/metadata/index.ts';
import { THIS_SOFTWARE } from '../../platform/feature-level/index.ts';
import { chooseMetadata, wereRescuedSeparately } from './choose-metadata.ts';
import { historyBefore, historyOf } from './history.ts';
import { assertPlan } from './invariants.ts';
import { planPartition } from './plan-partition.ts';
import type { Holder } from './plan-partition.ts';
import type { RescuePlan } from './plan.ts';
import { Refusal } from './refusal.ts';
import type { DirectoryReport, LogCopy, MetadataReport, PartitionReport } from './report.ts';

/** An estimate for a new directory's key-value store and first journal file, and for what its journal holds of the copy. */
const EMPTY_DIRECTORY_BYTES = 8 << 20;
const JOURNAL_BYTES_MAX = 256 << 20;

type Place = Pick<LogCopy, 'topic' | 'topicId' | 'partition'>;
type Copies = ReadonlyMap<string, readonly (readonly [DirectoryReport, LogCopy])[]>;

const keyOf = ({ topicId, partition }: Omit<Place, 'topic'>): string => `${topicId}/${partition}`;
const ascending = (nodes: Iterable<NodeId>): NodeId[] => [...new Set(nodes)].sort((left, right) => left - right);

/** Throws `Refusal`. */
export function makePlan(reports: readonly DirectoryReport[], metadataOf?: number): Omit<RescuePlan, 'id'> {
  refuseMixed(reports);
  const { newest, isForced, diverged } = chooseMetadata(reports, metadataOf);
  const { metadata } = newest;
  const survivors = reports
    .map((each) => (diverged.includes(each.node) ? asDiverged(each, metadata) : each))
    .sort((left, right) => left.node - right.node);
  // The level was lost with the cluster's first records, and later ones may need any.
  const featureLevel = metadata.clusterId === null ? THIS_SOFTWARE.maxLevel : metadata.featureLevel;
  const copies = copiesOf(survivors);
  const recreated = isForced ? recreatedPartitions(metadata, copies) : [];
  const records = new Map(
    [
      ...metadata.topics.flatMap(({ topic, topicId, partitions }) =>
        partitions.map((record, partition) => [{ topic, topicId, partition }, record] as const),
      ),
      ...recreated.map(({ replicas, term, ...place }) => [place, recreatedRecord(replicas, term)] as const),
    ].map((pair) => [keyOf(pair[0]), pair]),
  );
  const partitions = [...records].flatMap(([key, [place, record]]) => {
    const holders = holdersOf(place, record, survivors, copies.get(key) ?? [], metadata);
    return planPartition(place, record, holders, isForced) ?? [];
  });
  const bestOf = new Map(partitions.map((each) => [keyOf(each), each.best]));
  const setAside = [...copies].flatMap(([key, held]) =>
    held.flatMap(([{ node }, { topic, topicId, partition, bytes }]) => {
      const isKept = records.get(key)?.[1].replicas.includes(node) === true || bestOf.get(key) === node;
      return isKept || bytes === 0 ? [] : { node, topic, topicId, partition, bytes };
    }),
  );
  const nodes = survivors.map(({ node }) => node);
  const replicas = [...records.values()].flatMap(([, record]) => record.replicas);
  const members = [...metadata.brokers.map(({ node }) => node), ...metadata.assignedVoters, ...replicas];
  const lostNodes = ascending(members).filter((node) => !nodes.includes(node));
  const { end, term } = metadata.history;
  // One term for the snapshot of salvaged metadata, and one for the other survivors' voters entries.
  const newTerm = isForced ? Math.max(...reports.map((each) => each.metadata.term)) + TERM_JUMP + 2 : 0;
  const plan: Omit<RescuePlan, 'id'> = {
    kind: 'plan',
    version: 1,
    number: Math.max(...reports.map((each) => each.metadata.rescues)) + 1,
    clusterId: metadata.clusterId,
    featureLevel,
    metadata: { node: newest.node, end, term, missing: metadata.missing, isForced, newTerm },
    survivors: survivors.map((each) => plannedSurvivor(each, setAside)),
    lostNodes,
    addresses: metadata.brokers.map(({ node, machine, peer }) => ({
      node,
      ...peer,
      ...(machine !== node && { machine }),
    })),
    ...{ partitions, recreated, setAside },
    unknown: unknowns(metadata, survivors, isForced, diverged),
    nodesNeededForWrites: [...records.values()].reduce((most, [, each]) => Math.max(most, lacking(each, nodes)), 0),
  };
  assertPlan(
    plan,
    survivors,
    survivors.filter(({ node }) => !diverged.includes(node)),
  );
  return plan;
}

function refuseMixed(reports: readonly DirectoryReport[]): void {
  for (const one of reports) {
    const twin = reports.find((other) => other !== one && other.node === one.node);
    if (twin !== undefined)
      throw new Refusal(
        `${one.directory} and ${twin.directory} both belong to node ${one.node}`,
        `pass only one: their metadata ends at offsets ${one.metadata.history.end} and ${twin.metadata.history.end}`,
      );
    const { clusterId } = one.metadata;
    const stranger = reports.find(
      ({ metadata }) => clusterId !== null && (metadata.clusterId ?? clusterId) !== clusterId,
    );
    if (stranger !== undefined)
      throw new Refusal(
        `node ${one.node} belongs to cluster ${clusterId}, and node ${stranger.node} to cluster ${stranger.metadata.clusterId}`,
        'pass the directories of one cluster',
      );
    const rival = reports.find((other) => wereRescuedSeparately(one, other));
    if (rival !== undefined)
      throw new Refusal(
        `nodes ${one.node} and ${rival.node} were rescued separately and have both run since, so their logs cannot be merged`,
        'pass the directories of one side. Move those of the other side away, and start their nodes empty with `join`',
      );
  }
}

/** It is salvaged, which drops its metadata. The terms that its side has skipped must not make its logs look newer. */
function asDiverged(report: DirectoryReport, chosen: MetadataReport): DirectoryReport {
  const terms = new Map(
    chosen.topics.flatMap(({ topicId, partitions }) =>
      partitions.map(({ leaderTerm }, partition) => [keyOf({ topicId, partition }), leaderTerm] as const),
    ),
  );
  const logs = report.logs.map((log) => {
    const history = historyBefore(log.history, (terms.get(keyOf(log)) ?? Infinity) + ID_MARGINS.term);
    return { ...log, history, matchedTerm: 0, isComplete: false };
  });
  const damage = report.damage ?? 'its metadata is on the other side of a forced quorum';
  return { ...report, damage, directoryId: null, logs };
}

function copiesOf(survivors: readonly DirectoryReport[]): Copies {
  const copies = new Map<string, (readonly [DirectoryReport, LogCopy])[]>();
  for (const survivor of survivors)
    for (const log of survivor.logs) copies.set(keyOf(log), [...(copies.get(keyOf(log)) ?? []), [survivor, log]]);
  return copies;
}

/** Only where metadata is missing. If a log's own node knows its topic, the topic was deleted later. */
function recreatedPartitions(metadata: MetadataReport, copies: Copies): RescuePlan['recreated'] {
  if (metadata.missing.length === 0 && metadata.clusterId !== null) return [];
  const counts = new Map(metadata.topics.map(({ topicId, partitions }) => [topicId, partitions.length]));
  const recreated = new Map<string, RescuePlan['recreated'][number]>();
  for (const held of copies.values()) {
    for (const [, { topic, topicId, partition: last }] of held.slice(0, 1)) {
      const wasKnown = held.some(([holder]) => holder.metadata.topics.some((each) => each.topicId === topicId));
      if (metadata.removedTopicIds.includes(topicId) || (wasKnown && !counts.has(topicId))) continue;
      for (let partition = counts.get(topicId) ?? 0; partition <= last; partition += 1) {
        const own = copies.get(keyOf({ topicId, partition }));
        const replicas = (own ?? held).map(([{ node }]) => node);
        const term = Math.max(0, ...(own ?? []).map(([, log]) => log.term));
        recreated.set(keyOf({ topicId, partition }), { topic, topicId, partition, replicas, term });
      }
    }
  }
  return [...recreated.values()];
}

function recreatedRecord(replicas: readonly NodeId[], leaderTerm: number): PartitionReport {
  return {
    replication: 'isr',
    replicas,
    eligible: [],
    leaderTerm,
    copiesMin: 0,
    voters: [],
    floor: { end: 0, term: 0 },
  };
}

function holdersOf(
  place: Place,
  { replicas }: PartitionReport,
  survivors: readonly DirectoryReport[],
  held: readonly (readonly [DirectoryReport, LogCopy])[],
  { brokers }: MetadataReport,
): readonly Holder[] {
  return survivors.flatMap(({ node, directoryId: directory, incarnations }) => {
    const found = held.find(([holder]) => holder.node === node)?.[1];
    if (!replicas.includes(node) && (found?.logEnd ?? 0) === 0) return [];
    const broker = brokers.find((each) => each.node === node);
    const isRegistered = broker?.directory === directory && incarnations.includes(broker.incarnation);
    return { node, directory, isRegistered, log: found ?? emptyLog(place, directory !== null) };
  });
}

function emptyLog(place: Place, isComplete: boolean): LogCopy {
  const nothing = { logStart: 0, logEnd: 0, term: 0, matchedTerm: 0, voters: null, holes: [], bytes: 0 };
  return { ...place, ...nothing, history: historyOf([], 0), isComplete };
}

function plannedSurvivor(report: DirectoryReport, setAside: RescuePlan['setAside']): RescuePlan['survivors'][number] {
  const { node, directory, directoryId, damage, digest, freeBytes, logs, metadata } = report;
  const sum = (each: readonly { readonly bytes: number }[]): number => each.reduce((all, { bytes }) => all + bytes, 0);
  const salvaged = damage === null ? 0 : EMPTY_DIRECTORY_BYTES + sum(logs) + Math.min(sum(logs), JOURNAL_BYTES_MAX);
  const neededBytes = salvaged + sum(setAside.filter((each) => each.node === node));
  return { node, directory, directoryId, damage, digest, metadataEnd: metadata.history.end, neededBytes, freeBytes };
}

/** A forced quorum partition begins with one voter. */
function lacking({ replication, replicas, copiesMin }: PartitionReport, survivors: readonly NodeId[]): number {
  const needed = replication === 'quorum' ? 1 : copiesMin;
  return Math.max(0, needed - replicas.filter((node) => survivors.includes(node)).length);
}

function unknowns(
  { history, missing, topics }: MetadataReport,
  survivors: readonly DirectoryReport[],
  isForced: boolean,
  diverged: readonly NodeId[],
): readonly string[] {
  const subjects = 'users, passwords, ACLs, topics, queues and configs';
  const salvaged = survivors.filter(({ damage }) => damage !== null).map(({ node }) => node);
  const holes = missing.map(({ firstOffset, endOffset }) => `${firstOffset}-${endOffset - 1}`).join(', ');
  return [
    isForced && `Changes to ${subjects} after metadata offset ${history.end} are lost. Repeat any deletion since then.`,
    holes !== '' && `So are the changes at metadata offsets ${holes}, which no survivor has.`,
    isForced &&
      topics.some(({ partitions }) => partitions.some(({ tieredEnd }) => tieredEnd !== undefined)) &&
      'The store may have later uploads of tiered topics. Their leaders recover those, and serve only once they have reached the store.',
    diverged.length > 0 && `So are the changes on the side of node ${diverged.join(', ')} of an earlier forced quorum.`,
    salvaged.length > 0 &&
      `The salvaged logs of node ${salvaged.join(', ')} may have had later records, and may show records that were deleted or never acknowledged.`,
  ].filter((line) => line !== false);
}
