/**
 * The topics in which every copy of a batch may be damaged, their writers, and the operator who accepts the loss.
 *
 * D14: the loss has only batches that had no provable copy. A consumer gets all other records, and no offset is used twice.
 */
import { readControlBatch } from '../../storage/batch/index.ts';
import { checked } from '../activity.ts';
import { readPartition } from '../checkers/index.ts';
import type { LastCopies, PartitionLedger } from '../checkers/index.ts';
import { History, RecordWriter, violated } from '../workload/index.ts';
import type { Stage } from '../workload/index.ts';
import { holesOf } from './markers.ts';
import type { Reach } from './markers.ts';
import { unprovable } from './unprovable.ts';

export const GAP_TOPICS = { 'gap-isr': {}, 'gap-quorum': { replication: 'quorum' } } as const;

export class Gaps {
  /** Why the operator's last request was refused. */
  refusal: string | null = null;
  readonly #stage: Stage;
  readonly #copies: LastCopies;
  readonly #reach: Reach;
  /** Apart from the stage's, whose checkers allow no loss. */
  readonly #history = new History();
  /** The offsets that the operator was told are lost, as `topic@offset`. */
  readonly #lost = new Set<string>();

  constructor(stage: Stage, copies: LastCopies, reach: Reach) {
    this.#stage = stage;
    this.#copies = copies;
    this.#reach = reach;
  }

  async start(): Promise<void> {
    const stage = this.#stage;
    for (const [topic, configs] of Object.entries(GAP_TOPICS)) {
      await stage.topic(topic, { configs });
      const options = { topic, partitions: 1, idempotent: true, everyMs: 150, atOnce: 2, pendingMax: 10, padding: 300 };
      stage.workers.push(new RecordWriter(stage.cluster, this.#history, { name: topic, ...options }).start());
    }
  }

  /** Runs `partition recover --accept-loss` wherever a node reports a hole that no copy can fill. */
  async acceptLosses(): Promise<void> {
    for (const partition of this.#copies.ledger.partitions())
      if (partition.id.topic in GAP_TOPICS) await this.#accept(partition);
  }

  async #accept(partition: PartitionLedger): Promise<void> {
    const { cluster } = this.#stage;
    const { topic, index } = partition.id;
    const record = cluster.record(topic, index);
    if (record === null) return;
    const records = partition.committed.flatMap((batch) => batch.records);
    const doomed = this.#copies.withoutCopy(partition, records);
    if (doomed.length === 0) return;
    const waiting = (await unprovable(cluster, partition)).filter((each) => !doomed.includes(each));
    // Such a hole must not hold up a move, unless it has a change of voters, which a new replica must not miss.
    // A move also waits if it would remove the last copy of a batch that no list proves.
    const hasVoters = doomed.some(
      ({ batch }) => batch.header.control && readControlBatch(batch.bytes)?.[0]?.type === 'voters',
    );
    if (record.reassignment !== undefined && !hasVoters && waiting.length === 0) return;
    const reporter = record.replicas.find((node) =>
      holesOf(cluster.replica(node, topic, index)).some(({ base, end }) =>
        doomed.some(({ offset }) => base <= offset && offset < end),
      ),
    );
    const node = reporter === undefined ? undefined : cluster.node(record.leader ?? reporter)?.node;
    if (node === undefined || !cluster.numbers().every((number) => cluster.isReady(number))) return;
    // Retention may take a first segment that has nothing but a gap.
    const firstKept = records.find((each) => !each.isReleased && !doomed.includes(each) && !waiting.includes(each));
    this.#stage.history.starts.ask(topic, index, firstKept?.offset ?? Infinity);
    // A replica that cannot be asked, such as one that has yet to retry a denied file, may have a copy.
    const outcome = await cluster.wait(node.losses.accept(topic, index, { unasked: [] }), 120_000);
    this.refusal = outcome.kind === 'refused' ? `${partition.name}: ${outcome.error}` : null;
    if (outcome.kind === 'refused') return;
    this.#reach('loss-accepted');
    for (const { firstOffset: from, endOffset: to } of outcome.accepted.gaps) {
      checked('D14');
      for (const lost of records.filter(({ offset, isReleased }) => from <= offset && offset < to && !isReleased)) {
        if (!doomed.includes(lost) && !waiting.includes(lost))
          violated(
            'D14',
            `the gap [${from},${to}) of ${partition.name} includes ${lost.offset}, which had a provable copy`,
          );
        lost.isReleased = true;
        this.#lost.add(`${topic}@${lost.offset}`);
      }
    }
  }

  /** Call it after the final writes. */
  async audit(): Promise<void> {
    const { cluster } = this.#stage;
    const client = cluster.client('gap-auditor');
    for (const name of Object.keys(GAP_TOPICS)) {
      const values = await cluster.wait(readPartition(client, name, 0));
      for (const { id, topic, outcome } of this.#history.records()) {
        if (topic !== name || outcome.kind !== 'acked' || outcome.offset === null) continue;
        const place = `${topic}@${outcome.offset}`;
        const expected = this.#lost.has(place) ? 'a gap' : id;
        const found = values.get(outcome.offset) ?? 'a gap';
        if (found !== expected) violated('D14', `a consumer finds ${found} at ${place}, instead of ${expected}`);
      }
    }
    client.close();
  }
}
