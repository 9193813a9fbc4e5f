/** The checks after a promotion, when both clusters have recovered. */
import { GroupAdmin } from '../../src/client/index.ts';
import type { KafkaClient, MirrorStatus, TopicPartition } from '../../src/client/index.ts';
import { topicConfigDefinition } from '../../src/cluster/metadata/index.ts';
import type { Topic } from '../../src/cluster/metadata/index.ts';
import { missingRecords, rescueRanges } from '../../src/operations/index.ts';
import type { Partition } from '../../src/partition/index.ts';
import { checked } from '../activity.ts';
import type { SimCluster } from '../cluster/index.ts';
import { violated } from '../workload/index.ts';
import { compareLogs, readAll, textOf } from './compare-logs.ts';
import type { Isolation, Records } from './compare-logs.ts';
import type { ImportWatch } from './import-watch.ts';
import { RECREATED_TOPIC } from './source-changes.ts';
import { GROUPS, isLocal, OWN_TOPIC } from './target-clients.ts';
import type { TargetClients } from './target-clients.ts';

export interface AuditParts {
  readonly source: SimCluster;
  readonly target: SimCluster;
  readonly clients: TargetClients;
  readonly watch: ImportWatch;
  readonly status: MirrorStatus;
  /** False after a forced promotion: the target then holds a prefix of each log. */
  readonly isComplete: boolean;
  /** The topics that the mirror has reported as stopped. */
  readonly failed: ReadonlySet<string>;
  readonly reach: (marker: 'late-start' | 'compaction-gap' | 'new-partition' | 'transaction-cut-off') => void;
}

/** These are copied. The replication settings are the target's own. */
const CONFIGS = ['cleanup.policy', 'retention.ms', 'retention.bytes', 'message.timestamp.type', 'compression.type'];
const TRANSACTIONAL_TOPICS = ['x', 'o'];

function userTopics(cluster: SimCluster): readonly Topic[] {
  return [...(cluster.image()?.topicsById.values() ?? [])].filter(
    ({ internal, name }) => !internal && name !== OWN_TOPIC,
  );
}

export function userPartitions(cluster: SimCluster): readonly TopicPartition[] {
  return userTopics(cluster).flatMap(({ name, partitions }) =>
    partitions.map(({ index }) => ({ topic: name, partition: index })),
  );
}

export function leaderOf(cluster: SimCluster, { topic, partition }: TopicPartition): Partition | null {
  return cluster.replica(cluster.leader(topic, partition) ?? 0, topic, partition);
}

function withoutLocal(records: Records): Records {
  return new Map([...records].filter(([, record]) => !isLocal(record)));
}

export class Audit {
  readonly #parts: AuditParts;
  readonly #sourceClient: KafkaClient;
  readonly #targetClient: KafkaClient;

  constructor(parts: AuditParts) {
    this.#parts = parts;
    this.#sourceClient = parts.source.client('comparer');
    this.#targetClient = parts.target.client('comparer');
  }

  /** I7: topics, partitions and configs. */
  topics(): void {
    const { source, target, isComplete, failed } = this.#parts;
    const valueOf = ({ configs }: Topic, key: string): unknown =>
      configs.get(key) ?? topicConfigDefinition(key)?.default;
    const layout = (topic: Topic | undefined): string =>
      JSON.stringify(topic && [topic.partitions.length, ...CONFIGS.map((key) => valueOf(topic, key))]) ?? 'nothing';
    for (const topic of isComplete ? userTopics(source) : []) {
      const copy = target.image()?.topicsByName.get(topic.name);
      if (!failed.has(topic.name)) checked('I7');
      if (!failed.has(topic.name) && layout(topic) !== layout(copy))
        violated('I7', `topic ${topic.name} is ${layout(topic)} in the source and ${layout(copy)} in the target`);
    }
  }

  /** I5: a group goes on where it stopped, or after a forced promotion somewhere before that. */
  async commits(): Promise<void> {
    const { target, clients, isComplete, failed } = this.#parts;
    for (const group of GROUPS) {
      const originals = await new GroupAdmin(this.#sourceClient).offsets(group);
      const copies = await new GroupAdmin(this.#targetClient).offsets(group);
      await clients.checkCommits(this.#targetClient, group);
      for (const place of userPartitions(target)) {
        const [original, copy] = [originals, copies].map(
          (all) =>
            all.find(({ topic, partition }) => topic === place.topic && partition === place.partition)?.offset ?? -1,
        ) as [number, number];
        const isExact = isComplete && !failed.has(place.topic);
        const expected = Math.min(original, leaderOf(this.#parts.source, place)?.highWatermark ?? 0);
        checked('I5');
        if (copy > original || (isExact && copy < expected))
          violated(
            'I5',
            `group ${group} has offset ${original} of ${place.topic}-${place.partition} in the source and ${copy} in the target`,
          );
      }
    }
  }

  /** I1, I2, I4 and I6 for one partition. */
  async records(place: TopicPartition): Promise<void> {
    const { source, target, clients, watch, failed, reach } = this.#parts;
    const name = `${place.topic}-${place.partition}`;
    const all = await readAll(this.#targetClient, place, 'uncommitted');
    const committed = await readAll(this.#targetClient, place, 'committed');
    const logStart = leaderOf(target, place)?.firstOffset ?? 0;
    // The target's own writes come last, so a transaction that was left open hides them.
    clients.judgeWrites(place, committed, logStart);
    const copied = withoutLocal(all);
    if (place.topic === RECREATED_TOPIC && (failed.has(place.topic) || !this.#parts.isComplete))
      return this.#oneIncarnation(copied);
    const end = ([...copied.keys()].at(-1) ?? -1) + 1;
    const isComplete = this.#parts.isComplete && !failed.has(place.topic);
    const compacted = place.topic === 'k';
    const compare = async (isolation: Isolation, records: Records, until: number): Promise<Records> => {
      const originals = await readAll(this.#sourceClient, place, isolation);
      const sourceStart = leaderOf(source, place)?.firstOffset ?? 0;
      if (sourceStart === 0 && logStart > 0 && place.topic !== 'r') violated('I1', `${name} starts at ${logStart}`);
      const from = Math.max(logStart, sourceStart);
      compareLogs({ name, isolation, source: originals, target: records, from, until, compacted });
      return originals;
    };
    await compare('uncommitted', copied, isComplete ? Infinity : end);
    // A forced promotion aborts the transactions whose markers it has not got.
    const decidedEnd = TRANSACTIONAL_TOPICS.includes(place.topic) ? 0 : end;
    const originals = await compare('committed', withoutLocal(committed), isComplete ? Infinity : decidedEnd);
    if (name === 'x-0') await compare('committed', withoutLocal(clients.followed), 0);
    const reported = this.#parts.status.topics.find(({ topic }) => topic === place.topic)?.partitions[place.partition];
    if (place.topic === 'r') watch.judge(name, end, reported?.skipped ?? 0);
    else if (!compacted) await this.#rescue(place, originals, withoutLocal(committed));
    if ([...copied.keys()].some((offset) => originals.has(offset) && !committed.has(offset)))
      reach('transaction-cut-off');
    if (watch.withGaps.has(place.topic) && ['k', 'r'].includes(place.topic))
      reach(compacted ? 'compaction-gap' : 'late-start');
    if (name === 'new-2' && end > 0) reach('new-partition');
  }

  /** I1: a rescue finds exactly the committed records that the target lacks. */
  async #rescue(place: TopicPartition, originals: Records, copies: Records): Promise<void> {
    const source = this.#sourceClient;
    const rescued: number[] = [];
    const range = (await rescueRanges(source, this.#parts.status, [await source.topic(place.topic)]))[place.partition];
    if (range !== undefined)
      for await (const { offset } of missingRecords(source, this.#targetClient, range)) rescued.push(offset);
    const missing = [...originals.keys()].filter((offset) => !copies.has(offset));
    if (missing.join() !== rescued.join())
      violated(
        'I1',
        `${place.topic}-${place.partition} lacks offsets [${missing.join()}], but a rescue finds [${rescued.join()}]`,
      );
  }

  #oneIncarnation(records: Records): void {
    const values = new Set([...records.values()].map(({ value }) => textOf(value)));
    if (values.size > 1) violated('I6', `${RECREATED_TOPIC} holds records of two source topics with that name`);
  }
}
