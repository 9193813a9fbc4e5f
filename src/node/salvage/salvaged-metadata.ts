/** What is left of the cluster metadata in damaged data directories, and its completion from the logs that exist. */
import { assert, METADATA_GROUP, term } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import { isHoleMark, readRecords, refuseCompressed } from '../../../storage/batch/index.ts';
import type { DamagedDirectory, StoredBatch } from '../../../storage/index.ts';
import { METADATA_DIRECTORY } from '../../cluster/metadata-log/index.ts';
import {
  applyRecords,
  decodeImage,
  decodeRecord,
  emptyImage,
  forcesQuorum,
  isContiguousTier,
  partitionTier,
  withVoters,
} from '../../cluster/metadata/index.ts';
import type { MetadataImage, MetadataRecord, Partition } from '../../cluster/metadata/index.ts';
import { controlOf } from '../../replication/replica/index.ts';
import { termStartOf } from '../rescue/history.ts';
import type { TermStart } from '../rescue/history.ts';
import type { LogName, MissingRange, SalvagedLog } from './copy-logs.ts';

/** Nothing may be deleted before an operator has set the topic's real configuration. */
const KEEP_ALL = { 'retention.ms': '-1', 'retention.bytes': '-1', 'cleanup.policy': 'delete' };

export class SalvagedMetadata {
  image: MetadataImage = emptyImage();
  readonly missing: MissingRange[] = [];
  /** Intact records that depend on missing ones, or that this version cannot read. */
  skippedRecords = 0;
  skippedBytes = 0;
  readonly recreatedTopics: string[] = [];
  readonly removedTopicIds = new Set<string>();
  /** The term of the snapshot's last record, and where each later term begins. */
  readonly terms: TermStart[] = [];

  /** The copies fill each other's holes. Records that were never committed may be included. `ends` limit the sources' logs. */
  static async read(sources: readonly DamagedDirectory[], ends: readonly number[] = []): Promise<SalvagedMetadata> {
    const metadata = new SalvagedMetadata();
    const batches: StoredBatch[] = [];
    for (const [at, source] of sources.entries()) {
      const snapshot = await source.snapshot(METADATA_DIRECTORY);
      const decoded = snapshot && decodeImage(snapshot.state);
      if (decoded?.kind === 'image' && decoded.image.end > metadata.image.end)
        metadata.image = withVoters(decoded.image, snapshot?.meta.voters ?? []);
      for await (const batch of source.batches(
        METADATA_GROUP,
        METADATA_DIRECTORY,
        (bytes) => (metadata.skippedBytes += bytes),
      ))
        if (!isHoleMark(batch.bytes) && batch.position.base < (ends[at] ?? Infinity)) batches.push(batch);
    }
    if (metadata.image.end > 0) metadata.terms.push({ term: metadata.image.term, start: metadata.image.end - 1 });
    batches.sort(({ position: left }, { position: right }) => left.base - right.base || right.term - left.term);
    for (const batch of batches) metadata.#applyBatch(batch);
    return metadata;
  }

  /** Adds the topics, partitions and terms that the logs show and the metadata lacks. `names` include other nodes' logs. */
  complete(self: NodeId, logs: readonly SalvagedLog[], names: readonly LogName[]): void {
    const others = [...this.image.brokers.values()].filter(
      ({ node, machine = node }) => machine === node && node !== self,
    );
    for (const { topic, topicId, partition: last } of names.filter((each) => !this.removedTopicIds.has(each.topicId))) {
      for (
        let partition = this.image.topicsById.get(topicId)?.partitions.length ?? 0;
        partition <= last;
        partition += 1
      ) {
        const own = logs.find((each) => each.topicId === topicId && each.partition === partition);
        // Any node may have the best copy.
        const replicas = [own?.node ?? self, ...others.map(({ node }) => node)];
        this.addPartition({ topic, topicId, partition }, replicas, own?.lastTerm ?? 0);
      }
    }
    for (const log of logs) this.#admit(log);
  }

  /** Adds the next partition of a topic, and the topic with its first one. */
  addPartition({ topic, topicId, partition }: LogName, replicas: readonly NodeId[], lastTerm: number): void {
    if (!this.image.topicsById.has(topicId)) this.#recreate(topic, topicId);
    const leadership = leaderless(lastTerm);
    this.#apply({ kind: 'partition-created', topicId, partition, replicas, isr: [], leadership, replication: 'isr' });
  }

  #recreate(topic: string, topicId: string): void {
    // The node makes its internal topics itself, with a partition count and configs that are unknown here.
    const isTaken = topic.startsWith('__') || this.image.topicsByName.has(topic);
    const name = isTaken ? `salvaged.${topic}.${topicId}` : topic;
    this.#apply({ kind: 'topic-created', topicId, name, internal: false });
    for (const [key, value] of Object.entries(KEEP_ALL))
      this.#apply({ kind: 'config-set', scope: { kind: 'topic', topicId }, key, value });
    this.recreatedTopics.push(name);
  }

  /** A lost record may have moved the replica here, or begun the term of its last batch. */
  #admit({ topicId, partition, node, lastTerm }: SalvagedLog): void {
    const known = this.image.topicsById.get(topicId)?.partitions[partition];
    if (known === undefined) return;
    const replicas = this.missing.length === 0 || known.replicas.includes(node) ? null : [...known.replicas, node];
    const leadership = known.replication === 'isr' && lastTerm > known.leaderTerm ? leaderless(lastTerm) : null;
    if (replicas === null && leadership === null) return;
    this.#apply({
      kind: 'partition-changed',
      topicId,
      partition,
      version: 0,
      replicas,
      isr: null,
      elr: null,
      lossy: null,
      leadership,
    });
  }

  #applyBatch(batch: StoredBatch): void {
    const [{ base, end, term: inTerm }, { bytes }] = [batch.position, batch];
    if (base < this.image.end || inTerm < this.image.term) return;
    if (base > this.image.end) this.missing.push({ firstOffset: this.image.end, endOffset: base });
    if (inTerm > this.image.term)
      this.terms.push(base > this.image.end ? { term: inTerm, start: base } : termStartOf(batch));
    const [control, read] = [controlOf(bytes), readRecords(bytes, refuseCompressed, bytes.length)];
    if (control?.kind === 'voters')
      this.image = withVoters(this.image, control.voters, forcesQuorum(this.image, control, inTerm));
    this.image = { ...this.image, end: base, term: inTerm };
    if (read.kind === 'refused') this.skippedRecords += end - base;
    else if (!read.header.control) for (const { value } of read.records) this.#applyStored(value);
    this.image = { ...this.image, end };
  }

  #applyStored(value: Uint8Array | null): void {
    const decoded = value && decodeRecord(value);
    if (decoded === null || decoded.kind === 'invalid') {
      this.skippedRecords += 1;
      return;
    }
    if (decoded.record.kind === 'topic-removed') this.removedTopicIds.add(decoded.record.topicId);
    try {
      this.#apply(decoded.record);
    } catch (error) {
      // A record that does not fit fails an assertion. In a complete log, that is a bug.
      if (this.missing.length + this.skippedRecords === 0) throw error;
      this.skippedRecords += 1;
    }
  }

  /** A partition's changes are numbered again, so that those after a lost one still apply. */
  #apply(record: MetadataRecord): void {
    const { image } = this;
    const next =
      record.kind === 'partition-changed'
        ? { ...record, version: (image.topicsById.get(record.topicId)?.partitions[record.partition]?.version ?? 0) + 1 }
        : record;
    const after = applyRecords(image, [next], image.end, image.term);
    // The leader finds the uploads after a lost one in the store.
    const tier = record.kind === 'tier-changed' ? partitionTier(after, record.topicId, record.partition) : null;
    assert(tier === null || isContiguousTier(tier), 'an upload does not continue its tier');
    this.image = after;
  }
}

function leaderless(inTerm: number): Pick<Partition, 'leader' | 'leaderIncarnation' | 'leaderTerm' | 'unclean'> {
  return { leader: null, leaderIncarnation: null, leaderTerm: term(inTerm), unclean: false };
}
