/**
 * Reads the topics and offsets of a restored cluster with ordinary clients, and compares them with the source's clients' ledger.
 *
 *   B2  the records of the cut, at their offsets      B3  each transaction wholly in or out, and offsets that fit the logs
 */
import { present } from '../../raft/index.ts';
import type { PartitionBackup } from '../../src/backup/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { checked } from '../activity.ts';
import { readPartition } from '../checkers/index.ts';
import { committedOffsets, violated } from '../workload/index.ts';
import type { Stage } from '../workload/index.ts';
import { recordId } from '../workload/record-content.ts';
import { sourceOf } from '../workload/transformer.ts';
import { isCompacted, nameOf, owedPartitions } from './check-backup.ts';
import type { TakenBackup } from './check-backup.ts';
import type { CommittedHistory } from './committed-history.ts';
import { newestValues, offsetDifference, viewOf } from './log-view.ts';
import type { Reach } from './markers.ts';

export interface Restored extends TakenBackup {
  readonly source: Stage;
  readonly target: Stage;
  readonly before: CommittedHistory;
  readonly after: CommittedHistory;
  /** Of the target. */
  readonly client: KafkaClient;
  readonly reach: Reach;
}

/** Record ids by offset, by partition name. */
type Shown = ReadonlyMap<string, ReadonlyMap<number, string>>;

/** A smaller cluster changes these. */
const ADAPTED_CONFIGS = new Set(['min.insync.replicas']);

export async function checkTopics(restored: Restored): Promise<void> {
  const { source, target, manifest, image } = restored;
  const shown = new Map<string, ReadonlyMap<number, string>>();
  for (const partition of owedPartitions(source, manifest)) {
    const { name, internal, configs } = present(image.topicsById.get(partition.topicId), 'a topic of the backup');
    const copy = target.cluster.image()?.topicsByName.get(name);
    checked('B2');
    if (copy === undefined && source.topics.includes(name)) violated('B2', `the topic ${name} was not restored`);
    if (copy === undefined || internal) continue;
    for (const [key, value] of configs)
      if (!ADAPTED_CONFIGS.has(key) && copy.configs.get(key) !== value)
        violated('B2', `${key} of ${name} was ${value}, and is restored as ${copy.configs.get(key)}`);
    if (configs.get('queue.mode') !== 'queue') shown.set(nameOf(partition), await checkPartition(restored, partition));
  }
  await checkTransactions(restored, shown);
  await checkTransformation(restored, shown);
  await checkGroups(restored);
}

async function checkPartition(restored: Restored, partition: PartitionBackup): Promise<ReadonlyMap<number, string>> {
  const { target, image, before, client, reach } = restored;
  const { topic, index, end } = partition;
  const read = await readPartition(client, topic, index, 'committed');
  const where = `the restored ${nameOf(partition)}`;
  const logStart = target.cluster.replica(target.cluster.leader(topic, index) ?? 0, topic, index)?.firstOffset ?? 0;
  const isTrimmed = [...(image.topicsByName.get(topic)?.configs.keys() ?? [])].some((key) =>
    key.startsWith('retention.'),
  );
  if (logStart < partition.start) violated('B2', `${where} starts at ${logStart}, below ${partition.start}`);
  const start = isTrimmed ? logStart : partition.start;
  const { visible, undecided } = viewOf(before.partition(partition).batches, { start, end });
  const written = new Map([...visible, ...undecided].map((record) => [record.offset, record]));
  for (const [offset, id] of read) {
    const record = written.get(offset);
    if (offset >= start && offset < end && (record === undefined || recordId(record) !== id))
      violated('B2', `${where} shows ${id} at ${offset}, which was not committed there`);
  }
  for (const { offset } of undecided) reach(read.has(offset) ? 'transaction-completed' : 'transaction-aborted');
  const found = visible.filter(({ offset }) => read.has(offset));
  const difference = isCompacted(image, topic)
    ? offsetDifference(newestValues(visible), newestValues(found))
    : offsetDifference(visible, found);
  if (difference !== null) violated('B2', `${where} ${difference}`);
  return read;
}

async function checkTransactions({ source, promised, client }: Restored, shown: Shown): Promise<void> {
  const ids = new Set([...shown.values()].flatMap((read) => [...read.values()]));
  for (const { transactionalId, transactions } of source.transactions.lines) {
    const group = /^tx\d+$/.test(transactionalId) ? `gx${transactionalId.slice(2)}` : null;
    const restoredOffset = group === null ? null : ((await committedOffsets(client, group, 'x')).get(0) ?? -1);
    for (const { name, state, records, offset } of transactions) {
      const isIn =
        promised.transactions.has(name) ||
        records.some(({ id }) => ids.has(id)) ||
        (offset !== null && offset === restoredOffset);
      if (!isIn) continue;
      checked('B3');
      if (state === 'open' || state === 'aborted') violated('B3', `${name} is restored, although it was ${state}`);
      const missing = records.find(({ id, outcome }) => outcome.kind === 'acked' && !ids.has(id));
      if (missing !== undefined) violated('B3', `${name} is restored without its record ${missing.id}`);
      if (offset !== null && restoredOffset !== null && restoredOffset < offset)
        violated('B3', `${name} is restored without its offset ${offset}: ${group} is at ${restoredOffset}`);
    }
  }
}

/** The transformers' output is their input up to the group's offset, each record once. */
async function checkTransformation({ client }: Restored, shown: Shown): Promise<void> {
  if (!shown.has('i-0')) return;
  const offsets = await committedOffsets(client, 'e', 'i');
  const output = [0, 1].flatMap((index) => [...(shown.get(`o-${index}`)?.values() ?? [])].map(sourceOf)).sort();
  const input = [0, 1].flatMap((index) =>
    [...(shown.get(`i-${index}`) ?? [])].flatMap(([offset, id]) => (offset < (offsets.get(index) ?? 0) ? id : [])),
  );
  if (input.sort().join() !== output.join())
    violated('B3', `the restored group has consumed ${input.length} records, and ${output.length} results are visible`);
}

async function checkGroups({ manifest, promised, client }: Restored): Promise<void> {
  if (!manifest.partitions.some(({ topic }) => topic === '__consumer_offsets')) return;
  for (const [group, floors] of promised.offsets) {
    const offsets = await committedOffsets(client, group, 't');
    for (const { index, end } of manifest.partitions.filter(({ topic }) => topic === 't')) {
      const [offset, floor] = [offsets.get(index) ?? 0, floors[index] ?? 0];
      if (offset < floor || offset > end)
        violated(
          'B3',
          `group ${group} is restored at t-${index}@${offset}; it had committed ${floor}, and the log ends at ${end}`,
        );
    }
  }
}
