/**
 * How much of each structure today's live contents explain, summed over the nodes. Tables are explained by what the clients have made
 * and may still exist, and logs by what was written within their retention. The rest is a fixed cost for each of those.
 */
import { present } from '../../raft/index.ts';
import { encodeImage } from '../../src/cluster/metadata/index.ts';
import type { Partition } from '../../src/partition/index.ts';
import { BATCH_HEADER_SIZE } from '../../storage/batch/index.ts';
import { LIST_ENTRY_BYTES } from '../../storage/batch-list/list-entries.ts';
import { DiskLog } from '../../storage/log/disk-log.ts';
import { STORED_DAYS } from './archive.ts';
import { DEAD_ID_DAYS, LIVE_IDS } from './daily-jobs.ts';
import { LIFETIMES } from './expiries.ts';
import { DAY_MS } from './site.ts';
import type { Site } from './site.ts';

/** These end entries by size. The workload reaches them every few days. */
export const SIZES = { metadataSegment: 8192, coordinatorRewrite: 2048, checkpoint: 262_144, trace: 8192 };
export const SNAPSHOT_BYTES = 16_384;

/** The most bytes that one of each takes. */
const COST = {
  group: 320,
  transactionalId: 128,
  /** The one key of a compacted topic that stays, with its marker and the last batch of its segment. */
  compactedKey: 512,
  segmentIndexes: 96,
  term: 16,
  replicaRecord: 1280,
  queueCheckpoint: 1024,
  id: 64,
  session: 1024,
  /** A chunk of one record, an index of a few chunks, or a notice. */
  storedObject: 1024,
  /** The largest burst: the bulk of an idle sender. */
  burst: 600_000,
};
/** The topics of groups and transactions, and the dead letters of the daily worker. */
const IMPLICIT_TOPICS = 3;
const REWRITE_FACTOR = 4;
const HISTORY_FILES = 3;
/** The marker, the clock and a few notices. */
const OTHER_OBJECTS = 6;

/** Directories that differ only in numbers and ids count as one. */
export const logDirectory = (name: string): string => `logs/${name.replace(/[-.\d].*/, '')}`;

export class LiveContents {
  readonly #site: Site;
  /** What was there before the first visitor. */
  readonly #topics: number;
  readonly #clients: number;
  /** For each day, the log ends by partition. */
  readonly #ends: Map<string, number>[] = [];
  #sizes = new Map<string, number>();

  constructor(site: Site) {
    this.#site = site;
    this.#topics = present(site.cluster.image(), 'the metadata').topicsById.size + IMPLICIT_TOPICS;
    this.#clients = [...site.cluster.world.machines()].length - site.nodes;
  }

  /** Once a day. A structure that it does not name must be empty. */
  explain(): ReadonlyMap<string, number> {
    this.#sizes = new Map();
    const partitions = this.#site.cluster.nodes().flatMap(({ node }) => node.hosting.all());
    this.#ends.push(new Map(partitions.map(({ replica, logEnd }) => [replica.log.group, logEnd])));
    this.#explainTables();
    for (const partition of partitions) this.#explainReplica(partition);
    this.#explainNodes();
    if (this.#site.cluster.world.stores().length > 0) this.#explainStore();
    return this.#sizes;
  }

  #explainTables(): void {
    const { expiries, nodes } = this.#site;
    const replicas = Math.min(3, nodes);
    const declared = expiries.count('expiringQueue') + expiries.count('connectionState');
    const topics = this.#topics + declared + expiries.count('replyTube');
    // The constants are those of the residents. A node pools a transactional id.
    const [groups, transactionalIds] = [expiries.count('group') + 3, expiries.count('transactionalId') + 1 + nodes];
    this.#add(
      { topics, declared_queues: declared, exchanges: declared + 2, bindings: declared + 2, group_configs: 1 },
      nodes,
    );
    this.#add({ groups, transactional_ids: transactionalIds, subscriptions: topics, dedupe_ids: LIVE_IDS });
    this.#add({ group_state: groups * COST.group, transaction_state: transactionalIds * COST.transactionalId });
    const coordinators = {
      'logs/__consumer_offsets': groups * COST.group,
      'logs/__transaction_state': transactionalIds * COST.transactionalId,
    };
    for (const [name, bytes] of Object.entries(coordinators))
      this.#add({ [name]: bytes, internal_logs: bytes }, REWRITE_FACTOR * replicas);
    const entries = {
      // The daily worker writes to four partitions, and a visitor to two.
      producers: 4 + 2 * expiries.count('producer'),
      // A restart brings back those of the last snapshot, until the next compaction.
      aborted_transactions: 2 * expiries.count('abortedTransaction'),
      // The mark of a deleted source goes with the next forward.
      forward_marks: 2,
      queue_index: LIVE_IDS * COST.id,
    };
    this.#add(entries, replicas);
    this.#add({ connections: 1, sessions: COST.session }, this.#clients * nodes);
  }

  #explainReplica({ id, settings, replica: { log } }: Partition): void {
    if (!(log instanceof DiskLog)) return;
    const topic = this.#site.cluster.image()?.topicsById.get(id.topicId);
    if (topic === undefined) return;
    const { kept, gone } = LIFETIMES.record;
    const retentionDays = Number(topic.configs.get('retention.ms') ?? kept * DAY_MS) / DAY_MS;
    const liveDays = retentionDays + gone - kept + (DEAD_ID_DAYS[topic.name] ?? 0);
    const liveFrom = this.#ends.at(-1 - liveDays)?.get(log.group) ?? 0;
    // Replicas roll on different days, so the leader's log start can lie inside a follower's segment.
    const needed = log.set.segments.filter(
      ({ base, end }) => (end > log.logStart ? Math.max(base, log.logStart) : base) >= liveFrom,
    );
    const live = topic.internal ? [] : needed;
    const recent = live.reduce((sum, segment) => sum + segment.bytes, 0);
    let [kind, bytes] = [settings.queue === undefined ? 'topic_logs' : 'queue_logs', recent];
    if (topic.internal) [kind, bytes] = ['internal_logs', SIZES.coordinatorRewrite];
    else if (log.settings.compact) [kind, bytes] = ['compacted_logs', recent + COST.compactedKey];
    const [segments, terms] = [live.length + 1, (log.facts.terms.length + 1) * COST.term];
    const batches = Math.min(bytes / BATCH_HEADER_SIZE, log.logEnd - log.logStart);
    this.#add({
      [kind]: bytes,
      [logDirectory(topic.name)]: 1.01 * bytes + batches * LIST_ENTRY_BYTES + segments * COST.segmentIndexes + terms,
      'data directory': 2 + 4 * segments,
      meta_store: COST.replicaRecord + terms,
      queue_index: settings.queue === undefined ? 0 : COST.queueCheckpoint,
    });
  }

  #explainStore(): void {
    const objects = 3 * STORED_DAYS + OTHER_OBJECTS;
    this.#add({ 'store objects': objects, store: objects * COST.storedObject });
    // A day has at most a range and a few terms.
    this.#add({ tier_ranges: 2 * STORED_DAYS, retired_tiers: 1 }, this.#site.nodes);
  }

  #explainNodes(): void {
    const { cluster, nodes } = this.#site;
    const image = encodeImage(present(cluster.image(), 'the metadata')).length;
    const log = SNAPSHOT_BYTES + SIZES.metadataSegment;
    const each = {
      metadata_log: log,
      'logs/@metadata': image + log,
      'logs/@history': HISTORY_FILES * (image + log),
      'logs/@sequences': 40,
      'logs/@scrub': 256,
      // A generation is closed once it is over its share.
      queue_trace: 2 * SIZES.trace,
      'journal/': 2 * (SIZES.checkpoint + COST.burst),
      'data directory': 30,
    };
    this.#add(each, nodes);
  }

  #add(sizes: Readonly<Record<string, number>>, times = 1): void {
    for (const [name, size] of Object.entries(sizes))
      this.#sizes.set(name, (this.#sizes.get(name) ?? 0) + Math.ceil(times * size));
  }
}
